package io.blipmq.api.internal.listener;

import static io.blipmq.api.OtherThreads.LONG;
import static io.blipmq.api.OtherThreads.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.blipmq.api.Delivery;
import io.blipmq.api.ListenOptions;
import io.blipmq.api.Listening;
import io.blipmq.api.OtherThreads;
import io.blipmq.api.Position;
import io.blipmq.api.SubscribeOptions;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The places where a message can be after its subscription has committed it. */
final class DrainerTest {
  private static final Duration SHORT = Duration.ofMillis(100);

  private final Semaphore began = new Semaphore(0);
  private final Semaphore returns = new Semaphore(0);
  private final TwoCommitted consumer = new TwoCommitted();

  private static class TwoCommitted extends RecordingConsumer.Tracking {
    final AtomicInteger asked = new AtomicInteger();

    TwoCommitted() {
      super(SubscribeOptions.unnamed());
    }

    @Override
    public List<Position> positions() {
      asked.incrementAndGet();
      answer.join();
      return committed(2);
    }
  }

  private static List<Position> committed(long offset) {
    return List.of(new Position("t", 0, offset, offset, 2, 2 - offset, Duration.ZERO));
  }

  @AfterEach
  void close() {
    returns.release(10);
    consumer.answer.complete(null);
    consumer.close();
  }

  private void handle(Delivery ignored) throws InterruptedException {
    began.release();
    returns.acquire();
  }

  private Listening listen(String way) {
    return switch (way) {
      case "own thread" -> consumer.onMessage(this::handle);
      case "new threads" -> consumer.listen(this::handle);
      case "executor" -> consumer.listen(Thread::startVirtualThread, this::handle);
      default ->
          consumer.listen(Thread::startVirtualThread, ListenOptions.concurrent(4), this::handle);
    };
  }

  @ParameterizedTest
  @ValueSource(strings = {"own thread", "new threads", "executor", "lanes"})
  void waitsForEarlierMessagesAndNotForLaterOnes(String way) throws InterruptedException {
    consumer.add("key", 2, 1, 3, 4);
    Listening listening = listen(way);
    began.acquire();
    assertThat(listening.drain(SHORT)).as("while 1 waits behind 2").isFalse();
    returns.release();
    began.acquire();
    assertThat(listening.drain(SHORT)).as("during the call for 1").isFalse();
    returns.release();
    assertThat(listening.drain(LONG)).isTrue();
  }

  @Test
  void waitsForADeliveryBetweenTheConsumerAndTheListener() throws InterruptedException {
    BlockingQueue<Runnable> completions = new LinkedBlockingQueue<>();
    consumer.queue.completions = completions::add;
    Listening listening = consumer.listen(_ -> {});
    consumer.add("key", 1);
    assertThat(listening.drain(SHORT)).isFalse();
    completions.take().run();
    assertThat(listening.drain(LONG)).isTrue();
  }

  @Test
  void asksAgainIfTheBufferWasLostAfterTheAnswer() throws InterruptedException {
    var cut =
        new TwoCommitted() {
          @Override
          public List<Position> positions() {
            return committed(asked.getAndIncrement() == 0 ? 2 : 1);
          }

          @Override
          public long rewinds() {
            return Math.min(1, asked.get());
          }
        };
    assertThat(cut.listen(_ -> {}).drain(SHORT)).isFalse();
  }

  @Test
  void asksAStalledBrokerOnlyOnce() throws InterruptedException {
    consumer.answer = new CompletableFuture<>();
    Listening listening = consumer.onMessage(this::handle);
    Future<Boolean> patient = OtherThreads.start("patient", () -> listening.drain(LONG));
    eventually(() -> consumer.asked.get() == 1);
    assertThat(listening.drain(SHORT)).isFalse();
    assertThat(listening.drain(Duration.ofSeconds(Long.MIN_VALUE))).isFalse();
    Thread.currentThread().interrupt();
    assertThatThrownBy(() -> listening.drain(LONG)).isInstanceOf(InterruptedException.class);
    assertThat(consumer.asked).hasValue(1);

    consumer.answer.complete(null);
    assertThat(patient).succeedsWithin(LONG).isEqualTo(true);
  }

  @Test
  void throwsOnABrokersThread() {
    Listening listening = consumer.onMessage(this::handle);
    OtherThreads.runOn(
        OtherThreads.BROKER,
        () ->
            assertThatThrownBy(() -> listening.drain(LONG))
                .isInstanceOf(IllegalStateException.class));
  }
}

package io.blipmq.core.embedded;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import io.blipmq.api.BlipException;
import io.blipmq.api.BlipMQ;
import io.blipmq.api.Consumer;
import io.blipmq.api.Delivery;
import io.blipmq.api.Message;
import io.blipmq.api.Requester;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Requests whose callbacks block in great numbers. */
final class RequestCallbacksTest {
  private static final Duration LONG = Duration.ofSeconds(30);

  private final BlipMQ bus = BlipMQ.open();
  private final Consumer questions = bus.subscribe("t", "g");
  private final Requester requester = bus.requester();
  private final Set<Thread> blocked = ConcurrentHashMap.newKeySet();
  private final CompletableFuture<Void> release = new CompletableFuture<>();

  @AfterEach
  void close() {
    release.complete(null);
    bus.close();
  }

  private void answerOne() throws InterruptedException {
    Delivery question = questions.receive();
    bus.reply(question, Message.of("!")).join();
    questions.ack(question);
  }

  private void blockCallbacks(int count) throws InterruptedException {
    for (int i = 0; i < count; i++) {
      var _ =
          requester
              .requestAsync("t", Message.of("?"), LONG)
              .thenRun(() -> {
                blocked.add(Thread.currentThread());
                release.join();
              });
      answerOne();
    }
    await().atMost(LONG).until(() -> blocked.size() == count);
  }

  private void assertRepliesAndTimeoutsArrive() throws InterruptedException {
    var answered = requester.requestAsync("t", Message.of("?"), LONG);
    answerOne();
    assertThat(answered).succeedsWithin(LONG);
    var unanswered = requester.requestAsync("u", Message.of("?"), Duration.ofMillis(2));
    assertThat(catchThrowable(unanswered::join)).hasCauseInstanceOf(BlipException.TimedOut.class);
  }

  @Test
  void blockedCallbacksDoNotEachTakeAPlatformThread() throws InterruptedException {
    blockCallbacks(2000);
    assertThat(blocked.stream().filter(thread -> !thread.isVirtual()).count()).isLessThan(1000);
    assertRepliesAndTimeoutsArrive();
  }

  @Test
  void repliesAndTimeoutsNeedNoCarrierBesideManyBlockedCallbacks() throws InterruptedException {
    blockCallbacks(200);
    int carriers = Runtime.getRuntime().availableProcessors();
    var computing = new CountDownLatch(carriers);
    for (int i = 0; i < carriers; i++) {
      Thread.startVirtualThread(() -> {
        computing.countDown();
        while (!release.isDone()) {
          Thread.onSpinWait();
        }
      });
    }
    computing.await();
    assertRepliesAndTimeoutsArrive();
  }
}

package io.blipmq.connectors.bridge;

import io.blipmq.api.BlipException;
import io.blipmq.api.BlipMQ;
import io.blipmq.api.Message;
import io.blipmq.api.PublishOptions;
import io.blipmq.api.Topic;
import io.blipmq.api.internal.BrokerTables;
import io.blipmq.connectors.group.Waits;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Publishes to a BlipMQ broker in rounds. A round takes all waiting messages, and sends those of
 * each topic and key as successive batches. The broker accepts or refuses a batch as a whole, so a
 * refusal never lets one message overtake another. Any thread.
 */
final class BlipSink implements Sink {
  /**
   * The deadline exceeds the time for which a client tries to reconnect. So the client itself
   * resends unconfirmed messages, and the broker stores them only once.
   */
  private static final PublishOptions LONG_DEADLINE =
      PublishOptions.defaults().withDeadline(Duration.ofMinutes(10));

  private static final int MAX_BATCH_MESSAGES = 256;
  private static final int MAX_BATCH_BYTES = 256 << 10;

  /** The wait for a full topic doubles each time. After the last wait, the connection fails. */
  private static final long FIRST_WAIT_MILLIS = 10;

  private static final long LAST_WAIT_MILLIS = 5_120;

  private final BlipMQ broker;
  private final CompletableFuture<String> ended;
  private final Queue<Incoming> waiting = new ConcurrentLinkedQueue<>();

  /**
   * Counts messages that wait or are being sent. The thread that raises it from 0 starts the
   * rounds.
   */
  private final AtomicInteger unfinished = new AtomicInteger();

  private record Order(String topic, @Nullable String key) {}

  /** Sends nothing more once {@code ended} is complete, and completes it with any failure. */
  BlipSink(BlipMQ broker, CompletableFuture<String> ended) {
    this.broker = broker;
    this.ended = ended;
  }

  @Override
  public void send(Incoming incoming) {
    waiting.add(incoming);
    if (unfinished.getAndIncrement() == 0) {
      Thread.ofVirtual().name("blipmq-bridge-sender").start(this::rounds);
    }
  }

  private void rounds() {
    for (int count = unfinished.get(); count > 0; count = unfinished.addAndGet(-count)) {
      List<Incoming> round = new ArrayList<>(count);
      while (round.size() < count) {
        round.add(waiting.remove());
      }
      try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
        round.stream()
            .collect(
                Collectors.groupingBy(one -> new Order(one.topic(), one.message().keyOrNull())))
            .values()
            .forEach(messages -> threads.execute(() -> sendInOrder(messages)));
      }
    }
  }

  /**
   * Sends in order. Only the last retained message must replace the topic's, so only it goes alone.
   */
  private void sendInOrder(List<Incoming> messages) {
    int last = messages.size() - 1;
    while (last >= 0 && !messages.get(last).isRetained()) {
      last--;
    }
    try {
      if (last >= 0) {
        sendBatches(messages.subList(0, last));
        publish(List.of(messages.get(last)), true);
      }
      sendBatches(messages.subList(last + 1, messages.size()));
    } catch (RuntimeException e) {
      ended.complete(e instanceof BlipException ? String.valueOf(e.getMessage()) : e.toString());
    }
  }

  private void sendBatches(List<Incoming> messages) {
    List<Incoming> batch = new ArrayList<>();
    long bytes = 0;
    for (Incoming next : messages) {
      bytes += next.message().memoryBytes();
      if (!batch.isEmpty()
          && (batch.size() == MAX_BATCH_MESSAGES
              || bytes > MAX_BATCH_BYTES
              || next.message().qos() != batch.getFirst().message().qos())) {
        publish(batch, false);
        batch.clear();
        bytes = next.message().memoryBytes();
      }
      batch.add(next);
    }
    if (!batch.isEmpty()) {
      publish(batch, false);
    }
  }

  /** Halves a refused batch until it fits, or until the unacceptable message is found. */
  private void publish(List<Incoming> batch, boolean retain) {
    for (long wait = FIRST_WAIT_MILLIS; !ended.isDone(); wait *= 2) {
      try {
        confirm(batch, retain);
        batch.forEach(each -> each.settled().run());
        return;
      } catch (BlipException e) {
        boolean full = e instanceof BlipException.QueueFull;
        if (full ? wait > LAST_WAIT_MILLIS : !isPermanent(e)) {
          throw e;
        } else if (batch.size() > 1) {
          publish(batch.subList(0, batch.size() / 2), false);
          publish(batch.subList(batch.size() / 2, batch.size()), false);
          return;
        } else if (!full) {
          batch.getFirst().refused().accept(String.valueOf(e.getMessage()));
          return;
        }
      }
      Waits.atMost(Duration.ofMillis(wait), ended);
    }
  }

  private void confirm(List<Incoming> batch, boolean retain) {
    Topic topic = broker.topic(batch.getFirst().topic(), LONG_DEADLINE);
    Message first = batch.getFirst().message();
    try {
      if (batch.size() > 1) {
        topic.publishBatch(batch.stream().map(Incoming::message).toList()).join();
      } else if (retain) {
        topic.publishAsync(first.toBuilder().header(BrokerTables.RETAIN, "1").build()).join();
      } else {
        topic.publishAsync(first).join();
      }
    } catch (CompletionException e) {
      throw e.getCause() instanceof BlipException refusal ? refusal : e;
    }
  }

  /** Returns whether the same message would be refused again. */
  private static boolean isPermanent(BlipException refusal) {
    return switch (refusal.code()) {
      case INVALID_REQUEST, NOT_PERMITTED, TOPIC_NOT_FOUND, TOO_LARGE, BAD_PAYLOAD -> true;
      default -> false;
    };
  }
}

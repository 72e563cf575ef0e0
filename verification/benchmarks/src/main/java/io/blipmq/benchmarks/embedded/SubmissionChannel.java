package io.blipmq.benchmarks.embedded;

import io.blipmq.api.Message;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Flow;
import java.util.concurrent.SubmissionPublisher;
import java.util.function.ToIntFunction;

/**
 * A {@link SubmissionPublisher} whose consumers each have a thread and unlimited demand.
 *
 * @param <T> the type of the items that it carries
 */
abstract class SubmissionChannel<T> implements Channel {
  final Workload workload;
  final byte[] payload;
  final SubmissionPublisher<T> items;
  private final ExecutorService executor;

  private SubmissionChannel(Workload workload, Tally[] tallies, ToIntFunction<T> size) {
    this.workload = workload;
    this.payload = new byte[workload.payloadBytes];
    this.executor =
        Executors.newFixedThreadPool(tallies.length, Thread.ofPlatform().daemon().factory());
    this.items = new SubmissionPublisher<>(executor, workload.capacity());
    for (Tally tally : tallies) {
      items.subscribe(new Consumer<>(tally, size));
    }
  }

  @Override
  public void close() {
    items.close();
    executor.shutdownNow();
  }

  /** Carries the payload array itself, so it allocates nothing and reads no clock. */
  static final class OfPayloads extends SubmissionChannel<byte[]> {
    OfPayloads(Workload workload, Tally[] tallies) {
      super(workload, tallies, bytes -> bytes.length);
    }

    @Override
    public void publish(int publisher, int messages) {
      for (int sent = 0; sent < messages; sent++) {
        items.submit(workload.copies() ? payload.clone() : payload);
      }
    }
  }

  /**
   * Carries a new, timestamped {@link Message} for each publish. Like the broker, it reads the
   * clock only once for a batch.
   */
  static final class OfMessages extends SubmissionChannel<Message> {
    OfMessages(Workload workload, Tally[] tallies) {
      super(workload, tallies, Message::size);
    }

    @Override
    public void publish(int publisher, int messages) {
      for (int sent = 0; sent < messages; sent += workload.batch) {
        if (workload.batch > 1) {
          List<Message> batch = workload.batch(payload);
          Message.published(batch);
          batch.forEach(items::submit);
        } else {
          Message message = workload.message(payload);
          message.published();
          items.submit(message);
        }
      }
    }
  }

  private record Consumer<T>(Tally tally, ToIntFunction<T> size) implements Flow.Subscriber<T> {
    @Override
    public void onSubscribe(Flow.Subscription subscription) {
      subscription.request(Long.MAX_VALUE);
    }

    @Override
    public void onNext(T item) {
      tally.received(size.applyAsInt(item));
    }

    @Override
    public void onError(Throwable throwable) {
      throw new IllegalStateException(throwable);
    }

    @Override
    public void onComplete() {}
  }
}

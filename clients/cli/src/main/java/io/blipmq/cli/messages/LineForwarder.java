package io.blipmq.cli.messages;

import io.blipmq.api.BlipException;
import io.blipmq.api.Confirmation;
import io.blipmq.cli.shell.Failure;
import io.blipmq.cli.shell.Lines;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Publishes lines for {@code pub --keep-going}, and skips those that it cannot publish.
 *
 * <pre>
 *   input ──reading thread──▶ queue ──the command's thread──▶ Topic ──the client's thread──▶ settled
 * </pre>
 *
 * <p>Reading has a thread of its own, so that the program that writes the lines keeps running while
 * the command connects. A line takes room in the buffer from when it is read until the broker has
 * answered. If the buffer is full, reading waits. Once it has waited in vain, it skips every line
 * that does not fit, until the broker answers again. This object's lock guards all state.
 */
final class LineForwarder {
  private static final long BUFFER_BYTES = 16 << 20;

  /** An estimate of the objects that hold one line, so that empty lines fill the buffer too. */
  private static final int LINE_OVERHEAD_BYTES = 256;

  @SuppressWarnings("ArrayRecordComponent") // never compared, and nobody else has the array
  private record Line(long number, byte[] payload) {
    long cost() {
      return Math.min(BUFFER_BYTES, (long) payload.length + LINE_OVERHEAD_BYTES);
    }
  }

  private final Duration patience;
  private final SkippedLines skipped;
  private final long beganNanos = System.nanoTime();
  private final ArrayDeque<Line> queue = new ArrayDeque<>();
  private long bufferedBytes;
  private long bufferedLines;
  private long sent;
  private long confirmed;
  private boolean stalled;
  private boolean ended;
  private @Nullable Throwable failure;

  /** Creates a forwarder whose reading waits for room in the buffer for up to {@code patience}. */
  LineForwarder(Duration patience, SkippedLines skipped) {
    this.patience = patience;
    this.skipped = skipped;
  }

  /** Starts to read the lines, and shows each to the observer. */
  void startReading(Lines lines, Consumer<Lines> observer) {
    Thread.ofPlatform().daemon().name("blipmq-lines").start(() -> read(lines, observer));
  }

  /**
   * Publishes until the input has ended and the broker has answered every line, or until an error
   * that no later line can escape. An interrupt ends it too, after a last wait for answers.
   */
  LinePublisher.Outcome publish(Function<byte[], CompletableFuture<Confirmation>> publisher) {
    try {
      for (Line line = next(); line != null; line = next()) {
        send(line, publisher);
      }
      awaitAnswers(Long.MAX_VALUE);
    } catch (InterruptedException e) {
      stop(null);
      awaitLastAnswers();
    }
    skipped.endRunBefore(Long.MAX_VALUE);
    synchronized (this) {
      long nanos = System.nanoTime() - beganNanos;
      return new LinePublisher.Outcome(sent, confirmed, 0, Optional.ofNullable(failure), nanos);
    }
  }

  /** Returns how many lines were read, but neither confirmed nor skipped. */
  synchronized long unconfirmed() {
    return bufferedLines;
  }

  private void read(Lines lines, Consumer<Lines> observer) {
    String tooLong = "longer than " + PublishReport.MAX_MESSAGE_BYTES + " bytes";
    Throwable reason = null;
    try {
      while (lines.nextThatFits(number -> skipped.add(number, tooLong))) {
        observer.accept(lines);
        // A copy, because one short line would otherwise hold on to its whole chunk.
        byte[] payload =
            Arrays.copyOfRange(lines.array(), lines.start(), lines.start() + lines.length());
        if (!offer(new Line(lines.number(), payload))) {
          break;
        }
      }
    } catch (IOException | InterruptedException | RuntimeException | OutOfMemoryError e) {
      reason = e;
    }
    stop(reason);
  }

  /** Queues or skips a line; returns false if no more lines are wanted. */
  private synchronized boolean offer(Line line) throws InterruptedException {
    long since = System.nanoTime();
    while (!ended && bufferedBytes + line.cost() > BUFFER_BYTES) {
      long left = patience.toNanos() - (System.nanoTime() - since);
      if (stalled || left <= 0) {
        stalled = true;
        skipped.add(line.number(), "the buffer is full of lines that the broker has not confirmed");
        return true;
      }
      TimeUnit.NANOSECONDS.timedWait(this, left);
    }
    if (!ended) {
      queue.add(line);
      bufferedBytes += line.cost();
      bufferedLines++;
      notifyAll();
    }
    return !ended;
  }

  private synchronized @Nullable Line next() throws InterruptedException {
    if (Thread.interrupted()) {
      throw new InterruptedException();
    }
    while (queue.isEmpty() && !ended) {
      wait();
    }
    Line line = queue.poll();
    sent += line == null ? 0 : 1;
    return line;
  }

  private void send(Line line, Function<byte[], CompletableFuture<Confirmation>> publisher) {
    long number = line.number();
    long cost = line.cost();
    try {
      var _ = publisher.apply(line.payload()).whenComplete((_, why) -> answered(number, cost, why));
    } catch (BlipException e) {
      answered(number, cost, e);
    }
  }

  private synchronized void answered(long line, long cost, @Nullable Throwable why) {
    Throwable refusal = why instanceof CompletionException ? why.getCause() : why;
    bufferedBytes -= cost;
    stalled = false;
    notifyAll();
    if (refusal == null) {
      bufferedLines--;
      confirmed++;
      skipped.endRunBefore(line);
    } else if (refusal instanceof BlipException e && mayPass(e)) {
      bufferedLines--;
      skipped.add(line, Failure.of(e).text());
    } else {
      queue.forEach(unsent -> bufferedBytes -= unsent.cost());
      queue.clear();
      stop(refusal);
    }
  }

  /** Returns whether a forwarder would go on after this failure, or would have avoided it. */
  static boolean outlasts(Throwable reason) {
    return reason instanceof BlipException.Disconnected
        || (reason instanceof BlipException refusal && mayPass(refusal));
  }

  /** Returns whether a later line may succeed after this refusal. */
  private static boolean mayPass(BlipException refusal) {
    return switch (refusal.code()) {
      case UNAUTHENTICATED, NOT_PERMITTED, INVALID_REQUEST, DISCONNECTED, CLOSED -> false;
      case TOPIC_NOT_FOUND,
          SUBSCRIPTION_NOT_FOUND,
          TIMEOUT,
          CONFLICT,
          TOO_LARGE,
          NOT_LEADER,
          BAD_PAYLOAD,
          QUEUE_FULL,
          STORAGE_FAILED,
          SHUTTING_DOWN,
          STORAGE_FULL ->
          true;
    };
  }

  private synchronized void stop(@Nullable Throwable reason) {
    failure = failure == null ? reason : failure;
    ended = true;
    notifyAll();
  }

  private void awaitLastAnswers() {
    try {
      awaitAnswers(LinePublisher.GRACE.toNanos());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** Waits until only unsent lines are left in the buffer. */
  private synchronized void awaitAnswers(long nanos) throws InterruptedException {
    long unsentBytes = queue.stream().mapToLong(Line::cost).sum();
    long since = System.nanoTime();
    for (long left = nanos;
        bufferedBytes > unsentBytes && left > 0;
        left = nanos - (System.nanoTime() - since)) {
      TimeUnit.NANOSECONDS.timedWait(this, left);
    }
  }
}

package io.blipmq.cli.messages;

import io.blipmq.api.Consumer;
import io.blipmq.api.Delivery;
import io.blipmq.api.internal.Plural;
import io.blipmq.cli.shell.CommandException;
import io.blipmq.cli.shell.ExitCode;
import io.blipmq.cli.shell.Failure;
import io.blipmq.cli.shell.Interruption;
import io.blipmq.cli.shell.Shell;
import io.blipmq.wire.JsonWriter;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * Prints what a subscription delivers, and acknowledges it once it is printed. One thread.
 *
 * <p>Output is buffered while more messages are waiting, and goes out as soon as none are. A
 * message is acknowledged after the system has taken its bytes, never before, so that a receiver
 * that dies loses nothing.
 */
final class DeliveryPrinter {
  /** The maximum number of messages that are received, printed and acknowledged together. */
  static final int BATCH = 512;

  /** How long the last acknowledgements may take. */
  static final Duration GRACE = Duration.ofSeconds(10);

  /** The shortest wait. Zero would make the client treat the call as polling, and prefetch. */
  private static final Duration AT_ONCE = Duration.ofNanos(1);

  private final Consumer consumer;
  private final AckBatcher acks;
  private final ReaderPace pace;
  private final DeliveryFormat format;
  private final MessageBuffer out;
  private final Interruption interruption;
  private final JsonWriter line = new JsonWriter();

  /** How many messages the current batch has, and when its first one came. */
  private int batched;

  private long beganNanos;

  DeliveryPrinter(
      Consumer consumer, AckBatcher acks, ReaderPace pace, DeliveryFormat format, Shell shell) {
    this.pace = pace;
    this.consumer = consumer;
    this.acks = acks;
    this.format = format;
    this.out = new MessageBuffer(format == DeliveryFormat.RAW ? shell.rawOut() : shell.out());
    this.interruption = shell.interruption();
  }

  /**
   * Prints messages until {@code count} are printed, none arrives within {@code idleTimeout}, or an
   * interruption is requested. Then waits for the last acknowledgements.
   *
   * @return how many messages were printed
   * @throws CommandException if the broker did not take the last acknowledgements
   * @throws IOException if standard output fails; what was not printed is not acknowledged
   */
  long receive(long count, Duration idleTimeout) throws IOException, InterruptedException {
    long printed = 0;
    try {
      while (printed < count && !interruption.requested()) {
        boolean printing = batched > 0;
        int room = Math.min(pace.batch() - batched, acks.awaitRoom());
        int most = (int) Math.min(room, count - printed);
        List<Delivery> batch = consumer.receiveBatch(most, printing ? AT_ONCE : idleTimeout);
        if (batch.isEmpty() && !printing) {
          break;
        }
        beganNanos = printing ? beganNanos : pace.now();
        for (Delivery delivery : batch) {
          format.write(delivery, line, out);
          out.endMessage();
          acks.add(delivery);
        }
        printed += batch.size();
        batched += batch.size();
        if (batch.isEmpty() || batched >= pace.batch() || acks.room() == 0) {
          finishBatch();
          pace.await(batched, beganNanos);
          batched = 0;
        }
      }
    } catch (InterruptedException e) {
      if (!interruption.requested()) {
        throw e;
      }
    }
    finish(printed);
    return printed;
  }

  private void finishBatch() throws IOException, InterruptedException {
    out.flush();
    acks.send();
  }

  private void finish(long printed) throws IOException, InterruptedException {
    if (interruption.requested()) {
      var _ = Thread.interrupted();
    }
    finishBatch();
    Optional<Throwable> failure = acks.await(GRACE);
    if (failure.isPresent()) {
      throw new CommandException(
          Math.max(ExitCode.FAILED, Failure.of(failure.get()).exitCode()),
          "printed "
              + Plural.of(printed, "message")
              + ", but the last acknowledgements were not confirmed, so"
              + " some may be redelivered: "
              + failure.get().getMessage(),
          failure.get());
    }
  }
}

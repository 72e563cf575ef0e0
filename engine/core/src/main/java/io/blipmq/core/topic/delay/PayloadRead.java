package io.blipmq.core.topic.delay;

import io.blipmq.api.BlipException;
import io.blipmq.api.Message;
import io.blipmq.core.port.Blocking;
import io.blipmq.core.port.LogPage;
import io.blipmq.core.port.LogRecord;
import io.blipmq.core.port.MessageLog;
import io.blipmq.core.port.ReadRequest;
import io.blipmq.core.topic.EngineServices;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;

/** One read of a topic's hidden partition. Any thread. */
final class PayloadRead extends CompletableFuture<LogPage> implements MessageLog.PageListener {
  static final int PAGE_BYTES = 256 << 10;
  private static final int PATIENCE_SECONDS = 30;

  /** Begins to read an inclusive range of offsets. */
  static PayloadRead begin(EngineServices services, int topic, long first, long last) {
    var read = new PayloadRead();
    services
        .log()
        .orElseThrow()
        .read(
            new ReadRequest(topic, LogRecord.Delay.PARTITION, first, last + 1, 0, PAGE_BYTES),
            read);
    return read;
  }

  /**
   * Prepares to get a delayed message, which is empty if the log has lost it. Requires the index's
   * monitor; the supplier must be called without it.
   */
  static Supplier<CompletableFuture<Optional<Message>>> of(EngineServices services, Delayed one) {
    Message held = one.message;
    long offset = one.offset;
    return () ->
        held != null
            ? CompletableFuture.completedFuture(Optional.of(held))
            : begin(services, one.topic(), offset, offset)
                .thenApply(
                    page -> page.size() == 0 ? Optional.empty() : Optional.of(page.message(0)));
  }

  @Override
  public void read(LogPage page) {
    complete(page);
  }

  @Override
  public void failed(BlipException reason) {
    completeExceptionally(reason);
  }

  /** Waits for the page's first message. */
  Optional<Message> awaitFirst() {
    Blocking.beforeWaiting(this);
    try {
      LogPage page = get(PATIENCE_SECONDS, TimeUnit.SECONDS);
      return page.size() == 0 ? Optional.empty() : Optional.of(page.message(0));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw late();
    } catch (TimeoutException e) {
      throw late();
    } catch (ExecutionException e) {
      throw e.getCause() instanceof BlipException reason
          ? BlipException.of(reason.code(), String.valueOf(reason.getMessage()))
          : new IllegalStateException(e);
    }
  }

  private static BlipException late() {
    return new BlipException.TimedOut(
        "a delayed message could not be read from the journal within "
            + PATIENCE_SECONDS
            + " s; see the log and try again");
  }
}

package io.blipmq.core.registry;

import io.blipmq.api.BlipException;
import io.blipmq.api.Durability;
import io.blipmq.core.port.Blocking;
import io.blipmq.core.port.MessageLog;
import io.blipmq.core.port.RecordedListener;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;

/** Completes when the log has stored a change, or fails with the log's refusal. */
public final class RecordedFuture extends CompletableFuture<Void>
    implements RecordedListener, MessageLog.AppendListener {
  private final int unknown;

  public RecordedFuture() {
    this(0);
  }

  /** Creates the future of a settlement; {@code unknown} of its deliveries were not in flight. */
  public RecordedFuture(int unknown) {
    this.unknown = unknown;
  }

  @Override
  public void recorded() {
    if (unknown == 0) {
      complete(null);
    } else {
      completeExceptionally(
          new BlipException.InvalidRequest(
              unknown
                  + (unknown == 1 ? " of these deliveries is" : " of these deliveries are")
                  + " not in flight with this consumer any more; the ack"
                  + " deadline may have passed, which leads to a redelivery"));
    }
  }

  @Override
  public void appended(Durability durability) {
    recorded();
  }

  @Override
  public void failed(BlipException reason) {
    completeExceptionally(reason);
  }

  /** Waits for the log, and throws if it refused the change. */
  public void await() {
    await(this);
  }

  /** Waits for any future that the engine completes. */
  public static void await(CompletableFuture<?> future) {
    Blocking.beforeWaiting(future);
    try {
      future.join();
    } catch (CompletionException e) {
      if (e.getCause() instanceof BlipException refused) {
        throw BlipException.of(refused.code(), String.valueOf(refused.getMessage()));
      }
      throw e;
    }
  }
}

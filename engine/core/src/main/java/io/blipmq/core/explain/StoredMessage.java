package io.blipmq.core.explain;

import io.blipmq.api.BlipException;
import io.blipmq.api.Message;
import io.blipmq.core.port.Blocking;
import io.blipmq.core.port.LogPage;
import io.blipmq.core.port.MessageLog;
import io.blipmq.core.topic.Chunk;
import io.blipmq.core.topic.Partition;
import io.blipmq.core.topic.ReadPosition;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** Finds a message by its offset, in memory or in the log. Blocks while the log reads. */
final class StoredMessage {
  private static final long PATIENCE_SECONDS = 5;

  private StoredMessage() {}

  /** Returns the message; empty if it is no longer stored, or never existed. */
  static Optional<Message> find(Partition partition, long offset, boolean journaled) {
    ReadPosition place = partition.resume(offset);
    Chunk chunk = place.chunk();
    if (chunk != null) {
      boolean there =
          place.offset() == offset && offset < Math.min(chunk.end(), partition.visible());
      return there ? Optional.ofNullable(chunk.message(offset)) : Optional.empty();
    }
    return journaled ? read(partition, offset) : Optional.empty();
  }

  private static Optional<Message> read(Partition partition, long offset) {
    var page = new CompletableFuture<Optional<Message>>();
    partition.read(
        offset,
        offset + 1,
        0,
        1,
        new MessageLog.PageListener() {
          @Override
          public void read(LogPage found) {
            page.complete(found.size() == 0 ? Optional.empty() : Optional.of(found.message(0)));
          }

          @Override
          public void failed(BlipException reason) {
            page.complete(Optional.empty());
          }
        });
    Blocking.beforeWaiting(page);
    return page.completeOnTimeout(Optional.empty(), PATIENCE_SECONDS, TimeUnit.SECONDS).join();
  }
}

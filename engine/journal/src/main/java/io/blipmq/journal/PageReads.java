package io.blipmq.journal;

import io.blipmq.api.BlipException;
import io.blipmq.api.internal.Supervisor;
import io.blipmq.api.spi.Logger;
import io.blipmq.core.port.LogPage;
import io.blipmq.core.port.MessageLog;
import io.blipmq.core.port.ReadRequest;
import io.blipmq.journal.disk.Disk;
import io.blipmq.journal.disk.DiskFailures;
import io.blipmq.journal.recovery.JournalHealth;
import io.blipmq.journal.recovery.Salvage;
import io.blipmq.journal.segment.SegmentIndexes;
import java.io.IOException;

/** Passes page requests to the reading thread. Thread-safe. */
final class PageReads {
  private static final Logger LOG = Logger.of(PageReads.class);

  private final Disk disk;
  private final JournalHealth health;
  private final ReadingThread thread;
  private final SegmentIndexes indexes;
  private final LogReader reader;
  private final ListenerFailures listeners;

  PageReads(
      JournalConfig config,
      JournalContext context,
      ReadingThread thread,
      ListenerFailures listeners) {
    this.listeners = listeners;
    this.thread = thread;
    disk = context.disk();
    health = context.health();
    var salvage = new Salvage(disk, config.recovery(), context.health());
    var damage = new ReadDamage(salvage, context.health(), context.names());
    indexes = new SegmentIndexes(disk, context.log(), context.checkpoints(), damage);
    reader = new LogReader(disk, context.log(), indexes, damage);
  }

  /** Returns the indexes, which only the reading thread may use. */
  SegmentIndexes indexes() {
    return indexes;
  }

  /** Queues a read. If the journal is closed, the listener fails at once. */
  void submit(ReadRequest request, MessageLog.PageListener listener) {
    thread.submit(
        new ReadingThread.Task() {
          @Override
          public void run() {
            read(request, listener);
          }

          @Override
          public void refuse() {
            listener.failed(
                new BlipException.ShuttingDown("the journal is closed; connect again later"));
          }
        });
  }

  private void read(ReadRequest request, MessageLog.PageListener listener) {
    LogPage page;
    try {
      page = reader.read(request);
      health.readFailed("");
    } catch (IOException | RuntimeException | Error e) {
      // The listener must be notified of any failure, or it would wait forever.
      failed(listener, e);
      return;
    }
    try {
      listener.read(page);
    } catch (RuntimeException | Error e) {
      listeners.failed(e);
    }
  }

  private void failed(MessageLog.PageListener listener, Throwable cause) {
    BlipException reason = null;
    while (reason == null) {
      try {
        LOG.error("event=journal_read_failed folder={}", disk.place(), cause);
        BlipException described = DiskFailures.notRead(disk, cause);
        health.readFailed(String.valueOf(described.getMessage()));
        reason = described;
      } catch (OutOfMemoryError e) {
        Supervisor.awaitMemory();
      }
    }
    try {
      listener.failed(reason);
    } catch (RuntimeException | Error e) {
      listeners.failed(e);
    }
  }
}

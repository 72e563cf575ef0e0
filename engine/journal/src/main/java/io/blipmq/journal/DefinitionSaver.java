package io.blipmq.journal;

import io.blipmq.api.spi.Logger;
import io.blipmq.journal.segment.DefinitionCopy;
import io.blipmq.journal.segment.Definitions;
import java.io.IOException;
import java.util.List;
import java.util.function.LongSupplier;

/**
 * Keeps the {@link DefinitionCopy} up to date, on the reading thread and at a clean stop. It writes
 * only after a change, and at most once a minute. Thread-safe.
 */
final class DefinitionSaver {
  private static final Logger LOG = Logger.of(DefinitionSaver.class);
  private static final long PAUSE_NANOS = 60_000_000_000L;

  private final JournalContext context;
  private final Identity identity;
  private final ReadingThread thread;
  private final LongSupplier nanos;
  private volatile Definitions saved = Definitions.NONE;
  private volatile long triedAtNanos;

  DefinitionSaver(
      JournalContext context, Identity identity, ReadingThread thread, LongSupplier nanos) {
    this.context = context;
    this.identity = identity;
    this.thread = thread;
    this.nanos = nanos;
    triedAtNanos = nanos.getAsLong();
  }

  /**
   * Drops the copies of records that a replayed log no longer has, before their ids are used again.
   */
  void resume(long nextId) throws IOException {
    List<Definitions.Entry> stored = DefinitionCopy.read(context.disk());
    Definitions replayed = context.checkpoints().definitions();
    if (stored.equals(replayed.entries())) {
      saved = replayed;
    } else if (!stored.isEmpty() && stored.getLast().id() >= nextId && !write(replayed)) {
      delete();
    }
  }

  /** Saves in the background, if that is due. */
  void tick() {
    if (nanos.getAsLong() - triedAtNanos >= PAUSE_NANOS && isOutdated()) {
      triedAtNanos = nanos.getAsLong();
      thread.background(this::save);
    }
  }

  /** Makes the next save write the file again. */
  void invalidate() {
    saved = Definitions.NONE;
  }

  /** Saves any change. Only logs a failure. */
  void save() {
    if (isOutdated() && context.health().failure().isEmpty()) {
      write(context.checkpoints().definitions());
    }
  }

  /** The copies from before a checkpoint are not needed, but still true, so they may stay. */
  private boolean isOutdated() {
    Definitions now = context.checkpoints().definitions();
    return !now.equals(saved) && !now.equals(Definitions.NONE);
  }

  private synchronized boolean write(Definitions definitions) {
    try {
      if (definitions.equals(Definitions.NONE)) {
        delete();
      } else {
        DefinitionCopy.write(context.disk(), identity.store(), definitions.entries());
      }
      saved = definitions;
      return true;
    } catch (IOException | RuntimeException | OutOfMemoryError e) {
      LOG.warn(
          "event=journal_definitions_not_saved folder={} reason=\"{}\"",
          context.disk().place(),
          e.getMessage());
      return false;
    }
  }

  private void delete() throws IOException {
    context.disk().delete(DefinitionCopy.NAME);
    context.disk().syncFolder();
  }
}

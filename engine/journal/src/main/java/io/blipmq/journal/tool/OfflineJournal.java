package io.blipmq.journal.tool;

import io.blipmq.api.BlipException;
import io.blipmq.core.port.LogRecord;
import io.blipmq.journal.recovery.CleanEnd;
import io.blipmq.journal.segment.Finding;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;

/**
 * Inspects a journal that no broker is using. It locks brokers out while it is open, and changes
 * nothing. Not thread-safe. Its memory depends on the number of topics and the largest record, not
 * on the number of messages.
 */
public final class OfflineJournal implements AutoCloseable {
  private final OfflineFolder folder;

  private OfflineJournal(OfflineFolder folder) {
    this.folder = folder;
  }

  /**
   * Opens the journal in a folder.
   *
   * @throws IOException with a message for the operator, if there is none or a broker holds it
   */
  public static OfflineJournal open(Path folder) throws IOException {
    return new OfflineJournal(OfflineFolder.toRead(folder));
  }

  /** Returns whether brokers are locked out. A read-only folder cannot be locked. */
  public boolean isLocked() {
    return folder.isLocked();
  }

  /** Reads and verifies the whole journal. */
  public Inspection inspect(Progress progress) throws IOException {
    return Inspector.inspect(folder, 0, progress);
  }

  /**
   * Like {@link #inspect}, but as a repair sees the journal: a hole before the last clean stop is
   * damage even if no sync mark follows it.
   */
  public Inspection inspectForSalvage(Progress progress) throws IOException {
    return Inspector.inspect(folder, CleanEnd.lastId(folder.disk()), progress);
  }

  /** Visits the records in a range of ids, both ends included. */
  public void dump(long fromId, long toId, RecordVisitor visitor, Progress progress)
      throws IOException {
    var reader = new FolderReader(folder);
    LogState names = reader.state(Optional.empty(), Progress.NONE);
    reader.read(fromId, toId, new Dump(names, visitor), progress);
  }

  /**
   * Visits every message in the log, except those of deleted topics.
   *
   * @param group if present, only the messages that this group has not settled
   * @throws BlipException.SubscriptionNotFound if there is no such group
   */
  public void export(Optional<String> group, MessageVisitor visitor, Progress progress)
      throws IOException {
    var reader = new FolderReader(folder);
    LogState state = reader.state(group, Progress.NONE);
    if (group.isPresent() && !state.hasGroup()) {
      throw new BlipException.SubscriptionNotFound(
          "the journal has no subscription named " + group.get());
    }
    reader.read(0, Long.MAX_VALUE, new Export(state, group.isPresent(), visitor), progress);
  }

  @Override
  public void close() throws IOException {
    folder.close();
  }

  /** Passes records to the visitor, with the names known so far. */
  private record Dump(LogState state, RecordVisitor visitor) implements ScanVisitor {
    @Override
    public boolean record(FoundRecord found) {
      if (found.content() instanceof FoundRecord.Content.Stored(LogRecord record)) {
        state.learn(record);
      }
      return visitor.record(found, new Names(state));
    }

    @Override
    public void damage(Finding finding) {
      visitor.damage(finding);
    }
  }
}

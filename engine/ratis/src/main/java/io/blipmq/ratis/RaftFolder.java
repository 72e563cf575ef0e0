package io.blipmq.ratis;

import io.blipmq.api.BlipException.StorageFailed;
import io.blipmq.api.internal.JournalFiles;
import io.blipmq.api.internal.PrivateFiles;
import io.blipmq.cluster.LogPosition;
import io.blipmq.cluster.StoredRaft;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;

/**
 * The folder of the Raft log, read without Ratis.
 *
 * <p>The file {@value #ADMITTED} has one ASCII line: the version 1, a space, and {@code empty} or
 * {@code records}. Any other content counts as no file.
 */
record RaftFolder(Path folder) implements StoredRaft {
  /** Begins the name of the marker file that names the journal's group. */
  static final String MEMBER_OF = "member-of-";

  private static final String ADMITTED = "admitted";
  private static final String EMPTY = "1 empty\n";
  private static final String RECORDS = "1 records\n";

  @Override
  public boolean hasJoined() {
    try (Stream<Path> files = Files.list(folder)) {
      return files.anyMatch(file -> file.getFileName().toString().startsWith(MEMBER_OF))
          || !LogRepair.groups(folder).isEmpty();
    } catch (NoSuchFileException e) {
      return false;
    } catch (IOException e) {
      throw failed(e);
    }
  }

  @Override
  public Optional<LogPosition> base() {
    return find(segment -> true, entry -> true)
        .map(first ->
            first.getIndex() == 0
                ? LogPosition.NONE
                : new LogPosition(first.getTerm(), first.getIndex() - 1));
  }

  @Override
  public boolean hasProposals() {
    return find(segment -> true, LogEntryProto::hasStateMachineLogEntry).isPresent();
  }

  @Override
  public Optional<ByteBuffer> proposal(LogPosition at) {
    return find(
            segment ->
                segment.start() <= at.index() && at.index() <= segment.end().orElse(Long.MAX_VALUE),
            entry -> entry.getIndex() == at.index())
        .filter(entry -> entry.getTerm() == at.term() && entry.hasStateMachineLogEntry())
        .map(entry -> entry.getStateMachineLogEntry().getLogData().asReadOnlyByteBuffer());
  }

  /** Returns the last entry of the log, or {@link LogPosition#NONE}. */
  LogPosition end() throws IOException {
    for (Path group : LogRepair.groups(folder)) {
      for (LogSegment segment : LogSegment.newestFirst(group.resolve("current"))) {
        Optional<LogEntryProto> last = LogRepair.entries(segment).reduce((earlier, later) -> later);
        if (last.isPresent()) {
          return new LogPosition(last.get().getTerm(), last.get().getIndex());
        }
      }
    }
    return LogPosition.NONE;
  }

  /** Returns the oldest wanted entry in some of the segments. */
  private Optional<LogEntryProto> find(
      Predicate<LogSegment> among, Predicate<LogEntryProto> wanted) {
    try {
      for (Path group : Files.exists(folder) ? LogRepair.groups(folder) : List.<Path>of()) {
        for (LogSegment segment : LogSegment.newestFirst(group.resolve("current")).reversed()) {
          Optional<LogEntryProto> found =
              among.test(segment)
                  ? LogRepair.entries(segment).filter(wanted).findFirst()
                  : Optional.empty();
          if (found.isPresent()) {
            return found;
          }
        }
      }
      return Optional.empty();
    } catch (IOException | UncheckedIOException e) {
      throw failed(e);
    }
  }

  @Override
  public Admitted admitted() {
    try {
      return switch (Files.readString(folder.resolve(ADMITTED), StandardCharsets.ISO_8859_1)) {
        case EMPTY -> Admitted.EMPTY;
        case RECORDS -> Admitted.RECORDS;
        default -> Admitted.UNKNOWN;
      };
    } catch (NoSuchFileException e) {
      return Admitted.UNKNOWN;
    } catch (IOException e) {
      throw failed(e);
    }
  }

  @Override
  public void admit(boolean hasRecords) {
    if (admitted() == (hasRecords ? Admitted.RECORDS : Admitted.EMPTY)) {
      return;
    }
    try {
      Path next = PrivateFiles.createFolder(folder).resolve(ADMITTED + ".tmp");
      JournalFiles.sync(
          PrivateFiles.write(
              next, (hasRecords ? RECORDS : EMPTY).getBytes(StandardCharsets.US_ASCII)));
      JournalFiles.move(next, folder.resolve(ADMITTED));
      JournalFiles.syncFolder(folder);
    } catch (IOException e) {
      throw failed(e);
    }
  }

  private StorageFailed failed(Exception cause) {
    return new StorageFailed("can't use the folder " + folder + ": " + cause);
  }
}

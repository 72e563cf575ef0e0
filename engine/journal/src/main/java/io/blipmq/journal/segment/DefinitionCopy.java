package io.blipmq.journal.segment;

import io.blipmq.api.internal.JournalMarker;
import io.blipmq.journal.disk.Disk;
import io.blipmq.journal.disk.SegmentFile;
import io.blipmq.journal.format.MalformedRecordException;
import io.blipmq.journal.format.NewerRecordException;
import io.blipmq.journal.format.RecordCodec;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.OptionalLong;
import java.util.zip.CRC32;

/**
 * The file with a second copy of the {@link Definitions}, which supplies those that damage has
 * taken from the log. Little-endian. Not thread-safe.
 *
 * <pre>
 *   | CRC-32 of the rest | version, u32 | identity, u64 | any number of: id, u64 | length, u32 | payload |
 * </pre>
 */
public final class DefinitionCopy {
  public static final String NAME = "definitions";
  private static final String UNFINISHED = NAME + ".tmp";
  private static final int VERSION = 1;
  private static final int HEADER_BYTES = 16;
  private static final int MAX_FILE_BYTES = 8 * Definitions.MAX_BYTES;

  private final Deque<Definitions.Entry> ahead;

  /** Prepares for one pass over the log, which begins at the given id. */
  public DefinitionCopy(List<Definitions.Entry> entries, long fromId) {
    ahead = new ArrayDeque<>(entries);
    ahead.removeIf(entry -> entry.id() < fromId);
  }

  /**
   * Takes the id of the log's next record other than a gap; returns the definitions missing before
   * it.
   */
  public List<Definitions.Entry> missingBefore(long id) {
    if (ahead.isEmpty() || ahead.getFirst().id() > id) {
      return List.of();
    }
    List<Definitions.Entry> missing = new ArrayList<>();
    while (!ahead.isEmpty() && ahead.getFirst().id() <= id) {
      missing.add(ahead.removeFirst());
    }
    missing.removeIf(entry -> entry.id() == id);
    return List.copyOf(missing);
  }

  /**
   * Reads the file; returns nothing if it is missing or unusable, or belongs to another journal.
   */
  public static List<Definitions.Entry> read(Disk disk) throws IOException {
    if (!disk.holds(NAME)) {
      return List.of();
    }
    OptionalLong identity = JournalMarker.IDENTITY.find(disk.names());
    try (SegmentFile file = disk.open(NAME)) {
      ByteBuffer bytes = allocate(Math.min(file.size(), MAX_FILE_BYTES));
      if (file.read(bytes, 0) < HEADER_BYTES
          || bytes.flip().getInt() != checksum(bytes)
          || bytes.getInt() != VERSION
          || !identity.equals(OptionalLong.of(bytes.getLong()))) {
        return List.of();
      }
      List<Definitions.Entry> entries = new ArrayList<>();
      while (bytes.remaining() > Long.BYTES) {
        entries.add(new Definitions.Entry(bytes.getLong(), RecordCodec.decode(bytes)));
      }
      return List.copyOf(entries);
    } catch (IOException | MalformedRecordException | NewerRecordException e) {
      // The log does not depend on its copy, so this must not stop a start.
      return List.of();
    }
  }

  /** Replaces the file atomically. */
  public static void write(Disk disk, long identity, List<Definitions.Entry> entries)
      throws IOException {
    ByteBuffer bytes =
        allocate(
            HEADER_BYTES
                + entries.stream()
                    .mapToLong(entry -> Long.BYTES + RecordCodec.bytes(entry.record()))
                    .sum());
    bytes.putInt(0).putInt(VERSION).putLong(identity);
    var codec = new RecordCodec();
    entries.forEach(entry -> codec.encode(entry.record(), bytes.putLong(entry.id())));
    bytes.flip().putInt(0, checksum(bytes));
    try (SegmentFile file = disk.create(UNFINISHED)) {
      file.write(bytes, 0);
      file.sync();
    }
    disk.rename(UNFINISHED, NAME);
    disk.syncFolder();
  }

  private static ByteBuffer allocate(long bytes) {
    return ByteBuffer.allocate(Math.toIntExact(bytes)).order(ByteOrder.LITTLE_ENDIAN);
  }

  private static int checksum(ByteBuffer file) {
    var crc = new CRC32();
    crc.update(file.slice(Integer.BYTES, file.limit() - Integer.BYTES));
    return (int) crc.getValue();
  }
}

package io.blipmq.ratis;

import io.blipmq.api.internal.PrivateFiles;
import io.blipmq.api.spi.Logger;
import io.blipmq.cluster.ClusterConfig;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Arrays;
import java.util.List;
import java.util.UUID;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.thirdparty.com.google.protobuf.InvalidProtocolBufferException;

/**
 * Checks Ratis' log before Ratis opens it, because Ratis does not start with any bad entry, not
 * even with one that a power cut left half written. A segment has a header, entries, and zeros:
 *
 * <pre>
 *   | "RaftLog1" | length, varint | entry | CRC-32C of both, big-endian | … | 0 0 0 …
 * </pre>
 *
 * <p>A bad entry counts as <i>torn</i>, and is cut off, if it is the last one of the open segment,
 * was not applied, and a sector of it is missing or all zeros: that is what an unsynced write looks
 * like. Any other bad entry is <i>damage</i>: the node may have acknowledged it, and must not vote
 * without it.
 *
 * <p>{@link RatisSettings} has each entry synced before the next is written, so a power cut can
 * tear only the last one. Rejoining after every bad entry would leave nobody to join after a common
 * power cut. {@code LogRepairTest} has Ratis write the segments, and fails if their format changes.
 */
final class LogRepair {
  private static final Logger LOG = Logger.of(LogRepair.class);
  private static final byte[] HEADER = "RaftLog1".getBytes(StandardCharsets.US_ASCII);
  private static final int SECTOR_BYTES = 512;
  private static final String ASIDE = "damaged-";

  /** The first byte of each entry: protobuf's tag of its term. */
  private static final byte TERM_TAG = 8;

  private LogRepair() {}

  /**
   * Cuts off a torn end, or sets a damaged log aside, so that the node joins as a new one.
   *
   * @param node this node's name
   * @param applied the index of the last entry that the journal has
   */
  static void repair(Path folder, String node, long applied) throws IOException {
    for (Path group : groups(folder)) {
      if (!TermNote.restore(folder, group, node)) {
        setAside(folder, group, group.resolve("current/raft-meta"));
        continue;
      }
      deleteIfIncomplete(group.resolve("current/raft-meta.conf"));
      for (LogSegment segment : LogSegment.newestFirst(group.resolve("current"))) {
        if (!repairSegment(segment, applied)) {
          setAside(folder, group, segment.file());
          break;
        }
      }
    }
    TermNote.clear(folder);
  }

  /** Returns the folders of the Raft groups, except those that were set aside. */
  static List<Path> groups(Path folder) throws IOException {
    try (Stream<Path> all = Files.list(folder)) {
      return all.filter(group -> !group.getFileName().toString().startsWith(ASIDE))
          .filter(group -> Files.isDirectory(group.resolve("current")))
          .toList();
    }
  }

  /** Returns a segment's entries, up to the first bad one. */
  static Stream<LogEntryProto> entries(LogSegment segment) throws IOException {
    byte[] bytes = Files.readAllBytes(segment.file());
    return IntStream.iterate(
            HEADER.length,
            at -> isIntact(bytes, at, endOfEntry(bytes, at)),
            at -> (int) endOfEntry(bytes, at))
        .mapToObj(at -> parse(bytes, at));
  }

  private static LogEntryProto parse(byte[] bytes, int at) {
    int body = endOfLength(bytes, at);
    try {
      return LogEntryProto.parser()
          .parseFrom(bytes, body, (int) endOfEntry(bytes, at) - Integer.BYTES - body);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /**
   * Deletes Ratis' copy of the last membership entry if a full disk has cut it short. Ratis does
   * not start with such a file, and without one it reads the members from the log.
   */
  private static void deleteIfIncomplete(Path members) throws IOException {
    if (Files.exists(members) && !isMembership(Files.readAllBytes(members))) {
      LOG.warn("{} is incomplete; reading the members from the Raft log instead", members);
      Files.delete(members);
    }
  }

  private static boolean isMembership(byte[] entry) {
    try {
      return LogEntryProto.parseFrom(entry).hasConfigurationEntry();
    } catch (InvalidProtocolBufferException _) {
      return false;
    }
  }

  private static void setAside(Path folder, Path group, Path damaged) throws IOException {
    Path aside = folder.resolve(ASIDE + UUID.randomUUID());
    LOG.error(
        "event=cluster_log_damaged file={} set_aside={} this node will rejoin the cluster as a new"
            + " node",
        damaged,
        aside);
    PrivateFiles.write(folder.resolve(ClusterConfig.LOST), new byte[0]);
    Files.move(group, aside);
  }

  /** Returns false if the segment is damaged. */
  private static boolean repairSegment(LogSegment segment, long applied) throws IOException {
    byte[] bytes = Files.readAllBytes(segment.file());
    long index = segment.start();
    int at = 0;
    long end = HEADER.length;
    if (Arrays.equals(Arrays.copyOf(bytes, HEADER.length), HEADER)) {
      at = HEADER.length;
      for (end = endOfEntry(bytes, at); isIntact(bytes, at, end); end = endOfEntry(bytes, at)) {
        at = (int) end;
        index++;
      }
    }
    if (segment.end().isPresent()) {
      return index > segment.end().getAsLong();
    }
    if (isZero(bytes, at, bytes.length)) {
      return true;
    }
    if (index <= applied || !lacksSector(bytes, at, end) || hasEntryBehind(bytes, at)) {
      return false;
    }
    LOG.warn(
        "event=cluster_log_torn file={} index={} removed the incomplete entry",
        segment.file(),
        index);
    try (FileChannel file = FileChannel.open(segment.file(), StandardOpenOption.WRITE)) {
      file.truncate(at).force(true);
    }
    return true;
  }

  private static int endOfLength(byte[] bytes, int at) {
    int last = at;
    while (last < bytes.length && last - at < Integer.BYTES && bytes[last] < 0) {
      last++;
    }
    return Math.min(last + 1, bytes.length);
  }

  private static long endOfEntry(byte[] bytes, int at) {
    int body = endOfLength(bytes, at);
    long length = 0;
    for (int i = body - 1; i >= at; i--) {
      length = (length << 7) | (bytes[i] & 0x7F);
    }
    return body + length + Integer.BYTES;
  }

  private static boolean isIntact(byte[] bytes, int at, long end) {
    if (end > bytes.length) {
      return false;
    }
    int sumAt = (int) end - Integer.BYTES;
    var sum = new CRC32C();
    sum.update(bytes, at, sumAt - at);
    return (int) sum.getValue() == ByteBuffer.wrap(bytes).getInt(sumAt);
  }

  /** Whether an intact entry follows. Tries every position: the bad entry's length may be wrong. */
  private static boolean hasEntryBehind(byte[] bytes, int bad) {
    return IntStream.range(bad + 1, bytes.length)
        .filter(at -> {
          int body = endOfLength(bytes, at);
          return body < bytes.length && bytes[body] == TERM_TAG;
        })
        .anyMatch(at -> isIntact(bytes, at, endOfEntry(bytes, at)));
  }

  private static boolean lacksSector(byte[] bytes, int at, long end) {
    if (end > bytes.length) {
      return true;
    }
    for (int sector = at - at % SECTOR_BYTES; sector < end; sector += SECTOR_BYTES) {
      if (isZero(bytes, Math.max(at, sector), Math.min(bytes.length, sector + SECTOR_BYTES))) {
        return true;
      }
    }
    return false;
  }

  private static boolean isZero(byte[] bytes, int from, int to) {
    return IntStream.range(from, to).allMatch(i -> bytes[i] == 0);
  }
}

package io.blipmq.journal.recovery;

import io.blipmq.journal.disk.Disk;
import io.blipmq.journal.disk.SegmentFile;
import io.blipmq.journal.format.MalformedRecordException;
import io.blipmq.journal.format.RecordDescriptor;
import io.blipmq.journal.format.SegmentDescriptor;
import io.blipmq.journal.segment.CompactedHeader;
import io.blipmq.journal.segment.Finding;
import io.blipmq.journal.segment.Reclaimed;
import io.blipmq.journal.segment.SegmentList;
import io.blipmq.journal.segment.SegmentReader;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Compares the segments that a checkpoint lists with those on disk. It checks the first record and
 * the size of each, and scans a segment only if those differ. It changes nothing. Not thread-safe.
 */
public final class ListedSegments {
  private final Disk disk;
  private final SegmentReader reading = new SegmentReader();

  public ListedSegments(Disk disk) {
    this.disk = disk;
  }

  /**
   * Returns the list in the checkpoint that begins a segment; empty if an older BlipMQ wrote it.
   */
  public SegmentList of(long checkpoint) throws IOException {
    try (SegmentFile file = disk.open(SegmentDescriptor.name(checkpoint))) {
      SegmentReader segment = reading.on(file);
      long at = SegmentDescriptor.HEADER_BYTES;
      at += segment.record(at, checkpoint, checkpoint);
      int bytes = segment.record(at, checkpoint + 1, checkpoint + 1);
      if (bytes == 0) {
        return SegmentList.NONE;
      }
      ByteBuffer record = segment.bytes(at, bytes);
      int type = record.get(record.position() + RecordDescriptor.TYPE_OFFSET);
      return type == RecordDescriptor.SEGMENTS
          ? SegmentList.decode(record.position(record.position() + RecordDescriptor.BODY_OFFSET))
          : SegmentList.NONE;
    } catch (MalformedRecordException e) {
      return SegmentList.NONE;
    }
  }

  /** Returns the losses among the listed segments, in order. */
  List<Finding> losses(SegmentList list) throws IOException {
    Set<String> names = new HashSet<>(disk.names());
    List<Finding> losses = new ArrayList<>();
    for (SegmentList.Entry listed : list.segments()) {
      if (names.contains(SegmentDescriptor.name(listed.firstId()))) {
        lossIn(listed).ifPresent(losses::add);
      } else if (!names.contains(Reclaimed.name(listed.firstId()))) {
        losses.add(loss(listed, 0, 0, listed.firstId()));
      }
    }
    return losses;
  }

  /** Returns the state of each listed segment that was synced and has not been reclaimed. */
  public List<ListedSegment> states(SegmentList list, long syncedId) throws IOException {
    List<ListedSegment> states = new ArrayList<>();
    for (SegmentList.Entry listed : list.segments()) {
      long id = listed.firstId();
      if (id <= syncedId && !disk.holds(Reclaimed.name(id))) {
        states.add(new ListedSegment(id, Math.min(listed.nextId(), syncedId + 1), stateOf(listed)));
      }
    }
    return states;
  }

  private ListedSegment.State stateOf(SegmentList.Entry listed) throws IOException {
    String name = SegmentDescriptor.name(listed.firstId());
    if (!disk.holds(name)) {
      return ListedSegment.State.MISSING;
    }
    try (SegmentFile file = disk.open(name)) {
      boolean compacted = CompactedHeader.read(disk, listed.firstId()).isPresent();
      return !compacted && isReplaced(listed, reading.on(file))
          ? ListedSegment.State.REPLACED
          : ListedSegment.State.THERE;
    }
  }

  private Optional<Finding> lossIn(SegmentList.Entry listed) throws IOException {
    try (SegmentFile file = disk.open(SegmentDescriptor.name(listed.firstId()))) {
      SegmentReader segment = reading.on(file);
      Optional<CompactedHeader> compacted = CompactedHeader.read(disk, listed.firstId());
      if (compacted.isPresent()) {
        return lossInCompacted(listed.firstId(), compacted.get(), segment);
      }
      if (beginsAsListed(listed, segment) && segment.size() == listed.bytes()) {
        return Optional.empty();
      }
      return isReplaced(listed, segment)
          ? Optional.of(loss(listed, 0, segment.size(), listed.firstId()))
          : lossBehindRecords(listed, segment);
    }
  }

  private static boolean beginsAsListed(SegmentList.Entry listed, SegmentReader segment)
      throws IOException {
    long at = SegmentDescriptor.HEADER_BYTES;
    return segment.size() >= at + RecordDescriptor.HEADER_BYTES
        && segment.id(at) == listed.firstId()
        && checksum(segment, at) == listed.checksum();
  }

  private static boolean isReplaced(SegmentList.Entry listed, SegmentReader segment)
      throws IOException {
    long at = SegmentDescriptor.HEADER_BYTES;
    return !beginsAsListed(listed, segment)
        && segment.record(at, 1, Long.MAX_VALUE) > 0
        && !isGap(segment, at);
  }

  /** A compacted segment may be newer than the list, so its own header says what it must hold. */
  private static Optional<Finding> lossInCompacted(
      long id, CompactedHeader header, SegmentReader segment) throws IOException {
    var whole =
        new SegmentList.Entry(id, id + header.records(), Integer.toUnsignedLong(header.bytes()), 0);
    return (int) segment.size() == header.bytes()
        ? Optional.empty()
        : lossBehindRecords(whole, segment);
  }

  /** Returns a loss if the segment's records end before the next segment's first id. */
  private static Optional<Finding> lossBehindRecords(
      SegmentList.Entry listed, SegmentReader segment) throws IOException {
    long nextId = listed.firstId();
    long end = SegmentDescriptor.HEADER_BYTES;
    boolean afterGap = false;
    for (long at = segment.find(end, nextId); at >= 0; at = segment.find(end, nextId)) {
      afterGap = isGap(segment, at);
      nextId = segment.id(at) + 1;
      end = at + segment.record(at, nextId - 1, nextId - 1);
    }
    if (afterGap || nextId >= listed.nextId()) {
      return Optional.empty();
    }
    long from = nextId == listed.firstId() ? 0 : end;
    return Optional.of(loss(listed, from, segment.size(), nextId));
  }

  private static int checksum(SegmentReader segment, long at) throws IOException {
    ByteBuffer header = segment.bytes(at, RecordDescriptor.HEADER_BYTES);
    return header.getInt(header.position() + RecordDescriptor.CRC_OFFSET);
  }

  private static boolean isGap(SegmentReader segment, long at) throws IOException {
    return RecordDescriptor.isGap(segment.bytes(at, RecordDescriptor.MIN_BYTES));
  }

  private static Finding loss(SegmentList.Entry listed, long from, long to, long firstLostId) {
    return new Finding(
        Finding.Kind.LOST, listed.firstId(), from, to, firstLostId, listed.nextId() - firstLostId);
  }
}

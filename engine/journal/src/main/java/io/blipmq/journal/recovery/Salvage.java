package io.blipmq.journal.recovery;

import io.blipmq.api.BlipException;
import io.blipmq.api.internal.JournalMarker;
import io.blipmq.api.internal.Plural;
import io.blipmq.api.spi.Logger;
import io.blipmq.journal.disk.Disk;
import io.blipmq.journal.disk.DiskFullException;
import io.blipmq.journal.disk.SegmentFile;
import io.blipmq.journal.format.IndexDescriptor;
import io.blipmq.journal.format.RecordDescriptor;
import io.blipmq.journal.format.SegmentDescriptor;
import io.blipmq.journal.segment.CompactedHeader;
import io.blipmq.journal.segment.Finding;
import io.blipmq.journal.segment.IndexWriter;
import io.blipmq.journal.segment.Markers;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Locale;
import java.util.zip.CRC32;

/**
 * Acts on findings, for a start and for the offline repair: saves damaged ranges to files and
 * repairs their segments, or refuses to start.
 */
public final class Salvage {
  private static final Logger LOG = Logger.of(Salvage.class);
  private static final int COPY_BYTES = 1 << 20;

  private final Disk disk;
  private final RecoveryPolicy policy;
  private final JournalHealth health;

  public Salvage(Disk disk, RecoveryPolicy policy, JournalHealth health) {
    this.disk = disk;
    this.policy = policy;
    this.health = health;
  }

  /**
   * Durably copies a damaged range to a file of its own, and reports the damage.
   *
   * @throws BlipException.StorageFailed if the recovery policy is to stop instead
   */
  void setAside(Finding finding) throws IOException {
    String segment = SegmentDescriptor.name(finding.segment());
    long from = finding.from();
    long to = finding.to();
    Damage damage = Damage.of(finding);
    if (policy == RecoveryPolicy.STRICT) {
      health.refuseDamage();
      throw new BlipException.StorageFailed(
          ("segment %s of the journal in %s %s; %s. Restore the folder from a backup, or"
                  + " start with recovery = \"salvage\" to continue without the lost records")
              .formatted(segment, disk.place(), what(from, to), damage.lost()));
    }
    copy(segment, from, to, damage.file());
    disk.syncFolder();
    health.damaged(damage);
    health
        .log()
        .error(
            "event=journal_damaged segment={} offset={} bytes={} first_lost={} lost_records={}"
                + " set_aside={}",
            segment,
            from,
            to - from,
            damage.firstLostId(),
            damage.lostRecords(),
            damage.file());
  }

  /**
   * Logs the bytes after the journal's last record, or a header that is cut short.
   *
   * @param content the position after the last byte that is not zero
   */
  void logTornTail(String segment, long from, long content, long size) {
    if (size != from) {
      health
          .log()
          .warn(
              "event=journal_torn_tail segment={} offset={} bytes={} reason=\"{}\"",
              segment,
              from,
              Math.max(0, (content > from ? content : size) - from),
              content > from || size < from
                  ? "the last record is incomplete and was cut off, which is normal after a crash;"
                      + " after a clean stop, it means that the last records are lost"
                  : "the journal ends in zeros, which is normal after a crash; after a clean stop,"
                      + " it means that the last records are lost");
    }
  }

  /**
   * Logs a torn tail if the newest segment has an index, which it gets when the next one begins.
   */
  void noticeMissingSuccessor(long newest) throws IOException {
    if (disk.holds(IndexDescriptor.name(newest))) {
      String name = SegmentDescriptor.name(newest);
      try (SegmentFile file = disk.open(name)) {
        health
            .log()
            .warn(
                "event=journal_torn_tail segment={} offset={} bytes=0 reason=\"{}\"",
                name,
                file.size(),
                "the segment after this one is missing, which a crash can cause; after a clean"
                    + " stop, it means that the last records are lost");
      }
      IndexWriter.discard(disk, newest);
    }
  }

  private static String what(long from, long to) {
    if (to > from) {
      return "is damaged at offset %d, %s".formatted(from, Plural.plain(to - from, "byte"));
    }
    return from == 0 ? "is missing" : "ends at offset %d, which is too early".formatted(from);
  }

  /** Copies a damaged range of a segment that is in use to a file. Only logs a failure. */
  public void keep(String segment, long from, long to, Damage damage) {
    try {
      copy(segment, from, to, damage.file());
      disk.syncFolder();
    } catch (IOException e) {
      health.notSaved(damage);
      LOG.warn(
          "event=journal_damage_not_kept file={} reason=\"{}\"", damage.file(), e.getMessage());
    }
  }

  /**
   * Durably copies a finding's range to the named file, unless that file exists: a repair that was
   * killed and is run again may find the segment changed. Only a complete copy gets the name.
   */
  public void keepOnce(Finding finding, String file) throws IOException {
    if (!disk.holds(file)) {
      copy(SegmentDescriptor.name(finding.segment()), finding.from(), finding.to(), file + ".part");
      disk.rename(file + ".part", file);
      disk.syncFolder();
    }
  }

  /**
   * Saves the unsynced bytes that a power cut left after a hole, and truncates the segment. Deletes
   * the segment if it has no records left.
   */
  void cutUnsynced(String segment, long from, long to) throws IOException {
    long id = SegmentDescriptor.firstId(segment).orElseThrow();
    String copy = String.format(Locale.ROOT, "unsynced-%d-at-%d.bytes", id, from);
    try {
      copy(segment, from, to, copy);
    } catch (DiskFullException e) {
      LOG.warn("event=journal_unsynced_not_kept segment={} reason=\"{}\"", segment, e.getMessage());
      disk.delete(copy);
    }
    if (from > SegmentDescriptor.HEADER_BYTES) {
      truncate(segment, from);
    } else {
      IndexWriter.discard(disk, id);
      disk.delete(segment);
    }
    disk.syncFolder();
  }

  private void copy(String segment, long from, long to, String target) throws IOException {
    if (from == to) {
      disk.create(target).close();
      return;
    }
    try (SegmentFile source = disk.open(segment);
        SegmentFile copy = disk.create(target)) {
      ByteBuffer buffer = ByteBuffer.allocate(COPY_BYTES);
      long at = from;
      while (at < to) {
        buffer.clear().limit((int) Math.min(COPY_BYTES, to - at));
        int read = source.read(buffer, at);
        if (read < 0) {
          break;
        }
        buffer.flip();
        copy.write(buffer, at - from);
        at += read;
      }
      copy.sync();
    }
  }

  /**
   * Durably applies a finding's {@link Remedy}, but builds no index. Save the bytes first.
   *
   * @return the position after the repaired part, which is the segment's size if nothing follows
   */
  public long mend(Finding finding) throws IOException {
    String name = SegmentDescriptor.name(finding.segment());
    long from = finding.from();
    long id = finding.firstLostId();
    return switch (Remedy.of(finding)) {
      case HEADER -> writeHeader(name);
      case GAP -> writeGap(name, from, finding.to() - from, id);
      case GAP_AT_END -> writeGap(name, truncate(name, from), RecordDescriptor.MIN_BYTES, id);
      case ONLY_GAP -> writeOnlyGap(id);
      case CUT -> truncate(name, from);
      case DELETE -> {
        disk.delete(name);
        IndexWriter.discard(disk, finding.segment());
        disk.syncFolder();
        yield 0;
      }
      case ACCEPT_END -> {
        Markers.clear(disk, JournalMarker.CLEAN_END);
        yield from;
      }
      case INDEX -> from;
    };
  }

  /** Overwrites a range with a gap record, for the given id and possibly later ones. */
  private long writeGap(String segment, long at, long bytes, long id) throws IOException {
    IndexWriter.discard(disk, SegmentDescriptor.firstId(segment).orElseThrow());
    ByteBuffer gap = ByteBuffer.allocate(Math.toIntExact(bytes)).order(ByteOrder.LITTLE_ENDIAN);
    gap.position(RecordDescriptor.HEADER_BYTES);
    gap.put(RecordDescriptor.GAP)
        .put(RecordDescriptor.version(RecordDescriptor.GAP))
        .position(gap.limit());
    RecordDescriptor.finish(gap, 0, id, new CRC32());
    write(segment, gap.flip(), at);
    return at + bytes;
  }

  private long writeOnlyGap(long segment) throws IOException {
    String name = SegmentDescriptor.name(segment);
    disk.create(name).close();
    long size = writeGap(name, writeHeader(name), RecordDescriptor.MIN_BYTES, segment);
    disk.syncFolder();
    return size;
  }

  private long writeHeader(String segment) throws IOException {
    ByteBuffer header =
        ByteBuffer.allocate(SegmentDescriptor.HEADER_BYTES).order(ByteOrder.LITTLE_ENDIAN);
    SegmentDescriptor.putHeader(header);
    long id = SegmentDescriptor.firstId(segment).orElseThrow();
    write(
        segment,
        CompactedHeader.read(disk, id).map(CompactedHeader::encode).orElse(header.flip()),
        0);
    return SegmentDescriptor.HEADER_BYTES;
  }

  private void write(String segment, ByteBuffer bytes, long at) throws IOException {
    try (SegmentFile file = disk.open(segment)) {
      file.write(bytes, at);
      file.sync();
    }
  }

  /** Durably truncates a segment, and discards its index. */
  private long truncate(String segment, long size) throws IOException {
    IndexWriter.discard(disk, SegmentDescriptor.firstId(segment).orElseThrow());
    try (SegmentFile file = disk.open(segment)) {
      file.truncate(size);
      file.sync();
    }
    return size;
  }
}

package io.blipmq.journal.recovery;

import io.blipmq.api.BlipException;
import io.blipmq.core.port.LogRecord;
import io.blipmq.core.port.MessageLog;
import io.blipmq.journal.disk.Disk;
import io.blipmq.journal.disk.SegmentFile;
import io.blipmq.journal.format.IndexDescriptor;
import io.blipmq.journal.format.MalformedRecordException;
import io.blipmq.journal.format.NewerRecordException;
import io.blipmq.journal.format.RecordCodec;
import io.blipmq.journal.format.RecordDecoder;
import io.blipmq.journal.format.RecordDescriptor;
import io.blipmq.journal.format.SegmentDescriptor;
import io.blipmq.journal.segment.Checkpoints;
import io.blipmq.journal.segment.CompactedHeader;
import io.blipmq.journal.segment.DefinitionCopy;
import io.blipmq.journal.segment.Definitions;
import io.blipmq.journal.segment.Finding;
import io.blipmq.journal.segment.IndexBuilder;
import io.blipmq.journal.segment.IndexWriter;
import io.blipmq.journal.segment.LogEnd;
import io.blipmq.journal.segment.RecordView;
import io.blipmq.journal.segment.ScanEnd;
import io.blipmq.journal.segment.SealedSegment;
import io.blipmq.journal.segment.Segment;
import io.blipmq.journal.segment.SegmentAudit;
import io.blipmq.journal.segment.SegmentHeaders;
import io.blipmq.journal.segment.SegmentReader;
import io.blipmq.journal.segment.SegmentScan;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Replays the log at startup: passes every record to the reader, in order, and finds where appends
 * continue.
 *
 * <pre>
 *   segments   ▐██████████▌▐█████▒▒███▌▐████████████▌▐███████▒▒░░░░▌▐░░░░░░▌
 *                               │                            │  │      │
 *                    valid records follow: damage            │  │   no record: removed
 *                    (salvage or strict)       nothing valid │  zeros, not written yet
 *                                          follows: torn tail, cut off
 * </pre>
 *
 * <p>{@link SegmentScan} finds the unreadable ranges. The tail of the log is where no valid record
 * follows in this segment or a later one. Bytes that a crash leaves there were never confirmed, and
 * are truncated. Any other unreadable bytes are damage. Salvaged damage becomes a gap record in its
 * place, so that the next replay finds a log without holes.
 */
public final class Replay {

  private static final int PUBLISH_BATCH = 4_096;

  private final Disk disk;
  private final MessageLog.Reader reader;
  private final JournalHealth health;
  private final Checkpoints checkpoints;
  private final TopicNames names;
  private final Losses losses;
  private final RecoveryPolicy policy;
  private final Salvage salvage;
  private final SegmentReader reading = new SegmentReader();

  private DefinitionCopy copy = new DefinitionCopy(List.of(), 0);

  /** The id that comes next; 0 before the first segment. */
  private long nextId;

  /** The name of the segment read last, the end of its records, and its size. */
  private String previousName = "";

  private long previousEnd;
  private long previousSize;

  /** The size of each segment, by its first id. */
  private final SortedMap<Long, Long> sizes = new TreeMap<>();

  private final SyncMarks marks = new SyncMarks();
  private final RecordView view = new RecordView();

  /** The indexes of the current segment and of the previous one. */
  private IndexBuilder messages = new IndexBuilder();

  private IndexBuilder previousIndex = messages;

  /** The segments of an unsynced tail, and where it begins in the first one. */
  private List<Long> unsynced = List.of();

  private long unsyncedAt;

  /** The sealed segments with holes, as they were before they were salvaged. */
  private final Map<Long, SegmentAudit> audits = new HashMap<>();

  /** The segment before which others may have been reclaimed; −1 until it has been looked for. */
  private long reclaimedBefore = -1;

  public Replay(
      Disk disk,
      JournalHealth health,
      Checkpoints checkpoints,
      TopicNames names,
      RecoveryPolicy policy,
      MessageLog.Reader reader) {
    this.disk = disk;
    this.health = health;
    this.checkpoints = checkpoints;
    this.names = names;
    this.reader = reader;
    this.policy = policy;
    losses = new Losses(names);
    salvage = new Salvage(disk, policy, health);
  }

  public LogEnd run() throws IOException {
    List<Long> all = segmentIds();
    for (long id : all) {
      sizes.put(id, SegmentHeaders.check(disk, id));
    }
    List<Long> current = CompactedHeader.current(disk, all);
    sizes.keySet().retainAll(new HashSet<>(current));
    EmptySegments empty = EmptySegments.among(disk, current);
    Optional<Finding> wiped = empty.damage();
    if (wiped.isPresent()) {
      empty.setAside(wiped.get(), salvage, health);
      if (!empty.earlier().isEmpty()) {
        // Appends must not continue in a compacted segment.
        sizes.put(wiped.get().segment(), salvage.mend(wiped.get()));
        empty = EmptySegments.among(disk, List.copyOf(sizes.keySet()));
      }
    }
    List<Long> ids = empty.earlier();
    if (!ids.isEmpty() && empty.ids().isEmpty()) {
      salvage.noticeMissingSuccessor(ids.getLast());
    }
    var finder = new CheckpointFinder(disk, reading);
    int start = finder.find(ids);
    finder.findBefore(ids, start).ifPresent(checkpoints::found);
    if (start >= 0) {
      reclaimedBefore = 0;
      var older = new OlderSegments(disk, salvage, health, losses, sizes);
      checkpoints.list(older.check(ids.subList(start, ids.size())));
    }
    IndexWriter.discardOrphans(disk);
    copy = new DefinitionCopy(DefinitionCopy.read(disk), start < 0 ? 0 : ids.get(start));
    boolean whole = start >= 0 || ids.isEmpty() || hasBeginning(ids);
    for (int i = Math.max(0, start); i < ids.size() && whole; i++) {
      if (i + 1 < ids.size()) {
        disk.willRead(SegmentDescriptor.name(ids.get(i + 1)));
      }
      whole = readSegment(i, ids);
    }
    empty.remove(salvage, marks.syncedId());
    sizes.keySet().removeAll(new HashSet<>(empty.ids()));
    if (!unsynced.isEmpty()) {
      new UnsyncedTail(disk, salvage, sizes).cut(unsynced, unsyncedAt, nextId);
    }
    finishCompaction(all, current);
    indexSalvaged();
    checkpoints.mark();
    previousIndex.publish();
    losses.report(health, reader);
    return end();
  }

  /** Restores the indexes that salvage has discarded, with the offsets that were lost. */
  private void indexSalvaged() throws IOException {
    for (var one : audits.entrySet()) {
      long id = one.getKey();
      Long size = sizes.get(id);
      if (size != null && id < sizes.lastKey() && !disk.holds(IndexDescriptor.name(id))) {
        var ignored = IndexWriter.write(disk, id, size, one.getValue().index(size));
      }
    }
  }

  /** Returns the audit of a segment, which must be taken before the segment is changed. */
  private SegmentAudit audit(long segment) throws IOException {
    SegmentAudit audit = audits.get(segment);
    if (audit == null) {
      audit = SegmentAudit.of(disk, segment, sizes.getOrDefault(segment, 0L), 0);
      audits.put(segment, audit);
    }
    return audit;
  }

  /** Notes a hole that begins with the given id, before it is salvaged. */
  private void lose(String name, long position, long id) throws IOException {
    long segment = SegmentDescriptor.firstId(name).orElseThrow();
    losses.notReplayed(id);
    if (segment == sizes.lastKey()) {
      losses.skipped().gap(id);
    } else {
      losses.hole(segment, audit(segment), position, id);
    }
  }

  /**
   * Returns whether the segments from the next id up to another were deleted on purpose. A replay
   * passes such ids only if the checkpoints that allowed the deletion are damaged.
   */
  private boolean wereReclaimed(long to, List<Long> ids) throws IOException {
    if (reclaimedBefore < 0) {
      reclaimedBefore = new CheckpointFinder(disk, new SegmentReader()).lastTrace(ids);
    }
    if (reclaimedBefore < to) {
      return false;
    }
    var listed = new ListedSegments(disk);
    return listed.losses(listed.of(reclaimedBefore)).stream()
        .noneMatch(loss -> loss.firstLostId() >= nextId && loss.firstLostId() < to);
  }

  /** Deletes an unfinished copy, and the segments that a finished one has replaced. */
  private void finishCompaction(List<Long> all, List<Long> current) throws IOException {
    if (disk.holds(SegmentDescriptor.COMPACTING)) {
      disk.delete(SegmentDescriptor.COMPACTING);
    }
    if (current.size() < all.size()) {
      // A killed process may have left the rename unsynced.
      disk.syncFolder();
      for (long id : all) {
        if (Collections.binarySearch(current, id) < 0) {
          disk.delete(SegmentDescriptor.name(id));
          IndexWriter.discard(disk, id);
        }
      }
    }
  }

  private LogEnd end() throws IOException {
    marks.storeRest(disk, sizes, nextId, previousEnd);
    List<SealedSegment> sealed = new ArrayList<>();
    sizes.forEach((id, size) -> sealed.add(new SealedSegment(id, size)));
    Optional<Segment> last = Optional.empty();
    if (!previousName.isEmpty()) {
      long size = sealed.removeLast().size();
      long firstId = SegmentDescriptor.firstId(previousName).orElseThrow();
      last = Optional.of(new Segment(firstId, disk.open(previousName), previousEnd, size));
    }
    return new LogEnd(
        Math.max(nextId, 1),
        last,
        previousIndex,
        sealed,
        Math.max(0, nextId - 1),
        marks.lastMark());
  }

  /** Handles a missing start of the log as damage; returns false if it is an unsynced tail. */
  private boolean hasBeginning(List<Long> ids) throws IOException {
    long first = ids.getFirst();
    if (first == 1) {
      return true;
    }
    nextId = 1;
    if (isUnsynced(0, SegmentDescriptor.HEADER_BYTES, ids)) {
      cutFrom(0, SegmentDescriptor.HEADER_BYTES, ids);
      return false;
    }
    losses.skipped().incomplete();
    if (wereReclaimed(first, ids)) {
      return true;
    }
    losses.notReplayed(1);
    var missing = new Finding(Finding.Kind.MISSING, first, 0, 0, 1, first - 1);
    salvage.setAside(missing);
    sizes.put(1L, salvage.mend(missing));
    return true;
  }

  /** Returns whether the next missing record was unsynced, so that a power cut may have lost it. */
  private boolean isUnsynced(int index, long at, List<Long> ids) throws IOException {
    List<Long> rest = ids.subList(index, ids.size());
    // Strict recovery neither skips records nor refuses for the clean end, so it ends at the hole.
    return nextId > marks.syncedId()
        && (policy == RecoveryPolicy.STRICT || nextId > CleanEnd.lastId(disk))
        && CompactedHeader.read(disk, ids.get(index)).isEmpty()
        && nextId > SyncMarks.behind(disk, rest, at, nextId);
  }

  /** Ends the log here. The files are cut after they are closed, as Windows requires. */
  private void cutFrom(int index, long at, List<Long> ids) {
    unsynced = ids.subList(index, ids.size());
    unsyncedAt = at;
  }

  private List<Long> segmentIds() throws IOException {
    List<Long> ids = new ArrayList<>();
    for (String name : disk.names()) {
      SegmentDescriptor.firstId(name).ifPresent(ids::add);
      Damage.ofFile(name).ifPresent(health::damaged);
    }
    ids.sort(null);
    return ids;
  }

  /** Replays a segment; returns false if the log ends in it and later segments must be cut off. */
  private boolean readSegment(int index, List<Long> ids) throws IOException {
    long firstId = ids.get(index);
    String name = SegmentDescriptor.name(firstId);
    if (nextId > firstId) {
      // Its ids have been seen already. BlipMQ never writes such a segment.
      long size = sizes.getOrDefault(firstId, 0L);
      salvage.setAside(Finding.atStart(Finding.Kind.REPEATED, firstId, size));
      disk.delete(name);
      sizes.remove(firstId);
      return true;
    }
    messages = messages.next();
    try (SegmentFile file = disk.open(name)) {
      var pass = new Pass(name, index, ids);
      ScanEnd end = SegmentScan.of(reading.on(file), firstId, pass);
      nextId = end.nextId();
      if (!unsynced.isEmpty()) {
        return false;
      }
      boolean afterGap = end.afterGap();
      if (index + 1 < ids.size() && CompactedHeader.read(disk, firstId).isPresent()) {
        // Its ids say nothing about those of the next segment.
        losses.skipped().reclaimed();
        nextId = firstId + 1;
        afterGap = true;
      }
      String before = previousName;
      IndexBuilder indexBefore = previousIndex;
      long beforeEnd = previousEnd;
      long beforeSize = previousSize;
      begun(name, end.end(), reading.size());
      boolean goesOn = finishSegment(index, Math.max(end.end(), pass.tailEnd), afterGap, ids);
      if (!goesOn && end.end() <= SegmentDescriptor.HEADER_BYTES) {
        // The segment had no records, and is cut off with the later ones.
        begun(before, beforeEnd, beforeSize);
        previousIndex = indexBefore;
      }
      return goesOn;
    }
  }

  private void begun(String name, long end, long size) {
    previousName = name;
    previousEnd = end;
    previousSize = size;
    previousIndex = messages;
  }

  /** Replays the records of one segment, and acts on the findings between them. */
  private final class Pass implements SegmentScan.Visitor {
    private final String name;
    private final int index;
    private final List<Long> ids;

    /** The end of the unreadable bytes after the last record; 0 if there are none. */
    private long tailEnd;

    Pass(String name, int index, List<Long> ids) {
      this.name = name;
      this.index = index;
      this.ids = ids;
    }

    @Override
    public boolean record(long id, long position, ByteBuffer record)
        throws IOException, MalformedRecordException {
      show(name, id, position, record);
      return true;
    }

    @Override
    public boolean damage(Finding finding) throws IOException {
      long from = finding.from();
      long to = Math.max(finding.to(), SegmentDescriptor.HEADER_BYTES);
      nextId = finding.firstLostId();
      if (finding.kind() == Finding.Kind.END) {
        tailEnd = to;
      } else if (finding.kind() != Finding.Kind.CONTENT && isUnsynced(index, to, ids)) {
        if (from > SegmentDescriptor.HEADER_BYTES) {
          begun(name, from, from);
        }
        cutFrom(index, from, ids);
        return false;
      } else if (finding.kind() == Finding.Kind.HEADER) {
        salvage.setAside(Finding.atStart(finding.kind(), finding.segment(), to));
        salvage.mend(finding);
      } else {
        salvage.setAside(finding);
        lose(name, from, nextId);
        salvage.mend(finding);
        messages.stageGap(nextId, from);
      }
      return true;
    }
  }

  /**
   * Truncates or salvages the bytes from a segment's last record up to {@code content}, and handles
   * records that are missing before the next segment. Returns false if the log was cut here.
   */
  private boolean finishSegment(int index, long content, boolean afterGap, List<Long> ids)
      throws IOException {
    long firstId = ids.get(index);
    long end = previousEnd;
    List<Long> followingIds = ids.subList(index + 1, ids.size());
    if (followingIds.isEmpty()) {
      salvage.logTornTail(previousName, end, content, previousSize);
      if (content > end) {
        mendEnd(new Finding(Finding.Kind.TORN_TAIL, firstId, end, content, nextId, 0));
      }
      return true;
    }
    long following = followingIds.stream().filter(id -> id >= nextId).findFirst().orElse(nextId);
    long lost = afterGap ? 0 : following - nextId;
    if (lost > 0 && isUnsynced(index + 1, SegmentDescriptor.HEADER_BYTES, ids)) {
      cutFrom(index, end, ids);
      return false;
    }
    if (lost > 0 && !audit(firstId).holes().containsKey(end) && wereReclaimed(following, ids)) {
      losses.skipped().reclaimed();
    } else if (content > end || lost > 0) {
      var kind = lost > 0 ? Finding.Kind.MISSING : Finding.Kind.END;
      var finding = new Finding(kind, firstId, end, content, nextId, lost);
      salvage.setAside(finding);
      mendEnd(finding);
      if (lost > 0) {
        lose(previousName, end, nextId);
        nextId++;
      }
    }
    return true;
  }

  private void mendEnd(Finding finding) throws IOException {
    long size = salvage.mend(finding);
    begun(previousName, size, size);
    sizes.put(finding.segment(), size);
  }

  private void show(String name, long id, long at, ByteBuffer payload)
      throws IOException, MalformedRecordException {
    int bytes = payload.remaining();
    marks.see(id, at, payload);
    checkpoints.add(bytes);
    if (view.on(payload)) {
      view.stage(messages, at);
    }
    if (id % PUBLISH_BATCH == 0) {
      messages.publish();
    }
    byte type = payload.get(payload.position() + RecordDescriptor.TYPE_OFFSET);
    if (type == RecordDescriptor.GAP) {
      messages.stageGap(id, at);
      lose(name, at, id);
      return;
    }
    for (Definitions.Entry lost : copy.missingBefore(id)) {
      deliver(name, lost.record(), lost.id(), RecordCodec.bytes(lost.record()));
    }
    if (type == RecordDescriptor.SYNCED || type == RecordDescriptor.SEGMENTS) {
      return;
    }
    payload.position(payload.position() + RecordDescriptor.HEADER_BYTES);
    try {
      deliver(name, RecordDecoder.decode(payload), id, bytes);
    } catch (NewerRecordException e) {
      throw new BlipException.StorageFailed(
          ("record %d at %d of segment %s in %s has %s, which this BlipMQ does not"
                  + " support; upgrade BlipMQ")
              .formatted(id, at, name, disk.place(), e.getMessage()));
    }
  }

  private void deliver(String name, LogRecord record, long id, long bytes) {
    checkpoints.note(record, id, bytes, SegmentDescriptor.firstId(name).orElseThrow());
    names.see(record);
    losses.see(record);
    reader.read(record, bytes);
  }
}

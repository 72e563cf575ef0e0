package io.blipmq.journal.segment;

import io.blipmq.core.port.LogSnapshot;
import io.blipmq.journal.format.IndexDescriptor;
import io.blipmq.journal.format.SegmentDescriptor;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The readable segments: the sealed ones, and the confirmed part of the active one. The writer adds
 * segments and the reading thread removes them. Any thread may query.
 */
public final class LogSegments {
  /**
   * The readable part of a segment.
   *
   * @param end the position after its last readable record
   * @param index the active segment's index; null if the index is in a file
   * @param verified whether the index file's checksum has been verified
   */
  public record View(long firstId, long end, @Nullable IndexBuilder index, boolean verified) {}

  private record Sealed(long size, long indexBytes) {
    long bytes() {
      return size + indexBytes;
    }
  }

  private final NavigableMap<Long, Sealed> sealed = new TreeMap<>();
  private final Set<Long> verified = new HashSet<>();
  private long sealedBytes;

  /** The total size without preallocated space. Written under the lock, read without it. */
  private volatile long usedBytes;

  private @Nullable IndexBuilder index;
  private long activeId;
  private long confirmedEnd;

  /** The active segment's size including preallocated space, and the end of its records. */
  private long activeBytes;

  private long activeEnd;

  /** Continues at the end of a replay. */
  public synchronized void resume(LogEnd end) {
    for (SealedSegment one : end.sealed()) {
      put(one.firstId(), new Sealed(one.size(), 0));
    }
    end.segment()
        .ifPresent(segment -> {
          began(segment.firstId(), end.index());
          grew(segment.end(), segment.size());
          confirmed();
        });
  }

  /** Registers a new active segment. */
  public synchronized void began(long id, IndexBuilder of) {
    activeId = id;
    index = of;
    confirmedEnd = 0;
    activeEnd = 0;
    activeBytes = 0;
  }

  /** Notes a write to the active segment. */
  public synchronized void grew(long end, long bytes) {
    activeEnd = end;
    activeBytes = bytes;
    usedBytes = sealedBytes + activeEnd;
  }

  /** Makes all written records readable. */
  public synchronized void confirmed() {
    confirmedEnd = activeEnd;
  }

  /** Moves the active segment to the sealed ones. */
  public synchronized void sealed(long size, long indexBytes) {
    put(activeId, new Sealed(size, indexBytes));
    if (indexBytes > 0) {
      verified.add(activeId);
    }
    noActive();
  }

  /**
   * Removes the segments from an id on after a rollback, but keeps {@code size} bytes of the first.
   */
  public synchronized void tookBack(long from, long size) {
    noActive();
    for (long id : List.copyOf(sealed.tailMap(from, true).keySet())) {
      remove(id);
    }
    if (size > 0) {
      put(from, new Sealed(size, 0));
    }
  }

  private void noActive() {
    index = null;
    activeId = 0;
    activeEnd = 0;
    activeBytes = 0;
    confirmedEnd = 0;
    usedBytes = sealedBytes;
  }

  private void put(long id, Sealed segment) {
    remove(id);
    sealed.put(id, segment);
    sealedBytes += segment.bytes();
    usedBytes = sealedBytes + activeEnd;
  }

  /** Replaces adjacent sealed segments with one that has the first id, and no index yet. */
  public synchronized void replace(List<Long> ids, long size) {
    ids.forEach(this::remove);
    put(ids.getFirst(), new Sealed(size, 0));
  }

  /** Removes a sealed segment. */
  public synchronized void remove(long id) {
    Sealed gone = sealed.remove(id);
    verified.remove(id);
    sealedBytes -= gone == null ? 0 : gone.bytes();
    usedBytes = sealedBytes + activeEnd;
  }

  /** Notes that a sealed segment has a valid index file. */
  synchronized void indexed(long id, long indexBytes) {
    Sealed old = sealed.get(id);
    if (old != null) {
      put(id, new Sealed(old.size(), indexBytes));
      verified.add(id);
    }
  }

  /**
   * Returns the segment and index files with their confirmed sizes. No write may be running,
   * because a sealed segment could then have unconfirmed records.
   */
  public synchronized List<LogSnapshot.StoredFile> confirmedFiles() {
    List<LogSnapshot.StoredFile> files = new ArrayList<>();
    sealed.forEach((id, segment) -> {
      files.add(new LogSnapshot.StoredFile(SegmentDescriptor.name(id), segment.size()));
      if (segment.indexBytes() > 0) {
        files.add(new LogSnapshot.StoredFile(IndexDescriptor.name(id), segment.indexBytes()));
      }
    });
    if (confirmedEnd > SegmentDescriptor.HEADER_BYTES) {
      files.add(new LogSnapshot.StoredFile(SegmentDescriptor.name(activeId), confirmedEnd));
    }
    return files;
  }

  /** Returns the readable part of a segment; null if there is no such segment. */
  public synchronized @Nullable View view(long id) {
    if (id == activeId && index != null) {
      return new View(id, confirmedEnd, index, true);
    }
    Sealed one = sealed.get(id);
    return one == null ? null : new View(id, one.size(), null, verified.contains(id));
  }

  /** Returns the first segment with a higher id; 0 if there is none. */
  public synchronized long after(long id) {
    Long next = sealed.higherKey(id);
    return next != null ? next : activeId > id ? activeId : 0;
  }

  /** Returns the id of the newest segment; 0 if there is none. */
  synchronized long newest() {
    return activeId != 0 || sealed.isEmpty() ? activeId : sealed.lastKey();
  }

  /** Returns the ids of the sealed segments, oldest first. */
  public synchronized List<Long> sealed() {
    return List.copyOf(sealed.keySet());
  }

  /** Returns all segments, oldest first. */
  public synchronized List<StoredSegment> stored() {
    List<StoredSegment> all = new ArrayList<>();
    sealed.forEach((id, one) -> all.add(new StoredSegment(id, one.bytes(), false)));
    if (activeId != 0) {
      all.add(new StoredSegment(activeId, activeBytes, true));
    }
    return all;
  }

  /** Returns the size of a sealed segment and its index; 0 if it is gone. */
  public synchronized long bytes(long id) {
    Sealed one = sealed.get(id);
    return one == null ? 0 : one.bytes();
  }

  /** Returns the total size on disk. */
  public synchronized long storedBytes() {
    return sealedBytes + activeBytes;
  }

  /** Returns the total size without preallocated space. Takes no lock. */
  public long usedBytes() {
    return usedBytes;
  }
}

package io.blipmq.journal.segment;

import io.blipmq.journal.disk.Disk;
import io.blipmq.journal.format.SegmentDescriptor;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Marks each reclaimed segment with a note, an empty file, so that recovery does not report it as
 * lost. The note is created before its segment is deleted, and needs no data block, because
 * segments must be deletable on a full disk. It stays until no checkpoint that recovery may use
 * lists the segment. Reading thread only.
 *
 * <p>A record in the log could not replace the note, because a full disk would refuse it.
 */
public final class Reclaimed {
  private static final String SUFFIX = ".reclaimed";

  private final Disk disk;
  private final LogSegments log;

  /** For each marker file, the newest segment at its deletion. Later checkpoints do not need it. */
  private final Map<Long, Long> notes = new HashMap<>();

  private boolean known;

  public Reclaimed(Disk disk, LogSegments log) {
    this.disk = disk;
    this.log = log;
  }

  /** Returns the name of a segment's marker file. */
  public static String name(long segment) {
    return SegmentDescriptor.name(segment).replace(SegmentDescriptor.SUFFIX, SUFFIX);
  }

  public static boolean isNote(String name) {
    return name.endsWith(SUFFIX);
  }

  /** Durably creates the marker files of segments that are about to be deleted. */
  public void note(List<Long> segments) throws IOException {
    for (long id : segments) {
      // A note that an interrupted attempt left must not expire by its old date.
      notes.remove(id);
      disk.create(name(id)).close();
    }
    disk.syncFolder();
  }

  /** Records that the segments are deleted, so that no later checkpoint lists them. */
  public void gone(List<Long> segments) {
    long newest = log.newest();
    segments.forEach(id -> notes.put(id, newest));
  }

  /** Deletes the marker files that a replay from this checkpoint or a later one does not need. */
  public void forgetBefore(long checkpoint) throws IOException {
    if (!known) {
      known = true;
      long newest = log.newest();
      for (String name : disk.names()) {
        if (isNote(name)) {
          SegmentDescriptor.firstId(name.replace(SUFFIX, SegmentDescriptor.SUFFIX))
              .ifPresent(id -> notes.putIfAbsent(id, newest));
        }
      }
    }
    for (long id : List.copyOf(notes.keySet())) {
      if (notes.getOrDefault(id, Long.MAX_VALUE) < checkpoint) {
        disk.delete(name(id));
        notes.remove(id);
      }
    }
  }
}

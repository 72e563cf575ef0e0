package io.blipmq.journal.segment;

import io.blipmq.journal.disk.Disk;
import io.blipmq.journal.format.SegmentDescriptor;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Notes of the segments that were given back, each an empty file, so that a start does not take
 * them for lost. A note is made before its segment is deleted, and takes no space, because a full
 * disk is when segments have to go. It stays until no checkpoint that a start may use lists the
 * segment. The reading thread only.
 *
 * <p>A record in the log could not replace the note, because a full disk would refuse it.
 */
public final class Reclaimed {
  private static final String SUFFIX = ".reclaimed";

  private final Disk disk;
  private final LogSegments log;

  /** The newest segment when each note was made: checkpoints behind it do not list the segment. */
  private final Map<Long, Long> notes = new HashMap<>();

  private boolean known;

  public Reclaimed(Disk disk, LogSegments log) {
    this.disk = disk;
    this.log = log;
  }

  /** The name of a segment's note. */
  public static String name(long segment) {
    return SegmentDescriptor.name(segment).replace(SegmentDescriptor.SUFFIX, SUFFIX);
  }

  public static boolean isNote(String name) {
    return name.endsWith(SUFFIX);
  }

  /** Notes that these go; durable when this returns. */
  public void note(List<Long> segments) throws IOException {
    for (long id : segments) {
      disk.create(name(id)).close();
    }
    disk.syncFolder();
  }

  /** These are gone: nothing that begins from now on lists them. */
  public void gone(List<Long> segments) {
    long newest = log.newest();
    segments.forEach(id -> notes.put(id, newest));
  }

  /** Removes the notes that no start needs which reads from that checkpoint or a later one. */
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

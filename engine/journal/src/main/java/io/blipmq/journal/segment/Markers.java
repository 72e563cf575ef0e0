package io.blipmq.journal.segment;

import io.blipmq.api.internal.JournalMarker;
import io.blipmq.journal.disk.Disk;
import java.io.IOException;
import java.util.function.Predicate;

/** Durably writes and deletes a journal's {@linkplain JournalMarker markers}. Stateless. */
public final class Markers {
  private Markers() {}

  /** Sets a marker. A crash leaves the old value, the new one, or both. */
  public static void set(Disk disk, JournalMarker marker, long value) throws IOException {
    String file = marker.file(value);
    if (!disk.holds(file)) {
      disk.create(file).close();
      disk.syncFolder();
    }
    delete(disk, name -> marker.matches(name) && !name.equals(file));
  }

  public static void clear(Disk disk, JournalMarker marker) throws IOException {
    delete(disk, marker::matches);
  }

  private static void delete(Disk disk, Predicate<String> unwanted) throws IOException {
    for (String name : disk.names().stream().filter(unwanted).toList()) {
      disk.delete(name);
      disk.syncFolder();
    }
  }
}

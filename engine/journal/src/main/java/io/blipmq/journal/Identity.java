package io.blipmq.journal;

import io.blipmq.api.internal.JournalMarker;
import io.blipmq.journal.disk.Disk;
import io.blipmq.journal.segment.Markers;
import java.io.IOException;
import java.util.OptionalLong;
import java.util.function.LongSupplier;

/**
 * The number that tells a journal from others. It is stored when it is first needed, and never in a
 * folder without records, which must stay free for a restore. Thread-safe.
 */
final class Identity {
  private final Disk disk;
  private final LongSupplier random;
  private volatile OptionalLong assigned = OptionalLong.empty();

  Identity(Disk disk, LongSupplier random) {
    this.disk = disk;
    this.random = random;
  }

  /** Sets the number that {@link #store} uses from now on. Returns whether it is new. */
  boolean assign(long number) {
    OptionalLong before = assigned;
    assigned = OptionalLong.of(number);
    return !before.equals(assigned);
  }

  /** Stores the number if necessary, and returns it. The journal must have records. */
  synchronized long store() throws IOException {
    OptionalLong known =
        assigned.isPresent() ? assigned : JournalMarker.IDENTITY.find(disk.names());
    long number = Math.floorMod(known.orElseGet(random), JournalMarker.LIMIT);
    Markers.set(disk, JournalMarker.IDENTITY, number);
    return number;
  }
}

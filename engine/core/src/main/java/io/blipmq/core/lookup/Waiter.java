package io.blipmq.core.lookup;

import io.blipmq.core.timer.Timeout;
import org.jspecify.annotations.Nullable;

/** One pending lookup of a watch. Guarded by the monitor of {@link Waiters}. */
final class Waiter extends Timeout {
  /** Covers this object, its entries in four collections, and a topic that only it waits for. */
  private static final long OVERHEAD_BYTES = 768;

  final Watch watch;
  final String ref;
  final Lookup lookup;

  /** Where the job was last found; null for a key, and for a job that has no offset yet. */
  TopicWaiters.@Nullable Position position;

  Waiter(Watch watch, String ref, Lookup lookup) {
    this.watch = watch;
    this.ref = ref;
    this.lookup = lookup;
  }

  long bytes() {
    long characters =
        switch (lookup) {
          case Lookup.OfJob job -> job.id().length() + job.group().length();
          case Lookup.OfKey key -> key.key().length() + key.filter().length();
        };
    return OVERHEAD_BYTES + Character.BYTES * (characters + ref.length() + lookup.topic().length());
  }

  @Override
  protected void fire() {
    watch.signal(this);
  }
}

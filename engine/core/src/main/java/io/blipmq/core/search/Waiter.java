package io.blipmq.core.search;

import io.blipmq.api.BlipException;
import io.blipmq.api.JobId;
import io.blipmq.core.runtime.Timeout;
import org.jspecify.annotations.Nullable;

/** One pending lookup of a watch. Guarded by the monitor of {@link Waiters}. */
final class Waiter extends Timeout {
  /** Covers this object, its entries in four collections, and a topic that only it waits for. */
  private static final long OVERHEAD_BYTES = 768;

  final Watch watch;
  final String ref;
  final Lookup lookup;
  final Searched searched = new Searched();

  /** The fingerprint in the job's id; 0 if there is none. */
  final long fingerprint;

  /** The topic that it observes: the lookup's own, or the pattern topic that stores that name. */
  String topic;

  /** Where the job was last found; null for a key, and for a job that has no offset yet. */
  TopicWaiters.@Nullable Position position;

  Waiter(Watch watch, String ref, Lookup lookup) {
    this.watch = watch;
    this.ref = ref;
    this.lookup = lookup;
    this.topic = lookup.topic();
    this.fingerprint = lookup instanceof Lookup.OfJob job ? fingerprint(job) : 0;
  }

  private static long fingerprint(Lookup.OfJob job) {
    try {
      return JobId.parse(job.id()).fingerprint();
    } catch (BlipException.InvalidRequest e) {
      return 0; // The first poll reports the malformed id.
    }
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

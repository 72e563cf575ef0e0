package io.blipmq.core.search;

import io.blipmq.api.internal.GuardedBy;
import io.blipmq.core.topic.Partition;

/**
 * The part of a topic that a waiting key lookup has searched in vain, so that a new message with
 * its key does not repeat the search. It covers one partition, because a key rarely has more. Any
 * thread.
 */
public final class Searched {
  @GuardedBy("this")
  private int topic;

  @GuardedBy("this")
  private int partition;

  @GuardedBy("this")
  private long end;

  /** Returns the offset below which a partition has no match. */
  synchronized long end(Partition of) {
    return of.topic().id() == topic && of.index() == partition ? end : 0;
  }

  /** Notes that a partition has no match below an offset. */
  synchronized void note(Partition of, long offset) {
    topic = of.topic().id();
    partition = of.index();
    end = offset;
  }
}

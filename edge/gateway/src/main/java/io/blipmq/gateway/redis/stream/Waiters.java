package io.blipmq.gateway.redis.stream;

import io.blipmq.gateway.redis.command.Wait;
import java.util.LinkedHashSet;
import java.util.SequencedSet;

/** Blocked reads, in the order in which they began. Any thread, under any lock. */
final class Waiters {
  private final SequencedSet<Wait> waits = new LinkedHashSet<>();

  synchronized void add(Wait wait) {
    waits.add(wait);
  }

  synchronized void remove(Wait wait) {
    waits.remove(wait);
  }

  /** Removes a wait. If it was the first, it may have swallowed a signal, so the next is woken. */
  synchronized void leave(Wait wait) {
    boolean first = !waits.isEmpty() && waits.getFirst().equals(wait);
    waits.remove(wait);
    if (first) {
      wakeFirst();
    }
  }

  synchronized boolean isEmpty() {
    return waits.isEmpty();
  }

  synchronized void wakeFirst() {
    if (!waits.isEmpty()) {
      waits.getFirst().wake();
    }
  }

  synchronized void wakeAll() {
    waits.forEach(Wait::wake);
  }
}

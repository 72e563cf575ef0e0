package io.blipmq.core.delivery;

import io.blipmq.core.runtime.DeferringLock;
import io.blipmq.core.runtime.Timeout;
import io.blipmq.core.topic.EngineServices;
import io.blipmq.core.topic.memory.PageBudget;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Limits how many cursors of a subscription read from the log at once. A reader's <i>turn</i> is
 * its permission to read; the other readers queue for one. No reader gets a turn while there is no
 * consumer; {@link BacklogHead} needs none. Guarded by the subscription's lock.
 *
 * <p>A worker that takes leases is not attached as a consumer between its requests. So the pages
 * stay for a while after such a worker has left; otherwise each of its requests would find the
 * topics on disk empty.
 */
final class BacklogScheduler extends Timeout {
  private static final int MAX_READERS = 4;
  private static final int MAX_LAST_PAGES = 256;
  private static final long LINGER_NANOS = Duration.ofSeconds(30).toNanos();

  final EngineServices services;
  final DeferringLock lock;
  private ArrayDeque<BacklogReader> waiting = new ArrayDeque<>(1);
  private final Set<BacklogReader> reading = new LinkedHashSet<>();

  /** Readers that hold a page but need no turn: in a merge by arrival, or at their last page. */
  private Set<BacklogReader> holding = new LinkedHashSet<>();

  private boolean consumers;
  private boolean lingering;
  private boolean givingOut;

  /** Whether the current consumers have begun to read, and the queue of their wave. */
  private boolean begun;

  private PageBudget.@Nullable Queue wave;

  /** The most unacknowledged bytes from which the current consumers have settled any. */
  private long provenBytes;

  /** Whether a reader may be waiting in a queue of the {@link PageBudget}. */
  boolean awaitsMemory;

  BacklogScheduler(EngineServices services, DeferringLock lock) {
    this.services = services;
    this.lock = lock;
  }

  /** Lets a topic's readers skip the queue; returns whether its next message is being read. */
  boolean expedite(String topic) {
    if (waiting.isEmpty() && reading.isEmpty()) {
      return false;
    }
    for (BacklogReader reader : List.copyOf(waiting)) {
      if (reader.queued && reader.reads(topic)) {
        reader.queued = false;
        waiting.remove(reader);
        reading.add(reader);
        reader.ask();
      }
    }
    return reading.stream().anyMatch(reader -> reader.reads(topic) && reader.awaitsPage());
  }

  /** Returns where a reader waits for memory, given the subscription's unacknowledged bytes. */
  PageBudget.Queue memoryQueue(long unackedBytes, boolean largeMessages) {
    PageBudget pages = services.pages();
    if (!begun) {
      begun = true;
      wave = pages.joinWave();
    }
    if (unackedBytes < provenBytes) {
      return pages.settlingQueue();
    }
    return wave == null ? pages.queueBySize(largeMessages) : wave;
  }

  /** Notes a settlement while the subscription held this many bytes, which it may take again. */
  void settled(long heldBytes) {
    if (heldBytes > provenBytes) {
      provenBytes = heldBytes;
    }
    if (awaitsMemory) {
      awaitsMemory = false;
      lock.leave(() -> List.copyOf(reading).forEach(BacklogReader::ask));
    }
  }

  /**
   * Runs an action under the lock, but only after any current poll has ended. The log may answer a
   * read at once, in the middle of a poll.
   */
  void whenFree(Runnable action) {
    lock.later(() -> lock.run(action));
  }

  /** Whether this reader is currently allowed to read. */
  boolean has(BacklogReader reader) {
    return reading.contains(reader);
  }

  /** Frees the room that many more cursors have needed. */
  void shrink() {
    waiting = new ArrayDeque<>(waiting);
    holding = new LinkedHashSet<>(holding);
  }

  /** Whether a consumer is attached, or likely to return. */
  boolean hasConsumers() {
    return consumers;
  }

  /** Whether other readers are queued. */
  boolean isWanted() {
    return !waiting.isEmpty();
  }

  /** Queues a reader, which requests its page once it is allowed to read. */
  void want(BacklogReader reader) {
    if (!reader.queued && !reading.contains(reader)) {
      reader.queued = true;
      waiting.addLast(reader);
      giveOut();
    }
  }

  /** Returns how many readers are reading, queued, or holding a page. */
  int readers() {
    return waiting.size() + reading.size() + holding.size();
  }

  /** Whether a reader that has its last page may pass its turn on before that is delivered. */
  boolean mayHoldMore() {
    return holding.size() < MAX_LAST_PAGES
        && services.pages().freeBytes() > services.pages().limitBytes() / 2;
  }

  /** Whether more readers hold a page than may read at once. */
  boolean holdsMany() {
    return holding.size() > MAX_READERS;
  }

  /** Frees a reader's slot for another reader, but lets it keep its page. */
  void hold(BacklogReader reader) {
    leave(reader);
    holding.add(reader);
  }

  /** Frees the slots of the readers that have a page, because a merge needs a page of each. */
  void merged() {
    List.copyOf(reading).stream().filter(BacklogReader::holdsPages).forEach(this::hold);
  }

  /** Frees a reader's slot, or removes the reader from the queue. */
  void leave(BacklogReader reader) {
    holding.remove(reader);
    if (reader.queued) {
      reader.queued = false;
      waiting.remove(reader);
    }
    if (reading.remove(reader)) {
      giveOut();
    }
  }

  /** Resumes reading, because a consumer has attached. */
  void attached() {
    if (!consumers) {
      begun = false;
      provenBytes = 0;
    }
    consumers = true;
    if (lingering) {
      lingering = false;
      services.timers().cancel(this);
    }
    giveOut();
  }

  /**
   * Releases the pages after the last consumer has left: now, or later if it is likely to return.
   */
  void abandoned(boolean comesBack, boolean hasRestingBacklog) {
    lingering = comesBack && (readers() > 0 || hasRestingBacklog);
    if (lingering) {
      services.timers().schedule(this, services.nanos() + LINGER_NANOS);
    } else {
      consumers = false;
      List.copyOf(reading).forEach(BacklogReader::rest);
      List.copyOf(holding).forEach(BacklogReader::rest);
    }
  }

  @Override
  protected void fire() {
    lock.run(() -> {
      if (lingering) {
        abandoned(false, false);
      }
    });
  }

  /** A reader that finds a shared page frees its slot at once, so this method must not nest. */
  private void giveOut() {
    if (givingOut) {
      return;
    }
    givingOut = true;
    try {
      while (consumers && reading.size() < MAX_READERS && !waiting.isEmpty()) {
        BacklogReader next = waiting.removeFirst();
        next.queued = false;
        reading.add(next);
        next.ask();
      }
    } finally {
      givingOut = false;
    }
  }
}

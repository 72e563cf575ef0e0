package io.blipmq.core.subscription;

import io.blipmq.core.timer.Timeout;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/**
 * Limits how many cursors of a subscription read from the log at once. They take turns, and read
 * only while there is a consumer. Guarded by the subscription's lock.
 *
 * <p>A worker that takes leases is no consumer between two requests. So the pages stay for a while
 * after such a worker has left; otherwise each of its requests would find the topics on disk empty.
 */
final class BacklogScheduler extends Timeout {
  private static final int MAX_READERS = 4;
  private static final long LINGER_NANOS = Duration.ofSeconds(30).toNanos();

  private final Subscription subscription;
  private final ArrayDeque<BacklogReader> waiting = new ArrayDeque<>(1);
  private final Set<BacklogReader> reading = new LinkedHashSet<>();

  /** Readers of a merge that have a page, and need no turn to keep it. */
  private final Set<BacklogReader> holding = new LinkedHashSet<>();

  private boolean consumers;
  private boolean lingering;

  BacklogScheduler(Subscription subscription) {
    this.subscription = subscription;
  }

  /** Returns whether the next message of a topic is being read; gives its readers a turn now. */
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

  /** Whether a reader has its turn. */
  boolean has(BacklogReader reader) {
    return reading.contains(reader);
  }

  /** Whether others wait for a turn. */
  boolean isWanted() {
    return !waiting.isEmpty();
  }

  /** Queues a reader, which requests its page when its turn comes. */
  void want(BacklogReader reader) {
    if (!reader.queued && !reading.contains(reader)) {
      reader.queued = true;
      waiting.addLast(reader);
      giveOut();
    }
  }

  /** Returns how many readers have a turn, wait for one, or hold a page. */
  int readers() {
    return waiting.size() + reading.size() + holding.size();
  }

  /** Whether more readers hold a page than could have a turn. */
  boolean holdsMany() {
    return holding.size() > MAX_READERS;
  }

  /** Ends a reader's turn, and lets it keep its page. */
  void hold(BacklogReader reader) {
    leave(reader);
    holding.add(reader);
  }

  /** Ends a reader's turn, or removes it from the queue. */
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
    consumers = true;
    if (lingering) {
      lingering = false;
      subscription.services().timers().cancel(this);
    }
    giveOut();
  }

  /**
   * Releases the pages after the last consumer has left: now, or later if it is likely to return.
   */
  void abandoned(boolean comesBack) {
    lingering = comesBack && readers() > 0;
    if (lingering) {
      subscription
          .services()
          .timers()
          .schedule(this, subscription.services().nanos() + LINGER_NANOS);
    } else {
      consumers = false;
      List.copyOf(reading).forEach(BacklogReader::rest);
      List.copyOf(holding).forEach(BacklogReader::rest);
    }
  }

  @Override
  protected void fire() {
    subscription.lock.run(() -> {
      if (lingering) {
        abandoned(false);
      }
    });
  }

  private void giveOut() {
    while (consumers && reading.size() < MAX_READERS && !waiting.isEmpty()) {
      BacklogReader next = waiting.removeFirst();
      next.queued = false;
      reading.add(next);
      next.ask();
    }
  }
}

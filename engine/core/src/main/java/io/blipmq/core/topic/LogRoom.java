package io.blipmq.core.topic;

import io.blipmq.api.QoS;
import io.blipmq.api.internal.GuardedBy;
import io.blipmq.core.port.LogRecord;
import io.blipmq.core.runtime.Timeout;
import java.util.ArrayDeque;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Lets publishers wait while a nearly full log frees space that nobody needs. Meanwhile it runs the
 * steps of that work in quick succession. Any thread.
 *
 * <p>Like a sync, this wait is part of storing a message, so a publisher's deadline does not end
 * it. The log does, if it frees nothing for some seconds.
 *
 * <p>The order of publication holds across topics, so the whole broker has one line. While anybody
 * waits, even a publication that needs no space joins it.
 */
public final class LogRoom extends Timeout {
  private static final long STEP_NANOS = 20_000_000;

  /** After this many publications, the other timers get a turn. */
  private static final int MAX_PASSED = 4_096;

  /** Partitions whose first publisher has already waited for its topic. They precede the line. */
  @GuardedBy("this")
  private final Set<Partition> waiting = new LinkedHashSet<>();

  @GuardedBy("this")
  private final Queue<Deferred> line = new ArrayDeque<>();

  @GuardedBy("this")
  private boolean scheduled;

  /** Held while publications are passed on. */
  private final Object passing = new Object();

  /** Whether anybody waits, or is just being passed on. Written under the monitor. */
  private volatile boolean occupied;

  private volatile Runnable freeSpace = () -> {};
  private volatile boolean closed;

  /** A publication in the line. Its bytes are charged to the memory budget. */
  private record Deferred(
      EngineServices services, Publication publication, long bytes, Runnable publish) {}

  /** Sets the step that frees space. It runs on the timer's thread. */
  public void freeSpaceWith(Runnable step) {
    freeSpace = step;
  }

  /** Whether anybody waits, so that every new publication has to. */
  public boolean isOccupied() {
    return occupied;
  }

  /** Returns whether a new publication has to join the line. */
  boolean mustWait(EngineServices services, Publication publication, long bytes) {
    return occupied || lacksRoom(services, publication, bytes);
  }

  /**
   * Adds a publication that has been charged to the memory budget; false if nobody may wait any
   * more. In its turn, {@code publish} runs without a partition's lock.
   */
  boolean join(EngineServices services, Publication publication, long bytes, Runnable publish) {
    synchronized (this) {
      if (closed) {
        return false;
      }
      line.add(new Deferred(services, publication, bytes, publish));
      occupied = true;
    }
    scheduleStep(services, STEP_NANOS);
    return true;
  }

  /**
   * Returns whether a publication that has waited for its topic should wait for the log too; if so,
   * its partition soon gets another turn.
   */
  boolean holds(Partition partition, Publication publication, long bytes) {
    if (!lacksRoom(partition.services(), publication, bytes)) {
      return false;
    }
    synchronized (this) {
      if (closed) {
        return false;
      }
      waiting.add(partition);
      occupied = true;
    }
    scheduleStep(partition.services(), STEP_NANOS);
    return true;
  }

  /** Runs the publishing of a delayed message, at once or when the log has room for it. */
  void admitDelayed(EngineServices services, Publication publication, Runnable publish) {
    long bytes = publication.memoryBytes();
    if (isLimited(services, publication)
        && mustWait(services, publication, bytes)
        && services.takeMemoryForDelayed(bytes)) {
      Runnable uncharged =
          () -> {
            services.budget().releaseMessages(bytes);
            publish.run();
          };
      if (!join(services, publication, bytes, uncharged)) {
        uncharged.run();
      }
    } else {
      publish.run();
    }
  }

  private static boolean isLimited(EngineServices services, Publication publication) {
    return services.log().isPresent()
        && publication.messages().getFirst().qos() == QoS.AT_LEAST_ONCE
        // Resent dead letters may exceed the limit.
        && !LogRecord.Publish.areResent(publication.messages());
  }

  private boolean lacksRoom(EngineServices services, Publication publication, long bytes) {
    return isLimited(services, publication)
        && !closed
        && services.log().orElseThrow().makesRoomFor(bytes);
  }

  private void scheduleStep(EngineServices services, long afterNanos) {
    synchronized (this) {
      if (scheduled) {
        return;
      }
      scheduled = true;
    }
    services.timers().schedule(this, services.nanos() + afterNanos);
  }

  private synchronized List<Partition> takeWaiting() {
    List<Partition> all = List.copyOf(waiting);
    waiting.clear();
    return all;
  }

  /** Returns the publication whose turn it is, or null; notes when nobody waits any more. */
  private synchronized @Nullable Deferred next() {
    occupied = !waiting.isEmpty() || !line.isEmpty();
    return waiting.isEmpty() ? line.peek() : null;
  }

  /** Passes on the publications that have room; returns false if it stopped at {@code most}. */
  private boolean admitWaiting(int most) {
    synchronized (passing) {
      takeWaiting().forEach(Partition::roomMade);
      for (int passed = 0; passed < most; passed++) {
        Deferred first = next();
        if (first == null || lacksRoom(first.services(), first.publication(), first.bytes())) {
          return true;
        }
        synchronized (this) {
          line.remove();
        }
        first.publish().run();
      }
      return false;
    }
  }

  /** Passes all waiting publications on to the log, because no timer will fire for them. */
  public void close() {
    synchronized (this) {
      closed = true;
    }
    admitWaiting(Integer.MAX_VALUE);
  }

  @Override
  protected void fire() {
    boolean finished = false;
    try {
      finished = admitWaiting(MAX_PASSED);
    } finally {
      endStep(finished ? STEP_NANOS : 0);
    }
    if (finished) {
      freeSpace.run();
    }
  }

  /** Schedules another step if anybody still waits. */
  private void endStep(long pauseNanos) {
    EngineServices services;
    synchronized (this) {
      scheduled = false;
      Deferred first = next();
      if (!occupied) {
        return;
      }
      services = first == null ? waiting.iterator().next().services() : first.services();
    }
    scheduleStep(services, pauseNanos);
  }
}

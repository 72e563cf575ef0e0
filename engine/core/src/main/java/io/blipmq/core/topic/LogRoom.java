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
 */
public final class LogRoom extends Timeout {
  private static final long STEP_NANOS = 20_000_000;

  @GuardedBy("this")
  private final Set<Partition> waiting = new LinkedHashSet<>();

  /** Each stays here until it has been passed on, so that no later one overtakes it. */
  @GuardedBy("this")
  private final Queue<Deferred> delayed = new ArrayDeque<>();

  @GuardedBy("this")
  private boolean scheduled;

  /** Held while delayed messages are passed on. */
  private final Object passing = new Object();

  private volatile Runnable freeSpace = () -> {};
  private volatile boolean closed;

  /** A delayed message that waits. Its bytes are charged to the memory budget. */
  private record Deferred(EngineServices services, long bytes, Runnable publish) {}

  /** Sets the step that frees space. It runs on the timer's thread. */
  public void freeSpaceWith(Runnable step) {
    freeSpace = step;
  }

  /** Returns whether a publication should wait; if so, its partition soon gets another turn. */
  boolean holds(Partition partition, Publication publication, long bytes) {
    if (!isLimited(partition.services(), publication) || !makesRoom(partition.services(), bytes)) {
      return false;
    }
    synchronized (this) {
      if (closed) {
        return false;
      }
      waiting.add(partition);
    }
    scheduleStep(partition.services());
    return true;
  }

  /** Runs the publishing of a delayed message, at once or when the log has room for it. */
  void admitDelayed(EngineServices services, Publication publication, Runnable publish) {
    long bytes = publication.memoryBytes();
    boolean waits =
        isLimited(services, publication) && (hasDelayed() || makesRoom(services, bytes));
    if (waits && services.takeMemoryForDelayed(bytes)) {
      if (add(new Deferred(services, bytes, publish))) {
        scheduleStep(services);
        return;
      }
      services.budget().releaseMessages(bytes);
    }
    publish.run();
  }

  private static boolean isLimited(EngineServices services, Publication publication) {
    return services.log().isPresent()
        && publication.messages().getFirst().qos() == QoS.AT_LEAST_ONCE
        // Resent dead letters may exceed the limit.
        && !LogRecord.Publish.areResent(publication.messages());
  }

  private boolean makesRoom(EngineServices services, long bytes) {
    return !closed && services.log().orElseThrow().makesRoomFor(bytes);
  }

  private synchronized boolean hasDelayed() {
    return !delayed.isEmpty();
  }

  private synchronized boolean add(Deferred one) {
    return !closed && delayed.add(one);
  }

  private synchronized @Nullable Deferred firstDelayed() {
    return delayed.peek();
  }

  private void scheduleStep(EngineServices services) {
    synchronized (this) {
      if (scheduled) {
        return;
      }
      scheduled = true;
    }
    services.timers().schedule(this, services.nanos() + STEP_NANOS);
  }

  private synchronized List<Partition> takeAll() {
    List<Partition> all = List.copyOf(waiting);
    waiting.clear();
    scheduled = false;
    return all;
  }

  private void admitWaiting() {
    takeAll().forEach(Partition::roomMade);
    synchronized (passing) {
      for (Deferred first = firstDelayed(); first != null; first = firstDelayed()) {
        if (makesRoom(first.services(), first.bytes())) {
          scheduleStep(first.services());
          return;
        }
        pass(first);
      }
    }
  }

  private void pass(Deferred first) {
    first.services().budget().releaseMessages(first.bytes());
    try {
      first.publish().run();
    } finally {
      synchronized (this) {
        delayed.remove();
      }
    }
  }

  /** Passes all waiting publications on to the log, because no timer will fire for them. */
  public void close() {
    closed = true;
    admitWaiting();
  }

  @Override
  protected void fire() {
    admitWaiting();
    freeSpace.run();
  }
}

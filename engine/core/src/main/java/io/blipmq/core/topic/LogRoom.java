package io.blipmq.core.topic;

import io.blipmq.api.QoS;
import io.blipmq.api.internal.GuardedBy;
import io.blipmq.core.port.LogRecord;
import io.blipmq.core.port.MessageLog;
import io.blipmq.core.runtime.Timeout;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/**
 * Lets publishers wait while a nearly full log frees space that nobody needs. Meanwhile it runs the
 * steps of that work in quick succession. Any thread.
 */
public final class LogRoom extends Timeout {
  private static final long STEP_NANOS = 20_000_000;

  @GuardedBy("this")
  private final Set<Partition> waiting = new LinkedHashSet<>();

  private volatile Runnable freeSpace = () -> {};

  /** Sets the step that frees space. It runs on the timer's thread. */
  public void freeSpaceWith(Runnable step) {
    freeSpace = step;
  }

  /** Returns whether a publication should wait; if so, its partition soon gets another turn. */
  boolean holds(Partition partition, Publication publication, long bytes) {
    EngineServices services = partition.services();
    MessageLog log = services.log().orElse(null);
    if (log == null
        || publication.deadlineNanos() == 0
        || publication.messages().getFirst().qos() != QoS.AT_LEAST_ONCE
        // Resent dead letters may exceed the limit.
        || LogRecord.Publish.areResent(publication.messages())
        || !log.makesRoomFor(bytes)) {
      return false;
    }
    if (addFirst(partition)) {
      services.timers().schedule(this, services.nanos() + STEP_NANOS);
    }
    return true;
  }

  /** Adds a partition, and returns whether no other one was waiting. */
  private synchronized boolean addFirst(Partition partition) {
    return waiting.add(partition) && waiting.size() == 1;
  }

  private synchronized List<Partition> takeAll() {
    List<Partition> all = List.copyOf(waiting);
    waiting.clear();
    return all;
  }

  @Override
  protected void fire() {
    takeAll().forEach(Partition::roomMade);
    freeSpace.run();
  }
}

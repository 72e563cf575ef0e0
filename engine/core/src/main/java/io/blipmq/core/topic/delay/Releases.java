package io.blipmq.core.topic.delay;

import io.blipmq.api.BlipException;
import io.blipmq.api.Durability;
import io.blipmq.api.ErrorCode;
import io.blipmq.api.Message;
import io.blipmq.api.internal.Supervisor;
import io.blipmq.api.spi.Logger;
import io.blipmq.core.port.Blocking;
import io.blipmq.core.port.LogPage;
import io.blipmq.core.port.LogRecord;
import io.blipmq.core.port.MessageLog.AppendListener;
import io.blipmq.core.port.ReadRequest;
import io.blipmq.core.runtime.Timeout;
import io.blipmq.core.topic.BrokerTopic;
import io.blipmq.core.topic.DropReason;
import io.blipmq.core.topic.EngineServices;
import io.blipmq.core.topic.LogReads;
import io.blipmq.core.topic.PublishListener;
import io.blipmq.core.topic.memory.Share;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Appends due messages to their partitions. The timer's thread or the log's reading thread does the
 * work, but only one at a time, so each lane keeps its order.
 *
 * <p>One page is read at a time, and none while many released bytes wait for the log. A read does
 * not wait for memory: positions may be what fills it.
 */
final class Releases extends Timeout {
  private static final Logger LOG = Logger.of(Releases.class);
  private static final long RETRY_NANOS = 1_000_000_000;
  private static final int PAGE_BYTES = 256 << 10;
  private static final int MAX_BATCH = 1_024;
  private static final long MAX_UNCONFIRMED_BYTES = 4 << 20;

  /** A batch ends where reading on would decode up to this many messages that are not due. */
  private static final int MAX_GAP = 32;

  private final EngineServices services;
  private final DelayIndex index;
  private final Supervisor supervisor = new Supervisor("event=timer_failed");

  // Guarded by the index.
  private final ArrayDeque<Lane> ready = new ArrayDeque<>();
  private final ArrayDeque<Lane> unread = new ArrayDeque<>();
  private boolean running;
  private boolean reading;
  private long unconfirmedBytes;

  Releases(EngineServices services, DelayIndex index) {
    this.services = services;
    this.index = index;
  }

  void due(Lane lane) {
    synchronized (index) {
      if (!lane.active) {
        ready.add(lane);
        lane.active = true;
      }
    }
    fire();
  }

  @Override
  protected void fire() {
    synchronized (index) {
      if (running) {
        return;
      }
      running = true;
    }
    try {
      for (Runnable step = next(); step != null; step = next()) {
        step.run();
      }
    } catch (RuntimeException | Error e) {
      synchronized (index) {
        running = false;
      }
      services.timers().schedule(this, services.nanos() + RETRY_NANOS);
      failed(e);
    }
  }

  private void failed(Throwable cause) {
    supervisor.failed(Releases.class, cause);
    Blocking.survived(cause);
  }

  /** Returns the next work to do outside the monitor, or ends this thread's turn. */
  private @Nullable Runnable next() {
    synchronized (index) {
      long now = services.nanos();
      boolean mayRead =
          !reading
              && unconfirmedBytes
                  <= Math.min(
                      MAX_UNCONFIRMED_BYTES, services.budget().bytes(Share.RELEASED_PAYLOADS));
      while (!ready.isEmpty() || (mayRead && !unread.isEmpty())) {
        boolean itsTurnToRead = ready.isEmpty();
        // The lane stays in its queue until nothing can fail.
        ArrayDeque<Lane> queue = itsTurnToRead ? unread : ready;
        Lane lane = queue.getFirst();
        Delayed first = lane.firstDue(now);
        if (first == null) {
          queue.remove();
          lane.active = false;
          index.arm(lane);
        } else if (first.message != null) {
          ready.add(queue.remove());
          return claim(first, first.message, null);
        } else if (itsTurnToRead) {
          List<Delayed> batch = batch(first, now);
          Runnable read = () -> read(lane, batch);
          queue.remove();
          reading = true;
          return read;
        } else {
          unread.add(queue.remove());
        }
      }
      running = false;
      return null;
    }
  }

  /** Returns the next due messages, as long as they follow each other in the log. */
  private List<Delayed> batch(Delayed first, long now) {
    long[] previous = {first.offset - 1};
    return first.lane.queue.stream()
        .takeWhile(one -> {
          long gap = one.offset - previous[0];
          previous[0] = one.offset;
          return one.stored && one.dueNanos <= now && gap > 0 && gap <= MAX_GAP;
        })
        .limit(services.environment().limit(MAX_BATCH))
        .toList();
  }

  private void read(Lane lane, List<Delayed> batch) {
    try {
      if (!services.budget().tryTake(PAGE_BYTES)) {
        try {
          services.reclaimer().makeRoom(PAGE_BYTES);
        } finally {
          services.budget().take(PAGE_BYTES);
        }
      }
      long from = batch.getFirst().offset;
      long to = batch.getLast().offset + 1;
      var request =
          new ReadRequest(lane.topic.id(), LogRecord.Delay.PARTITION, from, to, 0, PAGE_BYTES);
      LogReads reads = services.reads();
      reads.whenDone(
          reads.readHidden(request),
          page -> arrived(lane, batch, page),
          reason -> arrived(lane, batch, null));
    } catch (RuntimeException | Error e) {
      arrived(lane, batch, null);
      throw e;
    }
  }

  /** Receives the page of a batch; null if the log could not be read. */
  private void arrived(Lane lane, List<Delayed> batch, @Nullable LogPage page) {
    try {
      List<Delayed> lost;
      synchronized (index) {
        reading = false;
        ready.add(lane);
        services.budget().release(PAGE_BYTES);
        lost = new ArrayList<>();
        if (page == null) {
          pause(lane);
        } else {
          attach(batch, page, lost);
        }
      }
      lost.forEach(one -> cancel(one, new Lost(one)));
    } catch (RuntimeException | Error e) {
      failed(e);
    }
    fire();
  }

  private void attach(List<Delayed> batch, LogPage page, List<Delayed> lost) {
    int at = 0;
    for (Delayed one : batch) {
      while (at < page.size() && page.offset(at) < one.offset) {
        at++;
      }
      if (one.removed || one.ending || one.message != null) {
        continue;
      }
      if (at < page.size() && page.offset(at) == one.offset) {
        index.hold(one, page.message(at));
      } else if (one.offset < page.nextOffset() && index.claim(one)) {
        lost.add(one);
      }
    }
  }

  /** Stops a lane for a second, and frees the payloads that were read for it. */
  private void pause(Lane lane) {
    lane.pausedToNanos = services.nanos() + RETRY_NANOS;
    lane.queue.stream()
        .takeWhile(one -> one.stored && one.message != null)
        .forEach(one -> index.hold(one, null));
  }

  /**
   * Returns the task that releases a message; null if it no longer waits.
   *
   * @param early the listener of a release before the due time
   */
  @Nullable Runnable claim(Delayed one, Message message, @Nullable AppendListener early) {
    synchronized (index) {
      var release = new Release(one, message, early);
      if (!index.claim(one)) {
        return null;
      }
      index.handOver(one, message);
      unconfirmedBytes += message.memoryBytes();
      return release;
    }
  }

  /** Cancels a message that the caller has claimed. */
  void cancel(Delayed one, AppendListener done) {
    var listener =
        new AppendListener() {
          @Override
          public void appended(Durability durability) {
            synchronized (index) {
              index.remove(one);
            }
            done.appended(durability);
          }

          @Override
          public void failed(BlipException reason) {
            synchronized (index) {
              if (!one.removed) {
                pause(one.lane);
                index.enqueue(one);
              }
            }
            done.failed(reason);
          }
        };
    if (one.lane.memoryOnly) {
      listener.appended(Durability.MEMORY);
    } else {
      services
          .log()
          .orElseThrow()
          .append(new LogRecord.DelayCancelled(one.id), Durability.MEMORY, listener);
    }
  }

  /** Reports a message that the log no longer has, once its cancellation is stored. */
  private final class Lost implements AppendListener {
    private final Delayed one;

    Lost(Delayed one) {
      this.one = one;
    }

    @Override
    public void appended(Durability durability) {
      services.tally().dropped(DropReason.DAMAGE, 1);
      one.lane.topic.tally().dropped(DropReason.DAMAGE, 1);
      LOG.error(
          "event=messages_lost topic={} delayed={} messages=1 reason=\"it could no longer be read"
              + " from the journal\"",
          one.lane.topic.name(),
          one.id);
    }

    @Override
    public void failed(BlipException reason) {
      // The message waits again, and is reported after the next attempt.
    }
  }

  /** Appends one message, and receives the outcome. */
  private final class Release implements Runnable, PublishListener {
    private final Delayed one;
    private final Message message;
    private final @Nullable AppendListener early;
    private final BrokerTopic topic;

    private volatile long visibleMillis;

    /** Guarded by the index. */
    private boolean done;

    Release(Delayed one, Message message, @Nullable AppendListener early) {
      this.one = one;
      this.message = message;
      this.early = early;
      this.topic = one.lane.topic;
    }

    @Override
    public void run() {
      try {
        append();
      } catch (RuntimeException | Error e) {
        services.timers().checkShortage(e);
        // If the message was appended after all, it is delivered twice.
        refused(ErrorCode.STORAGE_FAILED, "the broker had an internal error; see its log");
        throw e;
      }
    }

    private void append() {
      // After a restart, only the wall clock knows how long the message has waited.
      long ageMillis =
          one.recovered
              ? Math.min(
                  services.clock().ageMillis(message.receivedMillis()),
                  LogRecord.Delay.MAX_DELAY_MILLIS)
              : 0;
      long waited =
          Math.max(services.nanos() - one.sinceNanos, ageMillis * Delayed.NANOS_PER_MILLI);
      visibleMillis = services.millis();
      Message due =
          message.toBuilder().brokerTimes(message.receivedMillis(), visibleMillis).build();
      topic.release(one.lane.partition, due, one.id, waited, this);
    }

    @Override
    public void confirmed(int partition, long firstOffset, int count, Durability durability) {
      topic.released(message, visibleMillis);
      synchronized (index) {
        if (done) {
          return;
        }
        done = true;
        index.remove(one);
        answered();
      }
      if (early != null) {
        early.appended(durability);
      }
    }

    @Override
    public void refused(ErrorCode code, String text) {
      synchronized (index) {
        if (done) {
          return;
        }
        done = true;
        if (code == ErrorCode.TOPIC_NOT_FOUND) {
          index.remove(one);
        } else if (!one.removed) {
          waitAgain(code);
        }
        answered();
      }
      if (early != null) {
        early.failed(BlipException.of(code, text));
      }
      if (code != ErrorCode.QUEUE_FULL && code != ErrorCode.TOPIC_NOT_FOUND) {
        LOG.warn(
            "event=delayed_message_held topic={} reason=\"{}\" retrying in 1 s",
            topic.name(),
            text);
      }
    }

    private void waitAgain(ErrorCode code) {
      index.hold(one, one.stored ? null : message);
      if (code == ErrorCode.QUEUE_FULL && topic.neverFits(message)) {
        // Only a change of the retention helps, so the other messages may overtake this one.
        one.dueNanos = Math.max(one.dueNanos, services.nanos() + RETRY_NANOS);
      } else if (early == null) {
        pause(one.lane);
      }
      index.enqueue(one);
    }

    private void answered() {
      unconfirmedBytes -= message.memoryBytes();
      if (!unread.isEmpty() && !reading) {
        services.timers().schedule(Releases.this, services.nanos() - Delayed.NANOS_PER_MILLI);
      }
    }
  }
}

package io.blipmq.core.registry;

import io.blipmq.api.BlipException;
import io.blipmq.api.Durability;
import io.blipmq.api.internal.GuardedBy;
import io.blipmq.api.spi.Logger;
import io.blipmq.core.delivery.ConsumerState;
import io.blipmq.core.delivery.Subscription;
import io.blipmq.core.port.LogNeeds;
import io.blipmq.core.port.LogRecord;
import io.blipmq.core.port.LogSnapshot;
import io.blipmq.core.port.LogStats;
import io.blipmq.core.port.MessageLog;
import io.blipmq.core.port.ReadRequest;
import io.blipmq.core.port.RecordedListener;
import io.blipmq.core.runtime.Timeout;
import io.blipmq.core.runtime.TimerWheel;
import io.blipmq.core.topic.table.ExpiryRow;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Wraps the log, and retries the records of topics and subscriptions until it accepts them. Any
 * thread.
 *
 * <p>A topic or subscription exists as soon as it is created, and later records follow the record
 * of its creation. If a full disk refuses that record, it is kept here and retried every second.
 * Until it is stored, every other append is refused for the same reason: a message for a topic that
 * the log does not know would be lost at the next restart.
 *
 * <p>When the log refuses a record, it also refuses all records appended before it reported that.
 * Every append after the report finds {@code owed} set, and is refused here.
 *
 * <p>The caller of a change waits for the log with {@link #afterRecorded}. On a full disk, a
 * creation fails. A deletion or alteration succeeds, because it may be what frees space.
 *
 * <p>Publishing creates topics, and expiry deletes them, without anybody waiting. So the change of
 * a topic is synced only once somebody asks for it.
 *
 * <p>The change itself is made at once, on the caller's thread, so that a publish right after the
 * creation of its topic finds it. A refused change is not undone, because the topic may hold QoS 0
 * messages by then.
 */
public final class RetryingLog extends Timeout implements MessageLog {
  private static final Logger LOG = Logger.of(RetryingLog.class);
  private static final long RETRY_NANOS = 1_000_000_000;
  private static final int MAX_UNRECORDED = 50_000;

  private final MessageLog log;
  private final LoneStart loneStart;
  private final TimerWheel timers;
  private final LongSupplier nanos;

  /** The latest change of each topic and group, until it is stored. Guarded by this. */
  @GuardedBy("this")
  private final Map<Subject, Change> unrecorded = new HashMap<>();

  /** The changes that the log has refused, in order. Guarded by this. */
  @GuardedBy("this")
  private final ArrayDeque<Change> refused = new ArrayDeque<>();

  /** The number of retries in progress, and the retries refused again. Guarded by this. */
  @GuardedBy("this")
  private int underWay;

  @GuardedBy("this")
  private final ArrayDeque<Change> cameBack = new ArrayDeque<>();

  /** The reason for refusing all other appends; null if no change awaits a retry. */
  private volatile @Nullable BlipException owed;

  /** Whether a stored change of a topic may lack the policy's sync. Set by the log's listeners. */
  private volatile boolean unsynced;

  /** Whether appends are refused permanently. Guarded by this. */
  @GuardedBy("this")
  private boolean abandoned;

  public RetryingLog(MessageLog log, TimerWheel timers, LongSupplier nanos) {
    this.log = log;
    this.timers = timers;
    this.nanos = nanos;
    this.loneStart = new LoneStart(log);
  }

  LoneStart loneStart() {
    return loneStart;
  }

  @Override
  public void append(LogRecord record, Durability atLeast, AppendListener listener) {
    AppendListener told =
        record instanceof LogRecord.TableRemoved removal && removal.table().equals(ExpiryRow.TABLE)
            ? retrying(removal, listener)
            : listener;
    BlipException reason = owed;
    if (reason == null) {
      loneStart.append(record, atLeast, told);
    } else {
      told.failed(reason);
    }
  }

  /** Retries the removal of a key's expiry; without it, a restart would delete later messages. */
  private AppendListener retrying(LogRecord.TableRemoved removal, AppendListener listener) {
    return new AppendListener() {
      @Override
      public void appended(Durability durability) {
        listener.appended(durability);
      }

      @Override
      public void failed(BlipException reason) {
        // No group has an empty name, so this subject is the expiry's alone.
        Change change = new Change(new Subject(removal.key(), Optional.of("")), removal);
        synchronized (RetryingLog.this) {
          if (unrecorded.putIfAbsent(change.subject, change) == null) {
            refused(change, reason);
          }
        }
        listener.failed(reason);
      }
    };
  }

  /** What a change is about: a topic, or a group of a topic or pattern. */
  record Subject(String pattern, Optional<String> group) {
    static Subject topic(String name) {
      return new Subject(name, Optional.empty());
    }

    static Subject group(Subscription subscription) {
      return new Subject(subscription.pattern(), subscription.identity().group());
    }
  }

  /** Appends a record of a topic or a group. */
  void appendState(Subject subject, LogRecord record) {
    Change change = new Change(subject, record);
    synchronized (this) {
      unrecorded.put(subject, change);
      if (owed != null) {
        change.refusal = owed;
        refused.add(change);
        return;
      }
    }
    loneStart.appendUnawaited(record, Durability.MEMORY, change);
  }

  private synchronized boolean isUnrecorded(Subject subject) {
    return unrecorded.containsKey(subject);
  }

  /** Calls the listener once the latest change of a topic or group is stored; maybe at once. */
  void afterRecorded(Subject subject, RecordedListener listener) {
    if (loneStart.isUntouched() && isUnrecorded(subject)) {
      loneStart.end();
    }
    Change change;
    synchronized (this) {
      change = unrecorded.get(subject);
      if (change != null && change.refusal == null) {
        change.listeners.add(listener);
        change.awaited = true;
        return;
      }
    }
    if (change != null) {
      change.tell(listener);
    } else if (unsynced && subject.group().isEmpty()) {
      afterSync(subject, listener);
    } else {
      listener.recorded();
    }
  }

  private void afterSync(Subject subject, RecordedListener listener) {
    Change barrier = new Change(subject, BARRIER);
    barrier.listeners.add(listener);
    barrier.awaited = true;
    log.append(BARRIER, Durability.MEMORY, barrier);
  }

  /** Calls the listener once the log has stored a consumer's new group and its start position. */
  void afterRecorded(ConsumerState consumer, RecordedListener listener) {
    Subject group = Subject.group(consumer.subscription());
    if (group.group().isEmpty() || !isUnrecorded(group)) {
      listener.recorded();
      return;
    }
    afterRecorded(
        group,
        new RecordedListener() {
          @Override
          public void recorded() {
            consumer.afterRecorded(listener);
          }

          @Override
          public void failed(BlipException reason) {
            listener.failed(reason);
          }
        });
  }

  /**
   * Throws while changes await a retry. Called before creating state, so that the queue stays
   * bounded.
   */
  void refuseIfOwed() {
    BlipException reason = owed;
    if (reason != null) {
      throw reason;
    }
  }

  /**
   * Whether the log accepts changes, and few enough are waiting that optional ones may be added.
   */
  synchronized boolean keepsUp() {
    return owed == null && unrecorded.size() < MAX_UNRECORDED;
  }

  /** Refuses everything from now on. */
  public synchronized void abandon(BlipException reason) {
    abandoned = true;
    owed = reason;
  }

  @Override
  protected void fire() {
    List<Change> again;
    synchronized (this) {
      again = List.copyOf(refused);
      refused.clear();
      underWay = again.size();
    }
    for (Change change : again) {
      log.append(change.record, Durability.MEMORY, change);
    }
  }

  private void taken(Change change, boolean lacksSync) {
    List<RecordedListener> told;
    synchronized (this) {
      unsynced = lacksSync;
      unrecorded.remove(change.subject, change);
      told = change.listeners;
      if (change.refusal != null) {
        underWay--;
        endRound();
      }
    }
    if (lacksSync) {
      told.forEach(listener -> afterSync(change.subject, listener));
    } else {
      told.forEach(RecordedListener::recorded);
    }
  }

  private void refused(Change change, BlipException reason) {
    List<RecordedListener> told;
    synchronized (this) {
      boolean first = change.refusal == null;
      change.refusal = reason;
      told = List.copyOf(change.listeners);
      change.listeners.clear();
      if (!first) {
        owed = reason;
        underWay--;
        cameBack.add(change);
        endRound();
      } else if (!(reason instanceof BlipException.ShuttingDown)
          && !change.record.equals(BARRIER)) {
        keep(change, reason);
      }
    }
    told.forEach(change::tell);
  }

  /** Queues a refused change for a retry. Requires the monitor. */
  @GuardedBy("this")
  private void keep(Change change, BlipException reason) {
    if (owed == null) {
      owed = reason;
      LOG.warn(
          "event=state_not_journaled record={} reason=\"{}\" retrying every second",
          change.record,
          reason.getMessage());
      timers.schedule(this, nanos.getAsLong() + RETRY_NANOS);
    }
    refused.add(change);
  }

  /** Ends a round of retries once all of them are answered. Requires the monitor. */
  @GuardedBy("this")
  private void endRound() {
    if (underWay > 0 || abandoned) {
      return;
    }
    if (cameBack.isEmpty() && refused.isEmpty()) {
      owed = null;
      LOG.info("event=state_journaled");
      return;
    }
    while (!cameBack.isEmpty()) {
      refused.addFirst(cameBack.removeLast());
    }
    timers.schedule(this, nanos.getAsLong() + RETRY_NANOS);
  }

  /** A change that the log has not stored yet. Its fields are guarded by the log's monitor. */
  private final class Change implements AppendListener {
    private final Subject subject;
    private final LogRecord record;
    private final List<RecordedListener> listeners = new ArrayList<>(1);

    /** Why the log last refused the change; null on the first attempt. */
    private volatile @Nullable BlipException refusal;

    private volatile boolean awaited;

    Change(Subject subject, LogRecord record) {
      this.subject = subject;
      this.record = record;
      awaited = subject.group().isPresent();
    }

    @Override
    public boolean isAwaited() {
      return awaited;
    }

    @Override
    public void appended(Durability durability) {
      taken(this, log.lacksSync(durability));
    }

    @Override
    public void failed(BlipException reason) {
      refused(this, reason);
    }

    /** Reports a refusal to the listener; a full disk fails only a creation. */
    private void tell(RecordedListener listener) {
      BlipException reason = refusal;
      boolean makes =
          record instanceof LogRecord.TopicCreated
              || record instanceof LogRecord.SubscriptionOpened;
      if (reason == null || (reason instanceof BlipException.StorageFull && !makes)) {
        listener.recorded();
      } else {
        listener.failed(reason);
      }
    }
  }

  @Override
  public void replay(Reader reader) {
    log.replay(reader);
  }

  @Override
  public void read(ReadRequest request, PageListener listener) {
    log.read(request, listener);
  }

  @Override
  public void reclaim(LogNeeds needs) {
    log.reclaim(needs);
  }

  @Override
  public boolean makesRoomFor(long bytes) {
    boolean waits = owed == null && log.makesRoomFor(bytes);
    if (waits) {
      // Nothing is freed in a log that is left untouched.
      loneStart.end();
    }
    return waits;
  }

  @Override
  public LogSnapshot snapshot() {
    return log.snapshot();
  }

  @Override
  public boolean supports(LogRecord record) {
    return log.supports(record);
  }

  @Override
  public boolean needsCurrentThread() {
    return log.needsCurrentThread();
  }

  @Override
  public Durability durability() {
    return log.durability();
  }

  @Override
  public Health health() {
    return Optional.ofNullable(owed)
        .map(reason -> new Health(false, String.valueOf(reason.getMessage())))
        .orElseGet(log::health);
  }

  @Override
  public LogStats stats() {
    return log.stats();
  }

  @Override
  public void close() {
    log.close();
  }
}

package io.blipmq.core.keyspace;

import io.blipmq.api.BlipException;
import io.blipmq.core.Broker;
import io.blipmq.core.access.Completion;
import io.blipmq.core.delivery.Subscription;
import io.blipmq.core.port.MessageLog;
import io.blipmq.core.runtime.ScheduledDeletion;
import io.blipmq.core.runtime.Timeout;
import io.blipmq.core.topic.BrokerTopic;
import io.blipmq.core.topic.table.ExpiryRow;
import io.blipmq.core.topic.table.Table;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.ConcurrentHashMap;

/** Deletes keys when their time is up: at their next use, or else by a timer. Any thread. */
final class Expirations {

  /** Timers run on the monotonic clock, so they look at the wall clock at least this often. */
  private static final long MAX_WAIT_MILLIS = 60_000;

  private static final Duration RETRY = Duration.ofMillis(100);

  private final Keyspace keys;
  private final Broker broker;
  private final Table table;
  private final Map<String, Expiry> byTopic = new ConcurrentHashMap<>();

  Expirations(Keyspace keys) {
    this.keys = keys;
    this.broker = keys.broker;
    this.table = broker.table(ExpiryRow.TABLE);
  }

  /** Starts the timers of the stored rows. Call it after lists and streams are loaded. */
  void recover() {
    table.entries().forEach((topic, row) -> start(new Expiry(topic, ExpiryRow.decode(row))));
  }

  /** Returns when a key expires, in milliseconds since 1970, or {@link KeyAccess#NEVER}. */
  long dueMillis(String key) {
    Expiry expiry = byTopic.get(key);
    return expiry == null || !expiry.isCurrent() ? KeyAccess.NEVER : expiry.dueMillis;
  }

  /**
   * Deletes a key if its time is up. Cheap enough for each command, and never waits.
   *
   * @throws Postponed until the values that were moved from the key are stored
   */
  void expireIfDue(String key) {
    Expiry expiry = byTopic.get(key);
    if (expiry != null && expiry.millisLeft() <= 0) {
      expiry.expire();
    }
  }

  /** Like {@link #expireIfDue}, for callers that cannot be postponed. */
  void tryExpire(String key) {
    try {
      expireIfDue(key);
    } catch (Postponed later) {
      // The timer tries again.
    }
  }

  /** Removes the time of an empty list, which does not exist in Redis. */
  void clearIfEmpty(String key) {
    if (byTopic.containsKey(key) && !keys.hasType(key)) {
      synchronized (this) {
        if (!keys.hasType(key)) {
          clear(key, Table.NOBODY);
        }
      }
    }
  }

  /**
   * Sets when a topic's key expires.
   *
   * @param byManager if false, the key stays should another protocol's group read it by then
   */
  synchronized void set(
      BrokerTopic topic, long dueMillis, boolean byManager, MessageLog.AppendListener stored) {
    var row = new ExpiryRow(topic.serial(), dueMillis, byManager);
    table.put(topic.name(), row.encode(), stored);
    row.guard(table, topic);
    start(new Expiry(topic.name(), row));
  }

  private void start(Expiry expiry) {
    Expiry before = byTopic.put(expiry.topic, expiry);
    if (before != null) {
      broker.cancel(before);
    }
    expiry.schedule();
  }

  /** Removes the time of a key. */
  synchronized void clear(String key, MessageLog.AppendListener stored) {
    Expiry before = byTopic.remove(key);
    // Publishes stay guarded until the removal is ahead of them in the journal.
    table.remove(key, stored);
    if (before != null) {
      before.cancel();
    }
  }

  /** Stops the timers. The rows remain, so their topics stay guarded. */
  void close() {
    byTopic.values().forEach(broker::cancel);
    byTopic.clear();
  }

  private final class Expiry extends Timeout {
    final String topic;
    final long dueMillis;
    private final long topicSerial;
    private final boolean byManager;

    Expiry(String topic, ExpiryRow row) {
      this.topic = topic;
      this.topicSerial = row.topicSerial();
      this.dueMillis = row.dueMillis();
      this.byManager = row.byManager();
    }

    boolean isCurrent() {
      return current().isPresent();
    }

    Optional<BrokerTopic> current() {
      return broker.findTopic(topic).filter(found -> found.serial() == topicSerial);
    }

    void cancel() {
      broker.cancel(this);
      current().ifPresent(found -> found.expectDeletion(null));
    }

    private long millisLeft() {
      return dueMillis - broker.environment().wall().millis();
    }

    void schedule() {
      broker.schedule(this, Duration.ofMillis(Math.clamp(millisLeft(), 0, MAX_WAIT_MILLIS)));
    }

    @Override
    protected void fire() {
      synchronized (Expirations.this) {
        if (!equals(byTopic.get(topic))) {
          return;
        }
        if (!isCurrent() || !keys.hasType(topic)) {
          clear(topic, Table.NOBODY);
        } else if (millisLeft() > 0) {
          schedule();
        } else {
          tryExpire(topic);
          if (equals(byTopic.get(topic))) {
            broker.schedule(this, RETRY);
          }
        }
      }
    }

    void expire() {
      synchronized (Expirations.this) {
        if (!equals(byTopic.get(topic))) {
          return;
        }
        try {
          if (keys.hasType(topic) && (byManager || hasOnlyOwnGroups())) {
            current().ifPresent(this::delete);
          }
          clear(topic, Table.NOBODY);
        } catch (BlipException later) {
          // The timer tries again.
          current().map(BrokerTopic::expectedDeletion).ifPresent(ScheduledDeletion::abort);
        }
      }
    }

    private boolean hasOnlyOwnGroups() {
      return broker.readers(topic).stream()
          .filter(Subscription::named)
          .allMatch(one -> one.pattern().equals(topic) && keys.ownGroups(topic).test(one.name()));
    }

    private void delete(BrokerTopic found) {
      keys.lists().beforeDeleting(topic);
      ScheduledDeletion deletion = found.expectedDeletion();
      OptionalLong firstLate = deletion == null ? OptionalLong.empty() : deletion.begin();
      if (firstLate.isEmpty()) {
        keys.engine.deleteTopic(topic, keys.ownGroups(topic), Completion.of(failure -> {}));
        keys.deleted(topic);
      } else if (found.partitions().size() == 1) {
        broker.trim(found, firstLate.getAsLong());
      }
    }
  }
}

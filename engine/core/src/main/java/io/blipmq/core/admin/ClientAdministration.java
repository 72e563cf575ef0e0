package io.blipmq.core.admin;

import io.blipmq.api.Durability;
import io.blipmq.api.Message;
import io.blipmq.api.TopicName;
import io.blipmq.core.registry.ClusterLevel;
import io.blipmq.core.registry.RecordedFuture;
import io.blipmq.core.registry.Registry;
import io.blipmq.core.topic.table.BanList;
import io.blipmq.core.topic.table.RetainedStore;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * Administers what the broker keeps for its clients: retained messages, and the sessions,
 * connections and keys that live outside the engine. Immutable; any thread that may wait for the
 * log.
 */
public final class ClientAdministration {
  private static final String CLEARED = "retained.cleared";

  private final Registry registry;
  private final RetainedStore retained;
  private final Caller caller;

  /** The retained messages that were cleared, or would be, and the size of their payloads. */
  public record Cleared(long messages, long bytes) {}

  ClientAdministration(Registry registry, Caller caller) {
    this.registry = registry;
    this.retained = registry.tables().retained();
    this.caller = caller;
  }

  /**
   * Checks the permission to manage, makes a change, waits for the log, and audits the outcome.
   *
   * @param work makes the change and arranges for the future to complete; returns false if there
   *     was nothing to change
   * @return the result of the work
   */
  public boolean change(AuditEvent event, Predicate<RecordedFuture> work) {
    caller.checkManage();
    RecordedFuture recorded = new RecordedFuture();
    boolean changed = work.test(recorded);
    if (changed) {
      new PendingChange(recorded, caller, Optional.of(event)).finish();
    }
    return changed;
  }

  /** Sets the part of the server that applies the bans, and reports every stored ban to it. */
  public void enforceBans(BanList.Enforcer enforcer) {
    caller.checkManage();
    registry.tables().bans().enforceWith(enforcer);
  }

  /** Throws as {@link ClusterLevel#require} does, while an older node could become the leader. */
  public void requireClusterLevel(String feature) {
    ClusterLevel.require(registry, feature);
  }

  /**
   * Returns the retained messages that a pattern matches, ordered by topic. The protocol must hide
   * the parts that the caller may not read.
   */
  public Iterable<Map.Entry<String, Message>> retained(String pattern, String after) {
    caller.checkWatch();
    TopicName.checkPattern(pattern);
    return () ->
        retained
            .matching(pattern, after)
            .filter(one -> !retained.hasExpired(one.getValue()))
            .iterator();
  }

  /** Clears the retained message of a topic. Returns false if it has none. */
  public boolean clearRetained(String topic) {
    TopicName.check(topic);
    return change(
        new AuditEvent(CLEARED, topic, Map.of()),
        recorded ->
            retained.matching(topic, "").anyMatch(one -> remove(topic, one.getValue(), recorded))
                || clearExpired(topic, recorded));
  }

  /** Clears the retained messages that a pattern matches, except those created after a time. */
  public Cleared clearRetained(String pattern, Instant upTo, boolean dryRun) {
    caller.checkManage();
    long count = 0;
    long bytes = 0;
    RecordedFuture last = null;
    for (Map.Entry<String, Message> each : retained(pattern, "")) {
      Message message = each.getValue();
      RecordedFuture recorded = new RecordedFuture();
      if (!message.created().isAfter(upTo)
          && (dryRun || remove(each.getKey(), message, recorded))) {
        last = recorded;
        count++;
        bytes += message.size();
      }
    }
    if (!dryRun) {
      retained.takeExpired(pattern).forEach(this::tellSubscribers);
    }
    if (last != null && !dryRun) {
      // The log stores the removals in order, so it is enough to wait for the last one.
      AuditEvent event = new AuditEvent(CLEARED, pattern, Map.of("count", count));
      new PendingChange(last, caller, Optional.of(event)).finish();
    }
    return new Cleared(count, bytes);
  }

  /** Clears the retained message of a topic, with no audit event and no wait for the log. */
  void removeRetained(String topic) {
    caller.checkManage();
    retained
        .matching(topic, "")
        .forEach(one -> remove(topic, one.getValue(), new RecordedFuture()));
  }

  private boolean remove(String topic, Message message, RecordedFuture recorded) {
    boolean removed = retained.remove(topic, message, recorded);
    if (removed) {
      tellSubscribers(topic);
    }
    return removed;
  }

  /** Clears a value that only subscribers still have, so there is nothing to record. */
  private boolean clearExpired(String topic, RecordedFuture recorded) {
    if (retained.takeExpired(topic).isEmpty()) {
      return false;
    }
    tellSubscribers(topic);
    recorded.appended(Durability.MEMORY);
    return true;
  }

  private void tellSubscribers(String topic) {
    rescan(registry, topic);
  }

  /** Gives the current values again to a topic's subscribers, now or when they resume. */
  static void rescan(Registry registry, String topic) {
    var ignored =
        registry.locked(() -> {
          registry.subscriptions().retainedCleared(topic);
          return true;
        });
  }
}

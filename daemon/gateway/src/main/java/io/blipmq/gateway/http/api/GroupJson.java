package io.blipmq.gateway.http.api;

import io.blipmq.api.SubscriptionStats;
import io.blipmq.core.admin.Administration;
import io.blipmq.core.admin.GroupStatus;
import io.blipmq.core.admin.GroupTotals;
import io.blipmq.core.delivery.status.Progress;
import io.blipmq.core.registry.DeadLetterTotals;
import io.blipmq.core.topic.StoredNames;
import io.blipmq.wire.Arguments;
import io.blipmq.wire.JsonWriter;
import io.blipmq.wire.Results;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Writes the groups of one response with their figures and settings. One thread. */
final class GroupJson {
  /** How long a consumer may be absent, or a message unsettled, before that is reported. */
  private static final Duration PATIENCE = Duration.ofMinutes(1);

  private final Administration admin;
  private final JsonWriter json;

  /** Caches progress: a pattern's group is listed once per topic, but has one progress for all. */
  private final Map<List<String>, Optional<GroupStatus>> statuses = new HashMap<>();

  GroupJson(Administration admin, JsonWriter json) {
    this.admin = admin;
    this.json = json;
  }

  /** Writes a subscription as an object. */
  void write(SubscriptionStats stats) {
    json.beginObject();
    writeMembers(stats);
    json.endObject();
  }

  /** Writes the JSON members of a subscription. An unnamed one has only its statistics. */
  void writeMembers(SubscriptionStats stats) {
    Results.GROUP_STATS.members(json, stats);
    stats.positions().stream()
        .findFirst()
        .ifPresent(position ->
            json.name("pending_dead_letters")
                .value(admin.pendingDeadLetters(namesIn(position.topic(), stats), stats.name())));
    statuses
        .computeIfAbsent(
            List.of(stats.pattern(), stats.name()),
            absent -> admin.groupStatus(stats.pattern(), stats.name()))
        .ifPresent(group -> {
          Arguments.GROUP_NUMBERS.members(json, group.settings());
          Progress now = group.progress();
          if (stats.consumers() == 0) {
            json.name("without_consumer_ms").value(now.alone().toMillis());
          }
          if (now.stuck().isPositive()) {
            json.name("stuck_ms").value(Math.max(1, now.stuck().toMillis()));
          }
          condition(stats, now).ifPresent(text -> json.name("condition").value(text));
        });
  }

  /** Returns why a group is behind, in the order of the findings; empty if it is not. */
  private static Optional<String> condition(SubscriptionStats stats, Progress now) {
    if (stats.paused()) {
      return Optional.of("paused");
    }
    if (stats.lag() == 0) {
      return Optional.empty();
    }
    if (now.stuck().isPositive()) {
      return Optional.of("stuck");
    }
    boolean old = stats.oldestUnsettled().compareTo(PATIENCE) > 0;
    // A worker over HTTP is a consumer only while it waits or works, so it may be briefly absent.
    boolean absent = now.consumers() == 0 && !now.polled();
    if (now.alone().compareTo(PATIENCE) >= 0 || (absent && old)) {
      return Optional.of("no_consumer");
    }
    return old ? Optional.of("slow") : Optional.empty();
  }

  private static String namesIn(String topic, SubscriptionStats reader) {
    return reader.pattern().isEmpty() ? topic : StoredNames.common(reader.pattern(), topic);
  }

  /** Writes the members that a group's totals have in addition. */
  void writeTotals(GroupTotals totals) {
    DeadLetterTotals letters = totals.deadLetters();
    json.name("topics").value(totals.topics());
    json.name("pending_dead_letters").value(letters.letters());
    letters.largest().ifPresent(most -> json.name("most_dead_letters_from").value(most.topic()));
    if (letters.letters() > 0) {
      json.name("latest_dead_letters_in").beginArray();
      letters.latest().forEach(one -> json.value(one.name()));
      json.endArray();
    }
  }
}

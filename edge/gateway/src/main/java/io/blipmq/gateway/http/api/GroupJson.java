package io.blipmq.gateway.http.api;

import io.blipmq.api.GroupSettings;
import io.blipmq.api.SubscriptionStats;
import io.blipmq.core.Broker;
import io.blipmq.core.subscription.Progress;
import io.blipmq.core.subscription.Subscription;
import io.blipmq.wire.JsonWriter;
import java.util.HashMap;
import java.util.Map;

/** Writes the groups of one response with their figures and settings. One thread. */
final class GroupJson {
  /** The one setting that is true or false. */
  static final String KEEP_LEASES = "keep_leases";

  private final Broker broker;
  private final JsonWriter json;

  /** A group of a pattern is listed for each of its topics, and its progress looks at them all. */
  private final Map<Subscription, Progress> progress = new HashMap<>();

  GroupJson(Broker broker, JsonWriter json) {
    this.broker = broker;
    this.json = json;
  }

  /** Writes a subscription as an object. */
  void write(SubscriptionStats stats) {
    json.beginObject();
    writeMembers(stats);
    json.endObject();
  }

  /** Writes the members of a subscription. One without a name has only its figures. */
  void writeMembers(SubscriptionStats stats) {
    json.subscription(stats);
    stats.positions().stream()
        .findFirst()
        .ifPresent(position ->
            json.name("pending_dead_letters")
                .value(broker.pendingDeadLetters(position.topic(), stats.name())));
    broker
        .findGroup(stats.pattern(), stats.name())
        .ifPresent(group -> {
          writeSettings(json, group.settingsInForce());
          Progress now = progress.computeIfAbsent(group, Subscription::progress);
          if (stats.consumers() == 0) {
            json.name("without_consumer_ms").value(now.alone().toMillis());
          }
          if (now.stuck().isPositive()) {
            json.name("stuck_ms").value(Math.max(1, now.stuck().toMillis()));
          }
        });
  }

  static void writeSettings(JsonWriter json, GroupSettings settings) {
    settings
        .toMap()
        .forEach((name, value) -> {
          if (name.equals(KEEP_LEASES)) {
            json.name(name).value(settings.keepLeases().orElseThrow());
          } else {
            json.name(name).value(Long.parseLong(value));
          }
        });
  }
}

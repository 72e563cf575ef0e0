package io.blipmq.server;

import io.blipmq.api.BlipException;
import io.blipmq.api.BlipMQ;
import io.blipmq.api.GroupSettings;
import io.blipmq.api.internal.BrokerTables;
import io.blipmq.api.spi.Logger;
import io.blipmq.connectors.bridge.Bridge;
import io.blipmq.connectors.bridge.BridgeOptions;
import io.blipmq.connectors.bridge.BridgeStats;
import io.blipmq.connectors.webhook.Webhook;
import io.blipmq.connectors.webhook.WebhookStats;
import io.blipmq.core.Broker;
import io.blipmq.core.embedded.EmbeddedBroker;
import io.blipmq.core.explain.Check;
import io.blipmq.core.explain.Finding;
import io.blipmq.core.explain.Severity;
import io.blipmq.core.topic.table.Table;
import io.blipmq.server.config.BridgeEntry;
import io.blipmq.server.config.ServerConfig;
import io.blipmq.server.config.WebhookEntry;
import io.blipmq.server.metrics.ConnectorStats;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Runs the configured bridges and webhooks, which are in-process clients of the broker. They start
 * and close with the broker. As a {@link Check}, on any thread, it reports failing ones.
 */
final class Connectors implements AutoCloseable, Check {
  private static final Logger LOG = Logger.of(Connectors.class);
  private static final String CONNECTING = "the first connection attempt is in progress";

  private final Map<WebhookEntry, Webhook> webhooks = new LinkedHashMap<>();
  private final Map<BridgeEntry, Bridge> bridges = new LinkedHashMap<>();
  private volatile @Nullable AbandonedGroups abandoned;

  private Connectors() {}

  static Connectors start(ServerConfig.Connectors config, Broker broker)
      throws StartFailedException {
    Connectors connectors = new Connectors();
    BlipMQ own = new EmbeddedBroker(broker);
    forgetRemovedBridges(config, broker);
    String label = "";
    try {
      for (WebhookEntry entry : config.webhooks()) {
        label = "webhook " + entry.name();
        applyFilter(entry, own);
        connectors.webhooks.put(
            entry,
            entry.followsBroker()
                ? Webhook.start(
                    own, entry.topic(), entry.group(), entry.endpoint(), GroupSettings.unchanged())
                : Webhook.start(own, entry.topic(), entry.group(), entry.endpoint()));
        if (entry.longestBackoff().isPresent()) {
          own.topics()
              .alterGroup(
                  entry.topic(),
                  entry.group().group().orElseThrow(),
                  GroupSettings.unchanged().withRetryBackoffMax(entry.longestBackoff().get()));
        }
        warnOfBrokersBackoff(entry, broker);
      }
      for (BridgeEntry entry : config.bridges()) {
        label = "bridge " + entry.options().name();
        connectors.bridges.put(
            entry,
            entry.mirror()
                ? Bridge.mirror(own, entry.options())
                : Bridge.start(own, entry.options(), entry.mqtt()));
      }
    } catch (BlipException e) {
      connectors.close();
      throw new StartFailedException(label + ": " + e.getMessage(), e);
    }
    connectors.abandoned = AbandonedGroups.find(broker, connectors.owners());
    return connectors;
  }

  /** Gives an existing group the configured filter, because only its webhook reads it. */
  private static void applyFilter(WebhookEntry entry, BlipMQ broker) {
    String group = entry.group().group().orElseThrow();
    var filter = GroupSettings.unchanged().withFilter(entry.group().filter());
    try {
      broker.topics().alterGroup(entry.topic(), group, filter);
    } catch (BlipException.SubscriptionNotFound | BlipException.TopicNotFound missing) {
      // The webhook creates the group with its filter.
    }
  }

  /** Warns if the broker's longest backoff applies, which is usually far below a webhook's own. */
  private static void warnOfBrokersBackoff(WebhookEntry entry, Broker broker) {
    String group = entry.group().group().orElseThrow();
    if (entry.followsBroker()
        && broker.admin().groupSettings(entry.topic(), group).retryBackoffMax().isEmpty()) {
      LOG.warn(
          "event=webhook_backoff_limited webhook={} delivery.retry_backoff_max_ms replaces the"
              + " webhook's longest delay of 12 hours, so its retries may end after minutes; set"
              + " retry_backoff_max_ms on the webhook",
          entry.name());
    }
  }

  /** Deletes the state of removed bridges. Keys begin with a bridge's name and remote broker. */
  private static void forgetRemovedBridges(ServerConfig.Connectors config, Broker broker) {
    Table notes = broker.table(BrokerTables.BRIDGES);
    for (String key : notes.entries().keySet()) {
      if (config.bridges().stream()
          .map(BridgeEntry::options)
          .noneMatch(bridge -> key.startsWith(bridge.name() + " " + bridge.remote() + " "))) {
        notes.remove(key, Table.NOBODY);
      }
    }
  }

  /** Returns why a mirror makes the broker unfit for new subscribers, if one does. */
  Optional<String> whyNotReady() {
    return bridges.entrySet().stream()
        .filter(each -> !each.getValue().isReady())
        .map(each ->
            "the mirror " + each.getKey().options().name() + " is not in sync with its source")
        .findFirst();
  }

  /** Returns the status of each connector, ordered by kind and name. */
  List<ConnectorStats> stats() {
    List<ConnectorStats> all = new ArrayList<>();
    bridges.forEach((entry, bridge) -> all.add(stats(entry, bridge)));
    webhooks.forEach((entry, webhook) -> all.add(stats(entry, webhook)));
    all.sort(Comparator.comparing(ConnectorStats::id));
    return all;
  }

  private static ConnectorStats stats(BridgeEntry entry, Bridge bridge) {
    BridgeOptions options = entry.options();
    BridgeStats stats = bridge.stats();
    return new ConnectorStats(
        "bridge",
        options.name(),
        entry.target(),
        options.group(),
        options.out(),
        stats.connected() ? Optional.empty() : Optional.of(stats.failure().orElse(CONNECTING)),
        stats.sent(),
        stats.received(),
        stats.refused(),
        bridge.sessionsLost(),
        bridge.dropped(),
        List.copyOf(bridge.warnings().keySet()),
        bridge.lag());
  }

  private static ConnectorStats stats(WebhookEntry entry, Webhook webhook) {
    WebhookStats stats = webhook.stats();
    return new ConnectorStats(
        "webhook",
        entry.name(),
        entry.endpoint().toString(),
        entry.group().group().orElseThrow(),
        List.of(entry.topic()),
        stats.failure(),
        stats.delivered(),
        0,
        stats.failed(),
        0,
        webhook.dropped(),
        List.copyOf(webhook.warnings().keySet()),
        Optional.empty());
  }

  @Override
  public String name() {
    return "connectors";
  }

  @Override
  public void run(Consumer<Finding> found) {
    owners().forEach(owner -> owner.findings().forEach(found));
    Optional.ofNullable(abandoned).ifPresent(groups -> groups.findings().forEach(found));
  }

  /** Returns each connector's groups and current findings. */
  List<ConnectorReports.Owner> owners() {
    List<ConnectorReports.Owner> all = new ArrayList<>();
    webhooks.forEach((entry, webhook) -> all.add(owner(entry, webhook)));
    bridges.forEach((entry, bridge) -> all.add(owner(entry, bridge)));
    return all;
  }

  private static ConnectorReports.Owner owner(WebhookEntry entry, Webhook webhook) {
    String group = entry.group().group().orElseThrow();
    List<Finding> found = new ArrayList<>();
    webhook
        .warnings()
        .forEach((code, text) ->
            found.add(
                warning("webhook", entry.name(), entry.endpoint().toString(), code, text)
                    .about(entry.topic(), group)));
    WebhookStats stats = webhook.stats();
    stats.failure().map(reason -> finding(entry, stats, reason)).ifPresent(found::add);
    return new ConnectorReports.Owner(
        "webhook " + entry.name(), group, List.of(entry.topic()), found);
  }

  private static ConnectorReports.Owner owner(BridgeEntry entry, Bridge bridge) {
    BridgeOptions options = entry.options();
    List<Finding> found = new ArrayList<>();
    BridgeStats stats = bridge.stats();
    if (!stats.connected()) {
      found.add(finding(entry, stats));
    }
    bridge
        .warnings()
        .forEach((code, text) ->
            found.add(warning("bridge", options.name(), entry.target(), code, text)));
    return new ConnectorReports.Owner(
        "bridge " + options.name(), options.group(), options.out(), found);
  }

  /** Converts a warning to a finding; its last sentence is the remedy. */
  private static Finding warning(
      String kind, String name, String target, String code, String text) {
    int remedy = text.lastIndexOf(". ") + 1;
    return new Finding(
        kind + "-" + code,
        Severity.WARNING,
        "The " + kind + " " + name + " has a problem with " + target,
        text.substring(0, remedy),
        text.substring(remedy).strip());
  }

  private static Finding finding(WebhookEntry entry, WebhookStats stats, String reason) {
    return new Finding(
            "webhook-fails",
            Severity.WARNING,
            "The webhook " + entry.name() + " is not delivering",
            "The last request to %s failed: %s. Requests so far: %d accepted, %d failed."
                .formatted(entry.endpoint(), reason, stats.delivered(), stats.failed()),
            "Check the URL and that server's log. Messages that fail too often become dead letters,"
                + " which you can resend to the webhook.")
        .about(entry.topic(), entry.group().group().orElse(""));
  }

  private static Finding finding(BridgeEntry entry, BridgeStats stats) {
    return new Finding(
        "bridge-disconnected",
        Severity.WARNING,
        "The bridge " + entry.options().name() + " has no connection",
        "%s is unreachable: %s. Messages since the broker started: %d sent, %d received."
            .formatted(
                entry.target(), stats.failure().orElse(CONNECTING), stats.sent(), stats.received()),
        (entry.mirror() ? "The mirrored topics are out of date" : "Messages wait")
            + " until the connection is restored. Check the address, the credentials and the"
            + " network.");
  }

  /** Closes the connectors, and waits for their requests in flight. */
  @Override
  public void close() {
    // style: the threads end within this call
    try (ExecutorService all = Executors.newVirtualThreadPerTaskExecutor()) {
      webhooks.values().forEach(webhook -> all.execute(webhook::close));
      bridges.values().forEach(bridge -> all.execute(bridge::close));
    }
  }
}

package io.blipmq.server.operations;

import static io.blipmq.gateway.http.Endpoint.managing;
import static io.blipmq.gateway.http.Endpoint.watching;
import static io.blipmq.gateway.http.Routes.Route.get;

import io.blipmq.api.BrokerStats;
import io.blipmq.core.Broker;
import io.blipmq.core.SegmentHolder;
import io.blipmq.core.port.LogStats;
import io.blipmq.core.port.MessageLog;
import io.blipmq.gateway.Gateway;
import io.blipmq.gateway.Listener;
import io.blipmq.gateway.connection.Protocol;
import io.blipmq.gateway.connection.auth.Principal;
import io.blipmq.gateway.http.Exchange;
import io.blipmq.gateway.http.Json;
import io.blipmq.gateway.http.Page;
import io.blipmq.gateway.http.Response;
import io.blipmq.gateway.http.Routes.Route;
import io.blipmq.journal.Journal;
import io.blipmq.journal.JournalConfig;
import io.blipmq.journal.SyncLatency;
import io.blipmq.journal.recovery.Damage;
import io.blipmq.journal.segment.StoredSegment;
import io.blipmq.server.config.ServerConfig;
import io.blipmq.server.config.SettingInForce;
import io.blipmq.server.metrics.ConnectorStats;
import io.blipmq.wire.JsonWriter;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.util.NetUtil;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** The HTTP endpoints for the daemon's details, settings, connectors and journal. Any thread. */
public final class DaemonRequests {
  private static final String ROOT = "/api/v1";
  private static final double P50 = 0.5;
  private static final double P99 = 0.99;
  private static final long NANOS_PER_MICRO = 1_000;

  private final ServerConfig config;
  private final Keys keys;
  private final Optional<Journal> journal;
  private final ClusterRequests cluster;
  private final Instant started = Instant.now();
  private final long startedNanos = System.nanoTime();
  private volatile List<InetSocketAddress> addresses = List.of();
  private volatile Supplier<List<ConnectorStats>> connectors = List::of;

  /**
   * Creates the endpoints for one broker.
   *
   * @param cluster empty for a single node
   */
  public DaemonRequests(
      ServerConfig config, Keys keys, Optional<Journal> journal, Optional<Cluster> cluster) {
    this.config = config;
    this.keys = keys;
    this.journal = journal;
    this.cluster = new ClusterRequests(cluster);
  }

  /** Returns the routes, which the gateway serves beside its own. */
  public List<Route> routes() {
    List<Route> own =
        List.of(
            get(ROOT + "/broker", watching(this::broker)),
            get(ROOT + "/settings", managing(this::settings)),
            get(ROOT + "/connectors", watching(this::listConnectors)),
            get(ROOT + "/journal", watching(this::journal)));
    return Stream.of(own, new KeyRequests(keys).routes(), cluster.routes())
        .flatMap(List::stream)
        .toList();
  }

  /** Sets the actual addresses, in the order of the configured listeners. */
  public void listening(List<InetSocketAddress> actual) {
    addresses = actual;
  }

  /** Sets the source of the connectors' statistics, once they have started. */
  public void connectors(Supplier<List<ConnectorStats>> started) {
    connectors = started;
  }

  private static void answer(Exchange exchange, Consumer<JsonWriter> members) {
    exchange.answer(response(members));
  }

  private static Response response(Consumer<JsonWriter> members) {
    return Response.json(
        HttpResponseStatus.OK,
        Json.bytes(json -> {
          json.beginObject();
          members.accept(json);
          json.endObject();
        }));
  }

  // ---- the broker

  private void broker(Exchange exchange) {
    exchange.request().query().allow(List.of());
    Broker broker = exchange.services().broker();
    BrokerStats stats = broker.stats();
    Principal you = exchange.access().principal();
    answer(
        exchange,
        json -> {
          json.name("version").value(ServerConfig.version());
          json.name("started").value(started.toString());
          json.name("uptime_ms")
              .value(Duration.ofNanos(System.nanoTime() - startedNanos).toMillis());
          json.name("protocols").beginArray();
          Gateway.protocols().stream().map(Protocol::name).forEach(json::value);
          json.endArray().name("listeners").beginArray();
          listeners(json);
          json.endArray();
          config.journal().ifPresent(one -> journal(json, one, broker));
          json.name("memory_bytes").value(stats.memoryBytes());
          json.name("memory_limit_bytes").value(stats.memoryLimitBytes());
          json.name("keys_required").value(keys.required());
          json.name("read_only").value(!you.changes()).name("payloads").value(you.payloads());
          json.name("you").beginObject().name("name").value(you.name());
          KeyDraft.write(json, you.permissions()).endObject();
        });
  }

  private void listeners(JsonWriter json) {
    List<InetSocketAddress> actual = addresses;
    for (int i = 0; i < actual.size(); i++) {
      Listener listener = config.gateway().listeners().get(i);
      boolean certificate = config.gateway().tls().isPresent();
      json.beginObject().name("address").value(NetUtil.toSocketAddressString(actual.get(i)));
      json.name("protocol").value(listener.protocol().orElse("all"));
      json.name("tls")
          .value(
              switch (listener.encryption()) {
                case NONE -> "no";
                case TOLD -> certificate ? "possible" : "no";
                case TLS -> "required";
              });
      json.endObject();
    }
  }

  private static void journal(JsonWriter json, JournalConfig journal, Broker broker) {
    LogStats stats = broker.logStats();
    MessageLog.Health health = broker.logHealth();
    json.name("journal").beginObject();
    json.name("folder").value(journal.folder().toAbsolutePath().normalize().toString());
    json.name("fsync").value(journal.policy().toString());
    json.name("stored_bytes").value(stats.storedBytes());
    json.name("limit_bytes").value(stats.maxBytes());
    json.name("healthy").value(health.healthy()).name("reason").value(health.reason()).endObject();
  }

  // ---- settings

  private void settings(Exchange exchange) {
    exchange.request().query().allow(List.of());
    answer(
        exchange,
        json -> {
          json.name("settings").beginArray();
          config.settings().forEach(each -> write(json, each));
          json.endArray();
        });
  }

  private static void write(JsonWriter json, SettingInForce setting) {
    json.beginObject().name("key").value(setting.key()).name("value").value(setting.value());
    json.name("default").value(setting.defaultValue());
    json.name("source").value(setting.source().text());
    if (!setting.origin().isEmpty()) {
      json.name("origin").value(setting.origin());
    }
    json.name("description").value(setting.description()).endObject();
  }

  // ---- connectors

  private void listConnectors(Exchange exchange) {
    exchange.request().query().allow(List.of("after", "limit"));
    Page page = Page.of(exchange.request().query());
    List<ConnectorStats> found =
        connectors.get().stream().filter(one -> one.id().compareTo(page.after()) > 0).toList();
    answer(
        exchange,
        json -> page.write(json, "connectors", found, ConnectorStats::id, one -> write(json, one)));
  }

  private static void write(JsonWriter json, ConnectorStats connector) {
    json.beginObject().name("kind").value(connector.kind()).name("name").value(connector.name());
    json.name("target").value(connector.target()).name("group").value(connector.group());
    json.name("topics").beginArray();
    connector.topics().forEach(json::value);
    json.endArray();
    connector.failure().ifPresent(reason -> json.name("failure").value(reason));
    json.name("sent").value(connector.sent()).name("received").value(connector.received());
    json.name("failed").value(connector.failed()).name("dropped").value(connector.dropped());
    json.name("warnings").beginArray();
    connector.warnings().forEach(json::value);
    json.endArray().endObject();
  }

  // ---- the journal

  private void journal(Exchange exchange) {
    exchange.request().query().allow(List.of("after", "limit"));
    Page page = Page.of(exchange.request().query());
    exchange.answerSlowly(() ->
        response(json -> {
          List<StoredSegment> found =
              journal.map(Journal::segments).orElse(List.of()).stream()
                  .filter(one -> one.file().compareTo(page.after()) > 0)
                  .toList();
          Set<Long> shown = new LinkedHashSet<>();
          found.stream().limit(page.limit()).forEach(one -> shown.add(one.firstRecord()));
          Set<SegmentHolder> holders = exchange.services().broker().segmentHolders(shown);
          page.write(
              json, "segments", found, StoredSegment::file, one -> write(json, one, holders));
          journal.ifPresent(one -> {
            write(json, one.syncLatency());
            json.name("damaged").beginArray();
            one.reportedDamages().forEach(damage -> write(json, damage));
            json.endArray();
          });
        }));
  }

  private static void write(JsonWriter json, StoredSegment segment, Set<SegmentHolder> holders) {
    json.beginObject().name("file").value(segment.file()).name("bytes").value(segment.bytes());
    json.name("first_record").value(segment.firstRecord()).name("active").value(segment.active());
    json.name("held_by").beginArray();
    holders.stream()
        .filter(holder -> holder.segment() == segment.firstRecord())
        .forEach(holder -> {
          json.beginObject().name("topic").value(holder.topic());
          holder.group().ifPresent(group -> json.name("group").value(group));
          json.endObject();
        });
    json.endArray().endObject();
  }

  private static void write(JsonWriter json, SyncLatency latency) {
    json.name("sync").beginObject().name("count").value(latency.count());
    json.name("p50_us").value(latency.quantileNanos(P50) / NANOS_PER_MICRO);
    json.name("p99_us").value(latency.quantileNanos(P99) / NANOS_PER_MICRO);
    json.name("max_us").value(latency.maxNanos() / NANOS_PER_MICRO).endObject();
  }

  private static void write(JsonWriter json, Damage damage) {
    json.beginObject().name("file").value(damage.file()).name("lost").value(damage.lost());
    json.endObject();
  }
}

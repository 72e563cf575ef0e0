package io.blipmq.server.metrics;

import io.blipmq.core.Broker;
import io.blipmq.core.port.MessageLog;
import io.blipmq.gateway.connection.GatewayStats;
import io.blipmq.gateway.http.Exchange;
import io.blipmq.gateway.http.Response;
import io.blipmq.gateway.http.Routes;
import io.blipmq.gateway.http.Routes.Route;
import io.blipmq.journal.Journal;
import io.blipmq.journal.recovery.Damage;
import io.blipmq.wire.JsonWriter;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpMethod;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The daemon's pages: {@code /metrics}, {@code /healthz}, {@code /readyz} and {@code /leaderz}, and
 * from {@code /} the way to the console. Any thread.
 */
public final class StatusPages {
  private static final String HINT =
      "the available pages are /metrics, /healthz, /readyz and /leaderz";

  private final MetricsPage metrics;
  private volatile @Nullable Running running;
  private volatile @Nullable Journal following;
  private volatile @Nullable Supplier<ClusterView> cluster;
  private volatile @Nullable Entrance console;
  private volatile boolean stopping;

  /** Where the console is served. */
  private record Entrance(String scheme, int port) {
    Response from(String host) {
      String name = host.substring(0, host.length() - portOf(host).length());
      return Response.moved(scheme + "://" + name + ":" + port + "/console/");
    }

    /** With its colon; empty if a host has none. */
    private static String portOf(String host) {
      int colon = host.lastIndexOf(':');
      return colon > host.lastIndexOf(']') ? host.substring(colon) : "";
    }
  }

  private record Running(
      Broker broker,
      Optional<Journal> journal,
      GatewayStats connections,
      Supplier<List<ConnectorStats>> connectors) {
    Figures figures() {
      return new Figures(
          broker.stats(),
          broker.awakeTopics(),
          connections,
          new JournalFigures(
              broker.logStats(),
              broker.logHealth(),
              damages(journal).size(),
              journal.map(Journal::syncLatency)),
          connectors.get(),
          broker.explainer().absentSessions(),
          broker.pendingDeadLetters());
    }
  }

  /** Shows at most so many subscriptions and topics one by one in {@code /metrics}. */
  public StatusPages(int maxSubscriptions, int maxTopics) {
    this.metrics = new MetricsPage(maxSubscriptions, maxTopics);
  }

  /** For everybody: they have names and figures, never a message. */
  public Routes routes() {
    return new Routes(
        List.of(
            new Route(HttpMethod.GET, "/", true, false, this::home),
            Route.page("/metrics", this::metrics),
            Route.page("/healthz", this::health),
            Route.page("/readyz", this::readiness),
            Route.page("/leaderz", this::leadership)),
        HINT);
  }

  /** From now on the state is running. */
  public synchronized void running(
      Broker broker,
      Optional<Journal> journal,
      GatewayStats connections,
      Supplier<List<ConnectorStats>> connectors) {
    running = new Running(broker, journal, connections, connectors);
    Optional.ofNullable(cluster).map(ClusterCheck::new).ifPresent(broker.explainer()::add);
  }

  /** The daemon is a node of a cluster, which sees it so. */
  public synchronized void cluster(Supplier<ClusterView> view) {
    cluster = view;
    Optional.ofNullable(running)
        .ifPresent(now -> now.broker().explainer().add(new ClusterCheck(view)));
  }

  /**
   * From now on there is no broker, as another node leads.
   *
   * @param journal what is kept of it; empty while that is not open
   */
  public void following(Optional<Journal> journal) {
    following = journal.orElse(null);
    running = null;
    console = null;
  }

  /** From now on {@code /} leads to the console on that port. */
  public void console(boolean encrypted, int port) {
    console = new Entrance(encrypted ? "https" : "http", port);
  }

  private void home(Exchange exchange) {
    Entrance entrance = console;
    exchange.answer(
        entrance == null
            ? Response.text(404, "text/plain; charset=utf-8", HINT + "\n")
            : entrance.from(exchange.request().headers().get(HttpHeaderNames.HOST, "localhost")));
  }

  /** From now on the state is stopping. */
  public void stopping() {
    stopping = true;
  }

  /**
   * The broker.
   *
   * @throws IllegalStateException if it has not started yet
   */
  public Broker broker() {
    Running now = running;
    if (now == null) {
      throw new IllegalStateException("the broker has not started yet");
    }
    return now.broker();
  }

  private ServerState state() {
    if (stopping) {
      return ServerState.STOPPING;
    } else if (running != null) {
      return ServerState.RUNNING;
    }
    return cluster == null ? ServerState.STARTING : ServerState.FOLLOWING;
  }

  private Optional<ClusterView> view() {
    return Optional.ofNullable(cluster).map(Supplier::get);
  }

  /** Returns the page {@code /metrics}. */
  public Response metrics() {
    Running now = running;
    Optional<ClusterView> view = view();
    if (now != null) {
      return figures(metrics.text(now.figures(), view));
    } else if (view.isPresent()) {
      Optional<JournalFigures> journal = Optional.ofNullable(following).map(JournalFigures::of);
      return figures(MetricsPage.text(journal, view.get()));
    }
    return Response.text(503, "text/plain; charset=utf-8", "starting; try again in a moment\n");
  }

  private static Response figures(String text) {
    return Response.text(200, Exposition.CONTENT_TYPE, text);
  }

  private MessageLog.Health journalHealth() {
    Running now = running;
    Journal copy = following;
    return now != null
        ? now.broker().logHealth()
        : copy != null ? copy.health() : MessageLog.Health.OK;
  }

  private static List<Damage> damages(Optional<Journal> journal) {
    return journal.map(Journal::damages).orElse(List.of());
  }

  private Response health() {
    Running now = running;
    Optional<Journal> journal = now == null ? Optional.ofNullable(following) : now.journal();
    Optional<String> full = now == null ? Optional.empty() : now.broker().stateProblem();
    return health(state(), journalHealth(), damages(journal), full, view());
  }

  private Response readiness() {
    return readiness(state(), journalHealth(), view());
  }

  private Response leadership() {
    return leadership(state(), journalHealth(), view());
  }

  /** The process answers: always 200. What does not work is in the text. */
  static Response health(
      ServerState state,
      MessageLog.Health journal,
      List<Damage> damages,
      Optional<String> stateProblem,
      Optional<ClusterView> cluster) {
    boolean ok =
        journal.healthy()
            && journal.reason().isEmpty()
            && damages.isEmpty()
            && stateProblem.isEmpty()
            && cluster.flatMap(StatusPages::problem).isEmpty();
    JsonWriter json = new JsonWriter().beginObject().name("status").value(ok ? "ok" : "degraded");
    json.name("state").value(state.text()).name("journal").beginObject();
    json.name("healthy").value(journal.healthy()).name("reason").value(journal.reason());
    json.name("damages").beginArray();
    damages.forEach(damage -> json.value(damage.file() + ": " + damage.lost()));
    json.endArray().endObject();
    stateProblem.ifPresent(
        reason -> json.name("memory").beginObject().name("reason").value(reason).endObject());
    cluster.ifPresent(view -> write(json.name("cluster"), view));
    return Response.text(200, Response.JSON, json.endObject() + "\n");
  }

  private static Optional<String> problem(ClusterView view) {
    return view.problems().stream().map(ClusterView.Problem::text).reduce((a, b) -> a + ". " + b);
  }

  private static void write(JsonWriter json, ClusterView view) {
    json.beginObject().name("node").value(view.node());
    json.name("role").value(ClusterView.text(view.standing().role()));
    view.standing().leader().ifPresent(name -> json.name("leader").value(name));
    json.name("reason").value(problem(view).orElse("")).endObject();
  }

  /**
   * Whether the daemon does what it is there for: 200, or 503 with the reason. A node of a cluster
   * does when it is caught up, even with a full journal: consumers need it to make room.
   */
  static Response readiness(
      ServerState state, MessageLog.Health journal, Optional<ClusterView> cluster) {
    if (state == ServerState.STARTING || state == ServerState.STOPPING) {
      return notReady("the broker is " + state.text());
    } else if (cluster.isEmpty() && !journal.healthy()) {
      return notReady("the journal is not accepting messages: " + journal.reason());
    }
    return cluster
        .flatMap(ClusterView::behind)
        .map(StatusPages::notReady)
        .orElseGet(StatusPages::ready);
  }

  /**
   * Whether to send clients here: of a cluster, to the node that leads. Also while its disk is
   * full, for only its consumers can empty it.
   */
  static Response leadership(
      ServerState state, MessageLog.Health journal, Optional<ClusterView> cluster) {
    if (cluster.isPresent() && state == ServerState.FOLLOWING) {
      return notReady(cluster.get().leader());
    }
    return state == ServerState.RUNNING ? ready() : readiness(state, journal, cluster);
  }

  private static Response ready() {
    return Response.text(200, Response.JSON, "{\"ready\":true}\n");
  }

  private static Response notReady(String reason) {
    JsonWriter json = new JsonWriter().beginObject().name("ready").value(false);
    return Response.text(503, Response.JSON, json.name("reason").value(reason).endObject() + "\n");
  }
}

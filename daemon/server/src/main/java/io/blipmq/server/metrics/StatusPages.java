package io.blipmq.server.metrics;

import io.blipmq.api.internal.Supervisor;
import io.blipmq.core.Broker;
import io.blipmq.core.port.Heartbeat;
import io.blipmq.core.port.MessageLog;
import io.blipmq.gateway.CertificateExpiry;
import io.blipmq.gateway.Gateway;
import io.blipmq.gateway.connection.LoginStorm;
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
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The daemon's pages: {@code /metrics}, {@code /healthz}, {@code /readyz} and {@code /leaderz}, and
 * a redirect from {@code /} to the console. Any thread.
 */
public final class StatusPages implements AutoCloseable {
  private static final String HINT =
      "the available pages are /metrics, /healthz, /readyz and /leaderz";

  private final MetricsPage metrics;
  private final Watchdog watchdog = new Watchdog(this::heartbeats);
  private final FailedThreads failedThreads = new FailedThreads();
  private volatile @Nullable Running running;
  private volatile @Nullable Journal following;
  private volatile @Nullable Supplier<ClusterView> cluster;
  private volatile @Nullable ConsoleAddress console;
  private volatile @Nullable NameGuard nameGuard;
  private volatile Supplier<Optional<String>> userFiles = Optional::empty;
  private volatile Supplier<Optional<String>> jwtKeys = Optional::empty;
  private volatile boolean stopping;
  private volatile List<Heartbeat> nodeLoops = List.of();
  private volatile Supplier<List<CertificateExpiry>> nodeCertificates = List::of;
  private volatile Supplier<List<String>> nodeReloads = List::of;
  private volatile @Nullable LoginStorm nodeLogins;
  private volatile LongSupplier droppedLogLines = () -> 0;

  /** Where the console is served. */
  private record ConsoleAddress(String scheme, int port) {
    Response from(String host) {
      String name = host.substring(0, host.length() - portOf(host).length());
      return Response.moved(scheme + "://" + name + ":" + port + "/console/");
    }

    /** Returns the port of a Host header with its colon, or empty if it has none. */
    private static String portOf(String host) {
      int colon = host.lastIndexOf(':');
      return colon > host.lastIndexOf(']') ? host.substring(colon) : "";
    }
  }

  private record Running(
      Broker broker,
      Optional<Journal> journal,
      Gateway gateway,
      Supplier<List<ConnectorStats>> connectors,
      Supplier<Optional<String>> staleMirror) {
    /** Returns the reasons for degraded health, by the member of the body that reports each. */
    Map<String, String> problems() {
      Map<String, String> reasons = new TreeMap<>();
      broker.stateProblem().ifPresent(reason -> reasons.put("memory", reason));
      connectors.get().stream()
          .filter(one -> one.lag().isPresent() && one.warnings().contains("message-dropped"))
          .map(ConnectorStats::name)
          .reduce((one, other) -> one + ", " + other)
          .ifPresent(names ->
              reasons.put(
                  "mirror", names + " dropped messages within the last hour; run blipmq explain"));
      return reasons;
    }

    Figures figures() {
      return new Figures(
          broker.stats(),
          broker.summaries()::awake,
          broker.admin()::namedTotals,
          gateway.stats(),
          new JournalFigures(
              broker.logStats(),
              broker.logHealth(),
              damages(journal).size(),
              journal.map(Journal::syncLatency)),
          connectors.get(),
          broker.explainer().absentSessions(),
          broker.pendingDeadLetters(),
          broker.explainer().attempts(),
          broker.memoryStats());
    }
  }

  /** Creates the pages, with limits on the subscriptions and topics that get their own series. */
  public StatusPages(int maxSubscriptions, int maxTopics) {
    this.metrics = new MetricsPage(maxSubscriptions, maxTopics);
  }

  /** Returns the routes. They need no key, except to see names; see {@link #guardNames}. */
  public Routes routes() {
    return new Routes(
        List.of(
            new Route(HttpMethod.GET, "/", true, false, this::home),
            new Route(HttpMethod.GET, "/metrics", true, false, this::scrape),
            Route.page("/healthz", this::health),
            Route.page("/readyz", this::readiness),
            Route.page("/leaderz", this::leadership)),
        HINT);
  }

  /** The figures need locks that a stalled thread may hold, and the probes must still answer. */
  private void scrape(Exchange exchange) {
    // A follower has no series with names, and does not know the keys added at run time.
    boolean leads = running != null;
    NameGuard guard = nameGuard;
    boolean names = leads && (guard == null || guard.showsNames(exchange));
    exchange.keepUntilAnswered();
    exchange.answerSlowly(() -> metrics(names));
  }

  /** Shows the series with names only to some keys. Call it before {@link #running}. */
  public void guardNames(NameGuard guard) {
    nameGuard = guard;
  }

  /** Reports this reason why the password or ACL file is not in force. */
  public void userFiles(Supplier<Optional<String>> reason) {
    userFiles = reason;
  }

  /** Reports this reason why an identity provider's signing keys may be stale. */
  public void jwtKeys(Supplier<Optional<String>> reason) {
    jwtKeys = reason;
  }

  /**
   * Starts counting the threads that fail, until {@link #close}. Only a daemon owns all threads of
   * its process; an embedded server closes its port when one of its own fails.
   */
  public void watchThreads() {
    failedThreads.start();
  }

  /** Starts watching for stalls, until {@link #close}. */
  public void watch() {
    watchdog.start();
  }

  @Override
  public void close() {
    watchdog.close();
    failedThreads.close();
  }

  /** Also watches the event loops that a cluster node runs whether it leads or not. */
  public void nodeLoops(List<Heartbeat> loops) {
    nodeLoops = loops;
  }

  /** Reports on these TLS files while a cluster node has no broker. */
  public void nodeCertificates(Supplier<List<CertificateExpiry>> files) {
    nodeCertificates = files;
  }

  /** Reports these reasons why TLS files are not in force, while a cluster node has no broker. */
  public void nodeReloads(Supplier<List<String>> problems) {
    nodeReloads = problems;
  }

  /** Reports a storm of these logins while a cluster node has no broker. */
  public void nodeLogins(LoginStorm logins) {
    nodeLogins = logins;
  }

  /** Reports this count of the lines that the daemon's log has dropped. */
  public void droppedLogLines(LongSupplier count) {
    droppedLogLines = count;
  }

  private List<Heartbeat> heartbeats(Watchdog.Part part) {
    return switch (part) {
      case JOURNAL -> journal().map(Journal::heartbeats).orElse(List.of());
      case JOURNAL_READER -> journal().map(Journal::readerHeartbeat).stream().toList();
      case TIMER -> Stream.ofNullable(running).map(now -> now.broker().timerHeartbeat()).toList();
      case EVENT_LOOP ->
          Stream.concat(
                  nodeLoops.stream(),
                  Stream.ofNullable(running).flatMap(now -> now.gateway().heartbeats().stream()))
              .toList();
    };
  }

  private Optional<Journal> journal() {
    Running now = running;
    return now == null ? Optional.ofNullable(following) : now.journal();
  }

  /** Enters the running state, and reports on this broker. */
  public synchronized void running(
      Broker broker,
      Optional<Journal> journal,
      Gateway gateway,
      Supplier<List<ConnectorStats>> connectors,
      Supplier<Optional<String>> staleMirror) {
    running = new Running(broker, journal, gateway, connectors, staleMirror);
    broker.explainer().add(new StallCheck(watchdog, failedThreads));
    Optional.ofNullable(cluster).map(ClusterCheck::new).ifPresent(broker.explainer()::add);
  }

  /** Marks the daemon as a cluster node, and reports on this view of the cluster. */
  public synchronized void cluster(Supplier<ClusterView> view) {
    cluster = view;
    Optional.ofNullable(running)
        .ifPresent(now -> now.broker().explainer().add(new ClusterCheck(view)));
  }

  /**
   * Stops reporting on a broker, because this node does not lead.
   *
   * @param journal the node's journal; empty while it is not open
   */
  public void following(Optional<Journal> journal) {
    following = journal.orElse(null);
    running = null;
    console = null;
  }

  /** Redirects {@code /} to the console on this port. */
  public void console(boolean encrypted, int port) {
    console = new ConsoleAddress(encrypted ? "https" : "http", port);
  }

  private void home(Exchange exchange) {
    ConsoleAddress address = console;
    exchange.answer(
        address == null
            ? Response.text(404, "text/plain; charset=utf-8", HINT + "\n")
            : address.from(exchange.request().headers().get(HttpHeaderNames.HOST, "localhost")));
  }

  /** Enters the stopping state. */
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
    return metrics(true);
  }

  private Response metrics(boolean names) {
    Running now = running;
    Optional<ClusterView> view = view();
    var process =
        new ProcessFigures(
            watchdog.stalls(),
            droppedLogLines.getAsLong(),
            now == null ? nodeCertificates.get() : now.gateway().certificates(),
            failedThreads.count(),
            Supervisor.taskFailures());
    if (now != null) {
      return figures(metrics.withNames(names).text(now.figures(), view, process));
    } else if (view.isPresent()) {
      Optional<JournalFigures> journal = Optional.ofNullable(following).map(JournalFigures::of);
      return figures(MetricsPage.text(journal, view.get(), process));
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
    return journal.map(Journal::reportedDamages).orElse(List.of());
  }

  private Response health() {
    Running now = running;
    Map<String, String> problems = new TreeMap<>(now == null ? Map.of() : now.problems());
    (now == null ? nodeReloads.get() : now.gateway().reloadProblems())
        .forEach(reason -> problems.merge("tls", reason, (a, b) -> a + ". " + b));
    Optional.ofNullable(now == null ? nodeLogins : now.gateway().stats().loginStorm())
        .flatMap(LoginStorm::finding)
        .ifPresent(storm -> problems.put("logins", storm.why()));
    failedThreads.reason().ifPresent(reason -> problems.put("threads", reason));
    userFiles.get().ifPresent(reason -> problems.put("users", reason));
    jwtKeys.get().ifPresent(reason -> problems.put("jwt", reason));
    return health(
        state(), journalHealth(), damages(journal()), problems, view(), watchdog.stalls());
  }

  private Response readiness() {
    ServerState state = state();
    return Optional.ofNullable(state == ServerState.RUNNING ? running : null)
        .flatMap(now -> now.staleMirror().get())
        .map(StatusPages::notReady)
        .orElseGet(() -> readiness(state, journalHealth(), view()));
  }

  private Response leadership() {
    return leadership(state(), journalHealth(), view());
  }

  /** Answers {@code /healthz}. The status is always 200; the body names any problems. */
  static Response health(
      ServerState state,
      MessageLog.Health journal,
      List<Damage> damages,
      Map<String, String> problems,
      Optional<ClusterView> cluster,
      Map<Watchdog.Part, Long> stalls) {
    boolean ok =
        journal.healthy()
            && journal.reason().isEmpty()
            && damages.isEmpty()
            && problems.isEmpty()
            && stalls.isEmpty()
            && cluster.flatMap(StatusPages::problem).isEmpty();
    JsonWriter json = new JsonWriter().beginObject().name("status").value(ok ? "ok" : "degraded");
    json.name("state").value(state.text()).name("journal").beginObject();
    json.name("healthy").value(journal.healthy()).name("reason").value(journal.reason());
    json.name("damages").beginArray();
    damages.forEach(damage -> json.value(damage.file() + ": " + damage.lost()));
    json.endArray().endObject();
    problems.forEach(
        (part, reason) -> json.name(part).beginObject().name("reason").value(reason).endObject());
    if (!stalls.isEmpty()) {
      json.name("stalled").beginObject();
      stalls.forEach((part, seconds) -> json.name(part.label()).value(part.reason(seconds)));
      json.endObject();
    }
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
   * Answers {@code /readyz}: 200, or 503 with the reason. A cluster node is ready when it is caught
   * up, even with a full journal, because consumers must be able to drain it.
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
   * Answers {@code /leaderz}: whether clients should be sent here. A leader qualifies even with a
   * full disk, because only its consumers can free space.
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

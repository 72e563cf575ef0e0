package io.blipmq.server;

import io.blipmq.api.BlipException;
import io.blipmq.api.internal.Supervisor;
import io.blipmq.api.spi.Logger;
import io.blipmq.console.Console;
import io.blipmq.core.Broker;
import io.blipmq.core.explain.Check;
import io.blipmq.core.port.Environment;
import io.blipmq.core.port.MessageLog;
import io.blipmq.gateway.Gateway;
import io.blipmq.gateway.GatewayConfig;
import io.blipmq.gateway.Listener;
import io.blipmq.gateway.connection.auth.Authenticator;
import io.blipmq.gateway.connection.auth.LoginReview;
import io.blipmq.gateway.http.Routes.Route;
import io.blipmq.journal.Journal;
import io.blipmq.server.config.ServerConfig;
import io.blipmq.server.metrics.NameGuard;
import io.blipmq.server.metrics.StatusPages;
import io.blipmq.server.operations.BanEnforcer;
import io.blipmq.server.operations.Cluster;
import io.blipmq.server.operations.DaemonRequests;
import io.blipmq.server.operations.Keys;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.stream.Stream;

/**
 * A running broker with its listeners and connectors, from recovery to shutdown. Any thread may
 * start or stop it, but only one at a time.
 */
final class RunningBroker implements BlipServer.Serving {
  private static final Logger LOG = Logger.of(RunningBroker.class);
  private static final long NANOS_PER_MILLI = 1_000_000;

  /** The time that subscribers get even if running jobs have used up the shutdown's timeout. */
  private static final Duration MIN_FLUSH = Duration.ofMillis(1_500);

  /** Static, because it sets an option of the process, which outlives a cluster node's broker. */
  private static final HeapHeadroom HEADROOM = new HeapHeadroom(Runtime.getRuntime()::totalMemory);

  private final ServerConfig config;
  private final Keys keys;
  private final Broker broker;
  private final Gateway gateway;
  private final Connectors connectors;

  private RunningBroker(
      ServerConfig config, Keys keys, Broker broker, Gateway gateway, Connectors connectors) {
    this.config = config;
    this.keys = keys;
    this.broker = broker;
    this.gateway = gateway;
    this.connectors = connectors;
  }

  /**
   * The parts of the process that outlive a broker.
   *
   * @param statusPort the port of the status pages; empty if they are off
   * @param opener opens the listeners for clients
   * @param cluster empty for a single node
   * @param embedded whether the broker runs inside a program
   */
  record Context(
      ServerConfig config,
      StatusPages pages,
      OptionalInt statusPort,
      GatewayOpener opener,
      Logins logins,
      Optional<Cluster> cluster,
      boolean embedded) {}

  /** Opens the listeners for clients. */
  @FunctionalInterface
  interface GatewayOpener {
    /** Opens them like {@link Gateway#start(GatewayConfig, Broker, Authenticator, List)}. */
    Gateway open(GatewayConfig config, Broker broker, Authenticator authenticator, List<Route> more)
        throws IOException;
  }

  /**
   * The broker's storage.
   *
   * @param log the log that the broker writes to, and closes when it closes
   * @param journal the local journal behind that log
   */
  record Storage(Optional<MessageLog> log, Optional<Journal> journal) {
    /** Returns the storage of a single node, whose log is its journal. */
    static Storage of(Optional<Journal> journal) {
      return new Storage(journal.map(MessageLog.class::cast), journal);
    }
  }

  /**
   * Recovers the broker from its log, starts the connectors, and opens the listeners.
   *
   * @param recovered runs after the log has been read, and before any client can connect
   * @throws StartFailedException if a step fails; the log is then closed, unless reading it failed
   */
  static RunningBroker begin(Context process, Storage storage, Runnable recovered)
      throws StartFailedException {
    ServerConfig config = process.config();
    Optional<Journal> journal = storage.journal();
    try (StartupResources opened = new StartupResources()) {
      Broker broker = open(config, storage.log());
      opened.add(broker);
      if (!process.embedded()) {
        broker.enableHistoryRing(HEADROOM::turnedOver);
      }
      recovered.run();
      Keys keys = new Keys(config.keys(), process.logins().users(), process.logins().jwts());
      keys.open(broker);
      BanEnforcer bans = new BanEnforcer(keys);
      broker.admin().clients().enforceBans(bans);
      DaemonRequests requests = new DaemonRequests(config, keys, journal, process.cluster());
      // A new connector carries only later messages, so it must exist before clients can publish.
      Connectors connectors = Connectors.start(config.connectors(), broker);
      opened.add(connectors);
      requests.connectors(connectors::stats);
      Gateway gateway = listen(process, broker, keys, requests.routes());
      opened.add(gateway);

      gateway.whenFailed(broker::fail);
      broker.afterFailure(() -> Supervisor.startPlatformTask("blipmq-stop", gateway::abort));
      keys.whenRevoked(key -> gateway.reviewLogins(LoginReview.ending(key.name())));
      bans.whenBanned(gateway::reviewLogins);
      process.logins().users().whenChanged(gateway::reviewLogins);
      requests.listening(gateway.addresses());
      if (keys.required() && isPublic(config.metrics())) {
        process.pages().guardNames(new NameGuard(keys, gateway.stats()));
      }
      process.pages().running(broker, journal, gateway, connectors::stats, connectors::whyNotReady);
      broker.explainer().segments(new SegmentExplainer(broker, journal));
      checks(process, keys, gateway).forEach(broker.explainer()::add);
      if (config.console().enabled()) {
        boolean encrypted =
            config.gateway().listeners().getFirst().encryption() == Listener.Encryption.TLS;
        process.pages().console(encrypted, gateway.port());
      }
      broker.explainer().add(connectors);
      broker.explainer().revise(new ConnectorReports(broker, connectors::owners));
      opened.keep();
      return new RunningBroker(config, keys, broker, gateway, connectors);
    }
  }

  private static boolean isPublic(ServerConfig.Metrics metrics) {
    return metrics
        .gateway()
        .filter(own -> !own.address().getAddress().isLoopbackAddress())
        .isPresent();
  }

  private static Broker open(ServerConfig config, Optional<MessageLog> log)
      throws StartFailedException {
    try {
      return Broker.open(config.broker(), log, Environment.system());
    } catch (BlipException e) {
      throw new StartFailedException(String.valueOf(e.getMessage()), e);
    }
  }

  private static Gateway listen(Context process, Broker broker, Keys keys, List<Route> more)
      throws StartFailedException {
    ServerConfig config = process.config();
    try {
      if (!config.console().enabled()) {
        return process.opener().open(config.gateway(), broker, keys, more);
      }
      Console console = new Console(keys, config.console().readOnly(), config.console().payloads());
      keys.whenRevoked(console::forget);
      List<Route> all = Stream.concat(console.routes().stream(), more.stream()).toList();
      return process
          .opener()
          .open(config.gateway(), broker, console.authenticator().withUsers(keys.users()), all);
    } catch (IOException | IllegalArgumentException e) {
      throw StartFailedException.cannotOpen(config.gateway(), e);
    }
  }

  /** Returns the daemon's own checks for {@code explain}. */
  private static List<Check> checks(Context process, Keys keys, Gateway gateway) {
    ServerConfig config = process.config();
    Optional<InetSocketAddress> missing =
        config
            .metrics()
            .gateway()
            .map(GatewayConfig::address)
            .filter(at -> process.statusPort().isEmpty());
    List<Check> checks = new ArrayList<>();
    checks.add(new ListenerCheck(gateway.addresses(), keys::required, missing));
    checks.add(new UserFilesCheck(process.logins().users()));
    checks.add(new JwtKeysCheck(process.logins().jwts()));
    config.journal().ifPresent(journal -> checks.add(new DiskCheck(journal.folder())));
    return checks;
  }

  @Override
  public int port() {
    return gateway.port();
  }

  @Override
  public void reloadCertificates() {
    gateway.reloadCertificates();
  }

  /**
   * Logs the start.
   *
   * @param sinceNanos when the start began
   * @param advice whether to suggest first commands
   */
  void report(OptionalInt statusPort, long sinceNanos, boolean advice) {
    StartReport report = new StartReport(config, keys, broker, gateway, statusPort);
    long tookMillis = (System.nanoTime() - sinceNanos) / NANOS_PER_MILLI;
    if (advice) {
      report.write(tookMillis);
    } else {
      report.writeEvent(tookMillis);
    }
  }

  /** Returns the statistics of the broker's recovery. */
  Broker.Recovered recovered() {
    return broker.recovered();
  }

  /**
   * Stops as if the process had crashed: connections are closed at once, and pending requests get
   * no answer. Any thread, even during {@link #close}.
   */
  void abandon() {
    gateway.abort();
    broker.abandon();
    endConnectors();
  }

  /** Closes the connectors on another thread, because they wait for their requests in flight. */
  private void endConnectors() {
    Supervisor.startTask("blipmq-connectors-end", connectors::close);
  }

  /** Lets deliveries be settled, flushes the subscribers, and closes connections and journal. */
  @Override
  public void close() {
    long before = System.nanoTime();
    long inFlight = broker.stats().inFlight();
    LOG.info(
        "event=stopping connections={} in_flight={} timeout_ms={}",
        gateway.stats().connections(),
        inFlight,
        config.shutdownTimeout().toMillis());
    // A program that closes its embedded broker does not wait for its own consumers.
    boolean others = gateway.stats().connections() > 0 || !connectors.stats().isEmpty();
    gateway.beginShutdown();
    endConnectors();
    broker.beginDrain();
    boolean settled = gateway.awaitSettled(others ? config.shutdownTimeout() : Duration.ZERO);
    Duration left = config.shutdownTimeout().minusNanos(System.nanoTime() - before);
    boolean flushed = gateway.flush(left.compareTo(MIN_FLUSH) > 0 ? left : MIN_FLUSH);
    gateway.close();
    broker.close();
    LOG.info(
        "event=stopped settled={} took_ms={} flushed={}",
        settled,
        (System.nanoTime() - before) / NANOS_PER_MILLI,
        flushed);
  }
}

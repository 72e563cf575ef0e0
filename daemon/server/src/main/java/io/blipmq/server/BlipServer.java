package io.blipmq.server;

import io.blipmq.api.BlipException;
import io.blipmq.api.spi.Logger;
import io.blipmq.core.Broker;
import io.blipmq.gateway.Gateway;
import io.blipmq.gateway.GatewayConfig;
import io.blipmq.gateway.connection.auth.Authenticator;
import io.blipmq.gateway.connection.auth.Principal;
import io.blipmq.gateway.http.Endpoint;
import io.blipmq.gateway.http.Routes.Route;
import io.blipmq.journal.ClusterFolder;
import io.blipmq.journal.Journal;
import io.blipmq.journal.JournalConfig;
import io.blipmq.server.config.ConfigException;
import io.blipmq.server.config.ServerConfig;
import io.blipmq.server.metrics.StatusPages;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongSupplier;

/**
 * A server, either the daemon or embedded in a program. It consists of the status pages, which run
 * for its whole lifetime, and a broker with its listeners. Any thread may start or close it.
 */
public final class BlipServer implements AutoCloseable {
  private final StatusPages pages;
  private final Optional<Gateway> status;
  private final Logins logins;
  private final Serving serving;
  private final AtomicBoolean closing = new AtomicBoolean();

  private BlipServer(StatusPages pages, Optional<Gateway> status, Logins logins, Serving serving) {
    this.logins = logins;
    this.pages = pages;
    this.status = status;
    this.serving = serving;
  }

  /**
   * Opens the journal, the broker and the listeners, and starts serving. If the metrics port is in
   * use, it starts without metrics.
   *
   * @throws StartFailedException if one of them cannot be opened. Nothing is left open, and no
   *     journal is created if a listener is the cause.
   */
  public static BlipServer start(ServerConfig config) throws StartFailedException {
    return start(config, () -> {});
  }

  /**
   * Starts as {@link #start(ServerConfig)} does.
   *
   * @param recovered runs after the journal has been read, and before any client can connect
   */
  static BlipServer start(ServerConfig config, Runnable recovered) throws StartFailedException {
    return start(config, recovered, false);
  }

  /** Starts an embedded server, whose client port also serves the status pages. */
  static BlipServer embed(ServerConfig config) throws StartFailedException {
    return start(config, () -> {}, true);
  }

  private static BlipServer start(ServerConfig config, Runnable recovered, boolean embedded)
      throws StartFailedException {
    long before = System.nanoTime();
    StatusPages pages =
        new StatusPages(config.metrics().maxSubscriptions(), config.metrics().maxTopics());
    try (StartupResources opened = new StartupResources()) {
      if (!embedded) {
        pages.watchThreads();
      }
      opened.add(pages);
      Optional<Gateway> status = openPages(config, pages);
      status.ifPresent(opened::add);
      check(config.gateway());
      Logins logins = Logins.open(config);
      opened.add(logins.jwts());
      logins.jwts().start();
      pages.userFiles(new UserFilesCheck(logins.users())::reason);
      pages.jwtKeys(new JwtKeysCheck(logins.jwts())::reason);
      Serving serving;
      if (config.cluster().isPresent()) {
        serving = ClusterMember.start(config, pages, port(status), logins, recovered, before);
      } else {
        RunningBroker.GatewayOpener opener = embedded ? withPages(pages) : Gateway::start;
        var process =
            new RunningBroker.Context(
                config, pages, port(status), opener, logins, Optional.empty(), embedded);
        RunningBroker life = single(process, recovered);
        life.report(port(status), before, !embedded);
        serving = life;
      }
      pages.watch();
      opened.keep();
      return new BlipServer(pages, status, logins, serving);
    }
  }

  private static RunningBroker single(RunningBroker.Context process, Runnable recovered)
      throws StartFailedException {
    try (StartupResources opened = new StartupResources()) {
      Optional<Journal> journal = openJournal(process.config().journal());
      journal.ifPresent(opened::add);
      RunningBroker life =
          RunningBroker.begin(process, RunningBroker.Storage.of(journal), recovered);
      opened.keep();
      return life;
    }
  }

  /** Adds the status pages to the client port. Those that reveal names or statistics need a key. */
  private static RunningBroker.GatewayOpener withPages(StatusPages pages) {
    return (config, broker, authenticator, more) -> {
      List<Route> routes = new ArrayList<>(more);
      routes.add(Route.get("/metrics", Endpoint.watching(e -> e.answerSlowly(pages::metrics))));
      for (Route page : pages.routes().all()) {
        if (page.template().equals("/healthz")) {
          routes.add(Route.get(page.template(), Endpoint.watching(page.endpoint())));
        } else if (page.template().equals("/readyz")) {
          routes.add(page);
        }
      }
      return Gateway.start(config, broker, authenticator, routes);
    };
  }

  /** Adds the count of dropped log lines to the metrics. */
  void reportDroppedLogLines(LongSupplier count) {
    pages.droppedLogLines(count);
  }

  /** The broker, while this server has one. */
  Broker broker() {
    return pages.broker();
  }

  /** The part of the server that clients connect to: a single broker or a cluster node. */
  interface Serving extends AutoCloseable {
    /** The port for clients. */
    int port();

    /** Reloads the TLS files if they have changed. */
    void reloadCertificates();

    /** Shuts down gracefully. */
    @Override
    void close();
  }

  /** The port for clients. */
  public int port() {
    return serving.port();
  }

  /**
   * Reloads certificates, signing keys, the password file and the ACL file. An invalid file grants
   * nothing.
   */
  public void reload() {
    Logger log = Logger.of(BlipServer.class);
    serving.reloadCertificates();
    logins.jwts().refresh();
    try {
      logins.users().reload();
      log.info("event=reloaded users={}", logins.users().count());
    } catch (ConfigException e) {
      e.problems().forEach(problem -> log.warn("event=reload_failed reason=\"{}\"", problem));
    }
  }

  /** Returns the port of the status pages, or empty if they are off. */
  public OptionalInt httpPort() {
    return port(status);
  }

  private static OptionalInt port(Optional<Gateway> status) {
    return status.stream().mapToInt(Gateway::port).findFirst();
  }

  /**
   * Shuts down gracefully. It refuses new connections and publishes, waits the configured time for
   * deliveries in flight, closes all connections, and then syncs and closes the journal.
   * Idempotent; a second call does not wait for the first.
   */
  @Override
  public void close() {
    if (closing.compareAndSet(false, true)) {
      pages.stopping();
      serving.close();
      logins.jwts().close();
      pages.close();
      status.ifPresent(Gateway::close);
    }
  }

  /** Opens the status pages before there is a broker, so that probes can see a long recovery. */
  private static Optional<Gateway> openPages(ServerConfig config, StatusPages pages)
      throws StartFailedException {
    if (config.metrics().gateway().isEmpty()) {
      return Optional.empty();
    }
    GatewayConfig gateway = config.metrics().gateway().get();
    try {
      Authenticator open = Authenticator.OPEN.withoutKey(Principal.NOBODY);
      return Optional.of(Gateway.serve(gateway, pages.routes(), pages::broker, open));
    } catch (IOException e) {
      if (StartFailedException.isInUse(e)) {
        // Prometheus defaults to the same port. Start without metrics rather than fail.
        return Optional.empty();
      }
      throw StartFailedException.cannotListen(gateway.address(), "metrics", e);
    }
  }

  /** Checks the listeners, so that a mistake is reported before a journal is created. */
  private static void check(GatewayConfig gateway) throws StartFailedException {
    try {
      Gateway.check(gateway);
    } catch (IOException | IllegalArgumentException e) {
      throw StartFailedException.cannotOpen(gateway, e);
    }
  }

  private static Optional<Journal> openJournal(Optional<JournalConfig> config)
      throws StartFailedException {
    try {
      config.ifPresent(ClusterFolder::warnIfPresent);
      return config.map(Journal::open);
    } catch (BlipException e) {
      throw new StartFailedException(String.valueOf(e.getMessage()), e);
    }
  }
}

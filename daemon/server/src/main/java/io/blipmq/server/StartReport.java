package io.blipmq.server;

import io.blipmq.api.internal.ShellCommand;
import io.blipmq.api.spi.Logger;
import io.blipmq.cluster.ClusterConfig;
import io.blipmq.core.Broker;
import io.blipmq.gateway.Gateway;
import io.blipmq.gateway.Listener;
import io.blipmq.server.config.ServerConfig;
import io.blipmq.server.operations.Keys;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.zone.ZoneRulesProvider;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.stream.Collectors;

/**
 * Logs a start: one event for programs, and sentences that tell a person which journal was opened
 * and what to try first.
 */
record StartReport(
    ServerConfig config, Keys keys, Broker broker, Gateway gateway, OptionalInt httpPort) {
  private static final Logger LOG = Logger.of(StartReport.class);

  /** The command name by which the launcher was called. */
  private static final String COMMAND =
      ShellCommand.quote(System.getProperty("blipmq.command", "blipmq"));

  private static final int DEFAULT_PORT = 7_878;

  /** Writes the event, and the advice for someone who has started the daemon. */
  void write(long tookMillis) {
    long topics = broker.stats().topics();
    journal().ifPresentOrElse(folder -> writeJournal(folder, topics), StartReport::writeNoJournal);
    writeEvent(tookMillis);
    if (!hasOnlyUsers()) {
      writeConsole(config, gateway.address());
    }
    if (topics == 0 && !hasOnlyUsers()) {
      writeFirstSteps();
    }
  }

  private Optional<Path> journal() {
    return config.journal().map(each -> each.folder().toAbsolutePath()).map(Path::normalize);
  }

  private boolean hasOnlyUsers() {
    return keys.required() && keys.count() == 0;
  }

  /** Writes the event and who may connect. */
  void writeEvent(long tookMillis) {
    Optional<Path> journal = journal();
    Broker.Recovered recovered = broker.recovered();
    LOG.info(
        "event=started version={} listen={} http={} journal={} fsync={} recovered_records={}"
            + " recovered_messages={} recovered_ms={} took_ms={} keys={} tzdb={} more={}",
        ServerConfig.version(),
        text(gateway.address()),
        httpPort.isPresent() ? text(metrics(config, httpPort.getAsInt())) : "off",
        journal.isPresent() ? journal.get() : "off",
        config.journal().isPresent() ? config.journal().get().policy() : "off",
        recovered.records(),
        recovered.messages(),
        recovered.took().toMillis(),
        tookMillis,
        keys.required() ? keys.count() : "open",
        zoneRulesVersion(),
        "[" + String.join(",", furtherListeners()) + "]");
    writeNoMetrics(config, httpPort);
    if (!keys.required()) {
      LOG.info(
          "No API keys are set: everyone {} can publish and read.", audience(gateway.addresses()));
    }
    if (hasOnlyUsers() && !config.jwts().isEmpty()) {
      LOG.info(
          "There are no API keys: clients log in with tokens. For the console, set"
              + " auth.allowed_api_keys.");
    } else if (hasOnlyUsers() && config.users().certificates().isPresent()) {
      LOG.info(
          "There are no API keys: only certificates and users can log in. To manage the broker, set"
              + " auth.allowed_api_keys.");
    } else if (hasOnlyUsers()) {
      LOG.info(
          "There are users but no API keys: only MQTT and Redis clients can log in. For the command"
              + " line and the console, set auth.allowed_api_keys.");
    }
  }

  /** Logs the start of a cluster node, which has no broker yet. */
  static void writeMember(
      ServerConfig config, ClusterConfig cluster, OptionalInt statusPort, long tookMillis) {
    LOG.info(
        "event=started version={} listen={} http={} journal={} node={} advertise={} nodes=[{}]"
            + " took_ms={} tzdb={}",
        ServerConfig.version(),
        text(config.gateway().address()),
        statusPort.isPresent() ? text(metrics(config, statusPort.getAsInt())) : "off",
        config.journal().orElseThrow().folder().toAbsolutePath().normalize(),
        cluster.node(),
        cluster.advertise(),
        cluster.members().stream()
            .map(each -> each.node() + "=" + each.address())
            .collect(Collectors.joining(",")),
        tookMillis,
        zoneRulesVersion());
    writeNoMetrics(config, statusPort);
    writeConsole(config, config.gateway().address());
  }

  private static String zoneRulesVersion() {
    return ZoneRulesProvider.getVersions("UTC").lastKey();
  }

  private static void writeConsole(ServerConfig config, InetSocketAddress address) {
    if (config.console().enabled()) {
      String origin =
          TlsAccess.of(config.gateway(), address)
              .map(tls -> "https://" + tls.address())
              .orElse(
                  "http://"
                      + (isLocalhost(address) ? "localhost:" + address.getPort() : text(address)));
      LOG.info("The console is at {}/console/", origin);
    }
  }

  private static boolean isLocalhost(InetSocketAddress address) {
    InetAddress host = address.getAddress();
    return host.isAnyLocalAddress() || host.equals(InetAddress.getLoopbackAddress());
  }

  private static void writeNoMetrics(ServerConfig config, OptionalInt httpPort) {
    if (httpPort.isEmpty() && config.metrics().gateway().isPresent()) {
      LOG.warn(
          "event=metrics_off reason=\"{} is in use\" set metrics.port to a free port to"
              + " serve /metrics and /healthz",
          text(config.metrics().gateway().get().address()));
    }
  }

  private void writeJournal(Path folder, long topics) {
    if (broker.recovered().records() == 0) {
      LOG.info(
          "Created a new journal in {}. To use an existing one, start in its folder or set"
              + " WAL_PATH.",
          folder);
    } else {
      LOG.info(
          "Opened the existing journal in {}: {} topic{}.", folder, topics, topics == 1 ? "" : "s");
    }
  }

  private static void writeNoJournal() {
    LOG.info("The journal is off (wal.enabled): all messages are lost when the broker stops.");
  }

  private void writeFirstSteps() {
    String where =
        TlsAccess.of(config.gateway(), gateway.address())
            .map(TlsAccess::options)
            .orElseGet(() -> addressOption(gateway.address()));
    String key = keys.required() ? "BLIPMQ_API_KEY=… " : "";
    LOG.info("Try it in a second terminal: {}{} sub demo{}", key, COMMAND, where);
    LOG.info("and in a third one: {}{} pub demo hello{}", key, COMMAND, where);
  }

  /** Describes who can reach these addresses. */
  static String audience(List<InetSocketAddress> addresses) {
    List<String> open =
        addresses.stream()
            .filter(each -> !each.getAddress().isLoopbackAddress())
            .map(StartReport::text)
            .toList();
    return open.isEmpty() ? "on this machine" : "who reaches " + String.join(" or ", open);
  }

  /** Returns the {@code --addr} option that a local command needs, or empty for the default. */
  static String addressOption(InetSocketAddress address) {
    if (!isLocalhost(address)) {
      return " --addr " + text(address);
    }
    return address.getPort() == DEFAULT_PORT ? "" : " --addr localhost:" + address.getPort();
  }

  /**
   * Returns all listeners but the first, in the configuration's syntax and with their actual ports.
   */
  private List<String> furtherListeners() {
    List<InetSocketAddress> addresses = gateway.addresses();
    List<String> listeners = new ArrayList<>();
    for (int i = 1; i < addresses.size(); i++) {
      Listener listener = config.gateway().listeners().get(i);
      listeners.add(
          listener.protocol().orElse("auto")
              + (listener.encryption() == Listener.Encryption.TLS ? "+tls://" : "://")
              + text(addresses.get(i)));
    }
    return listeners;
  }

  private static InetSocketAddress metrics(ServerConfig config, int port) {
    return new InetSocketAddress(
        config.metrics().gateway().orElseThrow().address().getAddress(), port);
  }

  static String text(InetSocketAddress address) {
    String host = address.getAddress().getHostAddress();
    return (host.indexOf(':') < 0 ? host : "[" + host + "]") + ":" + address.getPort();
  }
}

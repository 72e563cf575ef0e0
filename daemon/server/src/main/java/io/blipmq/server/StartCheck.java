package io.blipmq.server;

import io.blipmq.api.BlipException;
import io.blipmq.api.TlsOptions;
import io.blipmq.api.internal.NameConstraints;
import io.blipmq.api.internal.PemFiles;
import io.blipmq.cluster.ClusterConfig;
import io.blipmq.connectors.bridge.BridgeOptions;
import io.blipmq.connectors.bridge.Remote;
import io.blipmq.core.Broker;
import io.blipmq.core.port.Environment;
import io.blipmq.gateway.CannotListenException;
import io.blipmq.gateway.Gateway;
import io.blipmq.gateway.GatewayConfig;
import io.blipmq.gateway.Listener;
import io.blipmq.gateway.TlsConfig;
import io.blipmq.journal.JournalConfig;
import io.blipmq.journal.recovery.RecoveryPolicy;
import io.blipmq.journal.segment.Finding;
import io.blipmq.journal.tool.OfflineJournal;
import io.blipmq.journal.tool.Progress;
import io.blipmq.server.config.BridgeEntry;
import io.blipmq.server.config.ServerConfig;
import io.blipmq.server.config.SettingInForce;
import io.blipmq.server.config.WebhookEntry;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.security.cert.CertificateException;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Checks the ports, files and journal that a start needs, without serving a client or changing a
 * message. A broker that already runs on this journal or port is only a warning: the check usually
 * comes before its restart. For the same reason, it also stops where a start would succeed but lock
 * out clients that the configuration does not plainly exclude.
 */
final class StartCheck {
  private final ServerConfig config;
  private boolean brokerRuns;

  private StartCheck(ServerConfig config) {
    this.config = config;
    this.brokerRuns = config.journal().filter(StartCheck::isInUse).isPresent();
  }

  /**
   * Returns the warnings.
   *
   * @throws StartFailedException as the start would
   */
  static List<String> run(ServerConfig config) throws StartFailedException {
    StartCheck check = new StartCheck(config);
    check.listeners();
    var ignored = Logins.open(config);
    check.cluster();
    check.connectors();
    if (config.journal().isPresent()) {
      journal(config.journal().get());
    }
    return check.brokerRuns
        ? List.of("a broker is already running on this journal or port; stop it first")
        : List.of();
  }

  private void listeners() throws StartFailedException {
    GatewayConfig gateway = config.gateway();
    try {
      Gateway.checkTls(gateway);
    } catch (IOException | IllegalArgumentException e) {
      throw StartFailedException.cannotOpen(gateway, e);
    }
    plainClients();
    for (Listener listener : gateway.listeners()) {
      bind(
          listener.bind(), listener.bind().equals(gateway.address()) ? "server" : "listener", true);
    }
    if (config.metrics().gateway().isPresent()) {
      bind(config.metrics().gateway().get().address(), "metrics", false);
    }
  }

  private void plainClients() throws StartFailedException {
    boolean demandsCertificates = config.gateway().tls().flatMap(TlsConfig::clientCa).isPresent();
    if (demandsCertificates && !isSet("tls.required")) {
      throw new StartFailedException(
          "tls.client_ca locks clients without TLS out of server.port; give any such clients a"
              + " [[listener]] of their own, and add this line to [tls]: required = true (or set"
              + " BLIPMQ_TLS_REQUIRED=true)");
    }
  }

  private boolean isSet(String key) {
    return config.settings().stream()
        .anyMatch(one -> one.key().equals(key) && one.source() != SettingInForce.Source.DEFAULT);
  }

  private void bind(InetSocketAddress address, String table, boolean mustBeFree)
      throws StartFailedException {
    try {
      Gateway.checkBind(address);
    } catch (CannotListenException e) {
      boolean inUse = StartFailedException.isInUse(e);
      if (inUse && mustBeFree && !brokerRuns) {
        brokerRuns = PortProbe.isBroker(address);
      }
      if (!inUse || (mustBeFree && !brokerRuns)) {
        throw StartFailedException.cannotListen(address, table, e);
      }
    }
  }

  private void cluster() throws StartFailedException {
    if (config.cluster().isEmpty()) {
      return;
    }
    ClusterConfig cluster = config.cluster().get();
    files(
        "cluster.tls_ca",
        cluster
            .tls()
            .map(tls ->
                new TlsOptions(Optional.of(tls.authority()), Optional.empty(), Optional.empty())));
    if (cluster.tls().isPresent()) {
      ownNames(cluster.tls().get());
    }
    ClusterLibraries.load();
    for (var member : cluster.members()) {
      if (member.node().equals(cluster.node())) {
        URI own = URI.create("raft://" + member.address());
        if (own.getHost() == null) {
          throw new StartFailedException(
              "cluster.nodes: "
                  + member.address()
                  + " is not a valid host name; use letters, digits, dots and hyphens");
        }
        InetSocketAddress address = new InetSocketAddress(own.getHost(), own.getPort());
        // An unresolved name is not an error: a node waits until its own name resolves.
        if (!address.isUnresolved()) {
          bind(address, "cluster", true);
        }
      }
    }
  }

  private static void ownNames(ClusterConfig.Tls files) throws StartFailedException {
    try {
      NameConstraints.check(
          PemFiles.certificates(files.certificate()), PemFiles.certificates(files.authority()));
    } catch (IOException | CertificateException e) {
      throw new StartFailedException("cluster.tls_ca: " + e.getMessage(), e);
    }
  }

  /**
   * Checks the connectors' TLS files, and tries each webhook's group on a private in-memory broker.
   */
  private void connectors() throws StartFailedException {
    for (BridgeEntry entry : config.connectors().bridges()) {
      BridgeOptions bridge = entry.options();
      files(
          "bridge " + bridge.name(),
          switch (bridge.remote()) {
            case Remote.Blip blip -> blip.options().tls();
            case Remote.Mqtt mqtt -> mqtt.tls();
          });
    }
    for (WebhookEntry webhook : config.connectors().webhooks()) {
      String label = "webhook " + webhook.name();
      files(label, Optional.of(webhook.endpoint().tls()));
      try (Broker broker = Broker.open(config.broker(), Optional.empty(), Environment.system())) {
        var ignored = broker.subscribe(webhook.topic(), webhook.group(), () -> {});
      } catch (BlipException.TopicNotFound e) {
        // The topic may exist in the journal.
      } catch (BlipException e) {
        throw new StartFailedException(label + ": " + e.getMessage(), e);
      }
    }
  }

  private static void files(String label, Optional<TlsOptions> options)
      throws StartFailedException {
    TlsOptions tls = options.orElseGet(TlsOptions::defaults);
    try {
      if (tls.trust().isPresent()) {
        var ignored = PemFiles.certificates(tls.trust().get());
      }
      if (tls.certificate().isPresent() && tls.key().isPresent()) {
        var ignored = PemFiles.identity(tls.certificate().get(), tls.key().get());
      }
    } catch (IOException e) {
      throw new StartFailedException(label + ": " + e.getMessage(), e);
    }
  }

  private static void journal(JournalConfig journal) throws StartFailedException {
    Path folder = journal.folder().toAbsolutePath();
    Path existing = folder;
    while (!Files.exists(existing, LinkOption.NOFOLLOW_LINKS) && existing.getParent() != null) {
      existing = existing.getParent();
    }
    String problem = "the journal " + journal.folder() + " cannot be opened: ";
    if (!Files.isDirectory(existing)) {
      throw new StartFailedException(
          problem + existing + " is not a folder; set another wal.directory");
    }
    if (!Files.isWritable(existing) || !Files.isExecutable(existing)) {
      throw new StartFailedException(
          problem
              + "no permission to write to "
              + existing
              + "; change its owner or mode, or set another wal.directory");
    }
    if (!existing.equals(folder)) {
      return;
    }
    try (Stream<Path> listed = Files.list(folder)) {
      List<Path> files = listed.filter(Files::isRegularFile).toList();
      for (Path file : files) {
        boolean written = file.getFileName().toString().endsWith(".lock");
        if (Files.exists(file) && !(written ? Files.isWritable(file) : Files.isReadable(file))) {
          throw new StartFailedException(
              problem + "no permission for " + file + "; change its owner or mode");
        }
      }
      boolean hasSegments =
          files.stream()
              .anyMatch(file -> Character.isDigit(file.getFileName().toString().charAt(0)));
      if (journal.recovery() == RecoveryPolicy.STRICT && hasSegments && !isInUse(journal)) {
        damage(journal, problem);
      }
    } catch (IOException e) {
      throw new StartFailedException(problem + e.getMessage(), e);
    }
  }

  /** Reads the whole journal, to find the damage that a strict start refuses. */
  private static void damage(JournalConfig config, String problem)
      throws IOException, StartFailedException {
    try (OfflineJournal journal = OfflineJournal.open(config.folder())) {
      for (Finding finding : journal.inspect(Progress.NONE).findings()) {
        if (finding.kind().isDamage()) {
          throw new StartFailedException(
              problem
                  + finding.kind().text()
                  + ", and wal.recovery is strict; see blipmq wal verify");
        }
      }
    }
  }

  /**
   * Checks the process id in the lock file, because taking the lock could make a real start fail.
   */
  private static boolean isInUse(JournalConfig journal) {
    try {
      return ProcessHandle.of(Long.parseLong(Files.readString(lockFile(journal)).strip()))
          .isPresent();
    } catch (IOException | NumberFormatException e) {
      return false;
    }
  }

  private static Path lockFile(JournalConfig journal) {
    return journal.folder().resolve("journal.lock");
  }
}

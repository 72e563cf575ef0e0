package io.blipmq.server.config;

import io.blipmq.cluster.ClusterConfig;
import io.blipmq.core.BrokerConfig;
import io.blipmq.gateway.GatewayConfig;
import io.blipmq.journal.JournalConfig;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Everything that the daemon is told, as its modules take it. Immutable, checked, any thread. Its
 * text shows no API key.
 *
 * @param gateway what clients come in by; the first listener is the server's own address
 * @param metrics what monitoring comes in by
 * @param journal empty for none
 * @param cluster how this node takes part in one; empty for a single node
 * @param keys who may come in
 * @param users who may come in with a password
 * @param console the web console
 * @param connectors what moves messages to other systems
 * @param shutdownTimeout for deliveries in flight to settle
 * @param settings every key of the configuration, and where its value comes from
 * @param warnings what may be a mistake, but does not stop the start
 */
public record ServerConfig(
    GatewayConfig gateway,
    Metrics metrics,
    Optional<JournalConfig> journal,
    Optional<ClusterConfig> cluster,
    BrokerConfig broker,
    ApiKeys keys,
    UserList users,
    Console console,
    Connectors connectors,
    Duration shutdownTimeout,
    Log log,
    List<SettingInForce> settings,
    List<String> warnings) {

  /**
   * The status pages.
   *
   * @param gateway where they are served; empty for nowhere
   * @param maxSubscriptions how many are shown one by one
   * @param maxTopics how many are shown one by one
   */
  public record Metrics(Optional<GatewayConfig> gateway, int maxSubscriptions, int maxTopics) {}

  /**
   * The web console.
   *
   * @param enabled whether there is one
   * @param readOnly whether those who use it may only look
   * @param payloads whether they see the payloads of messages
   */
  public record Console(boolean enabled, boolean readOnly, boolean payloads) {}

  /** What moves messages to other systems. */
  public record Connectors(List<WebhookEntry> webhooks, List<BridgeEntry> bridges) {}

  /**
   * The log.
   *
   * @param level the least important lines that are written
   * @param format how they are written
   */
  public record Log(LogLevel level, LogFormat format) {}

  /** The program's version. */
  public static String version() {
    String version = ServerConfig.class.getPackage().getImplementationVersion();
    return version == null ? "dev" : version;
  }

  /**
   * Reads the configuration: the defaults, over them the file, over it the environment, over it the
   * options.
   *
   * @param file a TOML or YAML file
   * @param environment variables, of which those of other programs are ignored
   * @param options what the command line sets, by path: {@code server.port}
   * @throws ConfigException with all that is wrong
   */
  public static ServerConfig load(
      Optional<Path> file, Map<String, String> environment, Map<String, String> options)
      throws ConfigException {
    return ConfigLoader.load(file, environment, options);
  }
}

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
 * The daemon's whole configuration, in the form that its modules use. Validated and immutable. Its
 * string form shows no API key.
 *
 * @param gateway the listeners for clients; the first is the server's own address
 * @param metrics the status pages for monitoring
 * @param journal empty if there is no journal
 * @param cluster this node's cluster settings; empty for a single node
 * @param keys the API keys
 * @param users the users who log in with a password
 * @param jwts the rules for the tokens of identity providers
 * @param console the web console
 * @param connectors the bridges and webhooks
 * @param shutdownTimeout how long a shutdown waits for deliveries in flight to be settled
 * @param settings every key of the configuration, and where its value comes from
 * @param warnings possible mistakes that do not stop the start
 */
public record ServerConfig(
    GatewayConfig gateway,
    Metrics metrics,
    Optional<JournalConfig> journal,
    Optional<ClusterConfig> cluster,
    BrokerConfig broker,
    ApiKeys keys,
    UserList users,
    List<JwtEntry> jwts,
    Console console,
    Connectors connectors,
    Duration shutdownTimeout,
    Log log,
    List<SettingInForce> settings,
    List<String> warnings) {

  /** Returns a short digest by which the nodes of a cluster notice that their logins differ. */
  public String loginFingerprint() {
    String ofKeys = keys.fingerprint();
    return jwts.isEmpty()
        ? ofKeys
        : ApiKeys.Digest.of(ofKeys + jwts.stream().map(JwtEntry::rules).sorted().toList())
            .toString()
            .substring(0, ofKeys.length());
  }

  /**
   * The status pages.
   *
   * @param gateway their listener; empty if they are off
   * @param maxSubscriptions how many subscriptions get their own series
   * @param maxTopics how many topics get their own series
   */
  public record Metrics(Optional<GatewayConfig> gateway, int maxSubscriptions, int maxTopics) {}

  /**
   * The web console.
   *
   * @param enabled whether it is served
   * @param readOnly whether it refuses all changes
   * @param payloads whether it shows the payloads of messages
   */
  public record Console(boolean enabled, boolean readOnly, boolean payloads) {}

  /** The connectors that move messages to and from other systems. */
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
   * Reads the configuration: the defaults, the file, the environment and the options, each
   * overriding the ones before it.
   *
   * @param file a TOML or YAML file
   * @param environment the variables; those of other programs are ignored
   * @param options what the command line sets, by path: {@code server.port}
   * @throws ConfigException with every problem found
   */
  public static ServerConfig load(
      Optional<Path> file, Map<String, String> environment, Map<String, String> options)
      throws ConfigException {
    return ConfigLoader.load(file, environment, options);
  }
}

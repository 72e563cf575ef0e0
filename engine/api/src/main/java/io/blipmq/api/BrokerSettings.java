package io.blipmq.api;

import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/**
 * The port of an embedded broker and the defaults for its groups, passed to {@link
 * BlipMQ#open(EmbeddedOptions, BrokerSettings)}. Immutable; the {@code with…} methods return
 * changed copies.
 */
public final class BrokerSettings {
  private static final BrokerSettings DEFAULTS =
      new BrokerSettings(
          GroupSettings.unchanged(), false, Optional.empty(), Optional.empty(), Map.of());

  private final GroupSettings groups;
  private final boolean newGroupsAtLatest;
  private final Optional<String> listen;
  private final Optional<Path> serverConfig;
  private final Map<String, String> serverSettings;

  private BrokerSettings(
      GroupSettings groups,
      boolean newGroupsAtLatest,
      Optional<String> listen,
      Optional<Path> serverConfig,
      Map<String, String> serverSettings) {
    this.groups = groups;
    this.newGroupsAtLatest = newGroupsAtLatest;
    this.listen = listen;
    this.serverConfig = serverConfig;
    this.serverSettings = serverSettings;
  }

  /** Returns the settings of a broker that is opened without any. */
  public static BrokerSettings defaults() {
    return DEFAULTS;
  }

  /** Sets the ack deadline and the retries of subscriptions that have none of their own. */
  public BrokerSettings withGroups(GroupSettings defaults) {
    return new BrokerSettings(defaults, newGroupsAtLatest, listen, serverConfig, serverSettings);
  }

  /** Makes a new group that names no position start at the latest message, not the earliest. */
  public BrokerSettings withNewGroupsAtLatest(boolean latest) {
    return new BrokerSettings(groups, latest, listen, serverConfig, serverSettings);
  }

  /**
   * Opens a port with all protocols, the console and metrics. Requires {@code
   * io.blipmq:blipmq-server}.
   *
   * @param address {@code "7878"} for that port on loopback, or {@code "host:port"}. Port 0 picks a
   *     free port, see {@link BlipMQ#port}. An address that is not loopback requires API keys.
   */
  public BrokerSettings withListen(String address) {
    return new BrokerSettings(
        groups, newGroupsAtLatest, Optional.of(address), serverConfig, serverSettings);
  }

  /**
   * Reads keys, TLS, further listeners and limits for {@link #withListen} from a configuration file
   * of the daemon.
   */
  public BrokerSettings withServerConfig(Path file) {
    return new BrokerSettings(groups, newGroupsAtLatest, listen, Optional.of(file), serverSettings);
  }

  /**
   * Sets one key of the daemon's configuration for {@link #withListen}, such as {@code
   * auth.allowed_api_keys}. It overrides the file.
   */
  public BrokerSettings withServerSetting(String key, String value) {
    Map<String, String> all = new HashMap<>(serverSettings);
    all.put(key, value);
    return new BrokerSettings(groups, newGroupsAtLatest, listen, serverConfig, Map.copyOf(all));
  }

  /** Returns the defaults that {@link #withGroups} has set. */
  public GroupSettings groups() {
    return groups;
  }

  /** Returns whether a new group that names no position starts at the latest message. */
  public boolean newGroupsAtLatest() {
    return newGroupsAtLatest;
  }

  /** Returns the address to listen on; empty if the broker opens no port. */
  public Optional<String> listen() {
    return listen;
  }

  /** Returns the file that {@link #withServerConfig} has set. */
  public Optional<Path> serverConfig() {
    return serverConfig;
  }

  /** Returns the keys and values that {@link #withServerSetting} has set. */
  public Map<String, String> serverSettings() {
    return serverSettings;
  }
}

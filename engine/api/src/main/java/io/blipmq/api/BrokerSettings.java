package io.blipmq.api;

import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/**
 * Additional settings for an embedded broker: the port to listen on and the defaults for groups.
 * Pass them to {@link BlipMQ#open(EmbeddedOptions, BrokerSettings)}. Instances are immutable; the
 * {@code with…} methods return modified copies.
 */
public final class BrokerSettings {
  private static final BrokerSettings DEFAULTS =
      new BrokerSettings(
          GroupSettings.unchanged(), false, Optional.empty(), Optional.empty(), Map.of(), true);

  private final GroupSettings groups;
  private final boolean newGroupsAtLatest;
  private final Optional<String> listen;
  private final Optional<Path> serverConfig;
  private final Map<String, String> serverSettings;
  private final boolean journalCheck;

  private BrokerSettings(
      GroupSettings groups,
      boolean newGroupsAtLatest,
      Optional<String> listen,
      Optional<Path> serverConfig,
      Map<String, String> serverSettings,
      boolean journalCheck) {
    this.groups = groups;
    this.newGroupsAtLatest = newGroupsAtLatest;
    this.listen = listen;
    this.serverConfig = serverConfig;
    this.serverSettings = serverSettings;
    this.journalCheck = journalCheck;
  }

  /** Returns the default settings, with which the broker opens no port. */
  public static BrokerSettings defaults() {
    return DEFAULTS;
  }

  /**
   * Sets the default ack deadline and retry settings for subscriptions.
   *
   * @throws BlipException.InvalidRequest if they include a limit, an order or {@link
   *     GroupSettings#withKeepLeases}, which only a group can set
   */
  public BrokerSettings withGroups(GroupSettings defaults) {
    if (defaults.hasLimits()) {
      throw new BlipException.InvalidRequest(
          "rate_limit and max_running cannot be defaults of the broker; set them for each group");
    }
    if (defaults.orderByName().isPresent()) {
      throw new BlipException.InvalidRequest(
          "order_by_name cannot be a default of the broker; set it for each group");
    }
    if (defaults.keepLeases().isPresent()) {
      throw new BlipException.InvalidRequest(
          "keep_leases cannot be a default of the broker; set it for each group, for example with"
              + " SubscribeOptions.forJobs()");
    }
    return new BrokerSettings(
        defaults, newGroupsAtLatest, listen, serverConfig, serverSettings, journalCheck);
  }

  /**
   * Sets whether a new group without a start position begins at the latest message instead of the
   * earliest. The default is false.
   */
  public BrokerSettings withNewGroupsAtLatest(boolean latest) {
    return new BrokerSettings(groups, latest, listen, serverConfig, serverSettings, journalCheck);
  }

  /**
   * Opens a port that serves all protocols, the console and metrics. Requires {@code
   * io.blipmq:blipmq-server}.
   *
   * @param address a port on the loopback interface, such as {@code "7878"}, or {@code
   *     "host:port"}. Port 0 picks a free port; see {@link BlipMQ#port}. Any address other than
   *     loopback requires API keys or users.
   */
  public BrokerSettings withListen(String address) {
    return new BrokerSettings(
        groups,
        newGroupsAtLatest,
        Optional.of(address),
        serverConfig,
        serverSettings,
        journalCheck);
  }

  /**
   * Reads API keys, TLS settings, additional listeners and limits from a file in the daemon's
   * configuration format. Requires {@link #withListen}.
   */
  public BrokerSettings withServerConfig(Path file) {
    return new BrokerSettings(
        groups, newGroupsAtLatest, listen, Optional.of(file), serverSettings, journalCheck);
  }

  /**
   * Sets one of the daemon's configuration keys, such as {@code auth.allowed_api_keys}, overriding
   * the configuration file. Requires {@link #withListen}.
   *
   * @throws BlipException.InvalidRequest if the value is null
   */
  public BrokerSettings withServerSetting(String key, String value) {
    if (value == null) {
      throw new BlipException.InvalidRequest(
          "the value of " + key + " is null; if it comes from an environment variable, set that");
    }
    Map<String, String> all = new HashMap<>(serverSettings);
    all.put(key, value);
    return new BrokerSettings(
        groups, newGroupsAtLatest, listen, serverConfig, Map.copyOf(all), journalCheck);
  }

  /**
   * Sets whether the broker checks its journal for damage once a week, in the background. The
   * default is true.
   */
  public BrokerSettings withJournalCheck(boolean enabled) {
    return new BrokerSettings(
        groups, newGroupsAtLatest, listen, serverConfig, serverSettings, enabled);
  }

  /** Returns whether the broker checks its journal in the background. */
  public boolean journalCheck() {
    return journalCheck;
  }

  /** Returns the defaults set by {@link #withGroups}. */
  public GroupSettings groups() {
    return groups;
  }

  /** Returns whether a new group without a start position begins at the latest message. */
  public boolean newGroupsAtLatest() {
    return newGroupsAtLatest;
  }

  /** Returns the address to listen on; empty if the broker opens no port. */
  public Optional<String> listen() {
    return listen;
  }

  /** Returns the file set by {@link #withServerConfig}, if any. */
  public Optional<Path> serverConfig() {
    return serverConfig;
  }

  /** Returns the keys and values set by {@link #withServerSetting}. */
  public Map<String, String> serverSettings() {
    return serverSettings;
  }
}

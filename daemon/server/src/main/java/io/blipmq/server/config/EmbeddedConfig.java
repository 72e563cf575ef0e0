package io.blipmq.server.config;

import static io.blipmq.server.config.ConfigKeys.*;

import io.blipmq.api.BrokerSettings;
import io.blipmq.api.EmbeddedOptions;
import io.blipmq.api.internal.Printable;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * The configuration of an embedded broker. From the lowest layer up: the daemon's defaults, the
 * defaults for embedding, the file, and the program's settings. Environment variables belong to the
 * program and are not read. Stateless.
 */
public final class EmbeddedConfig {
  /** Names the program's settings as the origin in error messages. */
  static final String PROGRAM = "program";

  /** An embedded broker that listens must not open a metrics port, or limit messages to 1 MiB. */
  private static final Map<String, String> DEFAULTS =
      Map.of(
          METRICS_ENABLED.path(),
          "false",
          MAX_MESSAGE_SIZE_BYTES.path(),
          String.valueOf((16 << 20) - 65_536));

  private EmbeddedConfig() {}

  /**
   * Reads the configuration.
   *
   * @param listen a port on loopback, or an address
   * @throws ConfigException with every problem found
   */
  public static ServerConfig load(String listen, EmbeddedOptions options, BrokerSettings settings)
      throws ConfigException {
    List<String> problems = new ArrayList<>();
    List<ConfigLayer> layers = new ArrayList<>();
    // A limit that is set is strict. Only the daemon may use more of its heap for retained
    // messages.
    Map<String, String> defaults = new LinkedHashMap<>(DEFAULTS);
    defaults.put(MEMORY_LIMIT_BYTES.path(), Long.toString(options.memoryLimitBytes()));
    layers.add(ConfigLayer.ofOptions(defaults, PROGRAM, problems));
    settings.serverConfig().ifPresent(file -> layers.add(ConfigLayer.ofFile(file, problems)));
    layers.add(programLayer(settings.serverSettings(), problems));
    String journal = "EmbeddedOptions chooses the journal of an embedded broker";
    refuse(layers, WAL_ENABLED, journal, problems);
    refuse(layers, WAL_DIRECTORY, journal, problems);
    refuse(layers, CLUSTER_NODE, "an embedded broker cannot join a cluster", problems);
    layers.add(ConfigLayer.ofOptions(keys(listen, options, settings), PROGRAM, problems));
    return new ConfigLoader(layers, problems, new ArrayList<>()).config();
  }

  /**
   * Reads the program's settings, and names unknown keys even in the table {@code auth}. Errors
   * about a file hide those names, because an API key may stand where the name belongs; a program
   * passes name and value separately.
   */
  private static ConfigLayer programLayer(Map<String, String> settings, List<String> problems) {
    Map<String, String> rest = new LinkedHashMap<>();
    settings.forEach((path, value) -> {
      if (path.startsWith(AUTH_KEYS.table() + ".") && ConfigKeys.find(path).isEmpty()) {
        ConfigLayer.ofOptions(Map.of(path, value), PROGRAM + ": " + Printable.of(path), problems);
      } else {
        rest.put(path, value);
      }
    });
    return ConfigLayer.ofOptions(rest, PROGRAM, problems);
  }

  private static void refuse(
      List<ConfigLayer> layers, ConfigKey<?> key, String reason, List<String> problems) {
    for (ConfigLayer layer : layers) {
      layer
          .get(key)
          .ifPresent(set ->
              problems.add(
                  "%s: %s: %s; remove this key".formatted(set.origin(), key.path(), reason)));
    }
  }

  /**
   * Returns the program's options as keys. Options left at their default leave the file's value.
   */
  private static Map<String, String> keys(
      String listen, EmbeddedOptions options, BrokerSettings settings) {
    Map<String, String> keys = new LinkedHashMap<>();
    boolean port = !listen.isEmpty() && listen.chars().allMatch(Character::isDigit);
    keys.put(SERVER_BIND_ADDR.path(), port ? "127.0.0.1:" + listen : listen);
    keys.put(WAL_ENABLED.path(), String.valueOf(options.journal().isPresent()));
    options.journal().ifPresent(folder -> keys.put(WAL_DIRECTORY.path(), folder.toString()));
    options.maxJournalBytes().ifPresent(max -> keys.put(WAL_MAX_BYTES.path(), Long.toString(max)));
    EmbeddedOptions usual = EmbeddedOptions.inMemory();
    if (!options.fsyncPolicy().equals(usual.fsyncPolicy())) {
      keys.put(FSYNC_POLICY.path(), options.fsyncPolicy().toString());
    }
    if (options.memoryLimitBytes() != usual.memoryLimitBytes()) {
      keys.put(MEMORY_LIMIT_BYTES.path(), Long.toString(options.memoryLimitBytes()));
    }
    if (!options.dedupWindow().equals(usual.dedupWindow())) {
      keys.put(DEDUP_WINDOW_MS.path(), Long.toString(options.dedupWindow().toMillis()));
    }
    if (!settings.journalCheck()) {
      keys.put(CHECK_INTERVAL_MS.path(), "0");
    }
    if (settings.newGroupsAtLatest()) {
      keys.put(NEW_GROUPS_START.path(), "latest");
    }
    settings
        .groups()
        .toMap()
        .forEach((name, value) -> {
          if (!value.isEmpty()) {
            keys.put("delivery." + name, value);
          }
        });
    // The engine raises the maximum backoff to the first one; the configuration would refuse it.
    settings
        .groups()
        .retryBackoff()
        .map(Duration::toMillis)
        .filter(first -> first > RETRY_BACKOFF_MAX_MS.defaultValue())
        .ifPresent(first -> keys.putIfAbsent(RETRY_BACKOFF_MAX_MS.path(), first.toString()));
    return keys;
  }
}

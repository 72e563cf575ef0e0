package io.blipmq.spring;

import io.blipmq.api.BrokerSettings;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * The properties for the port of an embedded broker.
 *
 * @param listen a port on loopback, or an address
 * @param serverConfig the path of a configuration file of the daemon
 * @param serverSettings keys of the daemon's configuration, which override the file
 */
@ConfigurationProperties("blipmq")
record ServerProperties(
    @Nullable String listen,
    @Nullable String serverConfig,
    @DefaultValue Map<String, String> serverSettings) {

  /** Returns the settings that open the port; empty if there is to be none. */
  Optional<BrokerSettings> settings() {
    if (listen == null || listen.isBlank()) {
      return Optional.empty();
    }
    BrokerSettings settings = BrokerSettings.defaults().withListen(listen);
    if (serverConfig != null && !serverConfig.isBlank()) {
      settings = settings.withServerConfig(Path.of(serverConfig));
    }
    for (Map.Entry<String, String> each : serverSettings.entrySet()) {
      settings = settings.withServerSetting(each.getKey().replace('-', '_'), each.getValue());
    }
    return Optional.of(settings);
  }

  /** Leaves out the settings, which may hold API keys. */
  @Override
  public String toString() {
    return "ServerProperties[" + listen + "]";
  }
}

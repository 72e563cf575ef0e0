package io.blipmq.server.config;

import java.util.List;

/** Forgets where values come from, to compare configurations that say the same elsewhere. */
final class Origins {
  private Origins() {}

  static ServerConfig forgotten(ServerConfig config) {
    return new ServerConfig(
        config.gateway(),
        config.metrics(),
        config.journal(),
        config.cluster(),
        config.broker(),
        config.keys(),
        config.users(),
        config.jwts(),
        config.console(),
        config.connectors(),
        config.shutdownTimeout(),
        config.log(),
        List.of(),
        config.warnings());
  }
}

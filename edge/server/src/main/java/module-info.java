/** The daemon: configuration, listeners, lifecycle, limits, health and metrics. */
@SuppressWarnings("module") // internal: exported only to modules that are compiled later
module io.blipmq.server {
  requires transitive io.blipmq.api;
  requires transitive io.blipmq.cluster;
  requires transitive io.blipmq.connectors;
  requires io.blipmq.console;
  requires io.blipmq.core;
  requires transitive io.blipmq.gateway;
  requires transitive io.blipmq.journal;
  requires io.blipmq.wire;
  requires static org.jspecify;
  requires ch.qos.logback.classic;
  requires ch.qos.logback.core;
  requires java.management;
  requires org.slf4j;
  requires tools.jackson.core;
  requires tools.jackson.dataformat.toml;
  requires tools.jackson.dataformat.yaml;

  exports io.blipmq.server to
      io.blipmq.cli;
  exports io.blipmq.server.config to
      io.blipmq.cli;
  exports io.blipmq.server.log to
      io.blipmq.cli;

  provides ch.qos.logback.classic.spi.Configurator with
      io.blipmq.server.log.LogSetup;
}

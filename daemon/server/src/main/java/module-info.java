/**
 * The server of the daemon and of embedded brokers: configuration, listeners, lifecycle, limits,
 * health and metrics.
 */
@SuppressWarnings("module") // internal: exported only to modules that are compiled later
module io.blipmq.server {
  requires com.nimbusds.jose.jwt;
  requires transitive io.blipmq.api;
  requires transitive io.blipmq.cluster;
  requires transitive io.blipmq.connectors;
  requires io.blipmq.console;
  requires io.blipmq.core;
  requires transitive io.blipmq.gateway;
  requires transitive io.blipmq.journal;
  requires io.blipmq.wire;
  requires static org.jspecify;
  requires static ch.qos.logback.classic;
  requires static ch.qos.logback.core;
  requires java.management;
  requires static jdk.management;
  requires static org.slf4j;
  requires org.snakeyaml.engine;
  requires tools.jackson.core;
  requires tools.jackson.dataformat.toml;
  requires tools.jackson.dataformat.yaml;

  exports io.blipmq.server to
      io.blipmq.cli;
  exports io.blipmq.server.config to
      io.blipmq.cli;
  exports io.blipmq.server.log to
      io.blipmq.cli;

  provides io.blipmq.api.spi.BrokerProvider with
      io.blipmq.server.EmbeddedServerProvider;
}

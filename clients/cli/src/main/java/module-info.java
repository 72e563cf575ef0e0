/** The blipmq command. */
module io.blipmq.cli {
  requires io.blipmq.api;
  requires io.blipmq.bench;
  requires io.blipmq.client;
  requires io.blipmq.journal;
  requires io.blipmq.server;
  requires io.blipmq.wire;
  requires static org.jspecify;
  requires ch.qos.logback.classic;
  requires ch.qos.logback.core;
  requires info.picocli;
  requires jdk.unsupported;
  requires org.slf4j;
  requires org.snakeyaml.engine;
  requires tools.jackson.databind;

  // Java instantiates the provider of time-zone rules.
  exports io.blipmq.cli.host to
      java.base;

  opens io.blipmq.cli to
      info.picocli;
  opens io.blipmq.cli.admin to
      info.picocli;
  opens io.blipmq.cli.cluster to
      info.picocli;
  opens io.blipmq.cli.command to
      info.picocli;
  opens io.blipmq.cli.messages to
      info.picocli;
  opens io.blipmq.cli.storage to
      info.picocli;
  opens io.blipmq.cli.top to
      info.picocli;

  provides ch.qos.logback.classic.spi.Configurator with
      io.blipmq.cli.LogConfigurator;
}

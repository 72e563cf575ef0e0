/** The engine: topics, subscriptions, messages, and the broker embedded in a program. */
@SuppressWarnings("module") // internal: exported only to modules that are compiled later
module io.blipmq.core {
  requires transitive io.blipmq.api;
  requires static org.jspecify;

  exports io.blipmq.core to
      io.blipmq.gateway,
      io.blipmq.junit,
      io.blipmq.server;
  exports io.blipmq.core.access to
      io.blipmq.gateway;
  exports io.blipmq.core.admin to
      io.blipmq.gateway,
      io.blipmq.server;
  exports io.blipmq.core.delivery to
      io.blipmq.gateway,
      io.blipmq.server;
  exports io.blipmq.core.delivery.status to
      io.blipmq.gateway,
      io.blipmq.server;
  exports io.blipmq.core.embedded to
      io.blipmq.junit,
      io.blipmq.server;
  exports io.blipmq.core.explain to
      io.blipmq.gateway,
      io.blipmq.server;
  exports io.blipmq.core.keyspace to
      io.blipmq.gateway;
  exports io.blipmq.core.port to
      io.blipmq.cluster,
      io.blipmq.gateway,
      io.blipmq.journal,
      io.blipmq.junit,
      io.blipmq.server;
  exports io.blipmq.core.registry to
      io.blipmq.gateway,
      io.blipmq.server;
  exports io.blipmq.core.runtime to
      io.blipmq.gateway;
  exports io.blipmq.core.search to
      io.blipmq.gateway;
  exports io.blipmq.core.topic to
      io.blipmq.gateway,
      io.blipmq.server;
  exports io.blipmq.core.topic.memory to
      io.blipmq.gateway,
      io.blipmq.server;
  exports io.blipmq.core.topic.table to
      io.blipmq.gateway,
      io.blipmq.journal,
      io.blipmq.server;

  uses io.blipmq.core.port.MessageLogProvider;

  provides io.blipmq.api.spi.BrokerProvider with
      io.blipmq.core.embedded.EmbeddedProvider;
}

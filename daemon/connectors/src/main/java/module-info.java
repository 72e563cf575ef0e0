/** Connectors that move messages between a broker and other systems, using only the public API. */
@SuppressWarnings("module") // internal: exported only to a module that is compiled later
module io.blipmq.connectors {
  requires transitive io.blipmq.api;
  requires static org.jspecify;

  exports io.blipmq.connectors.bridge;
  exports io.blipmq.connectors.tls to
      io.blipmq.server;
  exports io.blipmq.connectors.webhook;
}

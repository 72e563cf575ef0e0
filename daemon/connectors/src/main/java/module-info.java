/** Connectors that move messages between a broker and other systems, using only the public API. */
module io.blipmq.connectors {
  requires transitive io.blipmq.api;
  requires static org.jspecify;

  exports io.blipmq.connectors.bridge;
  exports io.blipmq.connectors.webhook;
}

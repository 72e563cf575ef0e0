/** The web console: a page in the browser, on top of the gateway's HTTP API. */
@SuppressWarnings("module") // internal: exported only to modules that are compiled later
module io.blipmq.console {
  requires transitive io.blipmq.gateway;
  requires static org.jspecify;

  exports io.blipmq.console to
      io.blipmq.cli,
      io.blipmq.server;
}

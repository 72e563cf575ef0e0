/** The native frame codec, bytes to frames and back, and a writer of JSON. */
@SuppressWarnings("module") // internal: exported only to modules that are compiled later
module io.blipmq.wire {
  requires transitive io.blipmq.api;
  requires transitive io.netty.buffer;
  requires io.netty.common;
  requires static org.jspecify;

  exports io.blipmq.wire to
      io.blipmq.bench,
      io.blipmq.cli,
      io.blipmq.client,
      io.blipmq.console,
      io.blipmq.gateway,
      io.blipmq.junit,
      io.blipmq.server;
}

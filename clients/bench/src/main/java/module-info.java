/** A load generator for BlipMQ and other brokers. */
@SuppressWarnings("module") // internal: exported only to modules that are compiled later
module io.blipmq.bench {
  requires transitive io.blipmq.api;
  requires io.blipmq.wire;
  requires io.netty.buffer;
  requires static org.jspecify;
  requires transitive HdrHistogram;

  exports io.blipmq.bench to
      io.blipmq.cli;
}

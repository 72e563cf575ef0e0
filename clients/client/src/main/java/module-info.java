/** The client for a remote broker. */
@SuppressWarnings("module") // internal: exported only to modules that are compiled later
module io.blipmq.client {
  requires transitive io.blipmq.api;
  requires io.blipmq.wire;
  requires io.netty.buffer;
  requires io.netty.common;
  requires io.netty.handler;
  requires io.netty.transport;
  requires jdk.net;
  requires static org.jspecify;

  exports io.blipmq.client to
      io.blipmq.cli,
      io.blipmq.spring;

  provides io.blipmq.api.spi.BrokerProvider with
      io.blipmq.client.ClientProvider;
}

/** The gateway: one package per protocol, each maps its sessions onto the engine. */
@SuppressWarnings("module") // internal: exported only to modules that are compiled later
module io.blipmq.gateway {
  requires transitive io.blipmq.core;
  requires transitive io.blipmq.wire;
  requires static org.jspecify;
  requires transitive io.netty.transport;
  requires transitive io.netty.buffer;
  requires jdk.net;
  requires io.netty.codec;
  requires transitive io.netty.codec.http;
  requires transitive io.netty.common;
  requires io.netty.handler;
  requires io.netty.transport.classes.epoll;
  requires io.netty.transport.unix.common;
  requires flatbuffers.java;
  requires transitive tools.jackson.core;

  exports io.blipmq.gateway to
      io.blipmq.cli,
      io.blipmq.console,
      io.blipmq.junit,
      io.blipmq.server;
  exports io.blipmq.gateway.connection to
      io.blipmq.cli,
      io.blipmq.console,
      io.blipmq.junit,
      io.blipmq.server;
  exports io.blipmq.gateway.connection.auth to
      io.blipmq.cli,
      io.blipmq.console,
      io.blipmq.junit,
      io.blipmq.server;
  exports io.blipmq.gateway.connection.config to
      io.blipmq.cli,
      io.blipmq.console,
      io.blipmq.junit,
      io.blipmq.server;
  exports io.blipmq.gateway.http to
      io.blipmq.cli,
      io.blipmq.console,
      io.blipmq.junit,
      io.blipmq.server;
}

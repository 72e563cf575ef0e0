package io.blipmq.gateway.http;

import io.blipmq.gateway.connection.GatewayServices;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http.HttpRequest;
import java.util.Optional;

/** Switches a connection to another protocol. Stateless; called on the connection's event loop. */
public interface Upgrade {
  /** Returns whether a request asks for this upgrade. */
  boolean isWanted(HttpRequest request);

  /**
   * Answers the request, and replaces the HTTP handler in the pipeline.
   *
   * @return an error response if the upgrade is refused
   */
  Optional<Response> upgrade(
      ChannelHandlerContext ctx, HttpRequest request, Query query, GatewayServices services);
}

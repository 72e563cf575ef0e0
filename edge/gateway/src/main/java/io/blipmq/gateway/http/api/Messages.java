package io.blipmq.gateway.http.api;

import io.blipmq.core.access.Receipts;
import io.blipmq.gateway.connection.config.HttpConfig;
import io.blipmq.gateway.http.ApiKey;
import io.blipmq.gateway.http.Exchange;
import io.blipmq.gateway.http.Request;
import io.blipmq.gateway.http.Response;
import io.netty.buffer.Unpooled;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpResponseStatus;

/**
 * Reads and receives a topic's messages. Reading changes nothing, so it is a GET, which any web
 * page can trigger with an image tag. Receiving advances a group, so it is a POST.
 */
record Messages(HttpConfig config, Receipts receipts) {
  /**
   * Reads messages without a group: a page of stored ones, or new ones as one response or as an
   * event stream, depending on what the client accepts.
   */
  void read(Exchange exchange) {
    if (exchange.request().query().text("group").isPresent()) {
      exchange.access().refuseToken("join a group");
    }
    if (BrowseEndpoint.isMeant(exchange.request().query())) {
      BrowseEndpoint.answer(exchange);
      return;
    }
    boolean events =
        exchange.request().header("Accept").filter(a -> a.contains(EventStream.TYPE)).isPresent();
    if (!events && isDeprecatedReceive(exchange.request())) {
      FetchParameters.checkReceive(exchange.request().query());
    } else {
      FetchParameters.checkRead(exchange.request().query(), events);
    }
    if (exchange.request().method().equals(HttpMethod.HEAD)) {
      exchange.answer(
          Response.of(
              HttpResponseStatus.OK,
              events ? EventStream.TYPE : Response.JSON,
              Unpooled.EMPTY_BUFFER));
    } else if (events) {
      EventStream.begin(exchange, config.heartbeat());
    } else {
      FetchEndpoint.begin(exchange, receipts, config.maxWait());
    }
  }

  /**
   * Whether this is the first release's way to receive for a group, with GET. It needs a bearer
   * token; without one, an image tag on any web page could use up a group's messages.
   */
  private static boolean isDeprecatedReceive(Request request) {
    return request.query().text("group").isPresent() && ApiKey.isInHeader(request.headers());
  }

  /** Delivers a group's messages, with a receipt for each. */
  void receive(Exchange exchange) {
    FetchParameters.checkReceive(exchange.request().query());
    FetchEndpoint.begin(exchange, receipts, config.maxWait());
  }
}

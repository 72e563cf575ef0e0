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
 * Messages of a topic. To read it leaves nothing behind, so it is a GET, which web pages can send
 * by an image; to receive for a group moves the group, so it is a POST.
 */
record Messages(HttpConfig config, Receipts receipts) {
  /**
   * Shows messages: a page of what is there, or what comes, as one answer or as a stream of events,
   * as the client accepts it.
   */
  void read(Exchange exchange) {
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
   * The first release received for a group with GET. That still works with a bearer token; without
   * one, an image on any web page could use up a group's messages.
   */
  private static boolean isDeprecatedReceive(Request request) {
    return request.query().text("group").isPresent() && ApiKey.isInHeader(request.headers());
  }

  /** Gives messages to a consumer of a group, with receipts. */
  void receive(Exchange exchange) {
    FetchParameters.checkReceive(exchange.request().query());
    FetchEndpoint.begin(exchange, receipts, config.maxWait());
  }
}

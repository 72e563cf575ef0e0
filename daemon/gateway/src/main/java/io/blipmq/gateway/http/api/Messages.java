package io.blipmq.gateway.http.api;

import io.blipmq.core.access.Receipts;
import io.blipmq.gateway.connection.config.HttpConfig;
import io.blipmq.gateway.http.Exchange;
import io.blipmq.gateway.http.Response;
import io.netty.buffer.Unpooled;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpResponseStatus;

/**
 * Reads and receives a topic's messages. Reading changes nothing, so it is a GET, which any web
 * page can trigger with an image tag. Receiving advances a group, so it is a POST.
 */
record Messages(HttpConfig config, Receipts receipts, EventCache cache) {
  /**
   * Reads messages without a group: a page of stored ones, or new ones as one response or as an
   * event stream, depending on what the client accepts.
   */
  void read(Exchange exchange) {
    exchange.access().subscribeOwn(exchange.request().path("topic"));
    refuseGroupWithToken(exchange);
    String accepted = exchange.request().header("Accept").orElse("");
    boolean events = accepted.contains(EventStream.TYPE);
    // A stream has the parameter after too, so a page is for clients that accept something else.
    if (BrowseEndpoint.isMeant(exchange.request().query())
        && !(accepted.equals(EventStream.TYPE)
            && exchange.request().query().text("before").isEmpty())) {
      BrowseEndpoint.answer(exchange);
      return;
    }
    FetchParameters.checkRead(exchange.request().query(), events);
    if (exchange.request().method().equals(HttpMethod.HEAD)) {
      answerHead(exchange, events ? EventStream.CONTENT_TYPE : Response.JSON);
    } else if (events) {
      EventStream.begin(
          exchange, EventRequest.forTopic(exchange.request()), cache, config.heartbeat());
    } else {
      FetchEndpoint.begin(exchange, receipts, config.maxWait());
    }
  }

  /** Streams several topics over one connection, of which a browser has only six for a host. */
  void follow(Exchange exchange) {
    refuseGroupWithToken(exchange);
    EventRequest request =
        EventRequest.forTopics(exchange.request(), exchange.access().principal());
    request.topics().forEach(exchange.access()::subscribeOwn);
    if (exchange.request().method().equals(HttpMethod.HEAD)) {
      answerHead(exchange, EventStream.CONTENT_TYPE);
    } else {
      EventStream.begin(exchange, request, cache, config.heartbeat());
    }
  }

  private static void refuseGroupWithToken(Exchange exchange) {
    if (exchange.request().query().text("group").isPresent()) {
      exchange.access().refuseToken("join a group");
    }
  }

  private static void answerHead(Exchange exchange, String type) {
    exchange.answer(Response.of(HttpResponseStatus.OK, type, Unpooled.EMPTY_BUFFER));
  }

  /** Delivers a group's messages, with a receipt for each. */
  void receive(Exchange exchange) {
    FetchParameters.checkReceive(exchange.request().query());
    FetchEndpoint.begin(exchange, receipts, config.maxWait());
  }
}

package io.blipmq.gateway.http.api;

import io.blipmq.core.Broker;
import io.blipmq.core.admin.ClientSearch;
import io.blipmq.gateway.connection.MqttAdministration;
import io.blipmq.gateway.connection.MqttAdministration.KeptSession;
import io.blipmq.gateway.http.Exchange;
import io.blipmq.gateway.http.Json;
import io.blipmq.gateway.http.Page;
import io.blipmq.gateway.http.Response;
import io.blipmq.wire.JsonWriter;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.time.Duration;
import java.time.Instant;
import java.util.List;

/** The routes that list and end persistent MQTT sessions. Any thread. */
record SessionRequests(MqttAdministration mqtt) {
  void list(Exchange exchange) {
    exchange.request().query().allow(List.of("after", "limit", "search"));
    var search = new ClientSearch(exchange.request().query().text("search").orElse(""));
    Page page = Page.of(exchange.request().query());
    exchange.answerSlowly(() -> {
      List<KeptSession> found = mqtt.sessions(search, page.after(), page.limit() + 1);
      return Response.json(
          HttpResponseStatus.OK,
          Json.bytes(json -> {
            json.beginObject();
            page.write(
                json,
                "sessions",
                found,
                KeptSession::client,
                each -> write(json, each, exchange.services().broker()));
            json.endObject();
          }));
    });
  }

  private static void write(JsonWriter json, KeptSession session, Broker broker) {
    json.beginObject().name("client").value(session.client());
    if (!session.owner().isEmpty()) {
      json.name("owner").value(session.owner());
    }
    json.name("connected").value(session.offlineSince().isEmpty());
    session.offlineSince().ifPresent(at -> json.name("since").value(at.toString()));
    if (session.offlineSince().isPresent() && session.expires().isPresent()) {
      Instant since = session.offlineSince().get();
      Duration kept = Duration.between(since, session.expires().get());
      json.name("expires").value(broker.clock().corrected(since).plus(kept).toString());
    }
    json.name("queued").value(broker.lag("", session.client()));
    Page.writeBounded(
        json,
        "subscriptions",
        session.subscriptions().entrySet(),
        each -> {
          json.beginObject().name("filter").value(each.getKey());
          json.name("qos").value(each.getValue()).endObject();
        });
    json.endObject();
  }

  void end(Exchange exchange) {
    Removal removal = Removal.of(exchange.request().query(), "principal");
    String client = exchange.request().path("client");
    String principal = exchange.request().query().text("principal").orElse("");
    Broker broker = exchange.services().broker();
    Api.answer(
        exchange,
        admin -> {
          // No session has the empty identifier.
          String id = admin.sessionId(client, principal).orElse("");
          return removal.delete(
              () -> admin.scopeOfSession(id),
              () -> Removal.Preview.of(broker.lag("", id)),
              () ->
                  !id.isEmpty() && admin.deleteSession(id, principal)
                      ? Response.empty(HttpResponseStatus.NO_CONTENT)
                      : ConnectionRequests.missing("session", client, principal));
        });
  }
}

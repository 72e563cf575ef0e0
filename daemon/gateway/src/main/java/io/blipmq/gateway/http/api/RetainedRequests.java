package io.blipmq.gateway.http.api;

import io.blipmq.api.BlipException;
import io.blipmq.api.Message;
import io.blipmq.api.TopicName;
import io.blipmq.core.admin.ClientAdministration;
import io.blipmq.gateway.http.Exchange;
import io.blipmq.gateway.http.Json;
import io.blipmq.gateway.http.Page;
import io.blipmq.gateway.http.Problem;
import io.blipmq.gateway.http.Query;
import io.blipmq.gateway.http.Response;
import io.blipmq.gateway.http.Values;
import io.blipmq.wire.JsonWriter;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.StreamSupport;

/** Lists and clears retained messages. Stateless. */
final class RetainedRequests {
  private RetainedRequests() {}

  static void list(Exchange exchange) {
    Query query = exchange.request().query();
    query.allow(List.of("filter", "search", "after", "limit"));
    String filter = filter(query);
    Predicate<String> wanted = TopicSearch.of(query);
    Page page = Page.of(query);
    Api.answer(
        exchange,
        admin ->
            Response.json(json -> {
              var all = admin.clients().retained(filter, page.after()).spliterator();
              Iterable<Map.Entry<String, Message>> found =
                  () ->
                      StreamSupport.stream(all, false)
                          .filter(one -> wanted.test(one.getKey()))
                          .iterator();
              json.beginObject();
              page.write(
                  json,
                  "retained",
                  found,
                  Map.Entry::getKey,
                  each -> write(json, each.getKey(), each.getValue(), exchange));
              json.endObject();
            }));
  }

  private static void write(JsonWriter json, String topic, Message message, Exchange exchange) {
    json.beginObject().name("topic").value(topic);
    MessageJson.writeListed(json, topic, message, message.size(), exchange.access());
    if (message.ttlMillis() > 0) {
      var broker = exchange.services().broker();
      Instant start = broker.clock().corrected(Instant.ofEpochMilli(message.receivedMillis()));
      json.name("expires").value(start.plusMillis(message.ttlMillis()).toString());
    }
    json.endObject();
  }

  private static String filter(Query query) {
    String filter = query.text("filter").orElse("#");
    TopicName.checkPattern(filter);
    return filter;
  }

  static void forget(Exchange exchange) {
    exchange.request().query().allow(List.of());
    String topic = exchange.request().path("topic");
    Api.answer(
        exchange,
        admin ->
            admin.clients().clearRetained(topic)
                ? Response.empty(HttpResponseStatus.NO_CONTENT)
                : Problem.of(HttpResponseStatus.NOT_FOUND, topic + " has no retained message")
                    .response());
  }

  /** Clears the messages that a filter matches, except those created after a time. */
  static void clear(Exchange exchange) {
    Query query = exchange.request().query();
    query.allow(List.of("filter", "up_to", "dry_run"));
    if (query.text("filter").isEmpty()) {
      throw new BlipException.InvalidRequest(
          "a filter is required: filter=sensors/%23, or %23 for all");
    }
    String filter = filter(query);
    boolean dry = query.flag("dry_run");
    Instant upTo =
        query.text("up_to").map(text -> Values.time("up_to", text)).orElseGet(Instant::now);
    Api.answer(exchange, admin -> cleared(admin.clients().clearRetained(filter, upTo, dry), upTo));
  }

  private static Response cleared(ClientAdministration.Cleared cleared, Instant upTo) {
    return Response.json(
        HttpResponseStatus.OK,
        Json.bytes(json -> {
          json.beginObject().name("messages").value(cleared.messages());
          json.name("bytes")
              .value(cleared.bytes())
              .name("up_to")
              .value(upTo.toString())
              .endObject();
        }));
  }
}

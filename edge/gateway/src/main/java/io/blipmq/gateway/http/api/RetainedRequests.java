package io.blipmq.gateway.http.api;

import io.blipmq.api.BlipException;
import io.blipmq.api.Durability;
import io.blipmq.api.Message;
import io.blipmq.api.TopicName;
import io.blipmq.core.port.MessageLog;
import io.blipmq.gateway.connection.Access;
import io.blipmq.gateway.connection.MqttAdministration;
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
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Retained messages of MQTT: shown, and forgotten. Any thread. */
record RetainedRequests(MqttAdministration mqtt) {
  void list(Exchange exchange) {
    Query query = exchange.request().query();
    query.allow(List.of("filter", "after", "limit"));
    String filter = filter(query);
    Page page = Page.of(query);
    exchange.answerSlowly(() ->
        Response.json(json -> {
          json.beginObject();
          page.write(
              json,
              "retained",
              mqtt.retained(filter, page.after()),
              Map.Entry::getKey,
              each -> write(json, each.getKey(), each.getValue(), exchange.access()));
          json.endObject();
        }));
  }

  private static void write(JsonWriter json, String topic, Message message, Access access) {
    json.beginObject().name("topic").value(topic);
    MessageJson.writeListed(json, topic, message, message.size(), access);
    if (message.ttlMillis() > 0) {
      json.name("expires").value(message.created().plusMillis(message.ttlMillis()).toString());
    }
    json.endObject();
  }

  private static String filter(Query query) {
    String filter = query.text("filter").orElse("#");
    TopicName.checkPattern(filter);
    return filter;
  }

  void forget(Exchange exchange) {
    exchange.request().query().allow(List.of());
    String topic = exchange.request().path("topic");
    TopicName.check(topic);
    for (Map.Entry<String, Message> each : mqtt.retained(topic, "")) {
      if (mqtt.forget(topic, each.getValue(), exchange.whenStored(() -> done(exchange)))) {
        exchange.changed("retained.cleared", topic);
        return;
      }
    }
    exchange.answer(
        Problem.of(HttpResponseStatus.NOT_FOUND, topic + " has no retained message").response());
  }

  private static void done(Exchange exchange) {
    exchange.answer(Response.empty(HttpResponseStatus.NO_CONTENT));
  }

  /** Forgets all that a filter matches, but none that has come after a time. */
  void clear(Exchange exchange) {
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
    exchange.answerSlowly(() -> clear(exchange, filter, upTo, dry));
  }

  private Response clear(Exchange exchange, String filter, Instant upTo, boolean dry) {
    long count = 0;
    long bytes = 0;
    Stored stored = new Stored();
    stored.appended(Durability.MEMORY);
    for (Map.Entry<String, Message> each : mqtt.retained(filter, "")) {
      Message message = each.getValue();
      Stored next = new Stored();
      if (!message.created().isAfter(upTo) && (dry || mqtt.forget(each.getKey(), message, next))) {
        stored = dry ? stored : next;
        count++;
        bytes += message.size();
      }
    }
    // The journal has them in order.
    stored.await();
    if (!dry && count > 0) {
      exchange.changed("retained.cleared", filter, Map.of("count", count));
    }
    long messages = count;
    long all = bytes;
    return Response.json(
        HttpResponseStatus.OK,
        Json.bytes(json -> {
          json.beginObject().name("messages").value(messages).name("bytes").value(all);
          json.name("up_to").value(upTo.toString()).endObject();
        }));
  }

  /** Lets a thread that may wait do so until the journal has something. */
  private static final class Stored implements MessageLog.AppendListener {
    private final CompletableFuture<Optional<BlipException>> outcome = new CompletableFuture<>();

    @Override
    public void appended(Durability durability) {
      outcome.complete(Optional.empty());
    }

    @Override
    public void failed(BlipException reason) {
      outcome.complete(Optional.of(reason));
    }

    void await() {
      Optional<BlipException> refusal = outcome.join();
      if (refusal.isPresent()) {
        throw refusal.get();
      }
    }
  }
}

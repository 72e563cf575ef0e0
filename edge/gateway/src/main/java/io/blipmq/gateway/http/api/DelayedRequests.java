package io.blipmq.gateway.http.api;

import io.blipmq.core.port.MessageLog;
import io.blipmq.core.topic.DelayedMessages;
import io.blipmq.gateway.connection.Access;
import io.blipmq.gateway.http.Exchange;
import io.blipmq.gateway.http.Page;
import io.blipmq.gateway.http.Problem;
import io.blipmq.gateway.http.Query;
import io.blipmq.gateway.http.Response;
import io.blipmq.gateway.http.Values;
import io.blipmq.wire.JsonWriter;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiPredicate;

/** Messages that are not visible yet: shown, made visible, cancelled. Stateless. */
final class DelayedRequests {
  private DelayedRequests() {}

  /** Those of a topic. */
  static void ofTopic(Exchange exchange) {
    String topic = exchange.request().path("topic");
    var ignored = exchange.services().broker().options(topic);
    list(exchange, topic);
  }

  static void all(Exchange exchange) {
    list(exchange, "");
  }

  /** By due time; a place in that order is a time and an id. */
  private static void list(Exchange exchange, String topic) {
    Query query = exchange.request().query();
    query.allow(List.of("key", "after", "limit"));
    Page page = Page.of(query);
    String key = query.text("key").orElse(null);
    if (key != null && !MessageJson.seesKeys(topic, exchange.access())) {
      // Otherwise a search would reveal the keys that the list hides.
      exchange.access().subscribe(topic.isEmpty() ? "#" : topic);
    }
    String[] after = page.after().split("-", 2);
    long time = after[0].isEmpty() ? -1 : Values.number("after", after[0], 0, Long.MAX_VALUE >> 1);
    long id = after.length < 2 ? -1 : Values.number("after", after[1], 0, Long.MAX_VALUE >> 1);
    DelayedMessages delayed = exchange.services().broker().operations().delayed();
    exchange.answerSlowly(() -> {
      List<DelayedMessages.Waiting> found = delayed.list(topic, key, time, id, page.limit() + 1);
      return Response.json(json -> {
        json.beginObject();
        page.write(
            json,
            "delayed",
            found,
            one -> one.dueMillis() + "-" + one.id(),
            one -> write(json, one, exchange.access()));
        json.endObject();
      });
    });
  }

  private static void write(JsonWriter json, DelayedMessages.Waiting one, Access access) {
    json.beginObject().name("id").value(one.id()).name("topic").value(one.topic());
    json.name("due").value(Instant.ofEpochMilli(one.dueMillis()).toString());
    MessageJson.writeListed(json, one.topic(), one.message(), access);
    json.endObject();
  }

  static void deliver(Exchange exchange) {
    change(
        exchange,
        "delayed.delivered",
        exchange.services().broker().operations().delayed()::release);
  }

  static void cancel(Exchange exchange) {
    change(
        exchange, "delayed.cancelled", exchange.services().broker().operations().delayed()::cancel);
  }

  private static void change(
      Exchange exchange, String action, BiPredicate<Long, MessageLog.AppendListener> change) {
    exchange.request().query().allow(List.of());
    long id = Values.number("id", exchange.request().path("id"), 0, Long.MAX_VALUE >> 1);
    Optional<DelayedMessages.Waiting> found =
        exchange.services().broker().operations().delayed().find(id);
    Runnable done = () -> exchange.answer(Response.empty(HttpResponseStatus.NO_CONTENT));
    if (found.isPresent() && change.test(id, exchange.whenStored(done))) {
      exchange.changed(action, Long.toString(id), detail(found.get()));
    } else {
      exchange.answer(
          Problem.of(
                  HttpResponseStatus.NOT_FOUND,
                  "there is no delayed message " + id + "; perhaps it has become visible")
              .response());
    }
  }

  /** Says in the audit which message it was; its id means nothing once it is gone. */
  private static Map<String, Object> detail(DelayedMessages.Waiting one) {
    Map<String, Object> detail = new HashMap<>();
    detail.put("topic", one.topic());
    detail.put("due", Instant.ofEpochMilli(one.dueMillis()));
    detail.put("bytes", one.message().size());
    one.message().key().ifPresent(key -> detail.put("message_key", key));
    return detail;
  }
}

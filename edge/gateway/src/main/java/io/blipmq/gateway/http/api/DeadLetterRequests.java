package io.blipmq.gateway.http.api;

import io.blipmq.api.BlipException;
import io.blipmq.core.Broker;
import io.blipmq.core.DeadLetterQueue;
import io.blipmq.gateway.http.Exchange;
import io.blipmq.gateway.http.Json;
import io.blipmq.gateway.http.Page;
import io.blipmq.gateway.http.Request;
import io.blipmq.gateway.http.Response;
import io.blipmq.gateway.http.Values;
import io.blipmq.wire.JsonWriter;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import tools.jackson.core.JsonParser;

/** Dead letters: summed up, resent, discarded. Stateless. */
final class DeadLetterRequests {
  private static final int MOST_LETTERS = 10_000;

  private DeadLetterRequests() {}

  static void list(Exchange exchange) {
    exchange.request().query().allow(List.of("after", "limit"));
    Page page = Page.of(exchange.request().query());
    Broker broker = exchange.services().broker();
    exchange.answerSlowly(() -> {
      List<DeadLetterQueue.Summary> found =
          broker.operations().deadLetters(page.after(), page.limit() + 1);
      return Response.json(json -> {
        json.beginObject();
        page.write(
            json, "dead_letters", found, DeadLetterQueue.Summary::letters, one -> write(json, one));
        json.endObject();
      });
    });
  }

  private static void write(JsonWriter json, DeadLetterQueue.Summary one) {
    json.beginObject().name("topic").value(one.topic()).name("group").value(one.group());
    json.name("letters").value(one.letters()).name("count").value(one.count());
    if (!one.oldest().isEmpty()) {
      json.name("oldest").value(one.oldest());
    }
    writeCounts(json, "reason", one.reasons());
    writeCounts(json, "cause", one.causes());
    json.endObject();
  }

  private static void writeCounts(JsonWriter json, String name, Map<String, Integer> counts) {
    json.name(name + "s").beginArray();
    counts.forEach((value, count) ->
        json.beginObject().name(name).value(value).name("count").value(count).endObject());
    json.endArray();
  }

  static void resend(Exchange exchange) {
    exchange.services().refuseIfGoingDown();
    deal(
        exchange,
        "dead_letters.resent",
        (letters, selection) ->
            letters.resend(
                exchange.request().path("topic"), exchange.request().path("group"), selection));
  }

  static void discard(Exchange exchange) {
    deal(exchange, "dead_letters.discarded", DeadLetterQueue::discard);
  }

  private interface Deal {
    long with(DeadLetterQueue letters, DeadLetterQueue.Selection selection);
  }

  private static void deal(Exchange exchange, String action, Deal deal) {
    Request request = exchange.request();
    request.query().allow(List.of(TopicRequests.DRY_RUN));
    boolean dryRun = request.query().flag(TopicRequests.DRY_RUN);
    DeadLetterQueue.Selection selection = selection(request.body());
    Broker broker = exchange.services().broker();
    exchange.answerSlowly(() -> {
      DeadLetterQueue letters =
          broker.operations().deadLetters(request.path("topic"), request.path("group"));
      long count = dryRun ? letters.count(selection) : deal.with(letters, selection);
      if (!dryRun && count > 0) {
        exchange.changed(
            action, request.path("topic"), Map.of("group", request.path("group"), "count", count));
      }
      return Response.json(json -> json.beginObject().name("count").value(count).endObject());
    });
  }

  private static DeadLetterQueue.Selection selection(byte[] body) {
    if (body.length == 0) {
      return DeadLetterQueue.Selection.ALL;
    }
    Wish wish = new Wish();
    Json.object("the body", body, 0, body.length, wish::member);
    if (wish.named && wish.offsets.isEmpty()) {
      throw new BlipException.InvalidRequest(
          "there are no letters; name some, or leave them out for all");
    }
    return new DeadLetterQueue.Selection(wish.offsets, wish.filter);
  }

  /** What a body asks for. One thread. */
  private static final class Wish {
    private final Set<Long> offsets = new HashSet<>();
    private boolean named;
    private String filter = "";

    boolean member(String name, JsonParser json) {
      switch (name) {
        case "letters" -> {
          named = true;
          Json.strings(name, json, MOST_LETTERS).forEach(letter -> offsets.add(offset(letter)));
        }
        case "filter" -> filter = Json.string(name, json);
        default -> {
          return false;
        }
      }
      return true;
    }

    /** Topics with dead letters have one partition. */
    private static long offset(String letter) {
      if (!letter.startsWith("0:")) {
        throw new BlipException.InvalidRequest(
            "letter \"" + letter + "\"; write partition and offset, as 0:17");
      }
      return Values.number("a letter's offset", letter.substring(2), 0, Long.MAX_VALUE >> 1);
    }
  }
}

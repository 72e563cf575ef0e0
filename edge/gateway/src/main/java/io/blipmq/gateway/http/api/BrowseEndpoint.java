package io.blipmq.gateway.http.api;

import io.blipmq.api.BlipException;
import io.blipmq.api.Message;
import io.blipmq.core.Broker;
import io.blipmq.core.MessageBrowser;
import io.blipmq.core.subscription.MessageFilter;
import io.blipmq.gateway.http.Exchange;
import io.blipmq.gateway.http.Query;
import io.blipmq.gateway.http.Response;
import io.blipmq.gateway.http.Values;
import io.blipmq.wire.JsonWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Pages through a topic's messages, in both directions, by partition and by text. A place in a
 * topic is an offset for each partition, with commas between, or a position such as {@code
 * time:2026-01-31T10:00:00Z}. Any thread.
 */
final class BrowseEndpoint {
  private static final String BEFORE = "before";
  private static final String AFTER = "after";
  private static final String PARTITION = "partition";
  private static final String TEXT = "text";
  private static final List<String> PARAMETERS =
      List.of(BEFORE, AFTER, PARTITION, TEXT, "filter", "max");
  private static final int MOST_PARTITIONS = 1 << 20;

  private BrowseEndpoint() {}

  /** Whether a request wants a page, and not what comes from a position on. */
  static boolean isMeant(Query query) {
    return query.text(BEFORE).isPresent() || query.text(AFTER).isPresent();
  }

  static void answer(Exchange exchange) {
    Query query = exchange.request().query();
    query.allow(PARAMETERS);
    if (query.text(BEFORE).isPresent() && query.text(AFTER).isPresent()) {
      throw new BlipException.InvalidRequest("before and after exclude each other; leave one out");
    }
    Optional<String> before = query.text(BEFORE);
    if (query.text(TEXT).isPresent() && !exchange.access().principal().payloads()) {
      throw new BlipException.NotPermitted(
          "this login sees no payloads (console.payloads), so it can't search them");
    }
    Predicate<Message> filter = MessageFilter.parse(query.text("filter").orElse(""));
    Predicate<Message> wanted =
        query.text(TEXT).<Predicate<Message>>map(TextSearch::new).map(filter::and).orElse(filter);
    int partition = (int) query.number(PARTITION, 0, MOST_PARTITIONS, -1);
    var choice = new MessageBrowser.Choice(partition, wanted, FetchParameters.max(query));
    String topic = exchange.request().path("topic");
    Broker broker = exchange.services().broker();
    exchange.answerSlowly(() -> {
      MessageBrowser browser = broker.operations().browse(topic, choice);
      MessageBrowser.Page page =
          before.isPresent()
              ? browser.before(place(browser, before.get()))
              : browser.after(place(browser, query.text(AFTER).orElse("")));
      return Response.json(
          json -> write(json, topic, page, exchange.access().principal().payloads()));
    });
  }

  private static List<Long> place(MessageBrowser browser, String text) {
    if (text.contains(":")) {
      return browser.place(Values.position(text));
    }
    List<Long> offsets = new ArrayList<>();
    for (String offset : text.isEmpty() ? new String[0] : text.split(",", -1)) {
      offsets.add(Values.number("an offset", offset, 0, Long.MAX_VALUE >> 1));
    }
    return offsets;
  }

  private static void write(
      JsonWriter json, String topic, MessageBrowser.Page page, boolean payloads) {
    json.beginObject().name("messages").beginArray();
    for (MessageBrowser.Found found : page.messages()) {
      Message message = found.message();
      var place = new MessageJson.Place(topic, found.partition(), found.offset(), 1, message.qos());
      MessageJson.write(json, place, null, message, payloads);
    }
    json.endArray().name("before").value(text(page.first()));
    json.name("after").value(text(page.next())).name("searched").value(page.searched()).endObject();
  }

  private static String text(List<Long> place) {
    return place.stream().map(String::valueOf).collect(Collectors.joining(","));
  }
}

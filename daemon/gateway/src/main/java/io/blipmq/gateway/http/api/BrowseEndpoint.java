package io.blipmq.gateway.http.api;

import io.blipmq.api.BlipException;
import io.blipmq.api.BrowseOptions;
import io.blipmq.api.Message;
import io.blipmq.api.MessagePage;
import io.blipmq.gateway.http.Exchange;
import io.blipmq.gateway.http.Query;
import io.blipmq.gateway.http.Response;
import io.blipmq.gateway.http.Values;
import io.blipmq.wire.JsonWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * Pages through a topic's messages in either direction, optionally by partition or text. A position
 * is a comma-separated offset for each partition, or a start position such as {@code
 * time:2026-01-31T10:00:00Z}. Any thread.
 */
final class BrowseEndpoint {
  private static final String BEFORE = "before";
  private static final String AFTER = "after";
  private static final String PARTITION = "partition";
  private static final String TEXT = "text";
  private static final List<String> PARAMETERS =
      List.of(BEFORE, AFTER, PARTITION, TEXT, "filter", "max");
  private static final int MAX_PARTITIONS = 1 << 20;

  private BrowseEndpoint() {}

  /** Returns whether a request asks for a page, rather than for the messages from a position on. */
  static boolean isMeant(Query query) {
    return query.text(BEFORE).isPresent() || query.text(AFTER).isPresent();
  }

  static void answer(Exchange exchange) {
    Query query = exchange.request().query();
    query.allow(PARAMETERS);
    if (query.text(BEFORE).isPresent() && query.text(AFTER).isPresent()) {
      throw new BlipException.InvalidRequest("before and after cannot be combined; omit one");
    }
    Optional<String> before = query.text(BEFORE);
    BrowseOptions options =
        at(before.or(() -> query.text(AFTER)).orElse(""), before.isPresent())
            .withFilter(query.text("filter").orElse(""))
            .withMax(FetchParameters.max(query));
    options = query.text(TEXT).map(options::withText).orElse(options);
    int partition = (int) query.number(PARTITION, 0, MAX_PARTITIONS, -1);
    BrowseOptions wanted = partition < 0 ? options : options.withPartition(partition);
    String topic = exchange.request().path("topic");
    Api.answer(
        exchange,
        admin -> {
          MessagePage page = admin.browse(topic, wanted);
          return Response.json(
              json -> write(json, topic, page, exchange.access().principal().payloads()));
        });
  }

  private static BrowseOptions at(String place, boolean backwards) {
    BrowseOptions all = BrowseOptions.oldest();
    if (place.contains(":")) {
      return backwards ? all.before(Values.position(place)) : all.after(Values.position(place));
    }
    List<Long> offsets = new ArrayList<>();
    for (String offset : place.isEmpty() ? new String[0] : place.split(",", -1)) {
      offsets.add(Values.number("an offset", offset, 0, Long.MAX_VALUE >> 1));
    }
    return backwards ? all.before(offsets) : all.after(offsets);
  }

  private static void write(JsonWriter json, String topic, MessagePage page, boolean payloads) {
    json.beginObject().name("messages").beginArray();
    for (MessagePage.Entry found : page.messages()) {
      Message message = found.message();
      String name = found.name().orElse(topic);
      var place = new MessageJson.Place(name, found.partition(), found.offset(), 1, message.qos());
      MessageJson.write(json, place, null, message, payloads);
    }
    json.endArray().name("before").value(text(page.before()));
    json.name("after")
        .value(text(page.after()))
        .name("searched")
        .value(page.searched())
        .endObject();
  }

  private static String text(List<Long> place) {
    return place.stream().map(String::valueOf).collect(Collectors.joining(","));
  }
}

package io.blipmq.gateway.http.api;

import io.blipmq.api.BlipException;
import io.blipmq.core.search.Lookup;
import io.blipmq.gateway.http.Json;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.UnaryOperator;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;

/** The body of a lookup request. Used by one thread. */
final class LookupRequest {
  private static final int MAX_ITEMS = 10_000;
  private static final int MAX_NAME_LENGTH = 64;
  private static final char SEPARATOR = '/';
  private static final Set<String> TEXT_MEMBERS =
      Set.of("ref", "topic", "id", "group", "key", "filter");

  /** The items by their name in the watch; see {@link #refs}. */
  final Map<String, Lookup> items = new LinkedHashMap<>();

  private final Set<Item> given = new LinkedHashSet<>();

  List<String> removed = List.of();

  /** Empty if the broker keeps nothing after the request. */
  String watch = "";

  /** Negative if the request has none. */
  long waitMillis = -1;

  private int count;

  private record Item(String ref, Lookup lookup) {}

  private LookupRequest() {}

  static LookupRequest parse(byte[] body, Duration maxWait) {
    LookupRequest request = new LookupRequest();
    Json.object(
        "the body",
        body,
        0,
        body.length,
        Json.skipNull((name, json) -> request.member(name, json, maxWait)));
    if (request.watch.length() > MAX_NAME_LENGTH) {
      throw new BlipException.InvalidRequest(
          "watch has %d characters; use at most %d"
              .formatted(request.watch.length(), MAX_NAME_LENGTH));
    }
    request.given.forEach(request::add);
    request.given.clear();
    return request;
  }

  /** A named watch knows its items by their refs. Otherwise, several items may share one. */
  private void add(Item item) {
    if (watch.isEmpty()) {
      // Starting with the ref lets the watch count its memory.
      items.put(item.ref() + SEPARATOR + items.size(), item.lookup());
    } else if (items.put(item.ref(), item.lookup()) != null) {
      throw new BlipException.InvalidRequest(
          "two different items have the ref \"%.64s\"; give each item of a watch its own"
              .formatted(item.ref()));
    }
  }

  /** Returns the ref of an item that the watch reports. */
  UnaryOperator<String> refs() {
    return watch.isEmpty() ? name -> name.substring(0, name.lastIndexOf(SEPARATOR)) : name -> name;
  }

  private boolean member(String name, JsonParser json, Duration maxWait) {
    switch (name) {
      case "items" -> Json.elements(name, json, MAX_ITEMS, () -> item(json));
      case "remove" -> removed = Json.strings(name, json, MAX_ITEMS);
      case "watch" -> watch = Json.string(name, json);
      case "wait_ms" -> waitMillis = Json.number(name, json, 0, maxWait.toMillis());
      default -> {
        return false;
      }
    }
    return true;
  }

  private void item(JsonParser json) {
    String index = Integer.toString(count++);
    String what = "item " + index;
    if (json.currentToken() != JsonToken.START_OBJECT) {
      throw new BlipException.InvalidRequest(what + " is not an object");
    }
    Map<String, String> texts = new HashMap<>();
    long[] from = {0};
    Json.members(
        what,
        json,
        Json.skipNull((name, value) -> {
          if (name.equals("after")) {
            from[0] =
                !Json.isHuge(value) && value.getString().equals("-1")
                    ? 0
                    : Json.number(name, value, 0, Long.MAX_VALUE >> 1) + 1;
          } else if (TEXT_MEMBERS.contains(name)) {
            texts.put(name, Json.string(name, value));
          } else {
            return false;
          }
          return true;
        }));
    given.add(new Item(texts.getOrDefault("ref", index), lookup(what, texts, from[0])));
  }

  private static Lookup lookup(String what, Map<String, String> texts, long from) {
    String topic = texts.get("topic");
    String id = texts.get("id");
    String key = texts.get("key");
    if (topic != null && id != null && key == null && from == 0 && !texts.containsKey("filter")) {
      return new Lookup.OfJob(topic, id, texts.getOrDefault("group", ""));
    }
    if (topic != null && key != null && id == null && !texts.containsKey("group")) {
      return new Lookup.OfKey(topic, key, texts.getOrDefault("filter", ""), from);
    }
    throw new BlipException.InvalidRequest(
        what
            + " needs a topic, and either an id (with an optional group) or a key (with an optional"
            + " filter and after)");
  }
}

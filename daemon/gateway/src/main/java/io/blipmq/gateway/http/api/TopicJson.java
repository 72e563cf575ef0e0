package io.blipmq.gateway.http.api;

import io.blipmq.api.BlipException;
import io.blipmq.api.OverflowPolicy;
import io.blipmq.api.Rates;
import io.blipmq.api.Retention;
import io.blipmq.api.SubscriptionStats;
import io.blipmq.api.TopicOptions;
import io.blipmq.api.TopicSettings;
import io.blipmq.api.TopicStats;
import io.blipmq.api.WhenFull;
import io.blipmq.core.Broker;
import io.blipmq.core.admin.TopicSummary;
import io.blipmq.core.delivery.DeadLetters;
import io.blipmq.gateway.http.Json;
import io.blipmq.wire.JsonWriter;
import io.blipmq.wire.StatsFields;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;

/** Converts topics, subscriptions and their statistics to and from JSON. Stateless. */
final class TopicJson {
  private static final long MOST = 1L << 53;

  /** A topic with this group is a Redis list. */
  private static final String LIST_GROUP = "redis";

  private TopicJson() {}

  /** Writes a topic with its options and settings. The broker's own topics have none to show. */
  static void write(JsonWriter json, Broker broker, TopicStats topic, TopicSettings settings) {
    TopicOptions options = topic.name().startsWith("$") ? null : topic.options();
    write(json, broker, new TopicSummary(topic, 0), options, settings);
  }

  /** Writes a topic without its options. */
  static void write(JsonWriter json, Broker broker, TopicSummary topic) {
    write(json, broker, topic, null, TopicSettings.unchanged());
  }

  private static void write(
      JsonWriter json,
      Broker broker,
      TopicSummary summary,
      @Nullable TopicOptions options,
      TopicSettings settings) {
    TopicStats topic = summary.stats();
    json.beginObject();
    json.name("topic").value(topic.name());
    json.fields(StatsFields.of(topic));
    List<SubscriptionStats> subscriptions = subscriptions(topic);
    json.name("subscriptions").value(subscriptions.size() + summary.idle());
    json.name("lag")
        .value(subscriptions.stream().mapToLong(SubscriptionStats::lag).max().orElse(0));
    subscriptions.stream()
        .filter(each -> each.name().equals(LIST_GROUP) && each.pattern().equals(topic.name()))
        .forEach(list -> json.name("list_length").value(list.lag() - list.inFlight()));
    write(json, topic.rates());
    json.name("stored_bytes").value(broker.summaries().storedBytes(topic.name()));
    if (options != null) {
      json.name("partition").beginArray();
      topic
          .partitions()
          .forEach(each -> json.beginObject().fields(StatsFields.of(each)).endObject());
      json.endArray().options(options);
    }
    settings.toMap().forEach((name, value) -> json.name(name).value(value));
    json.endObject();
  }

  /** Writes the rates with their fractions; the {@code …_per_second} members are whole numbers. */
  static void write(JsonWriter json, Rates rates) {
    json.name("publish_rate").value(rates.publishedPerSecond());
    json.name("delivery_rate").value(rates.deliveredPerSecond());
  }

  /** A topic's subscriptions, without the one that the broker uses to resend dead letters. */
  static List<SubscriptionStats> subscriptions(TopicStats topic) {
    return topic.subscriptions().stream()
        .filter(each -> !DeadLetters.isResending(topic.name(), each.name()))
        .toList();
  }

  /** Applies a request body to a topic's options; an empty body changes nothing. */
  static TopicOptions options(byte[] body, TopicOptions before) {
    if (body.length == 0) {
      return before;
    }
    Draft draft = new Draft(before);
    Json.object("the body", body, 0, body.length, draft::member);
    return draft.finish();
  }

  /** Parses the settings that a request body changes. */
  static TopicSettings settings(byte[] body) {
    Draft draft = new Draft(TopicOptions.defaults());
    if (body.length > 0) {
      Json.object("the body", body, 0, body.length, draft::member);
    }
    return TopicSettings.of(draft.settings);
  }

  private static <T extends Enum<T>> T choice(
      String name, JsonParser json, T[] all, Function<T, String> text) {
    String wanted = json.currentToken() == JsonToken.VALUE_STRING ? Json.string(name, json) : "";
    for (T one : all) {
      if (text.apply(one).equals(wanted)) {
        return one;
      }
    }
    throw new BlipException.InvalidRequest(
        name + " is not one of " + Stream.of(all).map(text).collect(Collectors.joining(", ")));
  }

  private static final class Draft {
    private final Map<String, String> settings = new HashMap<>();
    private TopicOptions options;
    private Optional<Retention> retention;
    private WhenFull whenFull;

    Draft(TopicOptions before) {
      options = before.withDefaultRetention();
      retention = before.retention();
      whenFull = before.whenFull();
    }

    /** Builds the options at the end, because related members may come in any order. */
    TopicOptions finish() {
      return new TopicOptions(
          options.partitions(),
          retention,
          whenFull,
          options.defaultTtl(),
          options.capacity(),
          options.overflow());
    }

    boolean member(String name, JsonParser json) {
      if (name.equals("retention")) {
        retention = retention(json);
        return true;
      }
      return Json.skipNull(this::option).read(name, json);
    }

    private boolean option(String name, JsonParser json) {
      switch (name) {
        case "partitions" ->
            options =
                options.withPartitions(
                    (int) Json.number(name, json, 1, TopicOptions.MAX_PARTITIONS));
        case "when_full" -> whenFull = choice(name, json, WhenFull.values(), WhenFull::text);
        case "capacity" ->
            options = options.withCapacity((int) Json.number(name, json, 0, Integer.MAX_VALUE));
        case "overflow" ->
            options =
                options.withOverflow(
                    choice(name, json, OverflowPolicy.values(), OverflowPolicy::text));
        case "default_ttl_ms" ->
            options = options.withDefaultTtl(Duration.ofMillis(Json.number(name, json, 0, MOST)));
        case TopicSettings.TIMESTAMPS -> settings.put(name, timestamps(json));
        default -> {
          return false;
        }
      }
      return true;
    }

    private static String timestamps(JsonParser json) {
      if (json.currentToken() != JsonToken.VALUE_STRING) {
        throw new BlipException.InvalidRequest("timestamps is not publisher or broker");
      }
      return Json.string(TopicSettings.TIMESTAMPS, json);
    }

    private static Optional<Retention> retention(JsonParser json) {
      if (json.currentToken() == JsonToken.VALUE_NULL) {
        return Optional.empty();
      }
      if (json.currentToken() != JsonToken.START_OBJECT) {
        throw new BlipException.InvalidRequest("retention is not an object");
      }
      RetentionDraft draft = new RetentionDraft();
      Json.members("retention", json, Json.skipNull(draft::member));
      return Optional.of(
          new Retention(draft.messages, draft.bytes, Duration.ofMillis(draft.ageMillis)));
    }
  }

  private static final class RetentionDraft {
    private long messages;
    private long bytes;
    private long ageMillis;

    boolean member(String name, JsonParser json) {
      switch (name) {
        case "messages" -> messages = Json.number(name, json, 0, MOST);
        case "bytes" -> bytes = Json.number("retention_bytes", json, 0, MOST);
        case "age_ms" -> ageMillis = Json.number(name, json, 0, MOST);
        default -> {
          return false;
        }
      }
      return true;
    }
  }
}

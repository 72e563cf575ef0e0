package io.blipmq.gateway.http.api;

import io.blipmq.api.BlipException;
import io.blipmq.api.GroupSettings;
import io.blipmq.api.StartPosition;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.SubscriptionStats;
import io.blipmq.api.TopicStats;
import io.blipmq.core.Broker;
import io.blipmq.core.Operations;
import io.blipmq.core.subscription.ConsumerState;
import io.blipmq.core.subscription.Subscription;
import io.blipmq.gateway.http.Exchange;
import io.blipmq.gateway.http.Json;
import io.blipmq.gateway.http.Page;
import io.blipmq.gateway.http.Request;
import io.blipmq.gateway.http.Response;
import io.blipmq.gateway.http.Values;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;

/** Subscriptions: shown, made, moved, deleted, and their dead letters sent back. Stateless. */
final class SubscriptionRequests {
  private static final int MOST_POSITIONS = 100_000;

  private SubscriptionRequests() {}

  static void list(Exchange exchange) {
    exchange.request().query().allow(List.of("after", "limit"));
    Page page = Page.of(exchange.request().query());
    String topic = exchange.request().path("topic");
    Broker broker = exchange.services().broker();
    exchange.answerSlowly(() -> {
      TopicStats stats = broker.admin().describe(topic);
      List<SubscriptionStats> found =
          TopicJson.subscriptions(stats).stream()
              .filter(each -> each.name().compareTo(page.after()) > 0)
              .toList();
      return Response.json(
          HttpResponseStatus.OK,
          Json.bytes(json -> {
            json.beginObject();
            page.write(
                json,
                "subscriptions",
                found,
                SubscriptionStats::name,
                new GroupJson(broker, json)::write);
            json.endObject();
          }));
    });
  }

  /** Shows the settings that are in force, to whoever may watch or read. */
  static void show(Exchange exchange) {
    String pattern = exchange.request().path("topic");
    String group = exchange.request().path("group");
    if (!exchange.access().principal().permissions().mayWatch()) {
      exchange.access().subscribe(pattern);
    }
    exchange.request().query().allow(List.of());
    GroupSettings settings = exchange.services().broker().admin().groupSettings(pattern, group);
    exchange.answer(
        Response.json(json -> {
          json.beginObject().name("pattern").value(pattern).name("group").value(group);
          GroupJson.writeSettings(json, settings);
          json.endObject();
        }));
  }

  /**
   * Makes a group where there is none, so that what is published from now on waits for it, and
   * changes the settings that the body has.
   */
  static void put(Exchange exchange) {
    Request request = exchange.request();
    request.query().allow(List.of());
    exchange.services().refuseIfGoingDown();
    Wish wish = new Wish();
    if (request.body().length > 0) {
      wish.readGroup(request.body());
    }
    GroupSettings changes = GroupSettings.of(wish.settings);
    String pattern = request.path("topic");
    String group = request.path("group");
    Broker broker = exchange.services().broker();
    Optional<GroupSettings> before =
        broker.operations().findGroup(pattern, group).map(Subscription::ownSettings);
    // A first consumer sets the filter, which a mere change of settings must leave alone.
    if (before.isEmpty() || wish.settings.isEmpty() || !wish.filter.isEmpty()) {
      SubscribeOptions options = SubscribeOptions.group(group).withFilter(wish.filter);
      ConsumerState consumer =
          broker.subscribe(
              pattern, wish.from == null ? options : options.from(wish.from), () -> {});
      try {
        broker.admin().alterGroup(pattern, group, changes);
        broker.afterRecorded(consumer, exchange.doneWhenRecorded());
      } finally {
        broker.unsubscribe(consumer);
      }
    } else {
      broker.admin().alterGroup(pattern, group, changes);
      broker.afterRecorded(pattern, group, exchange.doneWhenRecorded());
    }
    Map<String, ?> detail =
        wish.settings.isEmpty() ? Map.of() : Map.of("settings", changes.toMap().toString());
    if (before.isEmpty()) {
      changed(exchange, "group.created", detail);
    } else if (!before.get().with(changes).equals(before.get())) {
      changed(exchange, "group.altered", detail);
    }
  }

  /** Moves a group, for all its consumers; a dry run says what would happen, and where it goes. */
  static void seek(Exchange exchange) {
    Request request = exchange.request();
    request.query().allow(List.of(TopicRequests.DRY_RUN));
    Wish wish = new Wish();
    wish.readSeek(request.body());
    StartPosition from = wish.from;
    if ((from == null) == wish.positions.isEmpty()) {
      throw new BlipException.InvalidRequest(
          "send {\"from\":\"earliest\"} or another position, or the positions of a dry run");
    }
    String pattern = request.path("topic");
    String group = request.path("group");
    Operations operations = exchange.services().broker().operations();
    boolean dryRun = request.query().flag(TopicRequests.DRY_RUN);
    if (from == null) {
      if (dryRun) {
        throw new BlipException.InvalidRequest("a dry run finds positions; send it from");
      }
      operations.seek(pattern, group, wish.positions, exchange.doneWhenRecorded());
      changed(exchange, "group.moved", Map.of("positions", wish.positions));
    } else if (dryRun) {
      exchange.answerSlowly(() -> wouldSeek(operations.previewSeek(pattern, group, from)));
    } else {
      operations.seek(pattern, group, from, exchange.doneWhenRecorded());
      changed(exchange, "group.moved", Map.of("from", from.text()));
    }
  }

  private static Response wouldSeek(Operations.Seek seek) {
    return Response.json(json -> {
      json.beginObject().name("again").value(seek.again()).name("skipped").value(seek.skipped());
      json.name("from").beginArray();
      for (Optional<Instant> time : seek.from()) {
        time.ifPresentOrElse(at -> json.value(at.toString()), json::nothing);
      }
      json.endArray().name("positions").beginArray();
      seek.positions().forEach(json::value);
      json.endArray().endObject();
    });
  }

  private static void changed(Exchange exchange, String action, Map<String, ?> detail) {
    Map<String, Object> all = new HashMap<>(detail);
    all.put("group", exchange.request().path("group"));
    exchange.changed(action, exchange.request().path("topic"), all);
  }

  static void delete(Exchange exchange) {
    exchange.request().query().allow(List.of());
    Request request = exchange.request();
    String pattern = request.path("topic");
    String group = request.path("group");
    Broker broker = exchange.services().broker();
    broker.admin().deleteGroup(pattern, group);
    broker.afterRecorded(pattern, group, exchange.doneWhenRecorded());
    changed(exchange, "group.deleted", Map.of());
  }

  static void pause(Exchange exchange) {
    pause(exchange, true);
  }

  static void resume(Exchange exchange) {
    pause(exchange, false);
  }

  private static void pause(Exchange exchange, boolean pause) {
    exchange.request().query().allow(List.of());
    String pattern = exchange.request().path("topic");
    String group = exchange.request().path("group");
    Broker broker = exchange.services().broker();
    boolean was =
        broker.operations().findGroup(pattern, group).filter(Subscription::isPaused).isPresent();
    broker.operations().pause(pattern, group, pause);
    broker.afterRecorded(pattern, group, exchange.doneWhenRecorded());
    if (was != pause) {
      changed(exchange, pause ? "group.paused" : "group.resumed", Map.of());
    }
  }

  static void resend(Exchange exchange) {
    exchange.request().query().allow(List.of());
    exchange.services().refuseIfGoingDown();
    Broker broker = exchange.services().broker();
    exchange.answerSlowly(() -> {
      long resent =
          broker
              .admin()
              .resendDeadLetters(
                  exchange.request().path("topic"), exchange.request().path("group"));
      if (resent > 0) {
        changed(exchange, "dead_letters.resent", Map.of("count", resent));
      }
      return Response.json(
          HttpResponseStatus.OK,
          Json.bytes(json -> {
            json.beginObject();
            json.name("resent").value(resent);
            json.endObject();
          }));
    });
  }

  /** What a body asks for. One thread. */
  private static final class Wish {
    private @Nullable StartPosition from;
    private List<Long> positions = List.of();
    private String filter = "";

    /** As {@link GroupSettings#toMap} has them. */
    private final Map<String, String> settings = new HashMap<>();

    void readGroup(byte[] body) {
      Json.Member start = only("from", "filter");
      Json.object(
          "the body",
          body,
          0,
          body.length,
          (name, json) -> setting(name, json) || start.read(name, json));
    }

    void readSeek(byte[] body) {
      Json.object("the body", body, 0, body.length, only("from", "positions"));
    }

    private Json.Member only(String... names) {
      return Json.skipNull((name, json) -> List.of(names).contains(name) && member(name, json));
    }

    /** Reads a setting; null stands for the broker's default. */
    private boolean setting(String name, JsonParser json) {
      boolean known = GroupSettings.defaults().toMap().containsKey(name);
      if (known) {
        settings.put(
            name,
            json.currentToken() == JsonToken.VALUE_NULL
                ? ""
                : Long.toString(Json.number(name, json, 0, MessageJson.MOST_MILLIS)));
      }
      return known;
    }

    private boolean member(String name, JsonParser json) {
      switch (name) {
        case "from" -> from = Values.position(Json.string(name, json));
        case "positions" -> positions = Json.numbers(name, json, MOST_POSITIONS);
        case "filter" -> filter = Json.string(name, json);
        default -> {
          return false;
        }
      }
      return true;
    }
  }
}

package io.blipmq.gateway.http.api;

import static io.blipmq.gateway.http.Endpoint.managing;
import static io.blipmq.gateway.http.Endpoint.watching;
import static io.blipmq.gateway.http.Routes.Route.get;
import static io.blipmq.gateway.http.Routes.Route.with;
import static io.blipmq.gateway.http.Routes.Route.without;

import io.blipmq.api.BlipException;
import io.blipmq.api.GroupSettings;
import io.blipmq.api.SeekPlan;
import io.blipmq.api.StartPosition;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.SubscriptionStats;
import io.blipmq.api.TopicStats;
import io.blipmq.core.admin.Administration;
import io.blipmq.gateway.http.Exchange;
import io.blipmq.gateway.http.Json;
import io.blipmq.gateway.http.Page;
import io.blipmq.gateway.http.Problem;
import io.blipmq.gateway.http.Request;
import io.blipmq.gateway.http.Response;
import io.blipmq.gateway.http.Routes.Route;
import io.blipmq.gateway.http.Values;
import io.blipmq.wire.Arguments;
import io.blipmq.wire.Results;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;

/** The routes that show, create, move and delete groups, and resend dead letters. Stateless. */
final class SubscriptionRequests {
  private static final int MAX_POSITIONS = 100_000;

  private SubscriptionRequests() {}

  static List<Route> routes() {
    return List.of(
        get(Api.TOPIC + "/subscriptions", watching(SubscriptionRequests::list)),
        get(Api.GROUP, SubscriptionRequests::show),
        get(Api.GROUP + "/jobs", GroupJobRequests::list),
        get(Api.GROUP + "/attempts", watching(GroupJobRequests::attempts)),
        with(HttpMethod.PUT, Api.GROUP, Api.reading(SubscriptionRequests::put)),
        without(HttpMethod.DELETE, Api.GROUP, SubscriptionRequests::delete),
        with(HttpMethod.POST, Api.GROUP + "/seek", Api.reading(SubscriptionRequests::seek)),
        without(HttpMethod.POST, Api.GROUP + "/resend", managing(SubscriptionRequests::resend)));
  }

  private static void delete(Exchange exchange) {
    Removal removal = Removal.of(exchange.request().query());
    String pattern = exchange.request().path("topic");
    String group = exchange.request().path("group");
    Api.answer(
        exchange,
        admin ->
            removal.delete(
                () -> admin.scopeOfGroup(pattern, group),
                () -> Removal.Preview.of(admin.groupStats(pattern, group).lag()),
                () -> {
                  admin.deleteGroup(pattern, group);
                  return Response.empty(HttpResponseStatus.NO_CONTENT);
                }));
  }

  static void list(Exchange exchange) {
    exchange.request().query().allow(List.of("after", "limit"));
    Page page = Page.of(exchange.request().query());
    String topic = exchange.request().path("topic");
    Administration admin = Api.admin(exchange);
    exchange.answerSlowly(() -> {
      TopicStats stats = admin.describe(topic);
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
                new GroupJson(admin, json)::write);
            json.endObject();
          }));
    });
  }

  /** Shows the effective settings. Requires the permission to watch or read. */
  static void show(Exchange exchange) {
    String pattern = exchange.request().path("topic");
    String group = exchange.request().path("group");
    exchange.request().query().allow(List.of());
    GroupSettings settings;
    try {
      settings = Api.admin(exchange).groupSettings(pattern, group);
    } catch (BlipException.SubscriptionNotFound | BlipException.TopicNotFound missing) {
      // Clients ask this before they create a group, so it is no refusal for the log.
      Response answer = Problem.of(missing).response();
      exchange.answer(new Response(answer.status(), answer.headers(), answer.content()));
      return;
    }
    exchange.answer(
        Response.json(json -> {
          json.beginObject().name("pattern").value(pattern).name("group").value(group);
          Arguments.GROUP_SETTINGS.members(json, settings).endObject();
        }));
  }

  /**
   * Creates the group if it is missing, so that messages published from now on wait for it, and
   * applies the settings in the body.
   */
  static void put(Exchange exchange) {
    Request request = exchange.request();
    request.query().allow(List.of());
    exchange.services().refuseIfGoingDown();
    GroupBody body = new GroupBody();
    if (request.body().length > 0) {
      body.readGroup(request.body());
    }
    GroupSettings changes = body.changes();
    SubscribeOptions group = SubscribeOptions.group(request.path("group"));
    SubscribeOptions options = body.from == null ? group : group.from(body.from);
    Api.broker(exchange)
        .putGroup(
            request.path("topic"), options, body.filter, changes, exchange.doneWhenRecorded());
  }

  /** Moves a group for all its consumers. A dry run reports the target and the effect instead. */
  static void seek(Exchange exchange) {
    Request request = exchange.request();
    request.query().allow(List.of(TopicRequests.DRY_RUN));
    GroupBody body = new GroupBody();
    body.readSeek(request.body());
    StartPosition from = body.from;
    if ((from == null) == body.positions.isEmpty()) {
      throw new BlipException.InvalidRequest(
          "send {\"from\":\"earliest\"} or another position, or the positions of a dry run");
    }
    String pattern = request.path("topic");
    String group = request.path("group");
    boolean dryRun = request.query().flag(TopicRequests.DRY_RUN);
    if (from == null) {
      if (dryRun) {
        throw new BlipException.InvalidRequest("a dry run looks up positions; send from instead");
      }
      Api.change(exchange, admin -> admin.seek(pattern, group, body.positions));
    } else if (dryRun) {
      Api.answer(exchange, admin -> wouldSeek(admin.previewSeek(pattern, group, from)));
    } else {
      Api.change(exchange, admin -> admin.seek(pattern, group, from));
    }
  }

  private static Response wouldSeek(SeekPlan seek) {
    return Response.json(json -> Results.SEEK_PLAN.object(json, seek));
  }

  static void resend(Exchange exchange) {
    Request request = exchange.request();
    request.query().allow(List.of());
    exchange.services().refuseIfGoingDown();
    Api.answer(
        exchange,
        admin -> {
          long resent = admin.resendDeadLetters(request.path("topic"), request.path("group"));
          return Response.json(json -> json.beginObject().name("resent").value(resent).endObject());
        });
  }

  /** The parsed body of a request. Used by one thread. */
  private static final class GroupBody {
    private @Nullable StartPosition from;
    private List<Long> positions = List.of();
    private Optional<String> filter = Optional.empty();
    private GroupSettings preset = GroupSettings.unchanged();

    /** The settings, in the format of {@link GroupSettings#toMap}. */
    private final Map<String, String> settings = new HashMap<>();

    void readGroup(byte[] body) {
      Json.Member start = only("from", "filter", "preset");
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
        settings.put(name, json.currentToken() == JsonToken.VALUE_NULL ? "" : value(name, json));
      }
      return known;
    }

    private static String value(String name, JsonParser json) {
      if (!GroupSettings.isFlag(name)) {
        // GroupSettings checks an integer, so that the error has the setting's own range.
        long max = name.endsWith("_ms") ? MessageJson.MAX_MILLIS : Integer.MAX_VALUE;
        return json.currentToken() == JsonToken.VALUE_NUMBER_INT
            ? json.getString()
            : Long.toString(Json.number(name, json, 0, max));
      }
      if (!json.currentToken().isBoolean()) {
        throw new BlipException.InvalidRequest(name + " must be true, false or null");
      }
      return json.currentToken() == JsonToken.VALUE_TRUE ? "1" : "0";
    }

    /** Returns the settings of the body; those that it names override its preset. */
    GroupSettings changes() {
      preset.toMap().forEach(settings::putIfAbsent);
      return GroupSettings.of(settings);
    }

    private boolean member(String name, JsonParser json) {
      switch (name) {
        case "from" -> from = Values.position(Json.string(name, json));
        case "positions" -> positions = Json.numbers(name, json, MAX_POSITIONS);
        case "preset" -> preset = FetchParameters.preset(Json.string(name, json));
        case "filter" -> filter = Optional.of(Json.string(name, json));
        default -> {
          return false;
        }
      }
      return true;
    }
  }
}

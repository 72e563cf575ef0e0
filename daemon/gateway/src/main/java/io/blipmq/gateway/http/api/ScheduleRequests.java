package io.blipmq.gateway.http.api;

import static io.blipmq.gateway.http.Endpoint.managing;
import static io.blipmq.gateway.http.Endpoint.watching;
import static io.blipmq.gateway.http.Routes.Route.get;
import static io.blipmq.gateway.http.Routes.Route.with;
import static io.blipmq.gateway.http.Routes.Route.without;

import io.blipmq.api.BlipException;
import io.blipmq.api.Message;
import io.blipmq.api.Schedule;
import io.blipmq.api.ScheduleStatus;
import io.blipmq.api.Schedules;
import io.blipmq.gateway.http.Endpoint;
import io.blipmq.gateway.http.Exchange;
import io.blipmq.gateway.http.Json;
import io.blipmq.gateway.http.Page;
import io.blipmq.gateway.http.Problem;
import io.blipmq.gateway.http.Response;
import io.blipmq.gateway.http.Routes.Route;
import io.blipmq.wire.JsonWriter;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiPredicate;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JsonParser;

/** The routes for recurring jobs. Stateless. */
final class ScheduleRequests {
  private static final String ONE = Api.ROOT + "/schedules/{schedule}";

  private ScheduleRequests() {}

  static List<Route> routes() {
    return List.of(
        get(Api.ROOT + "/schedules", watching(ScheduleRequests::list)),
        get(ONE, watching(ScheduleRequests::show)),
        with(HttpMethod.PUT, ONE, managing(ScheduleRequests::declare)),
        without(HttpMethod.DELETE, ONE, change(Schedules::delete)),
        without(HttpMethod.POST, ONE + "/run", change(Schedules::runNow)),
        without(HttpMethod.POST, ONE + "/pause", change(Schedules::pause)),
        without(HttpMethod.POST, ONE + "/resume", change(Schedules::resume)));
  }

  static void list(Exchange exchange) {
    exchange.request().query().allow(List.of("after", "limit"));
    Page page = Page.of(exchange.request().query());
    Schedules schedules = Api.admin(exchange).schedules();
    exchange.answerSlowly(() -> {
      List<ScheduleStatus> found = new ArrayList<>(schedules.list(page.after(), page.limit()));
      // The engine's page may be short; one more entry tells whether there is a following one.
      int shown = found.size();
      if (shown > 0) {
        found.addAll(schedules.list(found.getLast().schedule().name(), 1));
      }
      return Response.json(json -> {
        new Page(page.after(), shown)
            .write(
                json.beginObject(),
                "schedules",
                found,
                one -> one.schedule().name(),
                one -> write(json, one));
        json.endObject();
      });
    });
  }

  static void show(Exchange exchange) {
    String name = name(exchange);
    exchange.answerSlowly(() -> shown(exchange, name));
  }

  static void declare(Exchange exchange) {
    String name = name(exchange);
    exchange.services().refuseIfGoingDown();
    int limit = exchange.services().broker().sizeLimit().maxBytes();
    Schedule schedule = read(name, exchange.request().body(), limit);
    Api.answer(
        exchange,
        admin -> {
          admin.schedules().declare(schedule);
          return shown(exchange, name);
        });
  }

  /** Returns the endpoint of an operation that returns false if the schedule does not exist. */
  private static Endpoint change(BiPredicate<Schedules, String> operation) {
    return managing(exchange -> {
      String name = name(exchange);
      Api.answer(
          exchange,
          admin ->
              operation.test(admin.schedules(), name)
                  ? Response.empty(HttpResponseStatus.NO_CONTENT)
                  : missing(name));
    });
  }

  private static String name(Exchange exchange) {
    exchange.request().query().allow(List.of());
    return exchange.request().path("schedule");
  }

  private static Response shown(Exchange exchange, String name) {
    return Api.admin(exchange)
        .schedules()
        .find(name)
        .map(status -> Response.json(json -> write(json, status)))
        .orElseGet(() -> missing(name));
  }

  private static Response missing(String name) {
    return Problem.of(HttpResponseStatus.NOT_FOUND, "there is no schedule " + name).response();
  }

  private static void write(JsonWriter json, ScheduleStatus status) {
    Schedule schedule = status.schedule();
    json.beginObject().name("name").value(schedule.name()).name("cron").value(schedule.cron());
    json.name("zone").value(schedule.zone().getId()).name("topic").value(schedule.topic());
    json.name("catch_up_ms").value(schedule.catchUp().toMillis());
    json.name("next_due").value(status.next().toString());
    status.last().ifPresent(last -> json.name("last_due").value(last.toString()));
    status.problem().ifPresent(problem -> json.name("problem").value(problem));
    schedule.warning().ifPresent(warning -> json.name("warning").value(warning));
    if (status.paused()) {
      json.name("paused").value(true);
    }
    if (!status.messageHidden()) {
      MessageJson.writeNew(json.name("message"), schedule.message());
    }
    json.endObject();
  }

  /** Reads the body of a declaration. */
  static Schedule read(String name, byte[] body, int maxMessageBytes) {
    Draft draft = new Draft(maxMessageBytes);
    Json.object("the body", body, 0, body.length, Json.skipNull(draft::member));
    if (draft.cron == null || draft.topic == null) {
      throw new BlipException.InvalidRequest(
          "a schedule needs cron and topic, for example {\"cron\":\"0 6 * *"
              + " *\",\"topic\":\"reports\"}");
    }
    return Schedule.of(name, draft.cron, draft.topic, draft.message)
        .withZone(draft.zone)
        .withCatchUp(draft.catchUp);
  }

  /** A schedule that is being parsed. Used by one thread. */
  private static final class Draft {
    private final int maxMessageBytes;
    private @Nullable String cron;
    private @Nullable String topic;
    private String zone = "UTC";
    private Duration catchUp = Schedule.DEFAULT_CATCH_UP;
    private Message message = Message.of("");

    Draft(int maxMessageBytes) {
      this.maxMessageBytes = maxMessageBytes;
    }

    boolean member(String name, JsonParser json) {
      switch (name) {
        case "cron" -> cron = Json.string(name, json);
        case "topic" -> topic = Json.string(name, json);
        case "zone" -> zone = Json.string(name, json);
        case "catch_up_ms" ->
            catchUp = Duration.ofMillis(Json.number(name, json, 0, MessageJson.MAX_MILLIS));
        case "message" -> message = MessageJson.read(name, json, maxMessageBytes);
        default -> {
          return false;
        }
      }
      return true;
    }
  }
}

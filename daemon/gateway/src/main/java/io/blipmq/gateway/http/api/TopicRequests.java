package io.blipmq.gateway.http.api;

import static io.blipmq.gateway.http.Endpoint.managing;
import static io.blipmq.gateway.http.Endpoint.watching;
import static io.blipmq.gateway.http.Routes.Route.get;
import static io.blipmq.gateway.http.Routes.Route.with;
import static io.blipmq.gateway.http.Routes.Route.without;

import io.blipmq.api.Admin;
import io.blipmq.api.BlipException;
import io.blipmq.api.Purge;
import io.blipmq.api.SubscriptionStats;
import io.blipmq.api.TopicOptions;
import io.blipmq.api.TopicSettings;
import io.blipmq.api.TopicStats;
import io.blipmq.api.internal.Patterns;
import io.blipmq.core.Broker;
import io.blipmq.core.admin.Administration;
import io.blipmq.core.admin.Takeover;
import io.blipmq.core.admin.TopicSummary;
import io.blipmq.gateway.http.Exchange;
import io.blipmq.gateway.http.Json;
import io.blipmq.gateway.http.Page;
import io.blipmq.gateway.http.Query;
import io.blipmq.gateway.http.Request;
import io.blipmq.gateway.http.Response;
import io.blipmq.gateway.http.Routes.Route;
import io.blipmq.wire.Results;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import tools.jackson.core.JsonParser;

/** The routes that create, change, delete and describe topics. Stateless. */
final class TopicRequests {
  /** The parameter that makes a request only report what it would do. */
  static final String DRY_RUN = "dry_run";

  private TopicRequests() {}

  static List<Route> routes() {
    return List.of(
        get(Api.ROOT + "/topics", watching(TopicRequests::list)),
        get(Api.TOPIC, watching(TopicRequests::describe)),
        with(HttpMethod.PUT, Api.TOPIC, managing(TopicRequests::create)),
        with(HttpMethod.PATCH, Api.TOPIC, managing(TopicRequests::alter)),
        with(HttpMethod.POST, Api.TOPIC + "/preview", managing(TopicRequests::preview)),
        without(HttpMethod.DELETE, Api.TOPIC, managing(TopicRequests::delete)),
        with(HttpMethod.POST, Api.TOPIC + "/purge", managing(TopicRequests::purge)));
  }

  static void list(Exchange exchange) {
    Query query = exchange.request().query();
    query.allow(List.of("contains", "search", "prefix", "after", "limit"));
    String prefix = query.text("prefix").orElse("");
    String text = query.text("contains").orElse("");
    Page page = Page.of(query);
    Predicate<String> wanted = TopicSearch.of(query).and(name -> name.contains(text));
    Broker broker = exchange.services().broker();
    exchange.answerSlowly(() -> {
      List<TopicSummary> topics =
          broker.summaries().page(prefix, wanted, page.after(), page.limit() + 1);
      return Response.json(
          HttpResponseStatus.OK,
          Json.bytes(json -> {
            json.beginObject();
            page.write(
                json,
                "topics",
                topics,
                TopicSummary::name,
                topic -> TopicJson.write(json, broker, topic));
            json.endObject();
          }));
    });
  }

  static void describe(Exchange exchange) {
    String name = name(exchange);
    Api.answer(exchange, admin -> shown(exchange, admin, name));
  }

  private static String name(Exchange exchange) {
    exchange.request().query().allow(List.of());
    return exchange.request().path("topic");
  }

  private static Response shown(Exchange exchange, Admin admin, String name) {
    TopicStats topic = admin.describe(name);
    TopicSettings settings =
        name.startsWith("$") ? TopicSettings.unchanged() : admin.topicSettings(name);
    Broker broker = exchange.services().broker();
    return Response.json(json -> TopicJson.write(json, broker, topic, settings));
  }

  private static void change(Admin admin, String name, TopicSettings changes) {
    if (!changes.isEmpty()) {
      admin.alterTopic(name, changes);
    }
  }

  static void create(Exchange exchange) {
    exchange.request().query().allow(List.of(DRY_RUN));
    boolean dryRun = exchange.request().query().flag(DRY_RUN);
    String name = exchange.request().path("topic");
    exchange.services().refuseIfGoingDown();
    TopicOptions options = TopicJson.options(exchange.request().body(), TopicOptions.defaults());
    TopicSettings changes = TopicJson.settings(exchange.request().body());
    Api.answer(
        exchange,
        admin -> {
          if (dryRun) {
            return wouldTakeOver(admin.previewCreate(name, options));
          }
          admin.create(name, options);
          change(admin, name, changes);
          return shown(exchange, admin, name);
        });
  }

  private static Response wouldTakeOver(Takeover topics) {
    return Response.json(json -> {
      json.beginObject().name("automatic").value(topics.automatic());
      topics.automaticNames().forEach(json.name("automatic_names").beginArray()::value);
      json.endArray().name("declared").value(topics.kept());
      topics.keptNames().forEach(json.name("declared_names").beginArray()::value);
      json.endArray().endObject();
    });
  }

  static void alter(Exchange exchange) {
    alter(exchange, Removal.bounded(exchange.request().query(), false));
  }

  /** The dry run of {@link #alter}. It is a POST, which every HTTP client can send. */
  static void preview(Exchange exchange) {
    alter(exchange, Removal.bounded(exchange.request().query(), true));
  }

  private static void alter(Exchange exchange, Removal removal) {
    String name = exchange.request().path("topic");
    exchange.services().refuseIfGoingDown();
    // A missing topic is reported before a wrong body.
    var ignored = exchange.services().broker().options(name);
    byte[] body = exchange.request().body();
    TopicSettings changes = TopicJson.settings(body);
    UnaryOperator<TopicOptions> options = before -> TopicJson.options(body, before);
    Api.answer(
        exchange,
        admin ->
            removal.run(
                () -> Removal.Preview.of(admin.previewChange(name, options)),
                () -> {
                  admin.change(name, options);
                  change(admin, name, changes);
                  return shown(exchange, admin, name);
                }));
  }

  static void delete(Exchange exchange) {
    Removal removal = Removal.of(exchange.request().query());
    String name = exchange.request().path("topic");
    Api.answer(
        exchange,
        admin ->
            removal.delete(
                () -> admin.scopeOfTopic(name),
                () -> wouldDelete(admin, name),
                () -> {
                  admin.delete(name, removal.expected());
                  return Response.empty(HttpResponseStatus.NO_CONTENT);
                }));
  }

  private static Removal.Preview wouldDelete(Administration admin, String name) {
    TopicStats topic = admin.describe(name);
    Purge all = admin.previewPurge(name);
    // A pattern topic leaves its groups behind, and can have any number of values.
    boolean isPattern = Patterns.hasWildcard(name);
    long retained = isPattern ? admin.scopeOfTopic(name).retained() : 0;
    List<String> groups =
        TopicJson.subscriptions(topic).stream()
            .filter(_ -> !isPattern)
            .filter(each -> each.pattern().equals(name) && !each.name().startsWith("#"))
            .map(SubscriptionStats::name)
            .toList();
    return new Removal.Preview(
        all.messages() + topic.delayed() + retained,
        json -> {
          json.name("messages").value(all.messages()).name("bytes").value(all.bytes());
          Page.writeBounded(json, "groups", groups, json::value);
          json.name("delayed").value(topic.delayed());
          if (isPattern) {
            json.name("retained").value(retained);
          }
        });
  }

  /**
   * Removes messages for all subscribers. A dry run returns offsets and the topic's id, which can
   * limit the real call to the same messages.
   */
  static void purge(Exchange exchange) {
    Request request = exchange.request();
    request.query().allow(List.of(DRY_RUN));
    String name = request.path("topic");
    PurgeBody body = new PurgeBody();
    if (request.body().length > 0) {
      Json.object("the body", request.body(), 0, request.body().length, body::member);
    }
    boolean dryRun = request.query().flag(DRY_RUN);
    Api.answer(
        exchange,
        admin -> {
          long id = admin.topicId(name);
          if (body.topicId >= 0 && body.topicId != id) {
            throw new BlipException.Conflict(
                "topic %s was deleted and created again after the preview; nothing was purged"
                    .formatted(name));
          }
          return purged(
              dryRun ? admin.previewPurge(name, body.upTo) : admin.purge(name, body.upTo), id);
        });
  }

  private static Response purged(Purge purge, long topicId) {
    return Response.json(json -> {
      Results.PURGE.members(json.beginObject(), purge);
      json.name("topic_id").value(topicId).endObject();
    });
  }

  /** The parsed body of a purge. Used by one thread at a time. */
  private static final class PurgeBody {
    private final List<Long> upTo = new ArrayList<>();
    private long topicId = -1;

    boolean member(String name, JsonParser json) {
      if (name.equals("topic_id")) {
        topicId = Json.number(name, json, 0, Long.MAX_VALUE >> 1);
        return true;
      }
      return name.equals("up_to")
          && upTo.addAll(Json.numbers(name, json, TopicOptions.MAX_PARTITIONS));
    }
  }
}

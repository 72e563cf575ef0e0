package io.blipmq.gateway.http.api;

import io.blipmq.api.SubscriptionStats;
import io.blipmq.api.TopicOptions;
import io.blipmq.api.TopicStats;
import io.blipmq.core.Broker;
import io.blipmq.core.Operations;
import io.blipmq.gateway.http.Exchange;
import io.blipmq.gateway.http.Json;
import io.blipmq.gateway.http.Page;
import io.blipmq.gateway.http.Query;
import io.blipmq.gateway.http.Request;
import io.blipmq.gateway.http.Response;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** Topics: made, changed, deleted, shown. Stateless. */
final class TopicRequests {
  /** The parameter that has a request only say what it would do. */
  static final String DRY_RUN = "dry_run";

  private TopicRequests() {}

  static void list(Exchange exchange) {
    Query query = exchange.request().query();
    query.allow(List.of("prefix", "after", "limit"));
    String prefix = query.text("prefix").orElse("");
    Page page = Page.of(query);
    Broker broker = exchange.services().broker();
    exchange.answerSlowly(() -> {
      List<TopicStats> topics = broker.topics(prefix, page.after(), page.limit() + 1);
      return Response.json(
          HttpResponseStatus.OK,
          Json.bytes(json -> {
            json.beginObject();
            page.write(
                json,
                "topics",
                topics,
                TopicStats::name,
                topic -> TopicJson.write(json, topic, null));
            json.endObject();
          }));
    });
  }

  static void describe(Exchange exchange) {
    exchange.request().query().allow(List.of());
    show(exchange);
  }

  private static void show(Exchange exchange) {
    Broker broker = exchange.services().broker();
    String name = exchange.request().path("topic");
    exchange.answerSlowly(() -> {
      TopicStats topic = broker.admin().describe(name);
      // The broker's own have none to show.
      TopicOptions options = name.startsWith("$") ? null : broker.options(name);
      return Response.json(
          HttpResponseStatus.OK, Json.bytes(json -> TopicJson.write(json, topic, options)));
    });
  }

  static void create(Exchange exchange) {
    exchange.request().query().allow(List.of());
    exchange.services().refuseIfGoingDown();
    String name = exchange.request().path("topic");
    Broker broker = exchange.services().broker();
    boolean there = broker.hasTopic(name);
    broker
        .admin()
        .create(name, TopicJson.options(exchange.request().body(), TopicOptions.defaults()));
    broker.afterRecorded(name, exchange.whenRecorded(() -> show(exchange)));
    if (!there) {
      exchange.changed("topic.created", name);
    }
  }

  static void alter(Exchange exchange) {
    exchange.request().query().allow(List.of());
    exchange.services().refuseIfGoingDown();
    String name = exchange.request().path("topic");
    Broker broker = exchange.services().broker();
    TopicOptions before = broker.options(name);
    broker.admin().alter(name, TopicJson.options(exchange.request().body(), before));
    broker.afterRecorded(name, exchange.whenRecorded(() -> show(exchange)));
    if (!broker.options(name).equals(before)) {
      exchange.changed("topic.altered", name);
    }
  }

  static void delete(Exchange exchange) {
    exchange.request().query().allow(List.of(DRY_RUN));
    String name = exchange.request().path("topic");
    Broker broker = exchange.services().broker();
    if (exchange.request().query().flag(DRY_RUN)) {
      exchange.answerSlowly(() -> wouldDelete(broker, name));
      return;
    }
    broker.admin().delete(name);
    broker.afterRecorded(name, exchange.doneWhenRecorded());
    exchange.changed("topic.deleted", name);
  }

  private static Response wouldDelete(Broker broker, String name) {
    TopicStats topic = broker.admin().describe(name);
    Operations.Purge all = broker.operations().previewPurge(name, List.of());
    return Response.json(json -> {
      json.beginObject().name("messages").value(all.messages()).name("bytes").value(all.bytes());
      List<String> groups =
          TopicJson.subscriptions(topic).stream()
              .filter(each -> each.pattern().equals(name) && !each.name().startsWith("#"))
              .map(SubscriptionStats::name)
              .toList();
      Page.writeBounded(json, "groups", groups, json::value);
      json.name("delayed").value(topic.delayed()).endObject();
    });
  }

  /** Takes messages away from everybody; a dry run says which, and the call itself no others. */
  static void purge(Exchange exchange) {
    Request request = exchange.request();
    request.query().allow(List.of(DRY_RUN));
    String name = request.path("topic");
    List<Long> upTo = new ArrayList<>();
    if (request.body().length > 0) {
      Json.object(
          "the body",
          request.body(),
          0,
          request.body().length,
          (member, json) ->
              member.equals("up_to")
                  && upTo.addAll(Json.numbers(member, json, TopicOptions.MAX_PARTITIONS)));
    }
    Broker broker = exchange.services().broker();
    if (request.query().flag(DRY_RUN)) {
      exchange.answer(purged(broker.operations().previewPurge(name, upTo)));
      return;
    }
    Operations.Purge purge = broker.operations().purge(name, upTo);
    broker.afterRecorded(name, exchange.whenRecorded(() -> exchange.answer(purged(purge))));
    if (purge.messages() > 0) {
      exchange.changed("topic.purged", name, Map.of("messages", purge.messages()));
    }
  }

  private static Response purged(Operations.Purge purge) {
    return Response.json(json -> {
      json.beginObject().name("messages").value(purge.messages());
      json.name("bytes").value(purge.bytes()).name("up_to").beginArray();
      purge.upTo().forEach(json::value);
      json.endArray().endObject();
    });
  }
}

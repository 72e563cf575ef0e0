package io.blipmq.gateway.http.api;

import io.blipmq.core.explain.Explainer;
import io.blipmq.core.explain.Report;
import io.blipmq.gateway.http.Exchange;
import io.blipmq.gateway.http.Json;
import io.blipmq.gateway.http.Query;
import io.blipmq.gateway.http.Response;
import io.blipmq.gateway.http.Values;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/**
 * Says what is wrong with the broker and what to do about it, or explains a topic, a group, a
 * message or the use of memory. Stateless.
 */
final class ExplainEndpoint {
  private ExplainEndpoint() {}

  static void handle(Exchange exchange) {
    Function<Explainer, Report> question = question(exchange);
    Explainer explainer = exchange.services().broker().explainer();
    exchange.answerSlowly(() ->
        Response.json(
            HttpResponseStatus.OK,
            Json.bytes(json -> FindingJson.write(json, question.apply(explainer)))));
  }

  private static Function<Explainer, Report> question(Exchange exchange) {
    Query query = exchange.request().query();
    Optional<String> topic = query.text("topic");
    Optional<String> group = query.text("group");
    if (query.text("memory").filter("true"::equals).isPresent()) {
      query.allow(List.of("memory"));
      return Explainer::memory;
    }
    Optional<String> segment = query.text("segment");
    if (segment.isPresent()) {
      query.allow(List.of("segment"));
      return explain -> explain.segment(segment.get());
    }
    if (topic.isEmpty()) {
      query.allow(List.of());
      return Explainer::broker;
    }
    String name = topic.get();
    Optional<String> offset = query.text("offset");
    if (offset.isEmpty()) {
      query.allow(List.of("topic", "group"));
      return group
          .<Function<Explainer, Report>>map(one -> explain -> explain.group(name, one))
          .orElse(explain -> explain.topic(name));
    }
    query.allow(List.of("topic", "group", "partition", "offset"));
    long at = Values.number("offset", offset.get(), 0, Long.MAX_VALUE);
    int partition = (int) query.number("partition", 0, Integer.MAX_VALUE, 0);
    boolean showsKeys = Api.admin(exchange).seesKeys(name);
    return explain -> explain.message(name, partition, at, group, showsKeys);
  }
}

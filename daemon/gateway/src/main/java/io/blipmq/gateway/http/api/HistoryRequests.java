package io.blipmq.gateway.http.api;

import io.blipmq.core.ActivityHistory;
import io.blipmq.core.ActivityHistory.Step;
import io.blipmq.gateway.http.Exchange;
import io.blipmq.gateway.http.Json;
import io.blipmq.gateway.http.Response;
import io.blipmq.wire.JsonWriter;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.util.List;
import java.util.Optional;
import java.util.function.BiConsumer;

/** Returns the broker's activity in the last hour, as columns for a chart. Stateless. */
final class HistoryRequests {
  private HistoryRequests() {}

  static void show(Exchange exchange) {
    exchange.request().query().allow(List.of());
    List<Optional<Step>> steps = exchange.services().broker().history().steps();
    exchange.answer(Response.json(HttpResponseStatus.OK, Json.bytes(json -> write(json, steps))));
  }

  private static void write(JsonWriter json, List<Optional<Step>> steps) {
    json.beginObject().name("step_ms").value(ActivityHistory.STEP.toMillis());
    // The first step is never a gap, so it gives the start time.
    steps.stream()
        .findFirst()
        .flatMap(first -> first)
        .ifPresent(first -> json.name("start").value(first.start().toString()));
    column(json, "published", steps, (out, step) -> out.value(step.published()));
    column(json, "delivered", steps, (out, step) -> out.value(step.delivered()));
    column(json, "dropped", steps, (out, step) -> out.value(step.dropped()));
    column(json, "lag", steps, (out, step) -> out.value(step.lag()));
    column(json, "memory_bytes", steps, (out, step) -> out.value(step.memoryBytes()));
    json.endObject();
  }

  private static void column(
      JsonWriter json,
      String name,
      List<Optional<Step>> steps,
      BiConsumer<JsonWriter, Step> value) {
    json.name(name).beginArray();
    steps.forEach(step -> step.ifPresentOrElse(known -> value.accept(json, known), json::nothing));
    json.endArray();
  }
}

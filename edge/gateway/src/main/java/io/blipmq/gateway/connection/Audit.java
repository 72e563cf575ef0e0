package io.blipmq.gateway.connection;

import io.blipmq.api.BlipException;
import io.blipmq.api.Durability;
import io.blipmq.api.ErrorCode;
import io.blipmq.api.Message;
import io.blipmq.api.spi.Logger;
import io.blipmq.core.Broker;
import io.blipmq.core.topic.Publication;
import io.blipmq.core.topic.PublishListener;
import io.blipmq.wire.JsonWriter;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Supplier;

/**
 * Records who changed what, as a log event and as a message on {@value #TOPIC}. That topic keeps
 * its history like any other. Any thread; never blocks.
 */
public record Audit(Supplier<Broker> broker) {
  public static final String TOPIC = "$SYS/audit";

  private static final Logger LOG = Logger.of(Audit.class);

  /** Records a change that has no details. */
  public void changed(ClientConnection by, String action, String target) {
    changed(by, action, target, Map.of());
  }

  /**
   * Records a change that has taken effect. Call it once the journal has the change, and not for a
   * request that changed nothing.
   *
   * @param by the connection that requested it
   * @param action the kind of change, such as {@code topic.deleted}
   * @param target the name of the changed object
   * @param detail numbers, booleans and texts; never an API key or a payload
   */
  public void changed(ClientConnection by, String action, String target, Map<String, ?> detail) {
    note(by, action, target, detail, Map.of("outcome", "done"));
  }

  /**
   * Records a change that the journal refused. If it refuses this event too, only the log has it.
   */
  public void failed(
      ClientConnection by, String action, String target, Map<String, ?> detail, BlipException why) {
    note(
        by,
        action,
        target,
        detail,
        new TreeMap<>(Map.of("outcome", "failed", "reason", String.valueOf(why.getMessage()))));
  }

  private void note(
      ClientConnection by,
      String action,
      String target,
      Map<String, ?> detail,
      Map<String, String> outcome) {
    Map<String, Object> sorted = new TreeMap<>(detail);
    Map<String, Object> pairs = new LinkedHashMap<>();
    pairs.put("principal", by.principal().name());
    pairs.put("peer", by.address());
    pairs.put("action", action);
    pairs.put("target", target);
    pairs.putAll(sorted);
    pairs.putAll(outcome);
    LOG.infoPairs("event=audit", pairs);
    JsonWriter json = new JsonWriter().beginObject();
    json.name("at").value(Instant.now().truncatedTo(ChronoUnit.MILLIS).toString());
    json.name("principal").value(by.principal().name()).name("peer").value(by.address());
    json.name("action").value(action).name("target").value(target).name("detail").beginObject();
    sorted.forEach((name, value) -> write(json.name(name), value));
    json.endObject();
    outcome.forEach((name, value) -> json.name(name).value(value));
    publish(Message.of(json.endObject().toString()));
  }

  private static void write(JsonWriter json, Object value) {
    switch (value) {
      case Number number -> json.value(number.longValue());
      case Boolean truth -> json.value(truth.booleanValue());
      default -> json.value(value.toString());
    }
  }

  private void publish(Message event) {
    try {
      broker.get().ownTopic(TOPIC).publish(Publication.of(List.of(event)), new Published());
    } catch (BlipException e) {
      notPublished(String.valueOf(e.getMessage()));
    }
  }

  private static void notPublished(String reason) {
    LOG.warn(
        "event=audit_not_published reason=\"{}\" the event is recorded only in this log", reason);
  }

  private static final class Published implements PublishListener {
    @Override
    public void confirmed(int partition, long firstOffset, int count, Durability durability) {}

    @Override
    public void refused(ErrorCode code, String message) {
      notPublished(message);
    }
  }
}

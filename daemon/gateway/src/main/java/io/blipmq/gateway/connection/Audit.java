package io.blipmq.gateway.connection;

import io.blipmq.api.BlipException;
import io.blipmq.api.Durability;
import io.blipmq.api.ErrorCode;
import io.blipmq.api.Message;
import io.blipmq.api.spi.Logger;
import io.blipmq.core.Broker;
import io.blipmq.core.admin.AuditEvent;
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
import org.jspecify.annotations.Nullable;

/**
 * Records who changed what, as a log event and as a message on {@value #TOPIC}. That topic keeps
 * its history like any other. Any thread; never blocks.
 */
public record Audit(Supplier<Broker> broker) {
  public static final String TOPIC = "$SYS/audit";

  private static final Logger LOG = Logger.of(Audit.class);

  /**
   * Records a change, once the journal has answered. If the journal refuses this event too, only
   * the log has it.
   *
   * @param by the connection that requested the change
   * @param event its details are numbers, booleans and texts; never an API key or a payload
   * @param failure why the journal has refused the change; null if it has stored it
   */
  void record(ClientConnection by, AuditEvent event, @Nullable BlipException failure) {
    String action = event.action();
    String target = event.target();
    Map<String, String> outcome = new TreeMap<>();
    outcome.put("outcome", failure == null ? "done" : "failed");
    if (failure != null) {
      outcome.put("reason", String.valueOf(failure.getMessage()));
    }
    Map<String, Object> sorted = new TreeMap<>(event.detail());
    Map<String, Object> pairs = new LinkedHashMap<>();
    pairs.put("principal", by.principal().name());
    pairs.put("peer", by.address());
    pairs.putAll(event.logFields());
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
      broker
          .get()
          .protocolState()
          .systemTopic(TOPIC)
          .publish(Publication.of(List.of(event)), new Published());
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

package io.blipmq.gateway.connection;

import io.blipmq.api.ConnectionInfo;
import io.blipmq.api.Message;
import io.blipmq.core.delivery.MessageFilter;
import io.blipmq.core.registry.PresenceFeed;
import io.blipmq.wire.JsonWriter;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Writes the events of the {@link PresenceFeed}: JSON, with headers for filters. Any thread. */
public final class Presence {
  /** All events have one key, so that a group keeps their order through retries. */
  private static final String KEY = "presence";

  private final Supplier<List<ClientConnection>> connections;
  private volatile @Nullable PresenceFeed feed;

  Presence(Supplier<List<ClientConnection>> connections) {
    this.connections = connections;
  }

  /** Reports to a broker's feed from now on. */
  public void open(PresenceFeed target) {
    feed = target;
    target.open(this::snapshot);
  }

  /**
   * Reports a change that a snapshot can already see.
   *
   * @param who called at once, but only if the topic is read
   * @param reason empty for none
   */
  void report(String event, Supplier<ConnectionInfo> who, String reason) {
    PresenceFeed target = feed;
    if (target != null && target.isRecording()) {
      ConnectionInfo connection = who.get();
      Instant at = Instant.now();
      target.add(() -> message(event, at, connection, reason));
    }
  }

  private Stream<Message> snapshot(String reason) {
    Instant at = Instant.now();
    List<ConnectionInfo> present =
        connections.get().stream().flatMap(one -> one.present().stream()).toList();
    return Stream.concat(
        Stream.concat(
            Stream.of(message("reset", at, null, reason)),
            present.stream().map(one -> message("present", at, one, ""))),
        Stream.of(message("synced", at, null, "")));
  }

  private static Message message(
      String event, Instant at, @Nullable ConnectionInfo who, String reason) {
    var draft = new Draft();
    draft.field("event", event);
    draft.json.name("at").value(text(at));
    if (who == null) {
      draft.headers.put(MessageFilter.UNFILTERED, "true");
    } else {
      draft.json.name("connection").value(who.id());
      draft.field("protocol", who.protocol());
      draft.field("client", who.client());
      draft.field("principal", who.principal());
      draft.field("peer", who.peer());
      draft.json.name("since").value(text(who.since()));
    }
    if (!reason.isEmpty()) {
      draft.field("reason", reason);
    }
    return draft.build();
  }

  private static String text(Instant time) {
    return time.truncatedTo(ChronoUnit.MILLIS).toString();
  }

  private static final class Draft {
    final JsonWriter json = new JsonWriter().beginObject();
    final Map<String, String> headers = new LinkedHashMap<>();

    void field(String name, String value) {
      json.name(name).value(value);
      headers.put(name, value);
    }

    Message build() {
      Message.Builder message = Message.builder(json.endObject().toString()).key(KEY);
      headers.forEach(message::header);
      return message.build();
    }
  }
}

package io.blipmq.gateway.http.api;

import io.blipmq.api.BlipException;
import io.blipmq.core.access.Receipt;
import io.blipmq.core.access.Receipts;
import io.blipmq.core.delivery.Disposition;
import io.blipmq.gateway.connection.Mailbox;
import io.blipmq.gateway.http.Endpoint;
import io.blipmq.gateway.http.Exchange;
import io.blipmq.gateway.http.Json;
import io.blipmq.gateway.http.Response;
import io.blipmq.wire.JsonWriter;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;

/**
 * Acknowledges deliveries, gives them back or extends their deadline, by their receipts. Answers
 * once the journal has stored the changes, and lists the unknown and the late receipts.
 */
record SettleEndpoint(Receipts issued, Verb verb) implements Endpoint {
  private static final int MAX_RECEIPTS = 10_000;
  private static final long BACKOFF = -1;

  /** What is done to the deliveries. */
  enum Verb {
    ACK,
    NACK,
    EXTEND
  }

  @Override
  public void handle(Exchange exchange) {
    exchange.request().query().allow(List.of());
    Order order = read(exchange.request().body(), verb);
    String pattern = exchange.request().path("topic");
    var ignored =
        Api.broker(exchange)
            .settle(issued, pattern, order.receipts, order.disposition())
            .whenComplete(
                (outcome, failure) -> exchange.post(new Answer(exchange, order, outcome, failure)));
  }

  static Order read(byte[] body, Verb verb) {
    Order order = new Order(verb);
    Json.object("the body", body, 0, body.length, Json.skipNull(order::member));
    order.check();
    return order;
  }

  /** The parsed body of a request. Used by one thread. */
  static final class Order {
    private final Verb verb;
    private final List<Receipt> receipts = new ArrayList<>();
    private long delayMillis = BACKOFF;
    private boolean deadLetter;
    private boolean release;
    private boolean postpone;
    private String reason = "";

    /** Null for the group's ack deadline. */
    private @Nullable Duration extension;

    private Order(Verb verb) {
      this.verb = verb;
    }

    boolean member(String name, JsonParser json) {
      switch (name) {
        case "receipts" ->
            Json.strings(name, json, MAX_RECEIPTS).stream()
                .map(Receipt::parse)
                .forEach(receipts::add);
        case "delay_ms" -> {
          delayMillis = Json.number(name, json, 0, MessageJson.MAX_MILLIS);
          return verb == Verb.NACK;
        }
        case "dead_letter" -> {
          deadLetter = json.currentToken() == JsonToken.VALUE_TRUE;
          return verb == Verb.NACK && (deadLetter || json.currentToken() == JsonToken.VALUE_FALSE);
        }
        case "release" -> {
          release = json.currentToken() == JsonToken.VALUE_TRUE;
          return verb == Verb.NACK && json.currentToken().isBoolean();
        }
        case "postpone" -> {
          postpone = json.currentToken() == JsonToken.VALUE_TRUE;
          return verb == Verb.NACK && json.currentToken().isBoolean();
        }
        case "reason" -> {
          reason = Json.stringOrStart(name, json);
          return verb == Verb.NACK;
        }
        case "ack_deadline_ms" -> {
          extension =
              Duration.ofMillis(
                  Json.number(name, json, 1, FetchParameters.MAX_ACK_DEADLINE_MILLIS));
          return verb == Verb.EXTEND;
        }
        default -> {
          return false;
        }
      }
      return true;
    }

    void check() {
      if (receipts.isEmpty()) {
        throw new BlipException.InvalidRequest(
            "there are no receipts; send {\"receipts\":[\"…\"]} with the receipts of the"
                + " messages");
      }
      if (postpone && delayMillis == BACKOFF) {
        throw new BlipException.InvalidRequest("postpone requires delay_ms; use 0 or more");
      }
      if (release && (deadLetter || delayMillis != BACKOFF)) {
        throw new BlipException.InvalidRequest(
            "release cannot be used with delay_ms or dead_letter; omit one of them");
      }
      if (deadLetter && delayMillis != BACKOFF) {
        throw new BlipException.InvalidRequest(
            "delay_ms cannot be used for a dead letter; omit one of the two");
      }
    }

    Disposition disposition() {
      if (postpone) {
        return new Disposition.Postpone(delayMillis);
      }
      if (release) {
        return Disposition.RELEASE;
      }
      return switch (verb) {
        case ACK -> Disposition.ACCEPT;
        case NACK ->
            deadLetter
                ? new Disposition.Reject(reason)
                : new Disposition.Retry(delayMillis, reason);
        case EXTEND -> new Disposition.Extend(Optional.ofNullable(extension));
      };
    }
  }

  /** Carries the engine's result to the event loop. */
  private static final class Answer extends Mailbox.Letter {
    private final Exchange exchange;
    private final Order order;
    private final Receipts.@Nullable Result outcome;
    private final @Nullable Throwable failure;

    Answer(
        Exchange exchange,
        Order order,
        Receipts.@Nullable Result outcome,
        @Nullable Throwable failure) {
      this.exchange = exchange;
      this.order = order;
      this.outcome = outcome;
      this.failure = failure;
    }

    @Override
    protected void read() {
      Receipts.Result done = outcome;
      if (done != null) {
        exchange.answer(Response.json(json -> write(json, done)));
      } else if (failure instanceof BlipException reason) {
        exchange.refuse(reason);
      } else {
        throw new IllegalStateException("settling receipts has failed", failure);
      }
    }

    private void write(JsonWriter json, Receipts.Result done) {
      json.beginObject();
      json.name(order.verb == Verb.EXTEND ? "extended" : "settled")
          .value(order.receipts.size() - done.unknown().size());
      write(json, "unknown", done.unknown());
      if (!done.canceled().isEmpty()) {
        write(json, "canceled", done.canceled());
      }
      if (!done.late().isEmpty()) {
        write(json, "late", done.late());
      }
      json.endObject();
    }

    private static void write(JsonWriter json, String name, List<Receipt> receipts) {
      json.name(name).beginArray();
      receipts.forEach(receipt -> json.value(receipt.toString()));
      json.endArray();
    }
  }
}

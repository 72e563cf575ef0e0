package io.blipmq.gateway.http.api;

import io.blipmq.api.BlipException;
import io.blipmq.core.Broker;
import io.blipmq.core.subscription.ConsumerState;
import io.blipmq.core.subscription.Subscription;
import io.blipmq.gateway.connection.Mailbox;
import io.blipmq.gateway.http.Endpoint;
import io.blipmq.gateway.http.Exchange;
import io.blipmq.gateway.http.Json;
import io.blipmq.gateway.http.Response;
import io.blipmq.wire.JsonWriter;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;

/**
 * Acknowledges deliveries, gives them back or extends their deadline, by their receipts. Answers
 * once the journal has it, with the receipts that it could do nothing for and those that came late.
 */
record SettleEndpoint(LeasedConsumers leased, Verb verb) implements Endpoint {
  private static final int MOST_RECEIPTS = 10_000;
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
    Map<Long, ConsumerState> consumers = new LinkedHashMap<>();
    Set<Subscription> changed = new LinkedHashSet<>();
    Answer answer = new Answer(exchange, verb, order.receipts.size());
    for (Receipt receipt : order.receipts) {
      ConsumerState consumer = leased.find(receipt.consumer());
      Subscription group = null;
      if (consumer != null && consumer.subscription().pattern().equals(pattern)) {
        consumers.put(receipt.consumer(), consumer);
        group = order.settle(consumer, receipt) == 0 ? consumer.subscription() : null;
        leased.noteOverdue(receipt.consumer(), consumer);
      }
      LeasedConsumers.Overdue overdue = leased.overdue(receipt);
      if (overdue != null) {
        answer.late.add(receipt.toString());
        group = group == null && verb == Verb.ACK ? acceptLate(pattern, receipt, overdue) : group;
      }
      if (group == null) {
        answer.unknown.add(receipt.toString());
      } else if (verb != Verb.EXTEND) {
        changed.add(group);
      }
    }
    answer.afterRecorded(changed, verb == Verb.NACK ? consumers.values() : List.of());
    Broker broker = exchange.services().broker();
    consumers.forEach((id, consumer) -> leased.endIfSettled(id, consumer, broker));
  }

  /** Returns the group if the message was still waiting in it, and is now acknowledged. */
  private static @Nullable Subscription acceptLate(
      String pattern, Receipt receipt, LeasedConsumers.Overdue overdue) {
    Subscription group = overdue.group().get();
    return group != null
            && group.pattern().equals(pattern)
            && group.acceptLate(overdue.topic(), overdue.partition(), receipt.offset())
        ? group
        : null;
  }

  /** Reads a body. */
  static Order read(byte[] body, Verb verb) {
    Order order = new Order(verb);
    Json.object("the body", body, 0, body.length, Json.skipNull(order::member));
    order.check();
    return order;
  }

  /** What a body says. One thread. */
  static final class Order {
    private final Verb verb;
    private final List<Receipt> receipts = new ArrayList<>();
    private long delayMillis = BACKOFF;
    private boolean deadLetter;
    private String reason = "";

    /** Null for the group's ack deadline. */
    private @Nullable Duration extension;

    private Order(Verb verb) {
      this.verb = verb;
    }

    boolean member(String name, JsonParser json) {
      switch (name) {
        case "receipts" ->
            Json.strings(name, json, MOST_RECEIPTS).stream()
                .map(Receipt::parse)
                .forEach(receipts::add);
        case "delay_ms" -> {
          delayMillis = Json.number(name, json, 0, MessageJson.MOST_MILLIS);
          return verb == Verb.NACK;
        }
        case "dead_letter" -> {
          deadLetter = json.currentToken() == JsonToken.VALUE_TRUE;
          return verb == Verb.NACK && (deadLetter || json.currentToken() == JsonToken.VALUE_FALSE);
        }
        case "reason" -> {
          reason = Json.string(name, json);
          return verb == Verb.NACK;
        }
        case "ack_deadline_ms" -> {
          extension =
              Duration.ofMillis(
                  Json.number(name, json, 1, FetchParameters.MOST_ACK_DEADLINE_MILLIS));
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
      if (deadLetter && delayMillis != BACKOFF) {
        throw new BlipException.InvalidRequest(
            "delay_ms cannot be used for a dead letter; omit one of the two");
      }
    }

    /** How many deliveries it was not: 0 or 1. */
    int settle(ConsumerState consumer, Receipt receipt) {
      long at = receipt.offset();
      int cursor = receipt.cursor();
      return switch (verb) {
        case ACK -> consumer.accept(cursor, at, at);
        case NACK ->
            deadLetter
                ? consumer.reject(cursor, at, at, reason)
                : consumer.retry(cursor, at, at, delayMillis, reason);
        case EXTEND ->
            consumer.extend(
                cursor,
                at,
                at,
                extension == null
                    ? consumer.subscription().settingsInForce().ackDeadline().orElseThrow()
                    : extension);
      };
    }
  }

  /** The answer, once the journal has what was settled in each group. */
  private static final class Answer extends Mailbox.Letter
      implements ConsumerState.RecordedListener {
    private final Exchange exchange;
    private final Verb verb;
    private final int receipts;
    private final List<String> unknown = new ArrayList<>();
    private final List<String> late = new ArrayList<>();
    private final AtomicInteger open = new AtomicInteger();
    private volatile @Nullable BlipException failed;

    Answer(Exchange exchange, Verb verb, int receipts) {
      this.exchange = exchange;
      this.verb = verb;
      this.receipts = receipts;
    }

    /** The consumers know which dead letters are still on their way to the journal. */
    void afterRecorded(Set<Subscription> groups, Collection<ConsumerState> consumers) {
      open.set(groups.size() + consumers.size() + 1);
      consumers.forEach(consumer -> consumer.afterRecorded(this));
      groups.forEach(group -> group.afterRecorded(this));
      recorded();
    }

    @Override
    public void recorded() {
      if (open.decrementAndGet() == 0) {
        exchange.post(this);
      }
    }

    @Override
    public void failed(BlipException reason) {
      failed = reason;
      recorded();
    }

    @Override
    protected void read() {
      BlipException reason = failed;
      if (reason == null) {
        exchange.answer(Response.json(HttpResponseStatus.OK, Json.bytes(this::write)));
      } else {
        exchange.refuse(reason);
      }
    }

    private void write(JsonWriter json) {
      json.beginObject();
      json.name(verb == Verb.EXTEND ? "extended" : "settled").value(receipts - unknown.size());
      json.name("unknown").beginArray();
      unknown.forEach(json::value);
      json.endArray();
      if (!late.isEmpty()) {
        json.name("late").beginArray();
        late.forEach(json::value);
        json.endArray();
      }
      json.endObject();
    }
  }
}

package io.blipmq.gateway.http.api;

import io.blipmq.api.BlipException;
import io.blipmq.api.Confirmation;
import io.blipmq.api.Durability;
import io.blipmq.api.ErrorCode;
import io.blipmq.api.JobId;
import io.blipmq.api.KeptResults;
import io.blipmq.api.Message;
import io.blipmq.api.Routing;
import io.blipmq.core.topic.BatchListener;
import io.blipmq.core.topic.BrokerTopic;
import io.blipmq.core.topic.Publication;
import io.blipmq.gateway.connection.Cause;
import io.blipmq.gateway.connection.Mailbox;
import io.blipmq.gateway.http.Endpoint;
import io.blipmq.gateway.http.Exchange;
import io.blipmq.gateway.http.Json;
import io.blipmq.gateway.http.Problem;
import io.blipmq.gateway.http.Request;
import io.blipmq.gateway.http.Response;
import io.blipmq.wire.JsonWriter;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** Publishes a message, or a batch of them; answers once the broker has confirmed all. */
final class PublishEndpoint implements Endpoint {
  static final String DURABILITY = "blipmq-durability";
  static final String DEADLINE = "blipmq-deadline-ms";

  private static final long MAX_DEADLINE_MILLIS = 300_000;
  private static final long NANOS_PER_MILLI = 1_000_000;

  @Override
  public void handle(Exchange exchange) {
    Request request = exchange.request();
    request.query().allow(List.of("ids"));
    boolean batch = LineBatch.isBatch(request);
    MessageRequest.check(request, batch);
    int limit = exchange.services().limits().maxMessageBytes();
    List<Message> messages =
        batch ? LineBatch.read(request.body(), limit) : List.of(MessageRequest.read(request));
    messages =
        messages.stream().map(one -> KeptResults.addressed(request.path("topic"), one)).toList();
    messages = exchange.access().sent(messages);
    if (messages.getFirst().size() > limit) {
      throw tooLarge("", messages.getFirst(), limit);
    }
    Durability atLeast = durability(exchange);
    long deadline =
        MessageRequest.number(
            request, DEADLINE, MAX_DEADLINE_MILLIS, Publication.DEADLINE_NANOS / NANOS_PER_MILLI);
    BrokerTopic topic = exchange.published().topic(request.path("topic"), exchange.access());
    Answer answer =
        new Answer(exchange, batch, !batch || request.query().flag("ids") ? messages : List.of());
    try {
      topic.publishBatch(
          new Publication(
              topic.label(request.path("topic"), messages),
              atLeast,
              Math.max(1, deadline) * NANOS_PER_MILLI,
              0,
              0,
              Routing.byKey()),
          false,
          answer);
    } catch (BlipException e) {
      answer.refused(e.code(), String.valueOf(e.getMessage()));
    }
    answer.sendIfKnown();
  }

  static BlipException tooLarge(String where, Message message, int limit) {
    return new BlipException.TooLarge(
        where + "payload of " + message.size() + " bytes, limit " + limit + "; split it");
  }

  static Durability durability(Exchange exchange) {
    String wanted = exchange.request().header(DURABILITY).orElse("memory");
    Durability atLeast =
        switch (wanted) {
          case "memory" -> Durability.MEMORY;
          case "log" -> Durability.LOG;
          case "synced" -> Durability.SYNCED;
          case "replicated" -> Durability.REPLICATED;
          default ->
              throw new BlipException.InvalidRequest(
                  DURABILITY + " is \"" + wanted + "\"; use memory, log, synced or replicated");
        };
    Durability best = exchange.services().broker().mostDurable();
    if (atLeast.compareTo(best) > 0) {
      throw new BlipException.InvalidRequest(
          "durability %s is not available; this server offers at most %s"
              .formatted(wanted, best.name().toLowerCase(Locale.ROOT)));
    }
    return atLeast;
  }

  /**
   * Collects the outcome on any thread, and is read on the event loop. An outcome that is known at
   * once is not posted. It would wait behind the writes to all subscribers, and so would the next
   * pipelined request, whose message can share those writes.
   */
  private static final class Answer extends Mailbox.Letter implements BatchListener {
    private final Exchange exchange;
    private final boolean batch;

    /** The messages whose ids the response reports: all of them, or none. */
    private final List<Message> identified;

    /** The thread that is publishing; then null. Other threads may see either value. */
    private @Nullable Thread publisher = Thread.currentThread();

    private boolean knownAtOnce;
    private List<Run> runs = List.of();
    private boolean duplicate;

    Answer(Exchange exchange, boolean batch, List<Message> identified) {
      this.identified = identified;
      this.exchange = exchange;
      this.batch = batch;
    }

    @Override
    public void duplicated() {
      duplicate = true;
    }

    @Override
    public void confirmed(int partition, long firstOffset, int count, Durability durability) {
      answered(List.of(new Run(null, "", partition, firstOffset, count, durability, duplicate)));
    }

    @Override
    public void refused(ErrorCode code, String message) {
      answered(
          List.of(new Run(code, message, 0, Confirmation.UNKNOWN_OFFSET, 0, Durability.MEMORY)));
    }

    @Override
    public void answered(List<Run> runs) {
      this.runs = runs;
      if (Thread.currentThread().equals(publisher)) {
        knownAtOnce = true;
      } else {
        exchange.post(this);
      }
    }

    /** Called after publishing, when the broker holds no lock. */
    void sendIfKnown() {
      publisher = null;
      if (knownAtOnce) {
        read();
      }
    }

    @Override
    protected void read() {
      long refused = runs.stream().filter(run -> run.refusal() != null).count();
      ErrorCode first = runs.getFirst().refusal();
      if (refused == runs.size() && first != null) {
        exchange.answer(Problem.of(first, runs.getFirst().text()).response());
        return;
      }
      for (Run run : runs) {
        ErrorCode refusal = run.refusal();
        if (refusal != null) {
          exchange.connection().refused(Cause.of(refusal), run.text());
        }
      }
      HttpResponseStatus status =
          refused == 0 ? HttpResponseStatus.OK : HttpResponseStatus.MULTI_STATUS;
      exchange.answer(Response.json(status, Json.bytes(this::write)));
    }

    private void write(JsonWriter json) {
      if (!batch) {
        writeRun(json.beginObject(), runs.getFirst());
        json.name("id").value(id(runs.getFirst(), 0, 0)).endObject();
        return;
      }
      json.beginObject();
      json.name("results").beginArray();
      int first = 0;
      for (Run run : runs) {
        writeRun(json.beginObject(), run);
        if (!identified.isEmpty() && run.refusal() == null) {
          json.name("ids").beginArray();
          for (int i = 0; i < run.count(); i++) {
            json.value(id(run, first, i));
          }
          json.endArray();
        }
        json.endObject();
        first += run.count();
      }
      json.endArray();
      json.endObject();
    }

    /** Returns the id of a run's message; {@code first} is the run's place in the batch. */
    private String id(Run run, int first, int index) {
      boolean unknown = run.firstOffset() == Confirmation.UNKNOWN_OFFSET;
      long offset = unknown ? Confirmation.UNKNOWN_OFFSET : run.firstOffset() + index;
      return JobId.of(identified.get(first + index), run.partition(), offset).text();
    }
  }

  /** Writes the members of a result. */
  static void writeRun(JsonWriter json, BatchListener.Run run) {
    json.name("count").value(run.count());
    ErrorCode refusal = run.refusal();
    if (refusal != null) {
      json.name("problem");
      Problem.of(refusal, run.text()).write(json);
    } else {
      json.name("partition").value(run.partition());
      if (run.firstOffset() != Confirmation.UNKNOWN_OFFSET) {
        json.name("offset").value(run.firstOffset());
      } else {
        json.name("duplicate").value(run.duplicate());
      }
      json.name("durability").value(run.durability().name().toLowerCase(Locale.ROOT));
    }
  }
}

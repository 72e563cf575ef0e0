package io.blipmq.gateway.http.api;

import io.blipmq.api.BlipException;
import io.blipmq.api.Confirmation;
import io.blipmq.api.Durability;
import io.blipmq.api.ErrorCode;
import io.blipmq.api.JobId;
import io.blipmq.api.KeptResults;
import io.blipmq.api.Message;
import io.blipmq.api.Routing;
import io.blipmq.api.internal.Printable;
import io.blipmq.core.topic.BatchListener.Run;
import io.blipmq.core.topic.BrokerTopic;
import io.blipmq.core.topic.Publication;
import io.blipmq.core.topic.PublishListener;
import io.blipmq.gateway.connection.Cause;
import io.blipmq.gateway.connection.Mailbox;
import io.blipmq.gateway.http.Endpoint;
import io.blipmq.gateway.http.Exchange;
import io.blipmq.gateway.http.Json;
import io.blipmq.gateway.http.Request;
import io.blipmq.gateway.http.Response;
import io.blipmq.wire.JsonWriter;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * Publishes a batch whose lines name their topics, in order, and answers for each line. Runs on the
 * connection's event loop.
 *
 * <p>No line waits for room, because that would hold up the answer for all other topics. Once a
 * topic has had no room for a line, its later lines are refused too, so that the sender can repeat
 * them in their order.
 */
final class MultiTopicEndpoint implements Endpoint {
  /** Each line can create a topic or get an error, so these bound the work and the response. */
  private static final int MAX_LINES = 1_000;

  private static final int MAX_DETAIL_CHARS = 512;

  @Override
  public void handle(Exchange exchange) {
    exchange.access().publishAnywhere();
    Request request = exchange.request();
    request.query().allow(List.of("ids"));
    MessageRequest.check(request, true);
    if (request.header(PublishEndpoint.DEADLINE).isPresent()) {
      throw new BlipException.InvalidRequest(
          "a batch for many topics never waits for space; omit " + PublishEndpoint.DEADLINE);
    }
    exchange.services().refuseIfGoingDown();
    exchange.access().checkRate();
    new Batch(exchange).publish(LineBatch.lines(request.body(), MAX_LINES));
  }

  /** One request. Its outcomes arrive on any thread, and the last one posts the response. */
  private final class Batch extends Mailbox.Letter {
    private final Exchange exchange;
    private final Durability atLeast;
    private final int limit;
    private final boolean withIds;
    private final List<Outcome> outcomes = new ArrayList<>();

    /** The reason for each topic that has had no room. */
    private final Map<String, String> fullTopics = new HashMap<>();

    /** The lines without an outcome, plus one until all lines are published. */
    private final AtomicInteger unanswered = new AtomicInteger();

    Batch(Exchange exchange) {
      this.exchange = exchange;
      this.atLeast = PublishEndpoint.durability(exchange);
      this.limit = exchange.services().limits().maxMessageBytes();
      this.withIds = exchange.request().query().flag("ids");
    }

    void publish(List<LineBatch.Line> lines) {
      unanswered.set(lines.size() + 1);
      for (LineBatch.Line line : lines) {
        Outcome outcome = new Outcome();
        outcomes.add(outcome);
        try {
          store(
              MessageJson.readAddressed(
                  exchange.request().body(), line.from(), line.length(), limit),
              outcome);
        } catch (BlipException e) {
          outcome.refused(e.code(), String.valueOf(e.getMessage()));
        }
      }
      if (unanswered.decrementAndGet() == 0) {
        read();
      }
    }

    private void store(MessageJson.Addressed line, Outcome outcome) {
      if (line.message().size() > limit) {
        throw PublishEndpoint.tooLarge("", line.message(), limit);
      }
      Message message = exchange.access().sent(KeptResults.addressed(line.topic(), line.message()));
      String full = fullTopics.get(line.topic());
      if (full != null) {
        outcome.refused(ErrorCode.QUEUE_FULL, full);
        return;
      }
      try {
        BrokerTopic topic = exchange.published().topic(line.topic(), exchange.access());
        outcome.identified = withIds ? message : null;
        topic.publish(
            new Publication(
                List.of(topic.label(line.topic(), message)), atLeast, 0, 0, 0, Routing.byKey()),
            outcome);
      } catch (BlipException.QueueFull e) {
        outcome.refused(e.code(), String.valueOf(e.getMessage()));
      }
      Run known = outcome.run;
      if (known != null && known.refusal() == ErrorCode.QUEUE_FULL) {
        fullTopics.put(line.topic(), known.text());
      }
    }

    @Override
    protected void read() {
      HttpResponseStatus status = HttpResponseStatus.OK;
      for (Outcome outcome : outcomes) {
        Run run = Objects.requireNonNull(outcome.run);
        ErrorCode refusal = run.refusal();
        if (refusal != null) {
          exchange.connection().refused(Cause.of(refusal), run.text());
          status = HttpResponseStatus.MULTI_STATUS;
        }
      }
      exchange.answer(Response.json(status, Json.bytes(this::writeResults)));
    }

    private void writeResults(JsonWriter json) {
      json.beginObject().name("results").beginArray();
      outcomes.forEach(outcome -> outcome.write(json));
      json.endArray().endObject();
    }

    /** The outcome of one line. */
    private final class Outcome implements PublishListener {
      /** The message, if the response reports its id. */
      private @Nullable Message identified;

      private boolean duplicate;
      private volatile @Nullable Run run;

      @Override
      public void duplicated() {
        duplicate = true;
      }

      @Override
      public void confirmed(int partition, long firstOffset, int count, Durability durability) {
        answered(new Run(null, "", partition, firstOffset, 1, durability, duplicate));
      }

      @Override
      public void refused(ErrorCode code, String message) {
        String detail = Printable.abridge(message, MAX_DETAIL_CHARS);
        answered(new Run(code, detail, 0, Confirmation.UNKNOWN_OFFSET, 1, Durability.MEMORY));
      }

      private void answered(Run answer) {
        run = answer;
        if (unanswered.decrementAndGet() == 0) {
          exchange.post(Batch.this);
        }
      }

      void write(JsonWriter json) {
        Run known = Objects.requireNonNull(run);
        PublishEndpoint.writeRun(json.beginObject(), known);
        if (identified != null && known.refusal() == null) {
          json.name("id")
              .value(JobId.of(identified, known.partition(), known.firstOffset()).text());
        }
        json.endObject();
      }
    }
  }
}

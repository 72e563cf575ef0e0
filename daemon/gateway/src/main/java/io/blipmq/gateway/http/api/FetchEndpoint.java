package io.blipmq.gateway.http.api;

import io.blipmq.api.BlipException;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.core.access.Completion;
import io.blipmq.core.access.Fetch;
import io.blipmq.core.access.Receipts;
import io.blipmq.core.delivery.Lease;
import io.blipmq.gateway.connection.Mailbox;
import io.blipmq.gateway.http.Exchange;
import io.blipmq.gateway.http.Page;
import io.blipmq.gateway.http.Query;
import io.blipmq.gateway.http.Releasable;
import io.blipmq.gateway.http.Request;
import io.blipmq.gateway.http.Response;
import io.blipmq.wire.JsonWriter;
import io.netty.buffer.Unpooled;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Future;
import org.jspecify.annotations.Nullable;

/**
 * One request for messages: answered as soon as there are some, or when the wait is over. On the
 * connection's event loop.
 */
final class FetchEndpoint extends Mailbox.Letter implements Releasable {
  /** How long past its timeout a request waits for messages that are being read from disk. */
  private static final long JOURNAL_PATIENCE_MILLIS = 1_000;

  private final Exchange exchange;
  private final int max;
  private final Fetch fetch;

  /** Whether a named worker has created the group; one that was already running then logs it. */
  private final boolean created;

  /** The answer so far; null unless the request is taking messages. */
  private @Nullable JsonWriter json;

  private @Nullable Future<?> timer;

  private FetchEndpoint(Exchange exchange, Receipts receipts, SubscribeOptions options, int max) {
    this.exchange = exchange;
    this.max = max;
    String pattern = exchange.request().path("topic");
    String worker = FetchParameters.worker(exchange.request().query());
    this.created =
        !worker.isEmpty()
            && options
                .group()
                .filter(name -> !exchange.services().broker().hasGroup(pattern, name))
                .isPresent();
    this.fetch =
        Api.broker(exchange).fetch(receipts, pattern, options, worker, () -> exchange.post(this));
  }

  static void begin(Exchange exchange, Receipts receipts, Duration maxWait) {
    Query query = exchange.request().query();
    exchange.services().refuseIfGoingDown();
    SubscribeOptions options = FetchParameters.options(query);
    Duration wait = FetchParameters.wait(query, maxWait);
    new FetchEndpoint(exchange, receipts, options, FetchParameters.max(query)).run(wait);
  }

  private void run(Duration wait) {
    Request request = exchange.request();
    fetch.peer(
        exchange.connection().address(),
        request.header("Blipmq-Worker").orElseGet(() -> FetchParameters.worker(request.query())));
    json = new JsonWriter();
    json.beginObject();
    if (created) {
      json.name("created").value(true);
    }
    if (fetch.isLimited()) {
      json.name("limited").value(true);
    }
    json.name("messages").beginArray();
    exchange.hold(this);
    fetch.afterSubscribed(
        exchange.whenRecorded(() -> {
          read();
          if (json != null) {
            timer = exchange.after(wait.toMillis(), this::waitOver);
          }
        }));
  }

  @Override
  protected void read() {
    if (json == null || exchange.over()) {
      return;
    }
    try {
      if (fetch.take(max, this::write) > 0) {
        answer();
      }
    } catch (BlipException ended) {
      json = null;
      exchange.refuse(ended);
    }
  }

  private boolean write(Lease lease) {
    if (json == null || json.size() >= Page.MAX_BYTES) {
      return false;
    }
    MessageJson.writeLeased(
        json,
        lease,
        lease.needsSettling() ? fetch.receipt(lease).toString() : null,
        exchange.access().principal().payloads());
    return true;
  }

  private void waitOver() {
    boolean onItsWay = fetch.awaitsJournal();
    read();
    if (json != null && onItsWay) {
      timer = exchange.after(JOURNAL_PATIENCE_MILLIS, this::answer);
    } else {
      answer();
    }
  }

  private void answer() {
    JsonWriter whole = json;
    if (whole == null || exchange.over()) {
      return;
    }
    json = null;
    fetch.stopWaiting();
    Reply reply = new Reply(whole.endArray());
    if (fetch.mustRecordLeases()) {
      fetch.afterLeasesRecorded(reply);
    } else {
      reply.read();
    }
  }

  private void writeExpiries(JsonWriter answer) {
    List<Lease> expiring = fetch.expiring();
    if (!expiring.isEmpty()) {
      answer.name("expires_in_ms").beginObject();
      for (Lease lease : expiring) {
        answer.name(fetch.receipt(lease).toString()).value(fetch.millisToExpiry(lease));
      }
      answer.endObject();
    }
  }

  /** Sends the answer even if the journal refuses the leases, so workers can drain a full disk. */
  private final class Reply extends Mailbox.Letter implements Completion {
    private final JsonWriter body;

    Reply(JsonWriter body) {
      this.body = body;
    }

    @Override
    public void completed(@Nullable BlipException failure) {
      exchange.post(this);
    }

    @Override
    protected void read() {
      writeExpiries(body);
      body.endObject();
      exchange.answer(Response.json(HttpResponseStatus.OK, Unpooled.wrappedBuffer(body.view())));
    }
  }

  @Override
  public void ended(boolean answered) {
    json = null;
    if (timer != null) {
      timer.cancel(false);
    }
    fetch.end(answered);
  }

  @Override
  public void goingDown() {
    answer();
  }
}

package io.blipmq.gateway.http.api;

import io.blipmq.api.Message;
import io.blipmq.api.QoS;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.core.Broker;
import io.blipmq.core.subscription.ConsumerState;
import io.blipmq.core.subscription.Cursor;
import io.blipmq.core.subscription.DeliverySink;
import io.blipmq.gateway.connection.Mailbox;
import io.blipmq.gateway.http.Exchange;
import io.blipmq.gateway.http.Page;
import io.blipmq.gateway.http.Query;
import io.blipmq.gateway.http.Releasable;
import io.blipmq.gateway.http.Response;
import io.blipmq.wire.JsonWriter;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.util.concurrent.Future;
import java.time.Duration;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * One request for messages: answered as soon as there are some, or when the wait is over. What is
 * to be settled keeps its consumer, and this with it, until it is settled or taken back. On the
 * connection's event loop.
 */
final class FetchEndpoint extends Mailbox.Letter implements Releasable {
  private final Exchange exchange;
  private final LeasedConsumers leased;
  private final Broker broker;
  private final int max;
  private final long id;
  private @Nullable ConsumerState consumer;

  /** What has come; null once it has been answered. */
  private @Nullable Batch batch;

  /** Whether the consumer goes on without this request. */
  private boolean kept;

  private @Nullable Future<?> timer;

  private FetchEndpoint(Exchange exchange, LeasedConsumers leased, boolean group, int max) {
    this.exchange = exchange;
    this.leased = leased;
    this.broker = exchange.services().broker();
    this.max = max;
    this.id = group ? leased.newId() : 0;
    this.batch = new Batch(id, exchange.access().principal().payloads());
  }

  static void begin(Exchange exchange, LeasedConsumers leased, Duration mostWait) {
    Query query = exchange.request().query();
    exchange.services().refuseIfGoingDown();
    SubscribeOptions options = FetchParameters.options(query);
    boolean group = options.group().isPresent();
    if (group) {
      leased.refuseIfFull();
    }
    Duration wait = FetchParameters.wait(query, mostWait);
    new FetchEndpoint(exchange, leased, group, FetchParameters.max(query)).run(options, wait);
  }

  private void run(SubscribeOptions options, Duration wait) {
    ConsumerState attached =
        broker.subscribe(exchange.request().path("topic"), options, () -> exchange.post(this));
    consumer = attached;
    String address = exchange.connection().address();
    attached.forOneRequest();
    attached.peer(() -> address);
    exchange.hold(this);
    broker.afterRecorded(attached, exchange.whenRecorded(() -> take(wait)));
  }

  private void take(Duration wait) {
    consumer().addCredit(max, 0);
    poll();
    if (batch != null) {
      timer = exchange.after(wait.toMillis(), this::answer);
    }
  }

  private ConsumerState consumer() {
    return Objects.requireNonNull(consumer);
  }

  @Override
  protected void read() {
    if (kept) {
      letGo();
    } else if (!exchange.over()) {
      poll();
    }
  }

  private void poll() {
    Batch open = batch;
    if (open == null) {
      return;
    }
    consumer().poll(open, max - open.taken);
    if (open.taken > 0) {
      answer();
    } else {
      consumer()
          .ended()
          .ifPresent(reason -> {
            batch = null;
            exchange.refuse(reason);
          });
    }
  }

  private void answer() {
    Batch whole = batch;
    if (whole == null || exchange.over()) {
      return;
    }
    batch = null;
    takeNoMore();
    if (whole.toSettle > 0) {
      kept = true;
      leased.keep(id, consumer());
      letGo();
    }
    exchange.answer(Response.json(HttpResponseStatus.OK, whole.end()));
  }

  /** The ack deadline has passed, or the group was moved: perhaps there is nothing left. */
  private void letGo() {
    leased.endIfSettled(id, consumer(), broker);
  }

  /** What it may still have is for others of the group. */
  private void takeNoMore() {
    consumer().release();
  }

  @Override
  public void ended(boolean answered) {
    batch = null;
    if (timer != null) {
      timer.cancel(false);
    }
    if (!answered || !kept) {
      leased.end(id, consumer(), broker);
    }
  }

  @Override
  public void goingDown() {
    answer();
  }

  /** Messages as an answer has them. */
  private static final class Batch implements DeliverySink {
    private final long id;
    private final boolean payloads;
    private final JsonWriter json = new JsonWriter();
    private int taken;
    private int toSettle;

    Batch(long id, boolean payloads) {
      this.id = id;
      this.payloads = payloads;
      json.beginObject();
      json.name("messages").beginArray();
    }

    @Override
    public boolean accept(Cursor cursor, long offset, int attempt, QoS qos, Message message) {
      if (json.size() >= Page.MAX_BYTES) {
        return false;
      }
      String receipt = null;
      if (qos == QoS.AT_LEAST_ONCE) {
        receipt = new Receipt(id, cursor.id(), offset).toString();
        toSettle++;
      }
      var place = new MessageJson.Place(cursor, offset, attempt, qos);
      MessageJson.write(json, place, receipt, message, payloads);
      taken++;
      return true;
    }

    ByteBuf end() {
      json.endArray();
      json.endObject();
      return Unpooled.wrappedBuffer(json.view());
    }
  }
}

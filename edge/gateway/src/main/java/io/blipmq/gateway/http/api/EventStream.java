package io.blipmq.gateway.http.api;

import io.blipmq.api.BlipException;
import io.blipmq.api.Message;
import io.blipmq.api.QoS;
import io.blipmq.api.StartPosition;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.TopicName;
import io.blipmq.core.Broker;
import io.blipmq.core.access.ConsumerProgress;
import io.blipmq.core.access.RetainedScan;
import io.blipmq.core.delivery.ConsumerState;
import io.blipmq.core.delivery.Cursor;
import io.blipmq.core.delivery.DeliverySink;
import io.blipmq.gateway.connection.Mailbox;
import io.blipmq.gateway.http.Exchange;
import io.blipmq.gateway.http.Query;
import io.blipmq.gateway.http.Releasable;
import io.blipmq.gateway.http.Values;
import io.blipmq.wire.JsonWriter;
import io.netty.buffer.Unpooled;
import io.netty.util.concurrent.Future;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Streams a topic as server-sent events from an unnamed subscription, until the peer disconnects.
 * If the topic has one partition, an event's id is its offset, so that a reconnecting browser
 * resumes after the last event it saw. Used on the connection's event loop.
 *
 * <p>A stream that begins with the retained messages has no ids, so each reconnect gets the current
 * values.
 *
 * <p>Nothing is polled while the socket is unwritable, so a peer that does not read costs only the
 * socket's buffer.
 */
final class EventStream extends Mailbox.Letter implements DeliverySink, Releasable {
  static final String TYPE = "text/event-stream";
  private static final String LAST_EVENT_ID = "Last-Event-ID";
  private static final byte[] HEARTBEAT = ":\n\n".getBytes(StandardCharsets.US_ASCII);
  private static final byte[] ID = "id: ".getBytes(StandardCharsets.US_ASCII);
  private static final byte[] RETRY = "retry: 500\n\n".getBytes(StandardCharsets.US_ASCII);
  private static final byte[] LINE_END = {'\n'};
  private static final byte[] DATA = "data: ".getBytes(StandardCharsets.US_ASCII);

  private static final int POLL_MESSAGES = 256;
  private static final int PART_BYTES = 64 * 1024;

  /** The number of parts sent before yielding to the event loop's other connections. */
  private static final int MAX_PARTS = 16;

  private final Exchange exchange;
  private final Broker broker;
  private final boolean numbered;
  private final long heartbeatMillis;
  private @Nullable ConsumerState consumer;

  /** The events of the current poll. Emptied between polls, because this memory is not counted. */
  private JsonWriter part = new JsonWriter();

  /** Whether the peer was sent an event id before the topic's partition count was known. */
  private boolean provisionalId;

  /** The retained messages that are still to be sent; null if there are none. */
  private @Nullable RetainedScan retained;

  private boolean sending;
  private @Nullable Future<?> timer;

  private EventStream(Exchange exchange, boolean numbered, long heartbeatMillis) {
    this.exchange = exchange;
    this.broker = exchange.services().broker();
    this.numbered = numbered;
    this.heartbeatMillis = heartbeatMillis;
  }

  static void begin(Exchange exchange, Duration heartbeat) {
    exchange.services().refuseIfGoingDown();
    String topic = exchange.request().path("topic");
    Query query = exchange.request().query();
    boolean withRetained = query.flag("retained");
    if (withRetained && !query.text("from").orElse("latest").equals("latest")) {
      throw new BlipException.InvalidRequest(
          "a stream with retained=true continues with new messages; omit from");
    }
    boolean numbered = !TopicName.isPattern(topic) && !withRetained;
    SubscribeOptions options = FetchParameters.options(query);
    Optional<String> last =
        withRetained ? Optional.empty() : exchange.request().header(LAST_EVENT_ID);
    long resumesAt = 0;
    if (last.isPresent() && !last.get().isEmpty()) {
      if (!numbered) {
        throw new BlipException.InvalidRequest(
            "events for a pattern have no ids; omit " + LAST_EVENT_ID);
      }
      long seen =
          last.get().equals("-1")
              ? -1
              : Values.number(LAST_EVENT_ID, last.get(), 0, Long.MAX_VALUE >> 1);
      options = options.from(new StartPosition.Offset(seen + 1));
      resumesAt = seen + 1;
    }
    EventStream stream = new EventStream(exchange, numbered, heartbeat.toMillis());
    stream.provisionalId = last.filter("-1"::equals).isPresent();
    stream.run(topic, options, withRetained, resumesAt);
  }

  private void run(String topic, SubscribeOptions options, boolean withRetained, long resumesAt) {
    ConsumerState attached =
        Api.broker(exchange).subscribe(topic, options, () -> exchange.post(this));
    consumer = attached;
    exchange.hold(this);
    catchUpIfBeyondTheEnd(resumesAt);
    if (withRetained) {
      retained =
          new RetainedScan(
              Api.broker(exchange).filters(), attached, broker.clock(), () -> exchange.post(this));
    }
    exchange.stream(TYPE);
    if (exchange.request().header("User-Agent").orElse("").startsWith("Mozilla/")) {
      // A browser would wait 3 seconds before it reconnects, much longer than an election takes.
      part.raw(RETRY);
      flush();
    }
    if (numbered) {
      sendFirstId(options.start().orElseGet(StartPosition.Latest::new));
    }
    attached.addCredit(POLL_MESSAGES, 0);
    send();
    beatLater();
  }

  /**
   * Handles an id that the topic has not reached: the topic was deleted, or a restart has lost its
   * last messages. Starting at the end would skip the messages that were published since then.
   */
  private void catchUpIfBeyondTheEnd(long resumesAt) {
    List<Long> committed = new ConsumerProgress(consumer()).committed();
    if (committed.size() == 1 && committed.getFirst() < resumesAt) {
      consumer().seek(new StartPosition.Time(broker.opened()));
    }
  }

  /**
   * Sends an id without an event, which tells a peer that starts at the latest message its
   * position. If the connection breaks before the first event, the peer resumes without a gap.
   */
  private void sendFirstId(StartPosition start) {
    List<Long> committed = new ConsumerProgress(consumer()).committed();
    boolean latest =
        start instanceof StartPosition.Latest || start instanceof StartPosition.LastCommitted;
    if (latest && committed.size() <= 1) {
      long next = committed.isEmpty() ? 0 : committed.getFirst();
      provisionalId = committed.isEmpty();
      part.raw(ID).value(next - 1).raw(LINE_END).raw(LINE_END);
      flush();
    }
  }

  private ConsumerState consumer() {
    return Objects.requireNonNull(consumer);
  }

  @Override
  protected void read() {
    send();
  }

  private void send() {
    if (sending) {
      // This is a reentrant call, caused by a write that changed the writability.
      return;
    }
    sending = true;
    try {
      int parts = 0;
      while (!exchange.over() && exchange.writable() && sendPart()) {
        if (++parts == MAX_PARTS) {
          exchange.post(this);
          return;
        }
      }
    } finally {
      sending = false;
    }
  }

  private void flush() {
    JsonWriter events = part;
    part = new JsonWriter();
    exchange.send(Unpooled.wrappedBuffer(events.view()));
  }

  /** Sends the available events; false if none are left. */
  private boolean sendPart() {
    if (retained != null) {
      return sendRetained(retained);
    }
    int taken = consumer().poll(this, POLL_MESSAGES);
    if (taken > 0) {
      consumer().addCredit(taken, 0);
      flush();
      return true;
    }
    if (consumer().ended().isPresent()) {
      exchange.endStream();
    }
    return false;
  }

  /** Sends the next retained messages; false if the scan must wait. */
  private boolean sendRetained(RetainedScan scan) {
    boolean more = true;
    for (int i = 0; more && i < POLL_MESSAGES && part.size() < PART_BYTES; i++) {
      more = scan.step(this::writeRetained);
    }
    if (part.size() > 0) {
      flush();
    }
    if (scan.isDone()) {
      retained = null;
      return true;
    }
    return more;
  }

  private void writeRetained(String topic, int partition, long offset, Message message) {
    var place = new MessageJson.Place(topic, partition, offset, 1, QoS.AT_MOST_ONCE);
    part.raw(DATA);
    MessageJson.writeRetained(part, place, message, exchange.access().principal().payloads());
    part.raw(LINE_END).raw(LINE_END);
  }

  @Override
  public boolean accept(Cursor cursor, long offset, int attempt, QoS qos, Message message) {
    if (part.size() >= PART_BYTES) {
      return false;
    }
    if (numbered && cursor.brokerTopic().partitions().size() == 1) {
      part.raw(ID).value(offset).raw(LINE_END);
    } else if (provisionalId) {
      // An empty id makes the peer forget its last event id.
      part.raw(ID).raw(LINE_END);
    }
    provisionalId = false;
    part.raw(DATA);
    MessageJson.write(
        part,
        new MessageJson.Place(cursor, offset, attempt, qos),
        null,
        message,
        exchange.access().principal().payloads());
    part.raw(LINE_END).raw(LINE_END);
    return true;
  }

  private void beatLater() {
    timer = exchange.after(heartbeatMillis, this::beat);
  }

  private void beat() {
    if (!exchange.over()) {
      if (exchange.writable()) {
        exchange.send(Unpooled.wrappedBuffer(HEARTBEAT));
      }
      beatLater();
    }
  }

  @Override
  public void writable() {
    send();
  }

  @Override
  public void goingDown() {
    exchange.endStream();
  }

  @Override
  public void ended(boolean answered) {
    if (timer != null) {
      timer.cancel(false);
    }
    broker.unsubscribe(consumer());
  }
}

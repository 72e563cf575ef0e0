package io.blipmq.gateway.http.api;

import io.blipmq.api.Gap;
import io.blipmq.api.Message;
import io.blipmq.api.QoS;
import io.blipmq.api.StartPosition;
import io.blipmq.core.Broker;
import io.blipmq.core.access.ConsumerProgress;
import io.blipmq.core.access.Subscriber;
import io.blipmq.core.access.SubscriberSink;
import io.blipmq.core.delivery.Bookmark;
import io.blipmq.core.topic.DeliverySource;
import io.blipmq.gateway.connection.Mailbox;
import io.blipmq.gateway.http.Exchange;
import io.blipmq.gateway.http.Releasable;
import io.netty.util.concurrent.Future;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Streams topics as server-sent events from a {@link Subscriber}, until the peer disconnects. A
 * peer that reconnects with its last event id resumes there, and a {@code gap} event tells it if
 * messages may be missing. Used on the connection's event loop.
 *
 * <p>Ids are bookmarks. On one topic, a peer can also resume after an offset.
 *
 * <p>Nothing is polled while the socket is unwritable, so a peer that does not read costs only the
 * socket's buffer.
 */
final class EventStream extends Mailbox.Letter implements SubscriberSink, Releasable {
  static final String TYPE = "text/event-stream";

  /** Names the charset, because some clients read text without one as Latin-1. */
  static final String CONTENT_TYPE = TYPE + "; charset=utf-8";

  private static final int POLL_MESSAGES = 256;
  private static final int PART_BYTES = 64 * 1024;

  /** The number of parts sent before yielding to the event loop's other connections. */
  private static final int MAX_PARTS = 16;

  private final Exchange exchange;
  private final Broker broker;
  private final EventRequest request;
  private final long heartbeatMillis;
  private final EventCache cache;
  private final EventBuffer part;
  private @Nullable Subscriber subscriber;
  private boolean sending;
  private boolean finished;

  /** Whether the last part came from the journal. That is expensive, so the stream then yields. */
  private boolean catchingUp;

  /** Returned to the consumer before it has less than a poll's worth left. */
  private int usedCredit;

  private @Nullable Future<?> timer;

  private EventStream(
      Exchange exchange, EventRequest request, EventCache cache, long heartbeatMillis) {
    this.exchange = exchange;
    this.broker = exchange.services().broker();
    this.request = request;
    this.heartbeatMillis = heartbeatMillis;
    this.cache = cache;
    this.part = new EventBuffer(cache, exchange.access().principal().payloads());
  }

  static void begin(Exchange exchange, EventRequest request, EventCache cache, Duration heartbeat) {
    var stream = new EventStream(exchange, request, cache, heartbeat.toMillis());
    if (request.bookmark().isPresent()) {
      // A resume visits each topic.
      exchange.deferInCrowd(ignored -> stream.run());
    } else {
      stream.run();
    }
  }

  private void run() {
    exchange.services().refuseIfGoingDown();
    subscriber =
        Api.broker(exchange)
            .follow(
                request.topics(),
                request.resumingOptions(),
                request.bookmark(),
                () -> exchange.post(this));
    cache.join(exchange.services().buffers());
    exchange.hold(this);
    exchange.connection().countSubscriptions(() -> exchange.over() ? 0 : request.topics().size());
    exchange.stream(
        CONTENT_TYPE,
        request.asksForBookmarks() ? Map.of(EventRequest.BOOKMARKS, "true") : Map.of());
    if (isBrowser(exchange)) {
      part.retry();
    }
    request.nextOffset().ifPresent(this::catchUpIfBeyondTheEnd);
    writeFirstId();
    flush();
    subscriber().consumer().addCredit(2 * POLL_MESSAGES, 0);
    send();
    beatLater();
  }

  private static boolean isBrowser(Exchange exchange) {
    return exchange.request().header("User-Agent").orElse("").startsWith("Mozilla/");
  }

  /**
   * Handles an offset that the topic has not reached: the topic was deleted, or a restart has lost
   * its last messages. Starting at the end would skip the messages that were published since then.
   */
  private void catchUpIfBeyondTheEnd(long next) {
    // A topic that does not exist yet has no partitions, and is expected to get one.
    List<Long> positions = new ConsumerProgress(subscriber().consumer()).committed();
    if (positions.size() <= 1 && (positions.isEmpty() ? 0 : positions.getFirst()) < next) {
      part.gap(Gap.possible("the topic was deleted, or has lost its last messages"));
      subscriber().consumer().seek(new StartPosition.Time(broker.opened()));
    }
  }

  /** Tells the peer its position, so that it can resume even before the first message. */
  private void writeFirstId() {
    subscriber().place().ifPresent(this::writePosition);
  }

  /** Writes an id without a message. A page sees an id only if its event has a name and data. */
  private void writePosition(Bookmark id) {
    part.id(id);
    if (request.asksForBookmarks()) {
      part.notice("bookmark");
    } else {
      part.nothing();
    }
  }

  private void writeBookmark() {
    subscriber().place().ifPresent(part::id);
  }

  private Subscriber subscriber() {
    return Objects.requireNonNull(subscriber);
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
      while (!finished && !exchange.over() && exchange.writable() && sendPart()) {
        if (++parts == MAX_PARTS || catchingUp) {
          exchange.post(this);
          return;
        }
      }
    } finally {
      sending = false;
    }
  }

  private void flush() {
    if (part.size() > 0) {
      exchange.send(part.take());
    }
  }

  /** Sends the available events; false if the engine signals when there are more. */
  private boolean sendPart() {
    catchingUp = false;
    int taken = subscriber().poll(this, POLL_MESSAGES);
    boolean more = taken == POLL_MESSAGES || part.size() >= PART_BYTES;
    usedCredit += taken;
    if (usedCredit >= POLL_MESSAGES) {
      subscriber().consumer().addCredit(usedCredit, 0);
      usedCredit = 0;
    }
    flush();
    boolean ended = subscriber().consumer().ended().isPresent();
    if (taken == 0 && ended) {
      exchange.endStream();
    }
    return more || (ended && taken > 0);
  }

  @Override
  public boolean accept(DeliverySource cursor, long offset, int attempt, QoS qos, Message message) {
    if (part.size() >= PART_BYTES) {
      return false;
    }
    catchingUp |= !cursor.readsFromMemory();
    writeBookmark();
    part.message(new MessageJson.Place(cursor, offset, attempt, qos, message), message);
    return true;
  }

  @Override
  public boolean retained(String topic, int partition, long offset, Message message) {
    if (part.size() >= PART_BYTES) {
      return false;
    }
    part.retained(new MessageJson.Place(topic, partition, offset, 1, QoS.AT_MOST_ONCE), message);
    return true;
  }

  @Override
  public void gap(Gap gap) {
    writeBookmark();
    part.gap(gap);
  }

  @Override
  public void syncing() {
    if (request.asksForBookmarks()) {
      part.notice("syncing");
    }
  }

  @Override
  public void synced() {
    if (request.asksForBookmarks()) {
      writeBookmark();
      part.notice("synced");
    } else {
      subscriber().place().ifPresent(this::writePosition);
    }
  }

  private void beatLater() {
    timer = exchange.after(heartbeatMillis, this::beat);
  }

  private void beat() {
    if (!finished && !exchange.over()) {
      if (exchange.writable()) {
        part.heartbeat();
        subscriber().advance();
        subscriber().place().ifPresent(this::writePosition);
        flush();
      }
      beatLater();
    }
  }

  @Override
  public void writable() {
    send();
  }

  @Override
  public boolean isFlushed() {
    return !subscriber().consumer().hasLastMessages();
  }

  @Override
  public void finish() {
    if (!finished) {
      finished = true;
      exchange.endStream();
    }
  }

  @Override
  public void ended(boolean answered) {
    if (timer != null) {
      timer.cancel(false);
    }
    cache.leave(exchange.services().buffers());
    broker.unsubscribe(subscriber().consumer());
  }
}

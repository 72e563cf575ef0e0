package io.blipmq.gateway.http.api;

import io.blipmq.api.Gap;
import io.blipmq.api.Message;
import io.blipmq.api.QoS;
import io.blipmq.api.StartPosition;
import io.blipmq.core.Broker;
import io.blipmq.core.access.ConsumerProgress;
import io.blipmq.core.access.Subscriber;
import io.blipmq.core.access.SubscriberSink;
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
 * <p>Ids are bookmarks, with two exceptions for peers that do not ask for them. On a topic with one
 * partition, they are offsets. A stream that begins with the retained messages has none, so each
 * reconnect gets the current values.
 *
 * <p>Nothing is polled while the socket is unwritable, so a peer that does not read costs only the
 * socket's buffer.
 */
final class EventStream extends Mailbox.Letter implements SubscriberSink, Releasable {
  static final String TYPE = "text/event-stream";

  private static final int POLL_MESSAGES = 256;
  private static final int PART_BYTES = 64 * 1024;

  /** The number of parts sent before yielding to the event loop's other connections. */
  private static final int MAX_PARTS = 16;

  private enum Ids {
    OFFSETS,
    BOOKMARKS,
    NONE
  }

  private final Exchange exchange;
  private final Broker broker;
  private final EventRequest request;
  private final long heartbeatMillis;
  private final EventCache cache;
  private final EventBuffer part;
  private @Nullable Subscriber subscriber;
  private Ids ids = Ids.NONE;
  private boolean sending;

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
    this.part =
        new EventBuffer(cache, exchange.access().principal().payloads(), assumesLatin1(exchange));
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
    // A topic that does not exist yet has no partitions, and is expected to get one.
    List<Long> positions =
        request.allowsOffsets()
            ? new ConsumerProgress(subscriber().consumer()).committed()
            : List.of();
    ids =
        request.allowsOffsets() && positions.size() <= 1 && !prefersBookmarks()
            ? Ids.OFFSETS
            : otherIds();
    boolean confirmed = request.asksForBookmarks() && ids != Ids.OFFSETS;
    exchange.stream(TYPE, confirmed ? Map.of(EventRequest.BOOKMARKS, "true") : Map.of());
    if (isBrowser(exchange)) {
      part.retry();
    }
    if (request.hasLostItsPlace()) {
      writeGap(Gap.possible("the previous stream had no bookmarks"));
    }
    catchUpIfBeyondTheEnd(positions);
    writeFirstId(positions);
    flush();
    subscriber().consumer().addCredit(2 * POLL_MESSAGES, 0);
    send();
    beatLater();
  }

  /**
   * Returns whether the client reads text without a charset as Latin-1. Naming the charset is no
   * remedy, because programs compare the whole header with {@link #TYPE}.
   */
  static boolean assumesLatin1(Exchange exchange) {
    return exchange.request().header("User-Agent").orElse("").startsWith("python-requests/");
  }

  private static boolean isBrowser(Exchange exchange) {
    return exchange.request().header("User-Agent").orElse("").startsWith("Mozilla/");
  }

  private boolean prefersBookmarks() {
    return subscriber().hasBookmarks()
        && (request.asksForBookmarks() || request.bookmark().isPresent());
  }

  /** Returns the kind of ids to use where they are not offsets. */
  private Ids otherIds() {
    return request.allowsBookmarks() && subscriber().hasBookmarks() ? Ids.BOOKMARKS : Ids.NONE;
  }

  /**
   * Handles an offset that the topic has not reached: the topic was deleted, or a restart has lost
   * its last messages. Starting at the end would skip the messages that were published since then.
   */
  private void catchUpIfBeyondTheEnd(List<Long> positions) {
    long next = request.nextOffset().orElse(0L);
    if (positions.size() <= 1 && (positions.isEmpty() ? 0 : positions.getFirst()) < next) {
      writeGap(Gap.possible("the topic was deleted, or has lost its last messages"));
      subscriber().consumer().seek(new StartPosition.Time(broker.opened()));
    }
  }

  /** Tells the peer its position, so that it can resume even before the first message. */
  private void writeFirstId(List<Long> positions) {
    StartPosition start = request.resumingOptions().start().orElseGet(StartPosition.Latest::new);
    boolean latest =
        start instanceof StartPosition.Latest || start instanceof StartPosition.LastCommitted;
    if (ids == Ids.OFFSETS && latest) {
      writePosition(Long.toString((positions.isEmpty() ? 0 : positions.getFirst()) - 1));
    } else if (ids == Ids.BOOKMARKS) {
      subscriber().bookmark().ifPresent(this::writePosition);
    } else if (ids == Ids.NONE && request.asksForBookmarks()) {
      writePosition(EventRequest.NO_BOOKMARK);
    }
  }

  /** Writes an id without a message. A page sees an id only if its event has a name and data. */
  private void writePosition(String id) {
    part.id(id);
    if (request.asksForBookmarks()) {
      part.notice("bookmark");
    } else {
      part.nothing();
    }
  }

  private void writeBookmark() {
    if (ids == Ids.BOOKMARKS) {
      subscriber().bookmark().ifPresent(part::id);
    }
  }

  /** Programs that read a stream without bookmarks may take any event with data for a message. */
  private void writeGap(Gap gap) {
    if (ids == Ids.BOOKMARKS || request.asksForBookmarks() || isBrowser(exchange)) {
      part.gap(gap);
    } else {
      part.gapWithoutData();
    }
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
      while (!exchange.over() && exchange.writable() && sendPart()) {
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
    if (ids == Ids.OFFSETS && cursor.brokerTopic().partitions().size() > 1) {
      ids = otherIds();
      if (ids == Ids.NONE) {
        part.id(request.asksForBookmarks() ? EventRequest.NO_BOOKMARK : "");
      }
    }
    if (ids == Ids.OFFSETS) {
      part.id(offset);
    }
    writeBookmark();
    part.message(new MessageJson.Place(cursor, offset, attempt, qos), message);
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
    writeGap(gap);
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
    }
  }

  private void beatLater() {
    timer = exchange.after(heartbeatMillis, this::beat);
  }

  private void beat() {
    if (!exchange.over()) {
      if (exchange.writable()) {
        part.heartbeat();
        if (ids == Ids.BOOKMARKS) {
          subscriber().advance();
          subscriber().bookmark().ifPresent(this::writePosition);
        }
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
  public void goingDown() {
    exchange.endStream();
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

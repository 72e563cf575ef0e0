package io.blipmq.connectors.bridge;

import io.blipmq.api.BlipException;
import io.blipmq.api.QoS;
import io.blipmq.api.Units;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.SequencedMap;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Sends the outgoing messages of one MQTT connection, and settles each when its PUBACK arrives. Any
 * thread may add messages; the thread in {@link #run} sends them.
 *
 * <p>A temporarily refused message returns to the {@link MqttQueue} once everything in flight has
 * been answered, and is resent when the {@link Throttle} allows it. A QoS 0 message is settled when
 * the answer to a later packet shows that it has arrived.
 *
 * <p>Some brokers discard a message without an answer, as AWS IoT does above its rate limit. MQTT
 * allows resending only on a new connection [MQTT-4.4.0-1], so the connection ends when the oldest
 * message stays unconfirmed for too long after it has arrived. It also ends when the {@link
 * Transit} makes no progress. Silence is never blamed on a message; for disconnects, see {@link
 * Suspects}.
 */
final class MqttPublisher implements Sink {
  /** In place of a reason code: the broker closed the connection without a DISCONNECT. */
  static final int CLOSED = -1;

  /** In place of a reason code: the connection ended for a reason that is no message's fault. */
  static final int BLAMELESS = 0;

  private static final int MAX_UNCONFIRMED = 1_000;
  private static final long KEEP_ALIVE_NANOS = MqttSocket.KEEP_ALIVE_SECONDS * 1_000_000_000L;

  /** A ping asks whether messages have arrived, after this part of the ack timeout. */
  private static final int PINGS_PER_TIMEOUT = 10;

  /** It asks sooner if this much has been sent at QoS 0. */
  private static final int MAX_UNANSWERED_BYTES = 1 << 20;

  private final MqttSession session;
  private final MqttSocket socket;
  private final boolean v5;
  private final int maxUnconfirmed;
  private final long maxPacketBytes;
  private final boolean mayRetain;
  private final Duration ackTimeout;
  private final ReentrantLock lock = new ReentrantLock();
  private final Condition changed = lock.newCondition();
  private final MqttQueue waiting;
  private final List<Incoming> refused = new ArrayList<>();

  /** The QoS 1 messages in flight by packet identifier, oldest first. */
  private final SequencedMap<Integer, Sent> unconfirmed = new LinkedHashMap<>();

  /** The QoS 0 messages that are not known to have arrived, oldest first. */
  private final ArrayDeque<Sent> unanswered = new ArrayDeque<>();

  private long unansweredBytes;
  private @Nullable Outgoing ping;
  private int lastId;
  private boolean anyConfirmed;

  /** When the ack timeout started. The oldest message's arrival and its answer restart it. */
  private long oldestSinceNanos;

  private boolean stopped;

  private record Sent(Incoming incoming, Outgoing packet, long queuedNanos) {}

  MqttPublisher(MqttSession session, MqttSocket socket, boolean v5, MqttProperties granted) {
    this.session = session;
    this.socket = socket;
    this.v5 = v5;
    this.maxUnconfirmed =
        Math.clamp(granted.number(MqttProperties.RECEIVE_MAXIMUM, 0xFFFF), 1, MAX_UNCONFIRMED);
    this.maxPacketBytes = granted.number(MqttProperties.MAXIMUM_PACKET_SIZE, Long.MAX_VALUE);
    this.mayRetain = granted.number(MqttProperties.RETAIN_AVAILABLE, 1) == 1;
    this.ackTimeout = session.ackTimeout();
    this.waiting = new MqttQueue(session.warnings);
  }

  @Override
  public void send(Incoming incoming) {
    lock.lock();
    try {
      if (!stopped) {
        waiting.add(incoming);
        changed.signal();
      }
    } finally {
      lock.unlock();
    }
  }

  @Override
  public boolean isFull(String topic) {
    return locked(() -> waiting.isFull(topic));
  }

  @Override
  public boolean hasFullTopic() {
    return locked(waiting::hasFullTopic);
  }

  private boolean locked(BooleanSupplier question) {
    lock.lock();
    try {
      return question.getAsBoolean();
    } finally {
      lock.unlock();
    }
  }

  /**
   * Sends until the connection has ended.
   *
   * @throws TimeoutException if an answer is overdue; the caller must end the connection
   */
  void run() throws InterruptedException, TimeoutException {
    while (true) {
      Runnable then = () -> {};
      lock.lock();
      try {
        if (stopped) {
          return;
        }
        long now = System.nanoTime();
        long watchNanos = Math.min(untilOverdueNanos(now), pingIfDue(now));
        long delayNanos = delayNanos(now);
        if (delayNanos <= 0) {
          then = publish(waiting.remove(now));
        } else {
          var ignored = changed.awaitNanos(Math.min(watchNanos, delayNanos));
        }
      } finally {
        lock.unlock();
      }
      then.run();
    }
  }

  private Sent oldest() {
    return unconfirmed.firstEntry().getValue();
  }

  private boolean oldestIsUnderWay() {
    return !unconfirmed.isEmpty() && !socket.transit.hasArrived(oldest().packet());
  }

  /** Returns when to check the timeouts again. */
  private long untilOverdueNanos(long now) throws TimeoutException {
    long silentNanos = socket.transit.silentNanos(now);
    long limitNanos = Math.max(KEEP_ALIVE_NANOS, ackTimeout.toNanos());
    if (silentNanos >= limitNanos) {
      throw new TimeoutException(
          "the MQTT broker has been silent for " + Units.text(Duration.ofNanos(limitNanos)));
    }
    if (unconfirmed.isEmpty()) {
      return limitNanos - silentNanos;
    }
    long waitedNanos = now - oldestSinceNanos;
    // The PUBACK may also be behind a large message that is coming in.
    if (oldestIsUnderWay() || !socket.isBetweenPackets()) {
      waitedNanos = Math.min(waitedNanos, silentNanos);
    }
    if (waitedNanos >= ackTimeout.toNanos()) {
      throw overdue();
    }
    return Math.min(limitNanos - silentNanos, ackTimeout.toNanos() - waitedNanos);
  }

  /** Asks whether the messages in flight have arrived, and returns when that is next due. */
  private long pingIfDue(long now) {
    long ageNanos = oldestIsUnderWay() ? now - oldest().queuedNanos() : -1;
    if (!unanswered.isEmpty()) {
      ageNanos = Math.max(ageNanos, now - unanswered.element().queuedNanos());
    }
    long leftNanos = session.mqtt.ackTimeout().toNanos() / PINGS_PER_TIMEOUT - ageNanos;
    if (ageNanos >= 0 && (leftNanos <= 0 || unansweredBytes >= MAX_UNANSWERED_BYTES)) {
      ping();
    }
    return ageNanos >= 0 && leftNanos > 0 ? leftNanos : Long.MAX_VALUE;
  }

  private void ping() {
    if (ping == null || socket.transit.hasArrived(ping)) {
      ping = socket.writer.ping();
    }
  }

  private TimeoutException overdue() {
    String problem =
        "did not confirm a message on %s within %s"
            .formatted(oldest().incoming().topic(), Units.text(ackTimeout));
    session.silentConnections = anyConfirmed ? 0 : session.silentConnections + 1;
    session.throttle.slowDownAfterSilence(System.nanoTime());
    session.warnings.raise(
        "unconfirmed",
        "The broker "
            + problem
            + ". The bridge has slowed down, and will reconnect and resend it. If the broker limits"
            + " the rate of messages, set max_rate below its limit.",
        Duration.ofMinutes(10));
    return new TimeoutException("the MQTT broker " + problem);
  }

  /** Returns the time until the next message may go. */
  private long delayNanos(long now) {
    if (!refused.isEmpty()) {
      return Long.MAX_VALUE;
    }
    Incoming next = waiting.peek(now);
    if (next == null) {
      return waiting.untilProbeNanos(now);
    }
    boolean suspect = session.suspects.contains(next);
    if (suspect && (socket.transit.roundTripNanos() < 0 || !unanswered.isEmpty())) {
      // A suspect goes only over a link that has just carried everything else.
      ping();
      return Long.MAX_VALUE;
    }
    boolean full =
        !unconfirmed.isEmpty()
            && (unconfirmed.size() >= Math.min(maxUnconfirmed, session.throttle.window())
                || suspect
                || session.suspects.contains(oldest().incoming()));
    return full ? Long.MAX_VALUE : session.throttle.delayNanos(now);
  }

  /** Sends a message, and returns the callback to run after the lock is released. */
  private Runnable publish(Incoming next) {
    if (next.leftNanos() <= 0) {
      waiting.finished(next);
      return () -> next.refused().accept(Incoming.EXPIRED);
    }
    boolean once = next.message().qos() == QoS.AT_MOST_ONCE;
    int id = once ? 0 : freeId();
    boolean retain = mayRetain && next.isRetained() && !session.superseded.contains(next.id());
    byte[] packet;
    try {
      packet = MqttMessages.publish(next.topic(), next.withTimeLeft(), id, retain, v5);
    } catch (BlipException e) {
      return () -> next.refused().accept(String.valueOf(e.getMessage()));
    }
    if (packet.length > maxPacketBytes) {
      return () ->
          next.refused()
              .accept(
                  "the packet has "
                      + packet.length
                      + " bytes, but the MQTT broker accepts at most "
                      + maxPacketBytes);
    }
    long now = System.nanoTime();
    session.throttle.sent(now);
    if (once) {
      Outgoing sent = socket.writer.send(Outgoing.Kind.PLAIN, packet, Outgoing.Steps.NONE);
      unanswered.add(new Sent(next, sent, now));
      unansweredBytes += packet.length;
    } else {
      if (unconfirmed.isEmpty()) {
        oldestSinceNanos = now;
      }
      var steps = session.suspects.steps(next, packet.length, socket.transit.roundTripNanos());
      Outgoing sent = socket.writer.send(Outgoing.Kind.ANSWERED, packet, steps);
      unconfirmed.put(id, new Sent(next, sent, now));
    }
    return () -> {};
  }

  /** Returns a free packet identifier; the lowest ones belong to subscriptions [MQTT-2.2.1-3]. */
  private int freeId() {
    do {
      lastId = Math.max(lastId % 0xFFFF, session.filters.size()) + 1;
    } while (unconfirmed.containsKey(lastId));
    return lastId;
  }

  /** Handles a PINGRESP. */
  void ponged() {
    List<Runnable> then;
    lock.lock();
    try {
      then = arrived(socket.transit::ponged);
      changed.signal();
    } finally {
      lock.unlock();
    }
    then.forEach(Runnable::run);
  }

  /**
   * Records an answer in the transit, and returns the callbacks of the QoS 0 messages before it.
   */
  private List<Runnable> arrived(Runnable answer) {
    boolean underWay = oldestIsUnderWay();
    answer.run();
    if (underWay && !oldestIsUnderWay()) {
      oldestSinceNanos = System.nanoTime();
    }
    List<Runnable> then = new ArrayList<>();
    while (!unanswered.isEmpty() && socket.transit.hasArrived(unanswered.element().packet())) {
      Sent sent = unanswered.remove();
      unansweredBytes -= sent.packet().size;
      then.add(sent.incoming().settled());
    }
    return then;
  }

  /** Handles a PUBACK; the text describes its reason code. */
  void answered(int id, int reason, String text) {
    List<Runnable> then;
    lock.lock();
    try {
      Sent sent = unconfirmed.get(id);
      if (sent == null) {
        return;
      }
      then = arrived(() -> socket.transit.answered(sent.packet()));
      if (unconfirmed.firstEntry().getKey() == id) {
        oldestSinceNanos = System.nanoTime();
      }
      Incoming one = sent.incoming();
      if (reason < MqttConnection.REFUSED) {
        supersedeOlder(one);
      }
      unconfirmed.remove(id);
      then.add(reason < MqttConnection.REFUSED ? confirmed(one) : refused(one, reason, text));
      if (unconfirmed.isEmpty() && !refused.isEmpty()) {
        if (waiting.putBack(refused, System.nanoTime())) {
          session.throttle.slowDown(System.nanoTime());
        }
        refused.clear();
      }
      changed.signal();
    } finally {
      lock.unlock();
    }
    then.forEach(Runnable::run);
  }

  private Runnable confirmed(Incoming one) {
    anyConfirmed = true;
    waiting.finished(one);
    session.suspects.forget(one);
    session.throttle.confirmed(System.nanoTime(), unconfirmed.size() + 1);
    session.superseded.remove(one.id());
    return one.settled();
  }

  /** Makes sure that an older message which is sent again does not replace this retained one. */
  private void supersedeOlder(Incoming newer) {
    if (!newer.isRetained() || session.superseded.contains(newer.id())) {
      return;
    }
    if (session.superseded.size() > 2 * MAX_UNCONFIRMED) {
      // Those messages have expired, or were purged.
      session.superseded.clear();
    }
    Stream.concat(
            refused.stream(),
            unconfirmed.values().stream()
                .map(Sent::incoming)
                .takeWhile(one -> !one.id().equals(newer.id())))
        .filter(older -> older.topic().equals(newer.topic()))
        .forEach(older -> session.superseded.add(older.id()));
  }

  private Runnable refused(Incoming one, int reason, String text) {
    if (concernsMessage(reason)
        || (!asksToSlowDown(reason) && session.suspects.blame(one, Suspects.VAGUE_REFUSAL_BLAME))) {
      waiting.finished(one);
      session.suspects.forget(one);
      return () -> one.refused().accept("the MQTT broker refused the message" + text);
    }
    if (refused.isEmpty()) {
      session.warnings.raise(
          "throttled",
          "The broker refused a message on "
              + one.topic()
              + text
              + ". The bridge has slowed down and will resend it. If the backlog keeps growing,"
              + " raise the broker's limit.",
          Duration.ofMinutes(1));
    }
    refused.add(one);
    return () -> {};
  }

  /**
   * Matches malformed packet, protocol error, not authorized, and a bad topic, size, payload
   * format, retain flag or QoS.
   */
  private static boolean concernsMessage(int reason) {
    return switch (reason) {
      case 0x81, 0x82, 0x87, 0x90, 0x95, 0x99, 0x9A, 0x9B -> true;
      default -> false;
    };
  }

  /** Matches server busy, message rate too high, and quota exceeded. */
  private static boolean asksToSlowDown(int reason) {
    return reason == 0x89 || reason == 0x96 || reason == 0x97;
  }

  /**
   * Stops sending. Unconfirmed messages stay with their source.
   *
   * @param reason the code of the broker's DISCONNECT, {@link #CLOSED} or {@link #BLAMELESS}
   * @return {@code why}, followed by the topic of the suspected message if there is one
   */
  String end(int reason, String why) {
    Sent oldest;
    boolean alone;
    lock.lock();
    try {
      oldest = unconfirmed.isEmpty() ? null : oldest();
      alone = unconfirmed.size() == 1 && unanswered.isEmpty();
      session.reconnectsSoon |= oldest != null && (anyConfirmed || concernsMessage(reason));
      stopped = true;
      unconfirmed.clear();
      unanswered.clear();
      refused.clear();
      waiting.clear();
      changed.signal();
    } finally {
      lock.unlock();
    }
    if (asksToSlowDown(reason)) {
      session.throttle.slowDown(System.nanoTime());
    }
    boolean vague = reason == CLOSED || reason == 0x80 || reason == 0x83;
    if (oldest == null || !(vague || concernsMessage(reason))) {
      return why;
    }
    session.throttle.closeWindow();
    Incoming one = oldest.incoming();
    if ((alone && reason == CLOSED)
        ? session.suspects.blameForClose(one, oldest.packet())
        : session.suspects.blame(
            one, !alone ? 0 : vague ? Suspects.CLOSED_BLAME : Suspects.NAMED_REASON_BLAME)) {
      one.refused().accept("each time this message was sent, " + why);
    }
    return why + ", while a message on " + one.topic() + " was unconfirmed";
  }
}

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
import java.util.stream.Stream;

/**
 * Sends the outgoing messages of one MQTT connection, and settles each when its PUBACK arrives. Any
 * thread may add messages; the thread in {@link #run} sends them.
 *
 * <p>A temporarily refused message is resent before all others, once everything in flight has been
 * answered and the {@link Throttle} allows it.
 *
 * <p>Some brokers discard a message without an answer, as AWS IoT does above its rate limit. MQTT
 * allows resending only on a new connection [MQTT-4.4.0-1], so the connection ends when one message
 * has been the oldest unconfirmed one for too long. Silence is never blamed on a message.
 *
 * <p>Some brokers refuse a message by disconnecting. The next connection starts with one message at
 * a time, and sends the suspect alone. A message collects blame only while it is alone, and becomes
 * a dead letter at {@value #MAX_BLAME} points: quickly if the broker's reason concerns the message,
 * and slowly if the broker itself might be at fault.
 */
final class MqttPublisher implements Sink {
  /** In place of a reason code: the broker closed the connection without a DISCONNECT. */
  static final int CLOSED = -1;

  /** In place of a reason code: the connection ended for a reason that is no message's fault. */
  static final int BLAMELESS = 0;

  private static final int MAX_UNCONFIRMED = 1_000;
  private static final int MAX_BLAME = 10;
  private static final int NAMED_REASON_BLAME = 5;
  private static final int CLOSED_BLAME = 2;
  private static final int VAGUE_REFUSAL_BLAME = 1;

  private final MqttSession session;
  private final MqttSocket socket;
  private final boolean v5;
  private final int maxUnconfirmed;
  private final long maxPacketBytes;
  private final boolean mayRetain;
  private final Duration ackTimeout;
  private final ReentrantLock lock = new ReentrantLock();
  private final Condition changed = lock.newCondition();
  private final ArrayDeque<Incoming> waiting = new ArrayDeque<>();
  private final List<Incoming> refused = new ArrayList<>();

  /** The messages in flight by packet identifier, oldest first. */
  private final SequencedMap<Integer, Incoming> unconfirmed = new LinkedHashMap<>();

  private int lastId;
  private boolean anyConfirmed;

  /** When the ack timeout started. Confirming the oldest message restarts it. */
  private long oldestSinceNanos;

  /**
   * Whether a QoS 0 message was sent after the last PUBACK, and so could have caused a disconnect.
   */
  private boolean unanswered;

  private boolean stopped;

  MqttPublisher(MqttSession session, MqttSocket socket, boolean v5, MqttProperties granted) {
    this.session = session;
    this.socket = socket;
    this.v5 = v5;
    this.maxUnconfirmed =
        Math.clamp(granted.number(MqttProperties.RECEIVE_MAXIMUM, 0xFFFF), 1, MAX_UNCONFIRMED);
    this.maxPacketBytes = granted.number(MqttProperties.MAXIMUM_PACKET_SIZE, Long.MAX_VALUE);
    this.mayRetain = granted.number(MqttProperties.RETAIN_AVAILABLE, 1) == 1;
    this.ackTimeout = session.ackTimeout();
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

  /**
   * Sends until the connection has ended.
   *
   * @throws TimeoutException if a PUBACK is overdue; the caller must end the connection
   */
  void run() throws InterruptedException, TimeoutException {
    while (true) {
      Runnable then;
      lock.lock();
      try {
        for (long nanos = waitNanos(); !stopped && nanos > 0; nanos = waitNanos()) {
          var ignored = changed.awaitNanos(nanos);
        }
        if (stopped) {
          return;
        }
        then = publish(waiting.remove());
      } finally {
        lock.unlock();
      }
      then.run();
    }
  }

  /** Returns the time until the next message may go, or until a PUBACK is overdue. */
  private long waitNanos() throws TimeoutException {
    if (unconfirmed.isEmpty()) {
      return delayNanos();
    }
    long leftNanos = oldestSinceNanos + ackTimeout.toNanos() - System.nanoTime();
    if (leftNanos <= 0) {
      throw overdue();
    }
    return Math.min(leftNanos, delayNanos());
  }

  private TimeoutException overdue() {
    String problem =
        "did not confirm a message on %s within %s"
            .formatted(unconfirmed.firstEntry().getValue().topic(), Units.text(ackTimeout));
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

  private long delayNanos() {
    if (waiting.isEmpty() || !refused.isEmpty()) {
      return Long.MAX_VALUE;
    }
    boolean full =
        !unconfirmed.isEmpty()
            && (unconfirmed.size() >= Math.min(maxUnconfirmed, session.throttle.window())
                || isSuspect(waiting.element())
                || isSuspect(unconfirmed.firstEntry().getValue()));
    return full ? Long.MAX_VALUE : session.throttle.delayNanos(System.nanoTime());
  }

  private boolean isSuspect(Incoming incoming) {
    return !session.suspects.isEmpty() && session.suspects.containsKey(incoming.id());
  }

  /** Sends a message, and returns the callback to run after the lock is released. */
  private Runnable publish(Incoming next) {
    boolean once = next.message().qos() == QoS.AT_MOST_ONCE;
    int id = once ? 0 : freeId();
    boolean retain = mayRetain && next.isRetained() && !session.superseded.contains(next.id());
    byte[] packet;
    try {
      packet = MqttMessages.publish(next.topic(), next.message(), id, retain, v5);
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
    session.throttle.sent(System.nanoTime());
    if (once) {
      unanswered = true;
      // Settles it only once it is written; otherwise a slow network would queue without limit.
      socket.send(packet, next.settled());
    } else {
      if (unconfirmed.isEmpty()) {
        oldestSinceNanos = System.nanoTime();
      }
      unconfirmed.put(id, next);
      socket.send(packet);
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

  /** Handles a PUBACK; the text describes its reason code. */
  void answered(int id, int reason, String text) {
    Runnable then = () -> {};
    lock.lock();
    try {
      Incoming one = unconfirmed.get(id);
      if (one != null) {
        if (unconfirmed.firstEntry().getKey() == id) {
          oldestSinceNanos = System.nanoTime();
        }
        if (reason < MqttConnection.REFUSED) {
          supersedeOlder(one);
        }
        unconfirmed.remove(id);
        unanswered = false;
        then = reason < MqttConnection.REFUSED ? confirmed(one) : refused(one, reason, text);
      }
      if (unconfirmed.isEmpty() && !refused.isEmpty()) {
        session.throttle.slowDown(System.nanoTime());
        refused.reversed().forEach(waiting::addFirst);
        refused.clear();
      }
      changed.signal();
    } finally {
      lock.unlock();
    }
    then.run();
  }

  private Runnable confirmed(Incoming one) {
    anyConfirmed = true;
    session.suspects.remove(one.id());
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
            unconfirmed.values().stream().takeWhile(one -> !one.id().equals(newer.id())))
        .filter(older -> older.topic().equals(newer.topic()))
        .forEach(older -> session.superseded.add(older.id()));
  }

  private Runnable refused(Incoming one, int reason, String text) {
    if (concernsMessage(reason) || (!asksToSlowDown(reason) && blame(one, VAGUE_REFUSAL_BLAME))) {
      session.suspects.remove(one.id());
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

  /** Adds blame to a message, and returns whether to give up on it. */
  private boolean blame(Incoming one, int points) {
    if (session.suspects.size() > 2 * MAX_UNCONFIRMED) {
      // Those messages have expired, or were purged.
      session.suspects.clear();
    }
    return session.suspects.merge(one.id(), points, Integer::sum) >= MAX_BLAME;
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
    Incoming oldest;
    boolean alone;
    lock.lock();
    try {
      oldest = unconfirmed.isEmpty() ? null : unconfirmed.firstEntry().getValue();
      alone = unconfirmed.size() == 1 && !unanswered;
      session.reconnectsSoon |= oldest != null && (anyConfirmed || concernsMessage(reason));
      stopped = true;
      unconfirmed.clear();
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
    if (blame(oldest, !alone ? 0 : vague ? CLOSED_BLAME : NAMED_REASON_BLAME)) {
      session.suspects.remove(oldest.id());
      oldest.refused().accept("each time this message was sent, " + why);
    }
    return why + ", while a message on " + oldest.topic() + " was unconfirmed";
  }
}

package io.blipmq.connectors.bridge;

import io.blipmq.api.Message;
import io.blipmq.api.internal.Supervisor;
import java.io.ByteArrayOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.net.SocketException;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import javax.net.ssl.SSLException;

/**
 * One connection to an MQTT broker: its handshake, subscriptions and incoming messages. QoS 1
 * messages are acknowledged once they are settled, in arrival order [MQTT-4.6.0-2]. The broker
 * resends unacknowledged ones on the next connection. Any thread; callbacks run on the connection's
 * own threads.
 */
final class MqttConnection implements AutoCloseable {
  /** The lowest reason code that is a refusal. */
  static final int REFUSED = 0x80;

  private static final int CONNECT = 0x10;
  private static final int SUBSCRIBE = 0x82;
  private static final int PUBACK = 0x40;
  private static final byte[] DISCONNECT = {(byte) 0xE0, 0};
  private static final int SESSION_TAKEN_OVER = 0x8E;
  private static final int RECEIVE_MAXIMUM = 1_000;
  private static final int RESUBSCRIBE_TIMEOUTS = 3;

  /**
   * Asks for QoS 1, No Local, Retain As Published, and retained messages for a new subscription
   * only.
   */
  private static final int V5_SUBSCRIPTION = 0x1D;

  /** The subscription options without No Local, which shared ones forbid [MQTT-3.8.3-4]. */
  private static final int V5_SHARED_SUBSCRIPTION = 0x19;

  /** Takes the place of a SUBACK's reason code until the SUBACK comes. */
  private static final int UNANSWERED = 0x100;

  private final MqttSession session;
  private final MqttSocket socket;
  private final boolean v5;
  private final MqttPublisher publisher;
  private final Consumer<Incoming> received;
  private final CompletableFuture<String> ended;
  private final CompletableFuture<Void> subscribed = new CompletableFuture<>();

  /** The broker's answer to each pattern. Guarded by this. */
  private final SortedMap<String, Integer> granted = new TreeMap<>();

  private final ReentrantLock lock = new ReentrantLock();

  /** The unacknowledged QoS 1 messages, in arrival order. */
  private final ArrayDeque<Unsettled> unsettled = new ArrayDeque<>();

  private final Condition fewerUnsettled = lock.newCondition();
  private volatile boolean closed;

  private static final class Unsettled {
    final int id;
    boolean settled;
    boolean refused;

    Unsettled(int id) {
      this.id = id;
    }
  }

  /** The broker does not support the requested protocol version. */
  static final class UnsupportedVersionException extends IOException {
    private static final long serialVersionUID = 1;

    UnsupportedVersionException(boolean v5) {
      super("the broker does not speak MQTT " + (v5 ? "5" : "3.1.1"));
    }
  }

  private MqttConnection(
      MqttSession session,
      MqttSocket socket,
      boolean v5,
      MqttProperties limits,
      Consumer<Incoming> received,
      CompletableFuture<String> ended) {
    this.session = session;
    this.socket = socket;
    this.v5 = v5;
    this.publisher = new MqttPublisher(session, socket, v5, limits);
    this.received = received;
    this.ended = ended;
  }

  /** Connects at the given protocol level. On failure, closes the socket and throws. */
  static MqttConnection open(
      MqttSession session,
      MqttSocket socket,
      int level,
      Consumer<Incoming> received,
      CompletableFuture<String> ended)
      throws IOException {
    try {
      socket.send(connect(session, level));
      MqttProperties limits = accepted(session, level, socket.read());
      socket.established(limits.number(MqttProperties.SERVER_KEEP_ALIVE, 0));
      var connection =
          new MqttConnection(session, socket, level == MqttSession.V5, limits, received, ended);
      Supervisor.startTask("blipmq-bridge-reader", connection::read);
      Supervisor.startTask("blipmq-bridge-publisher", connection::publish);
      return connection;
    } catch (EOFException e) {
      socket.abort();
      throw new IOException(
          "the broker closed the connection without an answer; check TLS, the login and the MQTT"
              + " version",
          e);
    } catch (IOException | RuntimeException e) {
      socket.abort();
      throw e;
    }
  }

  private static byte[] connect(MqttSession session, int level) {
    Remote.Mqtt remote = session.remote;
    boolean clean = session.bridge.in().isEmpty();
    ByteArrayOutputStream body = new ByteArrayOutputStream();
    MqttProperties.write(body, "MQTT");
    body.write(level);
    body.write(
        (remote.user().isPresent() ? 0x80 : 0)
            | (remote.password().isPresent() ? 0x40 : 0)
            | (clean ? 0x02 : 0));
    body.write(0);
    body.write(MqttSocket.KEEP_ALIVE_SECONDS);
    if (level == MqttSession.V5) {
      new MqttProperties()
          .withInt(
              MqttProperties.SESSION_EXPIRY, clean ? 0 : session.mqtt.sessionExpiry().toSeconds())
          .withShort(MqttProperties.RECEIVE_MAXIMUM, RECEIVE_MAXIMUM)
          .withInt(MqttProperties.MAXIMUM_PACKET_SIZE, MqttSocket.MAX_BODY_BYTES)
          .writeTo(body);
    }
    MqttProperties.write(body, session.clientId());
    remote.user().ifPresent(user -> MqttProperties.write(body, user));
    remote.password().ifPresent(password -> MqttProperties.write(body, password));
    return MqttMessages.packet(CONNECT, body);
  }

  /** Reads the CONNACK, and returns its properties. */
  private static MqttProperties accepted(MqttSession session, int level, MqttSocket.Packet packet)
      throws IOException {
    ByteBuffer body = packet.body();
    if (packet.type() != 2 || body.remaining() < 2) {
      throw new IOException("the response is not MQTT; check the URL's scheme and port");
    }
    boolean present = (body.get() & 1) == 1;
    int reason = body.get() & 0xFF;
    if (reason == 1 || reason == 0x84) {
      throw new UnsupportedVersionException(level == MqttSession.V5);
    }
    MqttProperties properties = rest(body);
    if (reason != 0) {
      throw new IOException("the broker refused the connection" + properties.describe(reason));
    }
    if (properties.number(MqttProperties.MAXIMUM_QOS, 2) < 1) {
      throw new IOException("the broker does not support QoS 1, so messages would be lost");
    }
    session.accepted(level, present, properties);
    return properties;
  }

  private static MqttProperties rest(ByteBuffer body) throws IOException {
    return body.hasRemaining() ? MqttProperties.read(body) : new MqttProperties();
  }

  Sink sink() {
    return publisher;
  }

  private void publish() {
    try {
      publisher.run();
    } catch (TimeoutException e) {
      end(MqttPublisher.BLAMELESS, String.valueOf(e.getMessage()));
    } catch (InterruptedException | RuntimeException e) {
      end(MqttPublisher.BLAMELESS, e.toString());
    } catch (Error e) {
      end(MqttPublisher.BLAMELESS, e.toString());
      throw e;
    }
  }

  /**
   * Sends one SUBSCRIBE per pattern, because brokers limit the filters in a packet. The future
   * completes when all are answered, or when the answers are overdue.
   */
  CompletableFuture<Void> subscribe() {
    // With version 3.1.1, each SUBSCRIBE brings all retained messages again.
    if (session.filters.isEmpty() || (!v5 && session.subscribed)) {
      subscribed.complete(null);
    } else {
      for (int id = 1; id <= session.filters.size(); id++) {
        subscribe(id);
      }
      later(session.ackTimeout(), this::reportUnanswered);
    }
    return subscribed;
  }

  private void later(Duration delay, Runnable action) {
    CompletableFuture.delayedExecutor(delay.toNanos(), TimeUnit.NANOSECONDS)
        .execute(() -> {
          if (!closed) {
            action.run();
          }
        });
  }

  private synchronized void reportUnanswered() {
    if (!socket.isBetweenPackets()) {
      // The answers may be behind a large message.
      later(session.mqtt.ackTimeout(), this::reportUnanswered);
      return;
    }
    for (int id = 1; id <= session.filters.size(); id++) {
      if (!granted.containsKey(session.filters.get(id - 1))) {
        answered(id, UNANSWERED);
      }
    }
  }

  /** Repeats a SUBSCRIBE until the broker grants it. */
  private void resubscribeLater(int id) {
    later(
        session.mqtt.ackTimeout().multipliedBy(RESUBSCRIBE_TIMEOUTS),
        () -> {
          if (!isGranted(id)) {
            subscribe(id);
            resubscribeLater(id);
          }
        });
  }

  private synchronized boolean isGranted(int id) {
    return granted.getOrDefault(session.filters.get(id - 1), UNANSWERED) < REFUSED;
  }

  private void subscribe(int id) {
    String pattern = session.filters.get(id - 1);
    ByteArrayOutputStream body = new ByteArrayOutputStream();
    body.write(id >>> 8);
    body.write(id);
    if (v5) {
      new MqttProperties().writeTo(body);
    }
    MqttProperties.write(body, pattern);
    body.write(
        !v5 ? 1 : InboundPatterns.isShared(pattern) ? V5_SHARED_SUBSCRIPTION : V5_SUBSCRIPTION);
    socket.send(MqttMessages.packet(SUBSCRIBE, body));
  }

  private void read() {
    try {
      while (take(socket.read())) {}
    } catch (EOFException | SocketException | SSLException e) {
      end(
          closed ? MqttPublisher.BLAMELESS : MqttPublisher.CLOSED,
          "the MQTT broker closed the connection");
    } catch (BufferUnderflowException | IndexOutOfBoundsException e) {
      end(MqttPublisher.BLAMELESS, "the MQTT broker sent a malformed packet");
    } catch (IOException | RuntimeException e) {
      end(MqttPublisher.BLAMELESS, "the connection to the MQTT broker was lost: " + e);
    } catch (Error e) {
      end(MqttPublisher.BLAMELESS, e.toString());
      throw e;
    }
  }

  /** Handles a packet, and returns false if the broker has disconnected. */
  private boolean take(MqttSocket.Packet packet) throws IOException {
    ByteBuffer body = packet.body();
    switch (packet.type()) {
      case 3 -> receive(packet.first(), body);
      case 4 -> {
        int id = body.getShort() & 0xFFFF;
        int reason = body.hasRemaining() ? body.get() & 0xFF : 0;
        publisher.answered(id, reason, reason < REFUSED ? "" : rest(body).describe(reason));
      }
      case 9 -> answered(body.getShort() & 0xFFFF, body.get(body.limit() - 1) & 0xFF);
      case 13 -> publisher.ponged();
      case 14 -> {
        int reason = body.hasRemaining() ? body.get() & 0xFF : 0;
        if (reason == SESSION_TAKEN_OVER) {
          session.warnings.raise(
              "name-shared",
              "Another client has taken over the bridge's session. Give each bridge its own name"
                  + " and client_id.",
              Duration.ofMinutes(3));
        }
        end(reason, "the MQTT broker ended the connection" + rest(body).describe(reason));
        return false;
      }
      default -> throw new IOException("it sent a packet of type " + packet.type());
    }
    return true;
  }

  private synchronized void answered(int id, int code) {
    List<String> patterns = session.filters;
    if (granted.put(patterns.get(id - 1), code) == null && code >= REFUSED) {
      resubscribeLater(id);
    }
    if (!granted.keySet().containsAll(patterns)) {
      return;
    }
    List<String> refused =
        patterns.stream().filter(one -> granted.getOrDefault(one, 1) >= REFUSED).toList();
    List<String> lossy =
        patterns.stream().filter(one -> granted.getOrDefault(one, 1) == 0).toList();
    warn(
        "subscription-refused",
        "The broker refuses %s, or does not answer, so those topics are not received.",
        refused);
    warn(
        "subscription-qos0",
        "The broker grants only QoS 0 for %s, so messages can be lost.",
        lossy);
    session.subscribed = refused.isEmpty();
    subscribed.complete(null);
  }

  private void warn(String code, String text, List<String> patterns) {
    String remedy = " Check the bridge's permissions there.";
    session.warnings.set(
        code, patterns.isEmpty() ? "" : text.formatted(String.join(", ", patterns)) + remedy);
  }

  private void receive(int first, ByteBuffer body) throws IOException {
    int qos = first >>> 1 & 3;
    String topic = MqttProperties.text(body);
    Unsettled one = new Unsettled(qos == 0 ? 0 : body.getShort() & 0xFFFF);
    MqttProperties properties = v5 ? MqttProperties.read(body) : new MqttProperties();
    byte[] payload = new byte[body.remaining()];
    body.get(payload);
    if (qos > 0) {
      lock.lock();
      try {
        // MQTT 3.1.1 has no receive maximum, and mosquitto exceeds it after a restart.
        while (unsettled.size() >= RECEIVE_MAXIMUM && !closed) {
          fewerUnsettled.awaitUninterruptibly();
        }
        unsettled.add(one);
      } finally {
        lock.unlock();
      }
    }
    Message message = MqttMessages.message(properties, payload, qos, (first & 1) == 1);
    received.accept(
        new Incoming(topic, message, one, () -> settle(one, false), reason -> settle(one, true)));
  }

  /** Only MQTT 5 can tell the broker that a message was refused. */
  private void settle(Unsettled one, boolean refused) {
    lock.lock();
    try {
      one.settled = true;
      one.refused = refused;
      while (!unsettled.isEmpty() && unsettled.element().settled) {
        Unsettled next = unsettled.remove();
        byte high = (byte) (next.id >>> 8);
        socket.send(
            v5 && next.refused
                ? new byte[] {PUBACK, 3, high, (byte) next.id, (byte) REFUSED}
                : new byte[] {PUBACK, 2, high, (byte) next.id});
      }
      fewerUnsettled.signal();
    } finally {
      lock.unlock();
    }
  }

  private void end(int reason, String why) {
    // In the other order, the reader could take the abort for the broker's, and blame a message.
    ended.complete(publisher.end(reason, why));
    socket.abort();
  }

  /** Disconnects; unconfirmed messages stay with their source. Idempotent. */
  @Override
  public void close() {
    lock.lock();
    try {
      closed = true;
      fewerUnsettled.signal();
    } finally {
      lock.unlock();
    }
    var ignored = publisher.end(MqttPublisher.BLAMELESS, "");
    socket.send(DISCONNECT);
    socket.close();
  }
}

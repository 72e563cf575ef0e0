package io.blipmq.connectors.bridge;

import io.blipmq.api.BlipException;
import io.blipmq.api.Message;
import io.blipmq.api.QoS;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A session with an MQTT 5 broker, as long as its connection lasts. At QoS 1, messages are
 * acknowledged to the broker when they are settled, in the order in which they came [MQTT-4.6.0-2];
 * what is not settled comes again on the next connection. Any thread; calls back on its own.
 */
final class MqttConnection implements Sink, AutoCloseable {
  private static final int CONNECT = 0x10;
  private static final int SUBSCRIBE = 0x82;
  private static final int PUBACK = 0x40;
  private static final byte[] DISCONNECT = {(byte) 0xE0, 0};

  /** How long the broker keeps the session while this side is away. */
  private static final int SESSION_SECONDS = 7 * 24 * 3_600;

  private static final int RECEIVE_MAXIMUM = 1_000;
  private static final int SUBSCRIBE_ID = 1;
  private static final int REFUSED = 0x80;

  /** QoS 1, nothing that this client has published, retained messages if the session is new. */
  private static final int SUBSCRIPTION = 0x15;

  private final MqttSocket socket;
  private final List<String> patterns;
  private final Consumer<Incoming> received;
  private final Consumer<Throwable> ended;
  private final ReentrantLock lock = new ReentrantLock();

  /** Published and not acknowledged, by packet identifier. */
  private final Map<Integer, CompletableFuture<Void>> unconfirmed = new HashMap<>();

  /** What the broker does not take yet, because of its receive maximum. */
  private final ArrayDeque<Outgoing> waiting = new ArrayDeque<>();

  /** What came at QoS 1 and is not acknowledged, in its order. */
  private final ArrayDeque<Unsettled> unsettled = new ArrayDeque<>();

  private final Condition fewerUnsettled = lock.newCondition();
  private boolean closed;

  private int mostUnconfirmed = RECEIVE_MAXIMUM;
  private long mostPacketBytes = Long.MAX_VALUE;
  private boolean mayRetain = true;

  /** The SUBSCRIBE may still be unanswered at the first PUBLISH [MQTT-2.2.1-3]. */
  private int lastId = SUBSCRIBE_ID;

  private @Nullable BlipException end;

  private record Outgoing(String topic, Message message, CompletableFuture<Void> confirmed) {}

  private static final class Unsettled {
    final int id;
    boolean settled;

    Unsettled(int id) {
      this.id = id;
    }
  }

  private MqttConnection(
      MqttSocket socket,
      List<String> patterns,
      Consumer<Incoming> received,
      Consumer<Throwable> ended) {
    this.socket = socket;
    this.patterns = patterns;
    this.received = received;
    this.ended = ended;
  }

  /**
   * Connects, takes up the session of that client identifier, and subscribes.
   *
   * @param patterns perhaps none
   * @param ended is told why the connection has ended, unless it was closed
   * @throws IOException if the broker is not there, or refuses
   */
  static MqttConnection open(
      Remote.Mqtt remote,
      String client,
      List<String> patterns,
      Consumer<Incoming> received,
      Consumer<Throwable> ended)
      throws IOException {
    MqttSocket socket = MqttSocket.connect(remote);
    try {
      MqttConnection connection = new MqttConnection(socket, patterns, received, ended);
      socket.send(connect(remote, client, patterns.isEmpty()));
      connection.accepted(socket.read());
      socket.established();
      if (!patterns.isEmpty()) {
        socket.send(subscribe(patterns));
      }
      Thread.ofVirtual().name("blipmq-bridge-reader").start(connection::run);
      return connection;
    } catch (IOException | RuntimeException e) {
      socket.abort();
      throw e;
    }
  }

  private static byte[] connect(Remote.Mqtt remote, String client, boolean cleanStart) {
    ByteArrayOutputStream body = new ByteArrayOutputStream();
    MqttProperties.write(body, "MQTT".getBytes(StandardCharsets.US_ASCII));
    body.write(5);
    body.write(
        (remote.user().isPresent() ? 0x80 : 0)
            | (remote.password().isPresent() ? 0x40 : 0)
            | (cleanStart ? 0x02 : 0));
    body.write(0);
    body.write(MqttSocket.KEEP_ALIVE_SECONDS);
    new MqttProperties()
        .withInt(MqttProperties.SESSION_EXPIRY, cleanStart ? 0 : SESSION_SECONDS)
        .withShort(MqttProperties.RECEIVE_MAXIMUM, RECEIVE_MAXIMUM)
        .withInt(MqttProperties.MAXIMUM_PACKET_SIZE, MqttSocket.MOST_BODY_BYTES)
        .writeTo(body);
    MqttProperties.write(body, client.getBytes(StandardCharsets.UTF_8));
    remote
        .user()
        .ifPresent(user -> MqttProperties.write(body, user.getBytes(StandardCharsets.UTF_8)));
    remote
        .password()
        .ifPresent(word -> MqttProperties.write(body, word.getBytes(StandardCharsets.UTF_8)));
    return MqttMessages.packet(CONNECT, body);
  }

  private static byte[] subscribe(List<String> patterns) {
    ByteArrayOutputStream body = new ByteArrayOutputStream();
    body.write(0);
    body.write(SUBSCRIBE_ID);
    new MqttProperties().writeTo(body);
    for (String pattern : patterns) {
      MqttProperties.write(body, pattern.getBytes(StandardCharsets.UTF_8));
      body.write(SUBSCRIPTION);
    }
    return MqttMessages.packet(SUBSCRIBE, body);
  }

  /** Reads the CONNACK. */
  private void accepted(MqttSocket.Packet packet) throws IOException {
    ByteBuffer body = packet.body();
    if (packet.type() != 2 || body.remaining() < 2) {
      throw new IOException("the broker does not speak MQTT 5");
    }
    body.get();
    int reason = body.get() & 0xFF;
    if (!body.hasRemaining()) {
      throw new IOException("the broker does not speak MQTT 5, code " + reason);
    }
    MqttProperties properties = MqttProperties.read(body);
    if (reason >= REFUSED) {
      throw new IOException("the broker refuses the connection" + text(reason, properties));
    }
    if (properties.number(MqttProperties.MAXIMUM_QOS, 2) < 1) {
      throw new IOException("the broker has no QoS 1, without which messages would be lost");
    }
    mostUnconfirmed =
        (int) Math.min(RECEIVE_MAXIMUM, properties.number(MqttProperties.RECEIVE_MAXIMUM, 0xFFFF));
    mostPacketBytes = properties.number(MqttProperties.MAXIMUM_PACKET_SIZE, Long.MAX_VALUE);
    socket.keepAlive(properties.number(MqttProperties.SERVER_KEEP_ALIVE, 0));
    mayRetain = properties.number(MqttProperties.RETAIN_AVAILABLE, 1) == 1;
  }

  private static String text(int reason, MqttProperties properties) {
    String text = properties.text(MqttProperties.REASON);
    return ", reason 0x%02X%s".formatted(reason, text == null ? "" : " (" + text + ")");
  }

  // ---- publishing

  @Override
  public CompletableFuture<?> send(String topic, List<Message> run) {
    List<CompletableFuture<Void>> all = new ArrayList<>();
    lock.lock();
    try {
      if (end != null) {
        return CompletableFuture.failedFuture(end);
      }
      for (Message message : run) {
        Outgoing outgoing = new Outgoing(topic, message, new CompletableFuture<>());
        all.add(outgoing.confirmed());
        waiting.add(outgoing);
      }
    } finally {
      lock.unlock();
    }
    publishWaiting();
    return CompletableFuture.allOf(all.toArray(new CompletableFuture<?>[0]));
  }

  private void publishWaiting() {
    // Completed without the lock: what follows may send more.
    List<Runnable> done = new ArrayList<>();
    lock.lock();
    try {
      while (!waiting.isEmpty() && unconfirmed.size() < mostUnconfirmed) {
        done.add(publish(waiting.remove()));
      }
    } finally {
      lock.unlock();
    }
    done.forEach(Runnable::run);
  }

  private Runnable publish(Outgoing outgoing) {
    CompletableFuture<Void> confirmed = outgoing.confirmed();
    boolean once = outgoing.message().qos() == QoS.AT_MOST_ONCE;
    try {
      int id = once ? 0 : freeId();
      byte[] packet = MqttMessages.publish(outgoing.topic(), outgoing.message(), id, mayRetain);
      if (packet.length > mostPacketBytes) {
        throw new BlipException.TooLarge(
            packet.length + " bytes, and the MQTT broker takes " + mostPacketBytes);
      }
      if (once) {
        // Not before it is written, or any number could wait for a slow network.
        socket.send(packet, () -> confirmed.complete(null));
      } else {
        unconfirmed.put(id, confirmed);
        socket.send(packet);
      }
      return () -> {};
    } catch (BlipException e) {
      return () -> confirmed.completeExceptionally(e);
    }
  }

  private int freeId() {
    do {
      lastId = lastId % 0xFFFF + 1;
    } while (unconfirmed.containsKey(lastId));
    return lastId;
  }

  private void confirmed(ByteBuffer body) {
    int id = body.getShort() & 0xFFFF;
    int reason = body.hasRemaining() ? body.get() & 0xFF : 0;
    CompletableFuture<Void> publish;
    lock.lock();
    try {
      publish = unconfirmed.remove(id);
    } finally {
      lock.unlock();
    }
    if (publish != null && reason < REFUSED) {
      publish.complete(null);
    } else if (publish != null) {
      publish.completeExceptionally(refusal(reason));
    }
    publishWaiting();
  }

  private static BlipException refusal(int reason) {
    String text = "the MQTT broker refuses the message, reason 0x%02X".formatted(reason);
    return switch (reason) {
      case 0x87 -> new BlipException.NotPermitted(text);
      case 0x95 -> new BlipException.TooLarge(text);
      case 0x90, 0x99 -> new BlipException.InvalidRequest(text);
      default -> new BlipException.QueueFull(text);
    };
  }

  // ---- receiving

  private void run() {
    try {
      while (true) {
        take(socket.read());
      }
    } catch (IOException | RuntimeException e) {
      end("the connection to the MQTT broker was lost: " + e);
    }
  }

  private void take(MqttSocket.Packet packet) throws IOException {
    ByteBuffer body = packet.body();
    switch (packet.type()) {
      case 3 -> publish(packet.first(), body);
      case 4 -> confirmed(body);
      case 9 -> subscribed(body);
      case 13 -> {}
      case 14 -> {
        int reason = body.hasRemaining() ? body.get() & 0xFF : 0;
        MqttProperties more =
            body.hasRemaining() ? MqttProperties.read(body) : new MqttProperties();
        throw new IOException("it says goodbye" + text(reason, more));
      }
      default -> throw new IOException("it sent a packet of type " + packet.type());
    }
  }

  private void subscribed(ByteBuffer body) throws IOException {
    body.getShort();
    MqttProperties properties = MqttProperties.read(body);
    for (String pattern : patterns) {
      int reason = body.get() & 0xFF;
      if (reason >= REFUSED) {
        throw new IOException("it refuses " + pattern + text(reason, properties));
      }
    }
  }

  private void publish(int first, ByteBuffer body) throws IOException {
    int qos = first >>> 1 & 3;
    String topic = MqttProperties.text(body);
    Unsettled one = new Unsettled(qos == 0 ? 0 : body.getShort() & 0xFFFF);
    MqttProperties properties = MqttProperties.read(body);
    byte[] payload = new byte[body.remaining()];
    body.get(payload);
    if (qos > 0) {
      lock.lock();
      try {
        // Mosquitto sends more than it may when it has been started again.
        while (unsettled.size() >= RECEIVE_MAXIMUM && !closed) {
          fewerUnsettled.awaitUninterruptibly();
        }
        unsettled.add(one);
      } finally {
        lock.unlock();
      }
    }
    Message message = MqttMessages.message(properties, payload, qos);
    Runnable settled = () -> settle(one);
    received.accept(new Incoming(topic, message, settled, reason -> settled.run()));
  }

  private void settle(Unsettled one) {
    lock.lock();
    try {
      one.settled = true;
      while (!unsettled.isEmpty() && unsettled.element().settled) {
        int id = unsettled.remove().id;
        socket.send(new byte[] {PUBACK, 2, (byte) (id >>> 8), (byte) id});
      }
      fewerUnsettled.signal();
    } finally {
      lock.unlock();
    }
  }

  // ---- the end

  private void end(String why) {
    BlipException reason = new BlipException.Disconnected(why);
    List<CompletableFuture<Void>> lost = new ArrayList<>();
    lock.lock();
    try {
      if (end != null) {
        return;
      }
      end = reason;
      lost.addAll(unconfirmed.values());
      waiting.forEach(each -> lost.add(each.confirmed()));
      unconfirmed.clear();
      waiting.clear();
    } finally {
      lock.unlock();
    }
    socket.abort();
    lost.forEach(each -> each.completeExceptionally(reason));
    ended.accept(reason);
  }

  /** Says goodbye; what is not confirmed fails. Idempotent. */
  @Override
  public void close() {
    lock.lock();
    try {
      closed = true;
      fewerUnsettled.signal();
    } finally {
      lock.unlock();
    }
    socket.send(DISCONNECT);
    socket.close();
  }
}

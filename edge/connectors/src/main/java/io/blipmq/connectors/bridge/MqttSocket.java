package io.blipmq.connectors.bridge;

import io.blipmq.connectors.tls.PemTls;
import io.blipmq.connectors.tls.Sockets;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Exchanges packets with an MQTT broker. One thread reads. Any thread may queue packets without
 * blocking; a writer thread sends them, and the keep-alive pings. Callers must limit how many
 * packets they queue.
 */
final class MqttSocket implements AutoCloseable {
  /** The keep-alive interval in CONNECT. The writer pings three times as often. */
  static final int KEEP_ALIVE_SECONDS = 30;

  private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(10);

  /** The limit for all handshakes together, against a peer that answers byte by byte. */
  private static final Duration HANDSHAKE_TIMEOUT = Duration.ofSeconds(30);

  /** The limit for one write, against a broker that keeps sending but has stopped reading. */
  private static final Duration WRITE_TIMEOUT = Duration.ofMinutes(5);

  /** The largest incoming packet, without its fixed header. */
  static final int MAX_BODY_BYTES = 64 << 20;

  /** How long closing waits for queued packets to be written. */
  private static final int CLOSE_SECONDS = 5;

  private static final byte[] PING = {(byte) 0xC0, 0};

  /** The marker that ends the writer thread. */
  private static final Outgoing END = new Outgoing(ByteBuffer.allocate(0), () -> {});

  /** The plain socket under TLS, which can be closed while the writer is blocked. */
  private final Socket socket;

  private final boolean webSocket;
  private final AtomicBoolean pongWaits = new AtomicBoolean();
  private final DataInputStream in;
  private final BlockingQueue<Outgoing> packets = new LinkedBlockingQueue<>();
  private final Future<?> handshakeTimer;
  private volatile long keepAliveSeconds = KEEP_ALIVE_SECONDS;
  private volatile long pingedNanos = System.nanoTime();

  private record Outgoing(ByteBuffer packet, Runnable written) {}

  /**
   * A received packet.
   *
   * @param first the first byte: type and flags
   */
  record Packet(int first, ByteBuffer body) {
    int type() {
      return first >>> 4;
    }
  }

  private MqttSocket(
      Socket socket, DataInputStream bytes, boolean webSocket, Future<?> handshakeTimer) {
    this.handshakeTimer = handshakeTimer;
    this.socket = socket;
    this.webSocket = webSocket;
    this.in = webSocket ? new DataInputStream(new WebSocketStream(bytes, this::pong)) : bytes;
  }

  /** Reads the TLS files each time, so that renewed certificates apply to the next connection. */
  static MqttSocket connect(Remote.Mqtt remote, MqttOptions options) throws IOException {
    Socket plain =
        Sockets.connect(
            Sockets.resolve(remote.host(), CONNECT_TIMEOUT), remote.port(), CONNECT_TIMEOUT);
    Future<?> timer = Sockets.abortAfter(plain, HANDSHAKE_TIMEOUT);
    try {
      plain.setSoTimeout((int) CONNECT_TIMEOUT.toMillis());
      Socket socket = plain;
      if (remote.tls().isPresent()) {
        String[] protocols = options.alpn().stream().toArray(String[]::new);
        socket =
            PemTls.handshake(PemTls.sockets(remote.tls().get()), plain, remote.host(), protocols);
      }
      var in = new DataInputStream(new BufferedInputStream(socket.getInputStream()));
      OutputStream out = new BufferedOutputStream(socket.getOutputStream());
      if (options.webSocketPath().isPresent()) {
        WebSocketStream.handshake(in, out, authority(remote), options.webSocketPath().get());
      }
      MqttSocket open = new MqttSocket(plain, in, options.webSocketPath().isPresent(), timer);
      Thread.ofVirtual().name("blipmq-bridge-writer").start(() -> open.write(out));
      return open;
    } catch (IOException | RuntimeException e) {
      plain.close();
      throw e;
    }
  }

  private static String authority(Remote.Mqtt remote) {
    String host = remote.host().contains(":") ? "[" + remote.host() + "]" : remote.host();
    return remote.port() == (remote.tls().isPresent() ? 443 : 80)
        ? host
        : host + ":" + remote.port();
  }

  void send(byte[] packet) {
    send(packet, () -> {});
  }

  /** Queues a packet. The callback runs once it is written, unless the connection ends first. */
  void send(byte[] packet, Runnable written) {
    packets.add(new Outgoing(ByteBuffer.wrap(framed(packet)), written));
  }

  private byte[] framed(byte[] packet) {
    return webSocket ? WebSocketStream.frame(WebSocketStream.BINARY, packet) : packet;
  }

  /** Answers a WebSocket ping. At most one pong is queued, however many pings arrive. */
  private void pong(byte[] ping) {
    if (pongWaits.compareAndSet(false, true)) {
      ByteBuffer frame = ByteBuffer.wrap(WebSocketStream.frame(WebSocketStream.PONG, ping));
      packets.add(new Outgoing(frame, () -> pongWaits.set(false)));
    }
  }

  private void write(OutputStream out) {
    try {
      while (true) {
        long pause = TimeUnit.SECONDS.toNanos(keepAliveSeconds) / 3;
        Outgoing next = packets.poll(pause, TimeUnit.NANOSECONDS);
        if (next != null && !next.packet().hasRemaining()) {
          out.close();
          return;
        }
        if (next != null) {
          out.write(next.packet().array());
          next.written().run();
        }
        // Pings even while busy, because QoS 0 traffic gets no answer to reset the read timeout.
        if (System.nanoTime() - pingedNanos >= pause) {
          out.write(framed(PING));
          pingedNanos = System.nanoTime();
        }
        if (packets.isEmpty()) {
          out.flush();
        }
      }
    } catch (IOException | InterruptedException e) {
      // Closes gracefully, so that the reader can still receive the broker's DISCONNECT.
      close();
    }
  }

  /** Returns the next packet, or throws if the read times out. */
  Packet read() throws IOException {
    if (System.nanoTime() - pingedNanos > WRITE_TIMEOUT.toNanos()) {
      throw new IOException("the MQTT broker has stopped reading");
    }
    int first = in.readUnsignedByte();
    int length = 0;
    int shift = 0;
    int b;
    do {
      b = in.readUnsignedByte();
      length |= (b & 0x7F) << shift;
      shift += 7;
    } while (b > 0x7F && shift < 28);
    if (length > MAX_BODY_BYTES) {
      throw new IOException("the MQTT broker sent a packet of " + length + " bytes");
    }
    byte[] body = new byte[length];
    in.readFully(body);
    return new Packet(first, ByteBuffer.wrap(body));
  }

  /**
   * Ends the handshake. From now on, a broker that is silent for the keep-alive interval counts as
   * gone.
   *
   * @param seconds the interval that the broker asks for [MQTT-3.2.2-21]; 0 if it names none
   */
  void established(long seconds) throws IOException {
    handshakeTimer.cancel(false);
    socket.setSoTimeout(KEEP_ALIVE_SECONDS * 1_000);
    if (seconds > 0 && seconds < KEEP_ALIVE_SECONDS) {
      keepAliveSeconds = seconds;
      send(PING);
    }
  }

  /** Writes the queued packets, for a limited time, and closes the connection. */
  @Override
  public void close() {
    packets.add(END);
    CompletableFuture.delayedExecutor(CLOSE_SECONDS, TimeUnit.SECONDS).execute(this::abort);
  }

  /** Closes the connection at once. */
  void abort() {
    packets.add(END);
    Sockets.abort(socket);
  }
}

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
 * Packets to and from an MQTT broker. One thread reads; any thread gives packets to write, without
 * waiting for the network: a thread of this one's writes them, and says now and then that it is
 * there. Who gives packets bounds their number.
 */
final class MqttSocket implements AutoCloseable {
  /** What the broker is told; it hears from this side three times as often. */
  static final int KEEP_ALIVE_SECONDS = 30;

  private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(10);

  /** The limit for all handshakes together, against a peer that answers byte by byte. */
  private static final Duration HANDSHAKE_TIMEOUT = Duration.ofSeconds(30);

  /** The limit for one write, against a broker that keeps sending but has stopped reading. */
  private static final Duration WRITE_TIMEOUT = Duration.ofMinutes(5);

  /** The longest packet that this side takes, but for its first bytes. */
  static final int MOST_BODY_BYTES = 64 << 20;

  /** How long the last packets may take. */
  private static final int CLOSE_SECONDS = 5;

  private static final byte[] PING = {(byte) 0xC0, 0};

  /** No packet: the writer has nothing more to do. */
  private static final Outgoing END = new Outgoing(ByteBuffer.allocate(0), () -> {});

  /** The one below TLS, which can be closed while a writer waits. */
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
   * A packet as it came.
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

  /** Reads the files for TLS each time, so that renewed ones apply to the next connection. */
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

  /** Writes a packet, and then runs that, unless the connection ends before. */
  void send(byte[] packet, Runnable written) {
    packets.add(new Outgoing(ByteBuffer.wrap(framed(packet)), written));
  }

  private byte[] framed(byte[] packet) {
    return webSocket ? WebSocketStream.frame(WebSocketStream.BINARY, packet) : packet;
  }

  /** At most one answer waits, however many pings come. */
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
        // Also among other packets: those that need no answer get none.
        if (System.nanoTime() - pingedNanos >= pause) {
          out.write(framed(PING));
          pingedNanos = System.nanoTime();
        }
        if (packets.isEmpty()) {
          out.flush();
        }
      }
    } catch (IOException | InterruptedException e) {
      // The reader may still find the broker's reason among what has come.
      close();
    }
  }

  /** Waits for the next packet, a limited time. */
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
    if (length > MOST_BODY_BYTES) {
      throw new IOException("the MQTT broker sent a packet of " + length + " bytes");
    }
    byte[] body = new byte[length];
    in.readFully(body);
    return new Packet(first, ByteBuffer.wrap(body));
  }

  /**
   * From now on a broker that is silent for the keep-alive time is gone.
   *
   * @param seconds the keep-alive time that the broker asks for [MQTT-3.2.2-21]; 0 if it does not
   */
  void established(long seconds) throws IOException {
    handshakeTimer.cancel(false);
    socket.setSoTimeout(KEEP_ALIVE_SECONDS * 1_000);
    if (seconds > 0 && seconds < KEEP_ALIVE_SECONDS) {
      keepAliveSeconds = seconds;
      send(PING);
    }
  }

  /** Writes what it has been given, unless that takes long, and closes the connection. */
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

package io.blipmq.connectors.bridge;

import io.blipmq.api.internal.Supervisor;
import io.blipmq.connectors.tls.PemTls;
import io.blipmq.connectors.tls.SendBuffer;
import io.blipmq.connectors.tls.Sockets;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.DataInputStream;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;

/**
 * Exchanges packets with an MQTT broker. One thread reads. Any thread may queue packets for the
 * {@link MqttWriter}.
 */
final class MqttSocket implements AutoCloseable {
  /** The keep-alive interval in CONNECT. The writer pings three times as often. */
  static final int KEEP_ALIVE_SECONDS = 30;

  private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(10);

  /** The limit for all handshakes together, against a peer that answers byte by byte. */
  private static final Duration HANDSHAKE_TIMEOUT = Duration.ofSeconds(30);

  /** The largest incoming packet, without its fixed header. */
  static final int MAX_BODY_BYTES = 64 << 20;

  /** How long closing waits for queued packets to be written. */
  private static final int CLOSE_SECONDS = 5;

  final Transit transit = new Transit();
  final MqttWriter writer;

  /** The plain socket under TLS, which can be closed while the writer is blocked. */
  private final Socket socket;

  private final DataInputStream in;
  private final Future<?> handshakeTimer;
  private volatile boolean betweenPackets;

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

  /** Reports each wait for bytes to the {@link Transit}. */
  private final class Watched extends FilterInputStream {
    Watched(InputStream bytes) {
      super(bytes);
    }

    @Override
    public int read(byte[] array, int start, int length) throws IOException {
      transit.listening(true);
      try {
        return super.read(array, start, length);
      } finally {
        transit.listening(false);
      }
    }
  }

  private MqttSocket(
      Socket plain,
      Future<?> handshakeTimer,
      InputStream in,
      OutputStream out,
      SendBuffer buffer,
      boolean webSocket) {
    this.handshakeTimer = handshakeTimer;
    this.socket = plain;
    this.writer = new MqttWriter(out, buffer, webSocket, transit);
    var bytes = new DataInputStream(new BufferedInputStream(new Watched(in)));
    this.in = webSocket ? new DataInputStream(new WebSocketStream(bytes, writer::pong)) : bytes;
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
      MqttSocket open =
          new MqttSocket(
              plain, timer, in, out, SendBuffer.of(plain), options.webSocketPath().isPresent());
      Supervisor.startTask("blipmq-bridge-writer", open::write);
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

  /** Queues a packet whose answer, if any, is not tracked. */
  void send(byte[] packet) {
    var ignored = writer.send(Outgoing.Kind.PLAIN, packet, Outgoing.Steps.NONE);
  }

  private void write() {
    try {
      writer.run();
    } catch (IOException | InterruptedException e) {
      // Closes gracefully, so that the reader can still receive the broker's DISCONNECT.
      close();
    } catch (RuntimeException | Error e) {
      close();
      throw e;
    }
  }

  /** Returns whether the reader has handled all bytes that have come. */
  boolean isBetweenPackets() {
    return betweenPackets;
  }

  /** Returns the next packet. */
  Packet read() throws IOException {
    if (writer.isBlocked()) {
      throw new IOException("the MQTT broker has stopped reading");
    }
    betweenPackets = true;
    int first = in.readUnsignedByte();
    betweenPackets = false;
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
   * Ends the handshake. From now on, the {@link MqttPublisher} watches for silence.
   *
   * @param seconds the interval that the broker asks for [MQTT-3.2.2-21]; 0 if it names none
   */
  void established(long seconds) throws IOException {
    handshakeTimer.cancel(false);
    socket.setSoTimeout(0);
    if (seconds > 0 && seconds < KEEP_ALIVE_SECONDS) {
      writer.keepAlive(seconds);
    }
  }

  /** Writes the queued packets, for a limited time, and closes the connection. */
  @Override
  public void close() {
    writer.end();
    CompletableFuture.delayedExecutor(CLOSE_SECONDS, TimeUnit.SECONDS).execute(this::abort);
  }

  /** Closes the connection at once. */
  void abort() {
    writer.end();
    Sockets.abort(socket);
  }
}

package io.blipmq.connectors.bridge;

import io.blipmq.connectors.group.Waits;
import io.blipmq.connectors.tls.SendBuffer;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Writes the packets of an {@link MqttSocket} and its keep-alive pings, on the thread in {@link
 * #run}. Any thread may queue packets without blocking, and must limit how many it queues.
 */
final class MqttWriter {
  private static final byte[] PING = {(byte) 0xC0, 0};

  /** Covers a packet's fixed header, also inside a WebSocket frame. */
  private static final int HEADER_BYTES = 32;

  /** The limit for one write, against a broker that keeps sending but has stopped reading. */
  private static final Duration WRITE_TIMEOUT = Duration.ofMinutes(5);

  /** The marker that ends the thread. */
  private static final Queued END = queued(Outgoing.Kind.PLAIN, new byte[0], Outgoing.Steps.NONE);

  private final OutputStream out;
  private final SendBuffer buffer;
  private final boolean webSocket;
  private final Transit transit;
  private final BlockingQueue<Queued> queue = new LinkedBlockingQueue<>();
  private final AtomicBoolean pongWaits = new AtomicBoolean();
  private final CompletableFuture<Void> ending = new CompletableFuture<>();
  private volatile long keepAliveSeconds = MqttSocket.KEEP_ALIVE_SECONDS;
  private volatile long wroteNanos = System.nanoTime();
  private long pingedNanos = System.nanoTime();

  private record Queued(Outgoing packet, ByteBuffer bytes) {}

  MqttWriter(OutputStream out, SendBuffer buffer, boolean webSocket, Transit transit) {
    this.out = out;
    this.buffer = buffer;
    this.webSocket = webSocket;
    this.transit = transit;
  }

  private static Queued queued(Outgoing.Kind kind, byte[] bytes, Outgoing.Steps steps) {
    return new Queued(new Outgoing(kind, bytes.length, steps), ByteBuffer.wrap(bytes));
  }

  Outgoing send(Outgoing.Kind kind, byte[] packet, Outgoing.Steps steps) {
    Queued next = queued(kind, packet, steps);
    queue.add(next);
    return next.packet();
  }

  Outgoing ping() {
    return send(Outgoing.Kind.PING, PING, Outgoing.Steps.NONE);
  }

  /** Answers a WebSocket ping. At most one pong is queued, however many pings arrive. */
  void pong(byte[] ping) {
    if (pongWaits.compareAndSet(false, true)) {
      byte[] frame = WebSocketStream.frame(WebSocketStream.PONG, ping);
      queue.add(queued(Outgoing.Kind.PONG, frame, Outgoing.Steps.NONE));
    }
  }

  /** Pings three times in each keep-alive interval, starting now. */
  void keepAlive(long seconds) {
    keepAliveSeconds = seconds;
    var ignored = ping();
  }

  boolean isBlocked() {
    return System.nanoTime() - wroteNanos > WRITE_TIMEOUT.toNanos();
  }

  /** Closes the stream after the queued packets. */
  void end() {
    queue.add(END);
    ending.complete(null);
  }

  /** Writes until {@link #end}. */
  void run() throws IOException, InterruptedException {
    while (true) {
      long pause = TimeUnit.SECONDS.toNanos(keepAliveSeconds) / 3;
      Queued next = queue.poll(pingedNanos + pause - System.nanoTime(), TimeUnit.NANOSECONDS);
      if (next != null && !next.bytes().hasRemaining()) {
        out.close();
        return;
      }
      if (next != null) {
        write(next);
      }
      // Pings even while busy, because QoS 0 traffic gets no answer that shows the link alive.
      if (System.nanoTime() - pingedNanos >= pause) {
        write(queued(Outgoing.Kind.PING, PING, Outgoing.Steps.NONE));
      }
      if (queue.isEmpty()) {
        out.flush();
      }
    }
  }

  private void write(Queued next) throws IOException {
    Outgoing packet = next.packet();
    byte[] bytes = next.bytes().array();
    if (packet.kind == Outgoing.Kind.PONG) {
      pongWaits.set(false);
    } else if (webSocket) {
      bytes = WebSocketStream.frame(WebSocketStream.BINARY, bytes);
    }
    if (packet.steps.pauseNanos() > 0) {
      writeInSteps(packet, bytes);
    } else {
      transit.begin(packet, bytes.length);
      write(packet, bytes, 0, bytes.length);
    }
    if (packet.kind == Outgoing.Kind.PING) {
      pingedNanos = System.nanoTime();
    }
  }

  private void writeInSteps(Outgoing packet, byte[] bytes) throws IOException {
    pause(packet.steps.leadNanos());
    transit.begin(packet, bytes.length);
    write(packet, bytes, 0, HEADER_BYTES);
    pause(packet.steps.pauseNanos());
    write(packet, bytes, HEADER_BYTES, bytes.length - 1);
    pause(packet.steps.pauseNanos());
    packet.stepNanos = System.nanoTime();
    write(packet, bytes, bytes.length - 1, bytes.length);
  }

  private void pause(long nanos) throws IOException {
    out.flush();
    transit.moved(System.nanoTime() + nanos);
    Waits.atMost(Duration.ofNanos(nanos), ending);
    if (ending.isDone()) {
      throw new IOException("the connection has ended");
    }
  }

  private void write(Outgoing packet, byte[] bytes, int from, int to) throws IOException {
    for (int at = from; at < to; ) {
      int count = Math.min(to - at, buffer.sliceBytes());
      out.write(bytes, at, count);
      at += count;
      packet.written = at == bytes.length;
      wroteNanos = System.nanoTime();
      transit.wrote(packet, count);
      buffer.wrote(count);
    }
  }
}

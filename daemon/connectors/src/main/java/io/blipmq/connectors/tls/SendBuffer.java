package io.blipmq.connectors.tls;

import java.io.IOException;
import java.net.Socket;
import java.util.concurrent.TimeUnit;

/**
 * Keeps a socket's send buffer at a few seconds of its link's throughput. A write then returns as
 * the link carries the bytes, and so shows progress. The kernel's own choice can be megabytes, in
 * which a slow upload looks like a dead link. One thread.
 */
public final class SendBuffer {
  private static final int FIRST_BYTES = 16 << 10;
  private static final int MAX_BYTES = 4 << 20;

  /** The buffers of both ends may take this much at once, whatever the link's speed. */
  private static final int BURST_BYTES = 128 << 10;

  /** The buffer doubles if a period writes it this many times. */
  private static final int FILLS = 8;

  private static final long PERIOD_NANOS = TimeUnit.SECONDS.toNanos(8);

  private final Socket socket;
  private int bytes = FIRST_BYTES;
  private long periodNanos = System.nanoTime();
  private long periodBytes;

  private SendBuffer(Socket socket) {
    this.socket = socket;
  }

  /** Takes control of the buffer of a socket without TLS. */
  public static SendBuffer of(Socket plain) throws IOException {
    plain.setSendBufferSize(FIRST_BYTES);
    return new SendBuffer(plain);
  }

  /** Returns how much to write at a time. */
  public int sliceBytes() {
    return bytes / 2;
  }

  public void wrote(int count) throws IOException {
    long now = System.nanoTime();
    if (now - periodNanos > PERIOD_NANOS) {
      periodNanos = now;
      periodBytes = 0;
    }
    periodBytes += count;
    if (periodBytes > BURST_BYTES + (long) FILLS * bytes && bytes < MAX_BYTES) {
      bytes *= 2;
      socket.setSendBufferSize(bytes);
    }
  }
}

package io.blipmq.connectors.bridge;

import java.util.ArrayDeque;
import java.util.concurrent.TimeUnit;

/**
 * Tracks how far the bytes of an MQTT connection have come, so that timeouts count progress instead
 * of whole packets. Any thread.
 *
 * <p>A packet has <i>arrived</i> once the broker has answered it or a later one. Every byte that is
 * read is progress. A written byte is progress only up to the end of the first unanswered packet,
 * because a dead link still takes bytes until its buffers are full. The bytes that may be waiting
 * in those buffers earn a limited allowance.
 */
final class Transit {
  private static final int BYTES_PER_SECOND = 4 << 10;
  private static final int MAX_ALLOWANCE_SECONDS = 30;

  /** The end positions of the packets that await an answer. */
  private final ArrayDeque<Long> unanswered = new ArrayDeque<>();

  private final ArrayDeque<Outgoing> pings = new ArrayDeque<>();
  private long writtenBytes;
  private long arrivedBytes;
  private long movedNanos = System.nanoTime();
  private long roundTripNanos = -1;
  private boolean listening;

  /** Notes that the writer begins a packet, which has the given size with its framing. */
  synchronized void begin(Outgoing packet, int bytes) {
    packet.stepNanos = System.nanoTime();
    packet.end = writtenBytes + bytes;
    if (packet.kind == Outgoing.Kind.PING) {
      pings.add(packet);
    }
    if (packet.kind == Outgoing.Kind.PING || packet.kind == Outgoing.Kind.ANSWERED) {
      unanswered.add(packet.end);
    }
  }

  synchronized void wrote(Outgoing packet, int bytes) {
    writtenBytes += bytes;
    if (packet.kind != Outgoing.Kind.PING && writtenBytes <= awaited()) {
      moved(System.nanoTime());
    }
  }

  /** Excuses the silence until the given instant. */
  synchronized void moved(long nanos) {
    movedNanos = nanos - movedNanos > 0 ? nanos : movedNanos;
  }

  /** Notes that the reader begins or ends a wait for bytes. Only a wait can be silence. */
  synchronized void listening(boolean waits) {
    listening = waits;
    moved(System.nanoTime());
  }

  /** Notes an answer to a packet. */
  synchronized void answered(Outgoing packet) {
    if (packet.hasBegun()) {
      arrivedBytes = Math.max(arrivedBytes, packet.end);
    }
    while (!unanswered.isEmpty() && unanswered.element() <= arrivedBytes) {
      unanswered.remove();
    }
  }

  /** Notes a PINGRESP. */
  synchronized void ponged() {
    Outgoing ping = pings.poll();
    if (ping != null) {
      long nanos = System.nanoTime() - ping.stepNanos;
      roundTripNanos = roundTripNanos < 0 ? nanos : Math.min(roundTripNanos, nanos);
      answered(ping);
    }
  }

  synchronized boolean hasArrived(Outgoing packet) {
    return packet.end <= arrivedBytes;
  }

  /** Returns the shortest round trip of a ping; negative before the first. */
  synchronized long roundTripNanos() {
    return roundTripNanos;
  }

  /** Returns how long the link has made no progress, less the allowance. */
  synchronized long silentNanos(long nowNanos) {
    // An answer can come before the writer has counted the bytes.
    long seconds =
        Math.clamp((awaited() - arrivedBytes) / BYTES_PER_SECOND, 0, MAX_ALLOWANCE_SECONDS);
    return listening ? nowNanos - movedNanos - TimeUnit.SECONDS.toNanos(seconds) : 0;
  }

  private long awaited() {
    return unanswered.isEmpty() ? writtenBytes : unanswered.element();
  }
}

package io.blipmq.connectors.bridge;

import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * Decides when a message is at fault for an MQTT broker's refusals and disconnects. Any thread.
 *
 * <p>Some brokers refuse a message by disconnecting. The next connection sends the suspect alone. A
 * message collects blame only while it is alone, and becomes a dead letter at {@value #MAX_BLAME}
 * points: quickly if the broker's reason concerns the message, and slowly if the broker itself
 * might be at fault.
 *
 * <p>A connection that closes without a word may have been cut by the link instead. A small message
 * is sent whole at once, but a large one may be under way for long. So a large suspect is written
 * in steps, with pauses, and is blamed only if the close answers a step: its header, from which a
 * broker knows the size, or its last byte. A close at any other time clears it. The steps come
 * later with each point, so that a link which fails at regular intervals cannot keep hitting them.
 */
final class Suspects {
  static final int NAMED_REASON_BLAME = 5;
  static final int CLOSED_BLAME = 2;
  static final int VAGUE_REFUSAL_BLAME = 1;

  private static final int MAX_BLAME = 10;
  private static final int MAX_SUSPECTS = 2_000;
  private static final int SMALL_BYTES = 2 << 10;

  /** A broker closes the connection within this time and a few round trips after a step. */
  private static final long ANSWER_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

  private static final int ROUND_TRIPS = 4;

  /** No usable link takes longer than this to carry a byte. */
  private static final long BYTE_NANOS = TimeUnit.MILLISECONDS.toNanos(2);

  /** The blame points of each suspect, by {@link Incoming#id}. */
  private final Map<Object, Integer> points = new HashMap<>();

  synchronized boolean contains(Incoming one) {
    return !points.isEmpty() && points.containsKey(one.id());
  }

  synchronized void forget(Incoming one) {
    points.remove(one.id());
  }

  /** Returns how to write a message's packet. */
  synchronized Outgoing.Steps steps(Incoming one, int bytes, long roundTripNanos) {
    if (bytes <= SMALL_BYTES || !contains(one)) {
      return Outgoing.Steps.NONE;
    }
    long pauseNanos = ANSWER_NANOS + ROUND_TRIPS * roundTripNanos;
    return new Outgoing.Steps(
        points.getOrDefault(one.id(), 0) / CLOSED_BLAME * pauseNanos, pauseNanos);
  }

  /** Adds blame to a message, and returns whether to give up on it. */
  synchronized boolean blame(Incoming one, int more) {
    if (points.size() > MAX_SUSPECTS) {
      // Those messages have expired, or were purged.
      points.clear();
    }
    return points.merge(one.id(), more, Integer::sum) >= MAX_BLAME
        && points.remove(one.id()) != null;
  }

  /** Like {@link #blame}, for a message that was alone when the connection closed. */
  synchronized boolean blameForClose(Incoming one, Outgoing packet) {
    if (packet.size <= SMALL_BYTES) {
      return blame(one, packet.written ? CLOSED_BLAME : 0);
    }
    long sinceStepNanos = System.nanoTime() - packet.stepNanos;
    if (packet.hasBegun()
        && (sinceStepNanos < packet.steps.pauseNanos()
            || (packet.written && sinceStepNanos > packet.size * BYTE_NANOS))) {
      return blame(one, CLOSED_BLAME);
    }
    forget(one);
    return blame(one, 0);
  }
}

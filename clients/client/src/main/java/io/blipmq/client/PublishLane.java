package io.blipmq.client;

import io.blipmq.api.BlipException;
import io.blipmq.api.Message;
import io.blipmq.api.internal.BrokerTables;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The queue of unsent frames for one topic, in publish order; the last frame may be open.
 * Publishers on any thread append under this object's lock, and the event loop takes frames from
 * the front under the same lock. The lock is held only to encode a message, never while waiting.
 *
 * <p>A topic has one lane for all QoS levels and options, which preserves the order: a message that
 * cannot join the open frame closes it and opens the next one.
 *
 * <p>The lane of a pattern topic takes the messages of all its names. A name's own lane passes its
 * messages on to that one from the moment at which it is empty, so none overtakes another.
 *
 * <p>A publisher wakes the event loop whenever it begins or closes a frame, so the loop overlooks
 * no frame and no deadline. A message that only joins the open frame needs no wake-up.
 */
final class PublishLane {
  private final Publisher publisher;
  private final String topic;
  private final long producer;
  private final byte[] topicUtf8;
  private final Deque<PublishFrame> frames = new ArrayDeque<>(1);
  private @Nullable PublishFrame open;
  private @Nullable BlipException refusal;
  private @Nullable PublishLane heir;
  private volatile boolean mixesNames;
  private int lastBytes;

  /** No queued frame expires before this time. */
  private long earliestNanos;

  // Event loop only.
  private int inFlight;
  private long lastSequence;

  PublishLane(Publisher publisher, String topic, long producer) {
    this.publisher = publisher;
    this.producer = producer;
    this.topic = topic;
    topicUtf8 = topic.getBytes(StandardCharsets.UTF_8);
  }

  String topic() {
    return topic;
  }

  /** Returns the producer id, with which the broker detects resent frames. */
  long producer() {
    return producer;
  }

  /** Returns the lane's topic, or one of its names, in UTF-8. */
  byte[] utf8(String name) {
    return name.equals(topic) ? topicUtf8 : name.getBytes(StandardCharsets.UTF_8);
  }

  /** Returns whether a frame may have the messages of several names. */
  boolean mixesNames() {
    return mixesNames;
  }

  void mixNames(boolean allowed) {
    mixesNames = allowed;
  }

  /** Sets the lane of the pattern topic that stores this lane's name. */
  synchronized void passOnTo(PublishLane shared) {
    heir = shared;
  }

  /**
   * Appends a message to the open frame if it may share one. An atomic batch never shares a frame.
   *
   * @param room the bytes taken from the {@link SendQuota}, at least the size of the messages
   * @param begunNanos when the publish began, before any wait for those bytes
   * @throws BlipException if the messages are refused; none is appended then
   */
  void append(
      String name,
      List<Message> messages,
      PublishFrame.Kind kind,
      long room,
      long begunNanos,
      PublishWaiter waiter) {
    boolean alone = kind.unit() || kind.producer() != 0 || needsOwnFrame(messages.getFirst(), room);
    boolean wake = false;
    PublishLane shared;
    synchronized (this) {
      if (refusal != null) {
        throw refusal;
      }
      shared = frames.isEmpty() ? heir : null;
      if (shared == null) {
        PublishFrame before = open;
        PublishFrame frame = join(name, messages, kind, room, begunNanos, alone);
        frame.waits(waiter, room);
        if (alone
            || frame.size() >= publisher.batchBytes()
            || frame.count() >= PublishFrame.MAX_COUNT) {
          open = null;
        }
        wake = frame != before || open == null;
      }
    }
    if (shared != null) {
      shared.append(name, messages, kind, room, begunNanos, waiter);
    } else if (wake) {
      publisher.wake(this);
    }
  }

  /**
   * Returns whether a message is sent alone. The broker refuses a whole frame if one key and its
   * headers are too large, and stores a retained message by itself.
   */
  private boolean needsOwnFrame(Message message, long room) {
    return room > publisher.batchBytes()
        || message.headers().getOrNull(BrokerTables.RETAIN) != null;
  }

  private PublishFrame join(
      String name,
      List<Message> messages,
      PublishFrame.Kind kind,
      long room,
      long begunNanos,
      boolean alone) {
    PublishFrame frame = open;
    if (!alone
        && frame != null
        && frame.accepts(name, kind, room, begunNanos, publisher.limits())) {
      frame.append(name, messages.getFirst());
      return frame;
    }
    PublishFrame begun =
        begin(name, messages, kind, alone ? room : room + likelyBytes(), begunNanos);
    if (frames.isEmpty() || begun.deadlineNanos() - earliestNanos < 0) {
      earliestNanos = begun.deadlineNanos();
    }
    open = begun;
    frames.addLast(begun);
    return begun;
  }

  /** Estimates how much the next frame will collect, from the frame before it. */
  private int likelyBytes() {
    return Math.min(frames.isEmpty() ? lastBytes : frames.getLast().size(), publisher.batchBytes());
  }

  private PublishFrame begin(
      String name,
      List<Message> messages,
      PublishFrame.Kind kind,
      long expectedBytes,
      long nowNanos) {
    int expected = (int) Math.min(Integer.MAX_VALUE / 2, expectedBytes);
    PublishFrame frame = new PublishFrame(this, name, kind, nowNanos, expected);
    boolean fits = false;
    try {
      for (Message message : messages) {
        frame.append(name, message);
      }
      int most = publisher.limits().frameBytes();
      if (frame.size() > most) {
        throw new BlipException.TooLarge(
            "a frame of "
                + frame.size()
                + " bytes is too large; the broker accepts at most "
                + most
                + ": send smaller messages, or fewer at once");
      }
      fits = true;
      return frame;
    } finally {
      if (!fits) {
        frame.bytes().release();
      }
    }
  }

  /**
   * Takes the first frame; returns null if none is ready. Event loop.
   *
   * @param evenOpen whether to take a frame that could still collect messages
   */
  synchronized @Nullable PublishFrame take(boolean evenOpen) {
    PublishFrame first = frames.peekFirst();
    if (first == null) {
      return null;
    }
    if (first == open) {
      if (!evenOpen) {
        return null;
      }
      open = null;
    }
    lastBytes = first.size();
    frames.removeFirst();
    return first;
  }

  /** Removes and returns the frames whose deadline has passed. Event loop. */
  synchronized List<PublishFrame> takeExpired(long nowNanos) {
    List<PublishFrame> expired = new ArrayList<>();
    earliestNanos = nowNanos + Long.MAX_VALUE / 2;
    for (Iterator<PublishFrame> all = frames.iterator(); all.hasNext(); ) {
      PublishFrame frame = all.next();
      if (frame.deadlineNanos() - nowNanos <= 0) {
        all.remove();
        expired.add(frame);
        open = frame == open ? null : open;
      } else if (frame.deadlineNanos() - earliestNanos < 0) {
        earliestNanos = frame.deadlineNanos();
      }
    }
    return expired;
  }

  /** Returns a time before which no queued frame expires, and which is at most {@code atMost}. */
  synchronized long earliestDeadline(long atMost) {
    return !frames.isEmpty() && earliestNanos - atMost < 0 ? earliestNanos : atMost;
  }

  /** Refuses further publishes. Queued frames stay. */
  synchronized void refuse(BlipException reason) {
    refusal = reason;
  }

  synchronized boolean isEmpty() {
    return frames.isEmpty();
  }

  /** Returns the sequence number for the next frame. Event loop. */
  long nextSequence() {
    return ++lastSequence;
  }

  /** Returns the number of frames that are sent and unconfirmed. Event loop. */
  int inFlight() {
    return inFlight;
  }

  /** Counts a frame as sent (+1) or confirmed (−1). Event loop. */
  void countInFlight(int change) {
    inFlight += change;
  }

  /** Resets that count after the connection is lost. Event loop. */
  void resetInFlight() {
    inFlight = 0;
  }
}

package io.blipmq.client;

import io.blipmq.api.BlipException;
import io.blipmq.api.ErrorCode;
import io.blipmq.api.Message;
import io.blipmq.wire.MessageEncoder;
import io.netty.channel.EventLoop;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Batches, sends and resends the publishes of one {@link ClientSession}.
 *
 * <pre>
 *   publishers ──▶ SendQuota ──▶ PublishLane (one per topic) ──▶ PublishWindow ──▶ futures
 *   any thread     waits         encode into the open frame      event loop: number,
 *                  if full                                       send, keep, send again
 * </pre>
 *
 * <p><b>Batching.</b> A frame is sent at once while few of its topic's frames are unconfirmed, and
 * collects messages otherwise: the slower the broker answers, the larger the frames become. A full
 * frame does not wait for that. The unconfirmed bytes stay below the limit at which a broker stops
 * reading, so that acknowledgements on the same connection are never stuck behind publishes.
 *
 * <p><b>Order.</b> A lane is first in, first out; the event loop numbers frames in the order in
 * which it takes them, and the window keeps that order. After a reconnect everything in the window
 * is sent again before any queued frame. So within a topic no frame ever overtakes another, and a
 * lane's sequence numbers only rise, which lets the broker detect duplicates. Each lane is a
 * producer of its own, because the broker remembers only the highest number of each producer, and
 * topics advance at different rates.
 *
 * <p><b>Pattern topics.</b> Once a {@link PatternSearch} has found one, its names share one lane,
 * and so its frames and its producer id.
 *
 * <p><b>Threads.</b> The lanes' lock is the only one between publishers and the event loop. A
 * publisher that has a frame for the loop first adds its lane to {@code wakened}, then sets {@code
 * scheduled} and, if it was not set, wakes the loop; the loop first clears {@code scheduled}, then
 * empties the queue. So a lane put there is either seen by the run that is under way or causes
 * another.
 */
final class Publisher {
  private final EventLoop loop;
  private final Timing timing;
  private final ClientConfig config;
  private final SendQuota quota;
  private final PublishWindow window;
  private final PublishLanes lanes;
  private final Queue<PublishLane> wakened = new ConcurrentLinkedQueue<>();
  private final AtomicBoolean scheduled = new AtomicBoolean();
  private final String noRoomNow;
  private volatile ServerLimits limits = ServerLimits.UNKNOWN;
  private volatile @Nullable BlipException refusal;

  Publisher(
      EventLoop loop, Timing timing, ClientConfig config, SendQuota quota, RandomGenerator random) {
    this.loop = loop;
    this.timing = timing;
    this.config = config;
    this.quota = quota;
    lanes =
        new PublishLanes(name -> new PublishLane(this, name, random.nextLong(1, Long.MAX_VALUE)));
    window = new PublishWindow(loop, timing, config, quota, lanes);
    noRoomNow =
        "the buffer of "
            + quota.limitBytes()
            + " unconfirmed bytes is full; publish again when some are confirmed";
  }

  /** Returns the window, which only the event loop may use. */
  PublishWindow window() {
    return window;
  }

  /** Sets the size limits that the broker has announced. */
  void limits(ServerLimits told) {
    limits = told;
  }

  ServerLimits limits() {
    return limits;
  }

  int batchBytes() {
    return config.batchBytes();
  }

  PublishLane lane(String topic) {
    PublishLane lane = lanes.of(topic);
    BlipException reason = refusal;
    if (reason != null) {
      lane.refuse(reason);
    }
    return lane;
  }

  /**
   * Publishes a message or an atomic batch. Waits for buffer space if the terms say so. The event
   * loop cannot wait, so it may use twice the buffer, and then fails with {@link
   * BlipException.QueueFull}. An interrupt ends the wait, and the interrupt status stays set.
   */
  void publish(
      PublishLane lane,
      String topic,
      List<Message> messages,
      PublishFrame.Kind kind,
      PublishWaiter waiter) {
    Message.published(messages);
    ServerLimits most = limits;
    long bytes = 0;
    for (Message message : messages) {
      if (message.size() > most.messageBytes()) {
        waiter.failed(tooLarge(message, most));
        return;
      }
      bytes += MessageEncoder.maxBytes(message);
    }
    long begunNanos = timing.nanoTime();
    if (!quota.takeNow(bytes)) {
      if (!kind.terms().waits() && !kind.isOffer() && !loop.inEventLoop()) {
        waiter.refused(ErrorCode.QUEUE_FULL, noRoomNow);
        return;
      }
      BlipException noRoom = takeQuota(bytes, kind.terms());
      if (noRoom != null) {
        waiter.failed(noRoom);
        return;
      }
    }
    try {
      lane.append(topic, messages, kind, bytes, begunNanos, waiter);
    } catch (BlipException e) {
      quota.give(bytes);
      waiter.failed(e);
    }
  }

  private static BlipException tooLarge(Message message, ServerLimits limits) {
    return new BlipException.TooLarge(
        "message of "
            + message.size()
            + " bytes is too large; the broker accepts at most "
            + limits.messageBytes()
            + ": split it, or raise max_message_size_bytes there");
  }

  private @Nullable BlipException takeQuota(long bytes, PublishTerms terms) {
    if (loop.inEventLoop()) {
      return quota.takeAtOnce(bytes)
          ? null
          : new BlipException.QueueFull(
              "unconfirmed messages fill twice the buffer of "
                  + quota.limitBytes()
                  + " bytes, and a callback must not wait; publish from a thread of"
                  + " your own");
    }
    try {
      if (quota.take(bytes, terms.deadlineNanos())) {
        return null;
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return new BlipException.QueueFull(
          "interrupted while waiting for room in the buffer of " + quota.limitBytes() + " bytes");
    }
    BlipException reason = refusal;
    return reason != null
        ? reason
        : new BlipException.TimedOut(
            "no room in the buffer of "
                + quota.limitBytes()
                + " unconfirmed bytes within "
                + terms.deadlineMillis()
                + " ms; nothing was sent");
  }

  /** Schedules the event loop to send a lane's frames. Any thread. */
  void wake(PublishLane lane) {
    wakened.add(lane);
    if (!scheduled.get() && scheduled.compareAndSet(false, true)) {
      try {
        timing.execute(loop, this::sendWakened);
      } catch (OutOfMemoryError e) {
        scheduled.set(false);
        throw e;
      }
    }
  }

  private void sendWakened() {
    scheduled.set(false);
    boolean wrote = false;
    for (PublishLane lane = wakened.poll(); lane != null; lane = wakened.poll()) {
      wrote |= window.send(lane);
    }
    window.flush(wrote);
    window.tellIdle();
  }

  /** Refuses further publishes; pending ones continue. Any thread. */
  void refuse(BlipException reason) {
    refusal = reason;
    lanes.all().forEach(lane -> lane.refuse(reason));
    quota.close();
  }

  /** Refuses further publishes, and fails the pending ones. Event loop. */
  void fail(BlipException reason) {
    refuse(reason);
    List<PublishFrame> unsent = new ArrayList<>();
    for (PublishLane lane : lanes.all()) {
      for (PublishFrame frame = lane.take(true); frame != null; frame = lane.take(true)) {
        unsent.add(frame);
      }
    }
    window.fail(unsent, reason);
  }

  /** Returns whether no publish is pending. Event loop. */
  boolean isIdle() {
    return window.isEmpty() && lanes.all().stream().allMatch(PublishLane::isEmpty);
  }
}

package io.blipmq.client;

import io.blipmq.api.BlipException;
import io.blipmq.api.ErrorCode;
import io.blipmq.wire.ServerFrame;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.channel.EventLoop;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.SequencedSet;
import org.jspecify.annotations.Nullable;

/**
 * Sends the frames of the lanes, and keeps them until they are confirmed. Event loop only; see
 * {@link Publisher} for the design.
 *
 * <p><b>Deadlines.</b> One timer is set to the earliest deadline. When it fires, the expired frames
 * fail. An unsent frame is dropped. A sent one is kept until its connection ends, but is not
 * resent.
 */
final class PublishWindow {
  private static final int MAX_GATHERED_BYTES = 32 << 10;

  private final EventLoop loop;
  private final Timing timing;
  private final ClientConfig config;
  private final SendQuota quota;
  private final PublishLanes lanes;
  private final Map<Long, PublishFrame> unconfirmed = new LinkedHashMap<>();
  private final SequencedSet<PublishLane> waiting = new LinkedHashSet<>();
  private @Nullable Connection connection;
  private @Nullable PatternSearch search;
  private long lastId;
  private long bytesInFlight;
  private boolean heldBack;
  private @Nullable Runnable cancelTimer;
  private long timerNanos;
  private @Nullable Runnable afterAnswer;

  /** The small frames since the last flush, which make one write, and the quota that it frees. */
  private @Nullable ByteBuf gathered;

  private long gatheredQuota;

  PublishWindow(
      EventLoop loop, Timing timing, ClientConfig config, SendQuota quota, PublishLanes lanes) {
    this.lanes = lanes;
    this.loop = loop;
    this.timing = timing;
    this.config = config;
    this.quota = quota;
  }

  /** Resends the unconfirmed frames on a new connection, and then sends the queued ones. */
  void connected(Connection fresh) {
    assert loop.inEventLoop();
    lanes.stopMixing();
    connection = fresh;
    search = new PatternSearch(fresh, lanes);
    List<PublishFrame> again = new ArrayList<>(unconfirmed.values());
    for (PublishFrame frame : again) {
      if (frame.isOffer() && frame.deadlineNanos() - timing.nanoTime() <= 0) {
        frame.expire();
      }
      if (frame.isExpired()) {
        unconfirmed.remove(frame.id());
        release(frame);
      } else {
        writeUnconfirmed(fresh, frame);
      }
    }
    flush(!again.isEmpty());
    sendWaiting();
  }

  /** Returns the size of the frames that are unconfirmed on this connection. */
  long bytesInFlight() {
    return bytesInFlight;
  }

  /** Returns the size of the oldest unconfirmed frame, or 0 if there is none. */
  long oldestBytes() {
    return unconfirmed.isEmpty() ? 0 : unconfirmed.values().iterator().next().size();
  }

  /** Stops sending. Unconfirmed frames wait for the next connection. */
  void disconnected() {
    writeGathered();
    connection = null;
    search = null;
    bytesInFlight = 0;
    unconfirmed.values().forEach(frame -> frame.lane().resetInFlight());
  }

  /** Sends queued frames of all lanes, as far as the socket and the limits allow. */
  void sendWaiting() {
    heldBack = false;
    boolean wrote = false;
    for (int left = waiting.size(); left > 0 && !waiting.isEmpty(); left--) {
      PublishLane lane = waiting.getFirst();
      wrote |= send(lane);
      // A full window gets here for every confirmation, so the other lanes must cost nothing.
      if (heldBack || connection == null || !connection.isWritable()) {
        if (waiting.contains(lane)) {
          waiting.addFirst(lane);
        }
        break;
      }
    }
    flush(wrote);
  }

  void flush(boolean wrote) {
    writeGathered();
    if (wrote && connection != null) {
      connection.flush();
    }
  }

  /** Writes a lane's ready frames without flushing; returns whether there were any. */
  boolean send(PublishLane lane) {
    Connection to = connection;
    boolean wrote = false;
    while (to != null && to.isWritable()) {
      heldBack = bytesInFlight >= config.bytesInFlight();
      if (heldBack) {
        break;
      }
      PublishFrame frame = lane.take(lane.inFlight() < config.framesInFlight());
      if (frame == null) {
        break;
      }
      write(to, frame);
      if (search != null && search.sent(frame)) {
        writeGathered();
        search.ask();
      }
      wrote = true;
    }
    waiting.remove(lane);
    if (!lane.isEmpty()) {
      waiting.add(lane);
      expireBy(lane.earliestDeadline(Long.MAX_VALUE / 2 + timing.nanoTime()));
    }
    return wrote;
  }

  private void write(Connection to, PublishFrame frame) {
    if (!frame.isAnswered()) {
      frame.number(0, 0);
      frame.age(timing);
      write(to, frame.bytes(), frame.quotaBytes());
      frame.handedOver();
      return;
    }
    frame.number(++lastId, frame.lane().nextSequence());
    unconfirmed.put(frame.id(), frame);
    writeUnconfirmed(to, frame);
    expireBy(frame.deadlineNanos());
  }

  private void writeUnconfirmed(Connection to, PublishFrame frame) {
    frame.age(timing);
    frame.lane().countInFlight(1);
    bytesInFlight += frame.size();
    write(to, frame.bytes().retainedDuplicate(), 0);
  }

  private void write(Connection to, ByteBuf frame, long quotaBytes) {
    if (frame.isDirect() || !gather(frame)) {
      writeGathered();
      to.write(frame, () -> quota.give(quotaBytes));
      return;
    }
    gatheredQuota += quotaBytes;
    frame.release();
    if (gathered != null && gathered.readableBytes() >= MAX_GATHERED_BYTES) {
      writeGathered();
    }
  }

  /**
   * Returns false if memory is short. The frame has left its lane, so it must be written anyway.
   */
  private boolean gather(ByteBuf frame) {
    try {
      if (gathered == null) {
        gathered = ByteBufAllocator.DEFAULT.directBuffer(frame.readableBytes());
      }
      gathered.writeBytes(frame.array(), frame.arrayOffset(), frame.readableBytes());
      return true;
    } catch (OutOfMemoryError _) {
      return false;
    }
  }

  private void writeGathered() {
    ByteBuf frames = gathered;
    long quotaBytes = gatheredQuota;
    gathered = null;
    gatheredQuota = 0;
    if (frames != null && connection != null) {
      connection.write(frames, () -> quota.give(quotaBytes));
    }
  }

  /** Handles CONFIRM. Frames are confirmed in any order; unknown numbers are stale and ignored. */
  void confirmed(long sequence, List<ServerFrame.Run> runs) {
    boolean shuttingDown =
        !runs.isEmpty()
            && runs.stream().allMatch(run -> run.code() == ErrorCode.SHUTTING_DOWN.number());
    PublishFrame frame = shuttingDown ? null : unconfirmed.remove(sequence);
    if (frame != null) {
      settled(frame);
      frame.confirm(runs);
      afterAnswer(frame.lane());
    }
  }

  /**
   * Handles the NACK of a whole frame. If the broker is shutting down or is not the leader, the
   * frame is resent on the next connection.
   */
  void refused(long sequence, BlipException reason) {
    boolean sentAgain =
        reason instanceof BlipException.ShuttingDown || reason instanceof BlipException.NotLeader;
    PublishFrame frame = sentAgain ? null : unconfirmed.remove(sequence);
    if (frame != null) {
      settled(frame);
      frame.fail(reason);
      afterAnswer(frame.lane());
    }
  }

  private void settled(PublishFrame frame) {
    if (connection != null) {
      frame.lane().countInFlight(-1);
      bytesInFlight -= frame.size();
    }
    release(frame);
  }

  private void afterAnswer(PublishLane lane) {
    if (heldBack) {
      sendWaiting();
    } else if (waiting.contains(lane)) {
      flush(send(lane));
    }
    tellIdle();
  }

  private void release(PublishFrame frame) {
    frame.bytes().release();
    quota.give(frame.quotaBytes());
  }

  private void expireBy(long deadlineNanos) {
    if (cancelTimer != null) {
      if (timerNanos - deadlineNanos <= 0) {
        return;
      }
      cancelTimer.run();
    }
    timerNanos = deadlineNanos;
    cancelTimer = timing.after(loop, deadlineNanos - timing.nanoTime(), this::expire);
  }

  private void expire() {
    cancelTimer = null;
    long now = timing.nanoTime();
    long never = now + Long.MAX_VALUE / 2;
    long next = never;
    for (PublishFrame frame : List.copyOf(unconfirmed.values())) {
      if (frame.isOffer()) {
        continue; // its deadline only decides whether the next connection resends it
      }
      if (!frame.isExpired() && frame.deadlineNanos() - now <= 0) {
        frame.expire();
      } else if (!frame.isExpired() && frame.deadlineNanos() - next < 0) {
        next = frame.deadlineNanos();
      }
    }
    for (PublishLane lane : List.copyOf(waiting)) {
      for (PublishFrame frame : lane.takeExpired(now)) {
        release(frame);
        frame.expire();
      }
      next = lane.earliestDeadline(next);
    }
    waiting.removeIf(PublishLane::isEmpty);
    if (next != never) {
      expireBy(next);
    }
    tellIdle();
  }

  /** Fails all unconfirmed frames, and the given unsent ones. */
  void fail(List<PublishFrame> unsent, BlipException reason) {
    disconnected();
    List<PublishFrame> all = new ArrayList<>(unconfirmed.values());
    all.addAll(unsent);
    unconfirmed.clear();
    waiting.clear();
    if (cancelTimer != null) {
      cancelTimer.run();
      cancelTimer = null;
    }
    for (PublishFrame frame : all) {
      release(frame);
      frame.fail(reason);
    }
  }

  /** Sets a task that runs whenever the window may have become empty. */
  void tell(Runnable task) {
    afterAnswer = task;
  }

  void tellIdle() {
    if (afterAnswer != null) {
      afterAnswer.run();
    }
  }

  /** Returns whether no publisher is waiting for a queued or sent frame. */
  boolean isEmpty() {
    return waiting.isEmpty() && unconfirmed.values().stream().allMatch(PublishFrame::isExpired);
  }
}

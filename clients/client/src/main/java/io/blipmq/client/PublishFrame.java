package io.blipmq.client;

import io.blipmq.api.BlipException;
import io.blipmq.api.Confirmation;
import io.blipmq.api.Durability;
import io.blipmq.api.ErrorCode;
import io.blipmq.api.Message;
import io.blipmq.api.QoS;
import io.blipmq.wire.PublishEncoder;
import io.blipmq.wire.PublishHeader;
import io.blipmq.wire.ServerFrame;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.Unpooled;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A PUBLISH frame. While it is open, publishers encode messages into it under the lock of their
 * {@link PublishLane}. The event loop then takes it under the same lock, numbers it, sends it, and
 * keeps it for resending until it is confirmed. Only a {@link RequestLifetime} changes meanwhile.
 */
final class PublishFrame {
  static final int MAX_COUNT = 8_192;

  /** Messages share their frame's deadline, so a frame stays open for at most 1/20 of it. */
  private static final int DEADLINE_PARTS = 20;

  private static final int INITIAL_SPARE_BYTES = 256;

  /** Up to this size, copying a frame from the heap costs less than a pooled buffer of its own. */
  private static final int MAX_HEAP_BYTES = 4_096;

  private final PublishLane lane;
  private final String topic;
  private final Kind kind;
  private final long begunNanos;
  private final ByteBuf bytes;
  private final List<PublishWaiter> waiters = new ArrayList<>(1);
  private final List<RequestLifetime> requests = new ArrayList<>();

  /** The topic of each message; null while all have that of the frame. */
  private @Nullable List<String> names;

  private int count;
  private long quotaBytes;
  private long id;
  private boolean expired;

  /**
   * The properties that all messages of a frame share. A {@code unit} is an atomic batch.
   *
   * @param producer with {@code sequence}, replaces the lane's numbers; 0 to use those
   */
  record Kind(PublishTerms terms, QoS qos, boolean unit, long producer, long sequence) {
    Kind(PublishTerms terms, QoS qos, boolean unit) {
      this(terms, qos, unit, 0, 0);
    }

    /** Returns whether the frame is one of {@link io.blipmq.api.internal.BatchOffers}. */
    boolean isOffer() {
      return unit && !terms.waits();
    }
  }

  PublishFrame(PublishLane lane, String topic, Kind kind, long nowNanos, int expectedBytes) {
    this.topic = topic;
    this.lane = lane;
    this.kind = kind;
    begunNanos = nowNanos;
    int room = expectedBytes + INITIAL_SPARE_BYTES;
    bytes =
        room > MAX_HEAP_BYTES ? ByteBufAllocator.DEFAULT.directBuffer(room) : Unpooled.buffer(room);
    writeHeader(0, 0, 0);
  }

  /** Returns whether a message of this name, kind and maximum size may join the frame now. */
  boolean accepts(String name, Kind theirs, long maxBytes, long nowNanos, ServerLimits limits) {
    long nameBytes = name.equals(topicOf(count - 1)) ? 0 : 2 + 3L * name.length();
    return !kind.unit()
        && kind.qos() == theirs.qos()
        && kind.terms().equals(theirs.terms())
        && (nameBytes == 0 || lane.mixesNames())
        && size() + nameBytes + maxBytes <= limits.frameBytes()
        && Math.abs(nowNanos - begunNanos) <= kind.terms().deadlineNanos() / DEADLINE_PARTS;
  }

  /**
   * Encodes a message. If that fails, the frame is unchanged.
   *
   * @throws BlipException.InvalidRequest if its key or a header's name is too long for the protocol
   */
  void append(String name, Message message) {
    int before = bytes.writerIndex();
    boolean whole = false;
    try {
      PublishEncoder.append(bytes, message);
      int payloadIndex = size() - message.size();
      noteName(name, before);
      whole = true;
      count++;
      boolean offered = kind.isOffer() && message.ttlMillis() > 0 && message.delayMillis() == 0;
      if (offered || RequestLifetime.appliesTo(message, kind.terms())) {
        requests.add(
            new RequestLifetime(
                payloadIndex, message.createdMillis(), message.ttlMillis(), offered));
      }
    } finally {
      if (!whole) {
        bytes.writerIndex(before);
      }
    }
  }

  private void noteName(String name, int messageIndex) {
    if (!name.equals(topicOf(count - 1))) {
      PublishEncoder.name(bytes, messageIndex, name);
      names = names == null ? new ArrayList<>(Collections.nCopies(count, topic)) : names;
    }
    if (names != null) {
      names.add(name);
    }
  }

  private String topicOf(int message) {
    return names == null ? topic : names.get(message);
  }

  /** Registers the waiter and the quota of the messages appended since the last call. */
  void waits(PublishWaiter waiter, long room) {
    waiters.add(waiter);
    quotaBytes += room;
  }

  /**
   * Closes the frame and writes its header.
   *
   * @param correlationId identifies the response, and is unique in this client; 0 for none
   * @param laneSequence the frame's number in its lane, for deduplication by the broker; 0 for none
   */
  void number(long correlationId, long laneSequence) {
    id = correlationId;
    if (correlationId != 0) {
      int end = bytes.writerIndex();
      bytes.writerIndex(0);
      if (kind.producer() != 0) {
        writeHeader(correlationId, kind.producer(), kind.sequence());
      } else {
        writeHeader(correlationId, laneSequence == 0 ? 0 : lane.producer(), laneSequence);
      }
      bytes.writerIndex(end);
    }
    PublishEncoder.end(bytes, 0, count);
  }

  /** Takes the time that the frame has waited off its requests, before it is sent. Event loop. */
  void age(Timing timing) {
    if (!requests.isEmpty()) {
      long waitedMillis = (timing.nanoTime() - begunNanos) / 1_000_000;
      requests.forEach(request -> request.shorten(bytes, waitedMillis));
    }
  }

  private void writeHeader(long correlationId, long producer, long sequence) {
    PublishEncoder.begin(
        bytes,
        correlationId,
        new PublishHeader(
            kind.unit(),
            kind.terms().atLeast(),
            kind.terms().deadlineMillis(),
            producer,
            sequence,
            kind.terms().waits(),
            kind.terms().routing()),
        lane.utf8(topic));
  }

  /** Completes the waiters with the results of a CONFIRM frame, in order. Event loop. */
  void confirm(List<ServerFrame.Run> runs) {
    if (kind.unit()) {
      confirmUnit(runs);
      return;
    }
    int at = 0;
    for (ServerFrame.Run run : runs) {
      int end = Math.min(waiters.size(), at + run.count());
      if (run.accepted()) {
        accept(run, at, end);
      } else {
        refuse(run.code(), at, end);
      }
      at = end;
    }
    if (at < waiters.size()) {
      fail(new BlipException.Disconnected("the broker confirmed only part of a frame"));
    }
  }

  private void accept(ServerFrame.Run run, int from, int to) {
    for (int i = from; i < to; i++) {
      long offset =
          run.firstOffset() < 0 ? Confirmation.UNKNOWN_OFFSET : run.firstOffset() + i - from;
      waiters.get(i).accepted(new Confirmation(run.partition(), offset, 1, run.durability()));
    }
  }

  private void refuse(int code, int from, int to) {
    ErrorCode error = ErrorCode.of(code);
    for (int i = from; i < to; i++) {
      String reason = "topic " + topicOf(i) + " did not accept the message: " + error.text();
      waiters.get(i).refused(error, reason);
    }
  }

  private void confirmUnit(List<ServerFrame.Run> runs) {
    if (runs.isEmpty() || !runs.getFirst().accepted()) {
      refuse(runs.isEmpty() ? 0 : runs.getFirst().code(), 0, 1);
      return;
    }
    ServerFrame.Run first = runs.getFirst();
    waiters
        .getFirst()
        .accepted(
            new Confirmation(first.partition(), first.firstOffset(), count, first.durability()));
  }

  /** Confirms the messages of a QoS 0 frame that was handed to the connection. Event loop. */
  void handedOver() {
    int each = kind.unit() ? count : 1;
    var confirmation = new Confirmation(0, Confirmation.UNKNOWN_OFFSET, each, Durability.MEMORY);
    for (PublishWaiter waiter : waiters) {
      waiter.accepted(confirmation);
    }
  }

  /** Fails all waiters that have no result yet. */
  void fail(BlipException reason) {
    for (PublishWaiter waiter : waiters) {
      waiter.failed(reason);
    }
  }

  /** Fails the waiters because the deadline has passed. */
  void expire() {
    expired = true;
    fail(
        new BlipException.TimedOut(
            "no confirmation from topic "
                + (names == null ? topic : lane.topic())
                + " within "
                + kind.terms().deadlineMillis()
                + " ms; the message may or may not have been accepted"));
  }

  /** Returns whether the frame has expired, so that its confirmation no longer matters. */
  boolean isExpired() {
    return expired;
  }

  long deadlineNanos() {
    return begunNanos + kind.terms().deadlineNanos();
  }

  /** Returns the topic of the first message. */
  String topic() {
    return topic;
  }

  PublishLane lane() {
    return lane;
  }

  boolean isOffer() {
    return kind.isOffer();
  }

  /** Returns whether the broker answers the frame. */
  boolean isAnswered() {
    return kind.qos() == QoS.AT_LEAST_ONCE || kind.isOffer();
  }

  int count() {
    return count;
  }

  /** Returns the correlation id. */
  long id() {
    return id;
  }

  /** Returns the frame's buffer without retaining it. */
  ByteBuf bytes() {
    return bytes;
  }

  int size() {
    return bytes.writerIndex();
  }

  long quotaBytes() {
    return quotaBytes;
  }
}

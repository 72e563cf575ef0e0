package io.blipmq.core.delivery;

import io.blipmq.api.Message;
import io.blipmq.api.QoS;
import io.blipmq.core.port.RecordedListener;
import org.jspecify.annotations.Nullable;

/**
 * One delivery of a message to a named owner, see {@link Leases}. Any thread may read it; only the
 * holder of the subscription's lock changes it.
 */
public final class Lease {
  /** The memory of a lease, including its index entry and a small attachment, in bytes. */
  static final int BYTES = 160;

  final Cursor cursor;
  private final long offset;
  private final int attempt;
  private final int failures;
  private final Message message;

  private final boolean needsSettling;
  private final int generation;

  /** Null at QoS 0, where the group forgets a message as it delivers it. */
  @Nullable UnackedMessage unacked;

  volatile LeaseOwner owner;
  volatile boolean held;
  volatile long deliveredNanos;
  private volatile @Nullable Object attachment;

  Lease(LeaseOwner owner, Cursor cursor, long offset, int attempt, QoS qos, Message message) {
    this.needsSettling = qos == QoS.AT_LEAST_ONCE;
    this.owner = owner;
    this.cursor = cursor;
    this.offset = offset;
    this.attempt = attempt;
    this.failures = attempt > 1 ? cursor.taken().failures(offset) : 0;
    this.message = message;
    this.generation = cursor.generation(offset);
  }

  public String topic() {
    return cursor.topicOf(message);
  }

  /** Returns the id of the message's topic, as used in the journal. */
  public int topicId() {
    return cursor.brokerTopic().id();
  }

  public int partition() {
    return cursor.partitionIndex();
  }

  public long offset() {
    return offset;
  }

  public Message message() {
    return message;
  }

  /** Returns the number of this delivery, from 1. */
  public int attempt() {
    return attempt;
  }

  /** Returns how many earlier attempts have failed, and so count against the group's retries. */
  public int failures() {
    return failures;
  }

  /** Returns a number that tells this delivery from others at its offset, even after a restart. */
  public short tag() {
    return LeaseClaim.tag(message, generation);
  }

  /** Returns the name of the current or last owner. */
  public String owner() {
    return owner.name;
  }

  /** Returns when the lease was taken, renewed or transferred, on the engine's monotonic clock. */
  public long deliveredNanos() {
    return deliveredNanos;
  }

  /**
   * Returns when the message's TTL ends, on the engine's monotonic clock. Returns 0 without a TTL,
   * at QoS 0, and before the lease is granted.
   */
  public long expiryNanos() {
    return unacked == null ? 0 : unacked.deadlineNanos;
  }

  /** Returns false for a delivery at QoS 0, which is settled already and cannot be given back. */
  public boolean needsSettling() {
    return needsSettling;
  }

  /** Returns whether the owner still holds the lease: it is neither settled nor taken back. */
  public boolean isHeld() {
    return held;
  }

  /** Calls the listener once the journal has stored the owner's settlements and dead letters. */
  public void afterRecorded(RecordedListener listener) {
    owner.consumer.afterRecorded(listener);
  }

  /** Returns the protocol's own state for this lease, if it has attached any. */
  public @Nullable Object attachment() {
    return attachment;
  }

  /** Attaches a small object with the protocol's own state. */
  public void attach(Object state) {
    attachment = state;
  }
}

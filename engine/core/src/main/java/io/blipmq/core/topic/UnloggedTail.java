package io.blipmq.core.topic;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;

/**
 * The QoS 0 messages at the end of a partition whose offsets no record names. Any thread, without
 * the partition's lock unless a method requires it.
 *
 * <p>A crash erases these offsets, so a group need not record that it has settled them. It
 * <i>defers</i> that, and its records stop at the tail's start. Once the log learns of a later
 * offset, a restart would take the deferred ones for lost messages. So whatever writes such a
 * record closes the tail, and the groups then record what they have deferred.
 *
 * <p>The erased offsets are assigned again, which would mislead a client that stores offsets. So
 * such a reader disables the tail.
 *
 * <p>A group sets its flags and then reads {@code start}, and a closer does the reverse. So either
 * the group does not defer, or the closer tells it.
 */
public final class UnloggedTail {
  /** A tail of this length is closed once a second, so that a crash reuses only a few offsets. */
  private static final int LONG_TAIL = 32;

  private static final long NONE = Long.MAX_VALUE;

  private final Partition partition;
  private final List<PartitionReader> readers;
  private volatile long start = NONE;

  /** Set under the lock. */
  private volatile boolean disabled;

  /** Whether any reader has deferred a record. */
  private volatile boolean deferred;

  /** Whether those readers have yet to learn that the tail was closed. */
  private volatile boolean due;

  UnloggedTail(Partition partition, List<PartitionReader> readers) {
    this.partition = partition;
    this.readers = readers;
  }

  /** Returns the tail's first offset; {@link Long#MAX_VALUE} if it is empty. */
  public long start() {
    return start;
  }

  /** Returns whether a reader that may store offsets has read the partition. */
  boolean isDisabled() {
    return disabled;
  }

  /** Adds messages that are about to become visible. Requires the lock. */
  void add(long firstOffset) {
    if (!disabled && start == NONE) {
      start = firstOffset;
    }
  }

  /**
   * Returns whether an offset is in the tail. If it is, closing the tail will call {@link
   * PartitionReader#recordDeferred}.
   */
  public boolean defer(PartitionReader reader, long offset) {
    if (offset < start) {
      return false;
    }
    if (!reader.deferred || !deferred) {
      reader.deferred = true;
      deferred = true;
    }
    return offset >= start;
  }

  /** Empties the tail, and has the groups record what they have deferred. */
  public void close() {
    if (start != NONE) {
      partition.runLocked(this::beginClosing);
    }
    finishClosing();
  }

  /**
   * Closes the tail, and keeps it empty until the broker restarts.
   *
   * @param later runs a task once the caller holds no subscription's lock
   */
  public void disable(Executor later) {
    if (!disabled) {
      partition.runLocked(() -> {
        beginClosing();
        disabled = true;
      });
      later.execute(this::finishClosing);
    }
  }

  /** Closes the tail if it is long. Called once a second. */
  public void round() {
    if (due || (deferred && partition.visible() - start >= LONG_TAIL)) {
      close();
    }
  }

  /** Empties the tail. Requires the lock; call {@link #finishClosing} after releasing it. */
  void beginClosing() {
    if (start != NONE) {
      start = NONE;
      due = deferred;
    }
  }

  void finishClosing() {
    if (due) {
      partition.locked(this::takeDeferred).forEach(PartitionReader::recordDeferred);
    }
  }

  private List<PartitionReader> takeDeferred() {
    due = false;
    deferred = false;
    List<PartitionReader> taken = new ArrayList<>();
    for (PartitionReader reader : readers) {
      if (reader.deferred) {
        reader.deferred = false;
        taken.add(reader);
      }
    }
    return taken;
  }
}

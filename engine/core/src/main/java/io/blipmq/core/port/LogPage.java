package io.blipmq.core.port;

import io.blipmq.api.Message;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;

/**
 * Messages of one partition that were read from a log, in offset order, with gaps where the log has
 * none. Immutable; the arrays are not copied, so the creator must not change them.
 */
public final class LogPage {
  private final long[] offsets;
  private final Message[] messages;
  private final long[] arrivals;
  private final int size;
  private final long nextOffset;
  private final long place;
  private final List<Long> lost;

  /**
   * A page of the first {@code size} elements.
   *
   * @param arrivals as {@link LogRecord.Publish#arrival}; missing elements count as 0
   * @param nextOffset the page has every stored message from the start of the read to just before
   *     this offset
   * @param place where the next page begins, for {@link ReadRequest#place}
   * @param lost the unreadable ranges, as pairs of from (inclusive) and to (exclusive)
   */
  // style: three parallel arrays, so that a message needs no wrapper object
  public LogPage(
      long[] offsets,
      Message[] messages,
      long[] arrivals,
      int size,
      long nextOffset,
      long place,
      List<Long> lost) {
    this.arrivals = arrivals;
    this.lost = List.copyOf(lost);
    this.offsets = offsets;
    this.messages = messages;
    this.size = size;
    this.nextOffset = nextOffset;
    this.place = place;
  }

  /** A page of messages without arrival numbers. */
  public LogPage(
      long[] offsets, Message[] messages, int size, long nextOffset, long place, List<Long> lost) {
    this(offsets, messages, new long[0], size, nextOffset, place, lost);
  }

  /** Replaces a message with an equal instance, so that readers can share one copy. */
  @FunctionalInterface
  public interface Replacement {
    /** Returns the message, or one with the same content. */
    Message of(long offset, Message message);
  }

  /** Returns a page with the replaced messages, or this page if none was replaced. */
  @SuppressWarnings("ReferenceEquality") // the identity of the instances is the point
  public LogPage replacing(Replacement replacement) {
    Message[] chosen = messages;
    for (int i = 0; i < size; i++) {
      Message one = replacement.of(offsets[i], messages[i]);
      if (one != messages[i]) {
        chosen = chosen == messages ? messages.clone() : chosen;
        chosen[i] = one;
      }
    }
    return chosen == messages
        ? this
        : new LogPage(offsets, chosen, arrivals, size, nextOffset, place, lost);
  }

  /**
   * Returns the part that answers another {@link ReadRequest}, whose first offset this page covers.
   */
  public LogPage slice(long from, long to, long fromPlace, int maxBytes) {
    int found = Arrays.binarySearch(offsets, 0, size, from);
    int first = found < 0 ? ~found : found;
    int end = first;
    for (long bytes = 0; end < size && offsets[end] < to && bytes < maxBytes; end++) {
      bytes += messages[end].memoryBytes();
    }
    long next = Math.min(to, end < size ? offsets[end] : nextOffset);
    if (first == 0 && next == nextOffset) {
      return this;
    }
    return new LogPage(
        Arrays.copyOfRange(offsets, first, end),
        Arrays.copyOfRange(messages, first, end),
        Arrays.copyOfRange(arrivals, Math.min(first, arrivals.length), end),
        end - first,
        next,
        next == nextOffset ? place : fromPlace,
        lost);
  }

  /** Returns the memory of its messages. */
  public long memoryBytes() {
    long bytes = 0;
    for (int i = 0; i < size; i++) {
      bytes += messages[i].memoryBytes();
    }
    return bytes;
  }

  public int size() {
    return size;
  }

  public long offset(int index) {
    return offsets[index];
  }

  public Message message(int index) {
    return messages[index];
  }

  /** Returns the first message; empty if the page has none. */
  public Optional<Message> first() {
    return size == 0 ? Optional.empty() : Optional.of(messages[0]);
  }

  public long arrival(int index) {
    return index < arrivals.length ? arrivals[index] : 0;
  }

  /** Returns the unreadable ranges, as pairs of from (inclusive) and to (exclusive). */
  public List<Long> lost() {
    return lost;
  }

  /** Returns the offset at which the next read begins. */
  public long nextOffset() {
    return nextOffset;
  }

  /** Returns the log's own position of the next page, for {@link ReadRequest#place}. */
  public long place() {
    return place;
  }
}

package io.blipmq.journal;

import io.blipmq.api.Message;
import io.blipmq.core.port.LogPage;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/** Builds a {@link LogPage}. Not thread-safe. */
final class PageBuilder {
  private static final int INITIAL = 4;

  private final int maxBytes;
  private long[] offsets = new long[INITIAL];
  private Message[] messages = new Message[INITIAL];
  private long[] arrivals = new long[INITIAL];
  private int size;
  private long bytes;
  private final List<Long> lost = new ArrayList<>();

  PageBuilder(int maxBytes) {
    this.maxBytes = maxBytes;
  }

  /** Adds a message; returns whether the page is now full. */
  boolean add(long offset, Message message, long arrival) {
    if (size == offsets.length) {
      offsets = Arrays.copyOf(offsets, 2 * size);
      messages = Arrays.copyOf(messages, 2 * size);
      arrivals = Arrays.copyOf(arrivals, 2 * size);
    }
    arrivals[size] = arrival;
    offsets[size] = offset;
    messages[size] = message;
    size++;
    bytes += message.memoryBytes();
    return isFull();
  }

  /** Marks the offsets from {@code from} (inclusive) to {@code to} (exclusive) as unreadable. */
  void lost(long from, long to) {
    lost.add(from);
    lost.add(to);
  }

  boolean isFull() {
    return size > 0 && bytes >= maxBytes;
  }

  LogPage toPage(long nextOffset, long place) {
    return new LogPage(offsets, messages, arrivals, size, nextOffset, place, lost);
  }
}

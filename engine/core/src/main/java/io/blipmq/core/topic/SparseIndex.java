package io.blipmq.core.topic;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * An index of the messages that are only in the log. For some offsets, it has the bytes before them
 * and their creation time. It never has more than {@value #MAX_ENTRIES} entries: when it is full,
 * every second one is dropped. Guarded by the partition's lock.
 */
final class SparseIndex {
  private static final int MAX_ENTRIES = 64;
  private static final int FIELDS = 3;

  /** Three values for each entry: the offset, the bytes before it, and its creation time. */
  private long[] values = new long[0];

  private int size;

  boolean isEmpty() {
    return size == 0;
  }

  int size() {
    return size;
  }

  long offset(int index) {
    return values[index * FIELDS];
  }

  long bytesBefore(int index) {
    return values[index * FIELDS + 1];
  }

  /** Returns the byte count of the last entry at or before an offset. */
  long bytesAt(long offset) {
    int next = 0;
    while (next < size && offset(next) <= offset) {
      next++;
    }
    return next == 0 ? 0 : bytesBefore(next - 1);
  }

  long createdMillis(int index) {
    return values[index * FIELDS + 2];
  }

  /** Appends an entry. */
  void add(long offset, long bytesBefore, long createdMillis) {
    if (size == MAX_ENTRIES) {
      for (int i = 1; i < MAX_ENTRIES / 2; i++) {
        System.arraycopy(values, 2 * i * FIELDS, values, i * FIELDS, FIELDS);
      }
      size = MAX_ENTRIES / 2;
    }
    if (values.length == size * FIELDS) {
      values = Arrays.copyOf(values, Math.max(4 * FIELDS, 2 * values.length));
    }
    values[size * FIELDS] = offset;
    values[size * FIELDS + 1] = bytesBefore;
    values[size * FIELDS + 2] = createdMillis;
    size++;
  }

  /** Drops the entries before an offset, except the last one at or before it. */
  void leave(long offset) {
    int first = 0;
    while (first + 1 < size && offset(first + 1) <= offset) {
      first++;
    }
    if (first > 0) {
      System.arraycopy(values, first * FIELDS, values, 0, (size - first) * FIELDS);
      size -= first;
    }
  }

  void clear() {
    size = 0;
  }

  /** Returns the entries in the format of the log's {@code PartitionState}. */
  List<Long> toList() {
    List<Long> list = new ArrayList<>(size * FIELDS);
    for (int i = 0; i < size * FIELDS; i++) {
      list.add(values[i]);
    }
    return list;
  }

  void restore(List<Long> list) {
    clear();
    for (int i = 0; i + 2 < list.size(); i += FIELDS) {
      add(list.get(i), list.get(i + 1), list.get(i + 2));
    }
  }
}

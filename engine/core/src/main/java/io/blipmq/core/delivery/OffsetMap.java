package io.blipmq.core.delivery;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Entries by offset: open addressing with linear probing, without boxing. Guarded by the
 * subscription's lock.
 */
final class OffsetMap {
  private static final int SMALLEST = 4;

  private @Nullable UnackedMessage[] table = new @Nullable UnackedMessage[SMALLEST];
  private int size;

  int size() {
    return size;
  }

  @Nullable UnackedMessage get(long offset) {
    int mask = table.length - 1;
    int at = slot(offset, mask);
    UnackedMessage unacked = table[at];
    while (unacked != null && unacked.offset != offset) {
      at = (at + 1) & mask;
      unacked = table[at];
    }
    return unacked;
  }

  /** Adds an entry whose offset is not in the map. */
  void add(UnackedMessage unacked) {
    if (2 * (size + 1) > table.length) {
      resize(table.length * 2);
    }
    insert(unacked);
    size++;
  }

  /** Removes the entry of an offset, if it is there. */
  void remove(long offset) {
    int mask = table.length - 1;
    int at = slot(offset, mask);
    UnackedMessage unacked = table[at];
    while (unacked != null && unacked.offset != offset) {
      at = (at + 1) & mask;
      unacked = table[at];
    }
    if (unacked == null) {
      return;
    }
    closeGap(at, mask);
    size--;
    if (table.length > 1_024 && 16 * size < table.length) {
      resize(table.length / 4);
    }
  }

  /** Returns the entries, in no particular order. */
  Stream<UnackedMessage> stream() {
    return Arrays.stream(table).flatMap(Stream::ofNullable);
  }

  /** Returns a copy of the entries in an inclusive range, in offset order. */
  List<UnackedMessage> between(long from, long to) {
    List<UnackedMessage> entries = new ArrayList<>();
    for (UnackedMessage unacked : table) {
      if (unacked != null && unacked.offset >= from && unacked.offset <= to) {
        entries.add(unacked);
      }
    }
    entries.sort(UnackedMessage.BY_OFFSET);
    return entries;
  }

  /** Shifts later entries back into a freed slot, so that linear probing still finds them. */
  private void closeGap(int removed, int mask) {
    int gap = removed;
    int at = removed;
    while (true) {
      at = (at + 1) & mask;
      UnackedMessage unacked = table[at];
      if (unacked == null) {
        break;
      }
      int home = slot(unacked.offset, mask);
      if (((at - home) & mask) >= ((at - gap) & mask)) {
        table[gap] = unacked;
        gap = at;
      }
    }
    table[gap] = null;
  }

  private void insert(UnackedMessage unacked) {
    int mask = table.length - 1;
    int at = slot(unacked.offset, mask);
    while (table[at] != null) {
      at = (at + 1) & mask;
    }
    table[at] = unacked;
  }

  private void resize(int length) {
    @Nullable UnackedMessage[] old = table;
    table = new @Nullable UnackedMessage[length];
    for (UnackedMessage unacked : old) {
      if (unacked != null) {
        insert(unacked);
      }
    }
  }

  /**
   * Uses Fibonacci hashing. Offsets are mostly consecutive, and must not fill consecutive slots,
   * because removing an entry examines every slot up to the next empty one.
   */
  private static int slot(long offset, int mask) {
    return (int) ((offset * 0x9E37_79B9_7F4A_7C15L) >>> Long.numberOfLeadingZeros(mask));
  }
}

package io.blipmq.core.topic;

import java.util.ArrayList;
import java.util.List;

/**
 * The followers of a partition that merge it with others by {@link ArrivalClock}. Those that have
 * read everything learn of the next publication while it is stored, before it is visible: a wake-up
 * could be overtaken by what the same publisher stores next. Guarded by the partition's lock.
 */
final class OrderedReaders {
  private final List<PartitionReader> idle = new ArrayList<>(1);
  private int count;

  void add(PartitionReader reader) {
    if (!reader.ordered) {
      reader.ordered = true;
      count++;
    }
  }

  /** Returns whether any are left. */
  boolean remove(PartitionReader reader) {
    if (reader.ordered) {
      reader.ordered = false;
      count--;
    }
    if (reader.idle) {
      reader.idle = false;
      idle.remove(reader);
    }
    return count > 0;
  }

  /** Tells the reader, once, of the next publication. */
  void await(PartitionReader reader) {
    if (reader.ordered && !reader.idle) {
      reader.idle = true;
      idle.add(reader);
    }
  }

  /** A publication is being stored. */
  void arrived() {
    for (int i = 0; i < idle.size(); i++) {
      PartitionReader reader = idle.get(i);
      reader.idle = false;
      reader.arrived();
    }
    idle.clear();
  }
}

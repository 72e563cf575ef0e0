package io.blipmq.core.topic;

import io.blipmq.core.topic.arrival.ArrivalClock;
import java.util.ArrayList;
import java.util.List;

/**
 * The readers that merge a partition with others by {@link ArrivalClock}. A reader that has caught
 * up is notified of the next publication while that is stored, before it is visible: an ordinary
 * wake-up could be overtaken by the same publisher's next message. Guarded by the partition's lock.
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

  /** Removes a reader; returns whether any are left. */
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

  /** Registers a reader for one notification of the next publication. */
  void await(PartitionReader reader) {
    if (reader.ordered && !reader.idle) {
      reader.idle = true;
      idle.add(reader);
    }
  }

  /** Notifies the waiting readers that a publication is being stored. */
  void arrived() {
    for (int i = 0; i < idle.size(); i++) {
      PartitionReader reader = idle.get(i);
      reader.idle = false;
      reader.arrived();
    }
    idle.clear();
  }
}

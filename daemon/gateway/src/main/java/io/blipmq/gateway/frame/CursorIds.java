package io.blipmq.gateway.frame;

import io.netty.util.collection.IntObjectHashMap;
import java.util.BitSet;
import java.util.HashSet;
import java.util.Set;
import java.util.function.Consumer;

/** A set of cursor ids that takes about a bit for each, because they come in runs. One thread. */
final class CursorIds {
  private static final int PAGE_IDS = 1_024;

  private IntObjectHashMap<BitSet> pages = new IntObjectHashMap<>(2);
  private int size;

  int size() {
    return size;
  }

  /** Adds an id; false if it was there. */
  boolean add(int id) {
    BitSet page = pages.get(id / PAGE_IDS);
    if (page == null) {
      page = new BitSet();
      pages.put(id / PAGE_IDS, page);
    }
    if (page.get(id % PAGE_IDS)) {
      return false;
    }
    page.set(id % PAGE_IDS);
    size++;
    return true;
  }

  /** Removes an id; false if it was not there. */
  boolean remove(int id) {
    BitSet page = pages.get(id / PAGE_IDS);
    if (page == null || !page.get(id % PAGE_IDS)) {
      return false;
    }
    page.clear(id % PAGE_IDS);
    if (page.isEmpty()) {
      pages.remove(id / PAGE_IDS);
    }
    size--;
    return true;
  }

  /** Keeps the ids that an action leaves in a copy of this set. */
  void sweep(Consumer<Set<Integer>> removeSome) {
    Set<Integer> ids = new HashSet<>();
    pages.forEach((page, bits) -> bits.stream().forEach(bit -> ids.add(page * PAGE_IDS + bit)));
    removeSome.accept(ids);
    pages = new IntObjectHashMap<>(2);
    size = 0;
    ids.forEach(this::add);
  }
}

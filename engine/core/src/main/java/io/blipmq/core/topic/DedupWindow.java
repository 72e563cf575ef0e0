package io.blipmq.core.topic;

import io.blipmq.core.port.LogRecord;
import io.blipmq.core.topic.memory.Share;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.TreeSet;

/**
 * The deduplication ids of recently stored messages. They take at most an eighth of the memory
 * limit; beyond that the oldest are evicted, also during replay. Guarded by {@link
 * IdDeduplication}.
 */
final class DedupWindow {
  /** The memory that an id takes in both collections together. */
  private static final int ID_BYTES = 144;

  private static final int IDS_PER_RECORD = 128;

  private record Entry(DedupId id, long sinceMillis) {}

  private final EngineServices services;
  private final long windowMillis;
  private final long maxIds;
  private final Map<DedupId, Entry> byId = new HashMap<>();

  /** Sorted by age, because recovery reads a checkpoint's ids after some newer ones. */
  private final NavigableSet<Entry> byAge =
      new TreeSet<>(Comparator.comparingLong(Entry::sinceMillis).thenComparing(Entry::id));

  private long evicted;

  DedupWindow(EngineServices services, long windowMillis) {
    this.services = services;
    this.windowMillis = windowMillis;
    this.maxIds = services.budget().bytes(Share.DEDUPLICATION_IDS) / ID_BYTES;
  }

  boolean contains(DedupId id, long nowMillis) {
    Entry entry = byId.get(id);
    return entry != null && !isExpired(entry, nowMillis);
  }

  /** Adds an id, unless its window has ended or it is already known with a later time. */
  void add(DedupId id, long sinceMillis) {
    long now = services.millis();
    Entry entry = new Entry(id, sinceMillis);
    Entry before = byId.get(id);
    if (isExpired(entry, now) || (before != null && before.sinceMillis() >= sinceMillis)) {
      return;
    }
    if (before != null) {
      remove(before);
    }
    byId.put(id, entry);
    byAge.add(entry);
    services.budget().take(ID_BYTES);
    if (byId.size() > maxIds) {
      evicted += isExpired(byAge.first(), now) ? 0 : 1;
      remove(byAge.first());
    }
  }

  void expire() {
    long now = services.millis();
    while (!byAge.isEmpty() && isExpired(byAge.first(), now)) {
      remove(byAge.first());
    }
  }

  private boolean isExpired(Entry entry, long nowMillis) {
    return nowMillis - entry.sinceMillis() >= windowMillis;
  }

  private void remove(Entry entry) {
    byId.remove(entry.id());
    byAge.remove(entry);
    services.budget().release(ID_BYTES);
  }

  int size() {
    return byId.size();
  }

  long evicted() {
    return evicted;
  }

  /**
   * Iterates over the ids, up to the one that is the newest now. The window may change meanwhile.
   */
  final class Slices {
    private NavigableSet<Entry> left =
        byAge.isEmpty() ? Collections.emptyNavigableSet() : byAge.headSet(byAge.last(), true);

    /** Returns the next ids; an empty record marks the end. */
    LogRecord.DedupIds next() {
      List<Long> numbers = new ArrayList<>();
      Iterator<Entry> entries = left.iterator();
      for (int i = 0; i < IDS_PER_RECORD && entries.hasNext(); i++) {
        Entry entry = entries.next();
        Collections.addAll(numbers, entry.id().high(), entry.id().low(), entry.sinceMillis());
        left = left.tailSet(entry, false);
      }
      return new LogRecord.DedupIds(numbers);
    }
  }

  void recover(LogRecord.DedupIds record) {
    List<Long> numbers = record.ids();
    for (int i = 0; i + 2 < numbers.size(); i += 3) {
      add(new DedupId(numbers.get(i), numbers.get(i + 1)), numbers.get(i + 2));
    }
  }
}

package io.blipmq.client;

import io.blipmq.wire.ClientFrame;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A consumer's cursors on the current connection, by number and by partition. Guarded by the lock
 * of {@link UnackedDeliveries}.
 */
final class CursorTable {
  private record Name(String topic, int partition) {}

  private final Map<Integer, CursorState> byCursor = new HashMap<>();
  private final Map<Name, CursorState> byName = new HashMap<>();
  private final List<CursorState> inPatterns = new ArrayList<>(0);
  private @Nullable CursorState lastUsed;

  void add(CursorState cursor) {
    byName.put(new Name(cursor.topic(), cursor.partition()), cursor);
    byCursor.put(cursor.cursor(), cursor);
    lastUsed = cursor;
    if (cursor.isPattern()) {
      inPatterns.add(cursor);
    }
  }

  @Nullable CursorState remove(int id) {
    CursorState gone = byCursor.remove(id);
    if (gone != null) {
      byName.remove(new Name(gone.topic(), gone.partition()), gone);
      inPatterns.remove(gone);
      lastUsed = null;
    }
    return gone;
  }

  void clear() {
    byCursor.clear();
    byName.clear();
    inPatterns.clear();
    lastUsed = null;
  }

  @Nullable CursorState get(int id) {
    return byCursor.get(id);
  }

  Collection<CursorState> all() {
    return byCursor.values();
  }

  /** Finds a topic's cursor, or that of the pattern topic which has this name at the offset. */
  @Nullable CursorState find(String topic, int partition, long offset) {
    CursorState cursor = lastUsed;
    if (cursor != null && cursor.holds(topic, partition)) {
      return cursor;
    }
    cursor = byName.get(new Name(topic, partition));
    if (cursor != null) {
      lastUsed = cursor;
      return cursor;
    }
    for (CursorState shared : inPatterns) {
      if (shared.partition() == partition && shared.topicOf(offset).equals(topic)) {
        return shared;
      }
    }
    return null;
  }

  /** Returns the deliveries in flight, each with the topic that stores it. */
  Map<ClientFrame.Running, String> running() {
    Map<ClientFrame.Running, String> all = new LinkedHashMap<>();
    for (CursorState cursor : byCursor.values()) {
      for (long offset : cursor.offsets().sorted().toArray()) {
        all.put(
            new ClientFrame.Running(
                cursor.topicOf(offset), cursor.partition(), offset, cursor.attempt(offset)),
            cursor.topic());
      }
    }
    return all;
  }
}

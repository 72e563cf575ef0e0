package io.blipmq.gateway.mqtt;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The packet identifiers of a session's outgoing messages. Used by one thread at a time. */
final class PacketIdentifiers {
  private static final int MOST = 65_535;
  private static final int FEWEST = 8;

  /** Indexed by packet identifier minus one. */
  private @Nullable InFlight[] slots = {};

  /** The messages that the engine may redeliver, by position. */
  private final Map<InFlight.Place, InFlight> unbound = new HashMap<>(0);

  private int used;
  private int next;
  private long lastOrder;

  int used() {
    return used;
  }

  boolean isFull() {
    return used == MOST;
  }

  @Nullable InFlight get(int packetId) {
    return packetId > 0 && packetId <= slots.length ? slots[packetId - 1] : null;
  }

  /** Returns a free identifier. It stays free until a message with it is added. */
  int free() {
    if (used == slots.length) {
      slots = Arrays.copyOf(slots, Math.clamp(used * 2L, FEWEST, MOST));
    }
    while (slots[next] != null) {
      next = wrap(next + 1);
    }
    return next + 1;
  }

  void add(InFlight one) {
    if (one.packetId > slots.length) {
      slots = Arrays.copyOf(slots, Math.min(MOST, Math.max(one.packetId, slots.length * 2)));
    }
    slots[one.packetId - 1] = one;
    one.order = one.order == 0 ? lastOrder + 1 : one.order;
    lastOrder = Math.max(lastOrder, one.order);
    used++;
    next = wrap(one.packetId);
  }

  /** Avoids a division for each delivery. */
  private int wrap(int index) {
    return index == slots.length ? 0 : index;
  }

  void remove(InFlight one) {
    if (get(one.packetId) == one) {
      slots[one.packetId - 1] = null;
      used--;
    }
    if (one.place != null) {
      unbound.remove(one.place, one);
    }
  }

  /** Detaches a message from its feed. The engine will redeliver it, perhaps to another client. */
  void unbind(InFlight one) {
    one.feed = null;
    one.awaited = false;
    if (one.kept) {
      one.lend();
      expect(one);
    }
  }

  /** Keeps a message's packet identifier for a possible redelivery. */
  void expect(InFlight one) {
    if (one.place != null) {
      unbound.put(one.place, one);
    }
  }

  /** Returns the in-flight entry that a redelivery belongs to, or null. */
  @Nullable InFlight rebind(InFlight.Place place) {
    return unbound.remove(place);
  }

  boolean hasUnbound() {
    return !unbound.isEmpty();
  }

  /** Returns all entries, in the order in which they were sent. */
  List<InFlight> inOrder() {
    List<InFlight> all = new ArrayList<>(used);
    for (InFlight one : slots) {
      if (one != null) {
        all.add(one);
      }
    }
    all.sort(Comparator.comparingLong(one -> one.order));
    return all;
  }
}

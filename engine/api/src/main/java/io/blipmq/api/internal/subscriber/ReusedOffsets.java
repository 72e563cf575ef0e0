package io.blipmq.api.internal.subscriber;

import io.blipmq.api.Delivery;
import io.blipmq.api.Message;
import io.blipmq.api.QoS;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.SequencedMap;

/**
 * Recognizes a delivery whose offset has since been given to another message, so that settling it
 * cannot settle the other. Not thread-safe.
 *
 * <p>A broker reuses offsets after a topic was deleted, or after a crash or failover lost messages.
 * Each of those ends a cursor. So only the deliveries below the highest offset at that time are
 * remembered, by their creation time and a hash of their payload.
 */
public final class ReusedOffsets {
  private static final int MAX_REMEMBERED = 65_536;

  private record Place(String topic, int partition, long offset) {
    Place(Delivery delivery) {
      this(delivery.storedIn(), delivery.partition(), delivery.offset());
    }

    /** Returns the same place in the topic that a name has had before a pattern topic took it. */
    Place in(String name) {
      return new Place(name, partition, offset);
    }

    boolean precedes(Place other) {
      return offset < other.offset && partition == other.partition && topic.equals(other.topic);
    }
  }

  private record Fingerprint(long createdMillis, int hash) {
    Fingerprint(Message message) {
      this(message.createdMillis(), Arrays.hashCode(message.payload()));
    }
  }

  /** The message that was last delivered at each place, oldest first. */
  private final SequencedMap<Place, Fingerprint> latest = new LinkedHashMap<>();

  private final long capacity;

  /** The offset after the highest QoS 1 delivery of any partition. */
  private long end;

  private long reusableBelow;

  public ReusedOffsets(int prefetch) {
    capacity = Math.min(MAX_REMEMBERED, 2L * prefetch);
  }

  /** Notes that the offsets delivered so far may be given to other messages. */
  public void cursorEnded() {
    reusableBelow = end;
  }

  /** Notes a delivery before the consumer gets it. */
  public void delivered(Delivery delivery) {
    if (delivery.offset() < reusableBelow) {
      var place = new Place(delivery);
      var fingerprint = new Fingerprint(delivery.message());
      latest.putLast(place, fingerprint);
      latest.putLast(place.in(delivery.topic()), fingerprint);
      int placesEach = delivery.storedIn().equals(delivery.topic()) ? 1 : 2;
      while (latest.size() > placesEach * capacity) {
        latest.pollFirstEntry();
      }
    } else if (delivery.message().qos() == QoS.AT_LEAST_ONCE) {
      end = Math.max(end, delivery.offset() + 1);
    }
  }

  /** Forgets a delivery that has been settled. */
  public void settled(Delivery delivery) {
    if (delivery.offset() < reusableBelow) {
      var place = new Place(delivery);
      latest.remove(place);
      latest.remove(place.in(delivery.topic()));
    }
  }

  /** Returns whether another message has been delivered at this delivery's offset. */
  public boolean isReplaced(Delivery delivery) {
    Fingerprint known = delivery.offset() < reusableBelow ? latest.get(new Place(delivery)) : null;
    return known != null && !known.equals(new Fingerprint(delivery.message()));
  }

  /**
   * Like {@link #isReplaced}; also true if only lower offsets have come again, as newer messages.
   */
  public boolean isReplacedThrough(Delivery last) {
    Place place = new Place(last);
    if (last.offset() >= reusableBelow || latest.containsKey(place)) {
      return isReplaced(last);
    }
    long created = last.message().createdMillis();
    return latest.entrySet().stream()
        .anyMatch(one -> one.getKey().precedes(place) && one.getValue().createdMillis() > created);
  }
}

package io.blipmq.client;

import java.lang.ref.ReferenceQueue;
import java.lang.ref.WeakReference;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The lanes of a {@link Publisher}, by topic. Thread-safe.
 *
 * <p>A lane lives as long as a topic handle or a pending frame refers to it, so a topic never has
 * two lanes whose frames could overtake each other. The newest lanes are kept even without that,
 * because each new lane is a new producer that the broker has to remember.
 */
final class PublishLanes {
  /** As many as the producers that a broker remembers. */
  static final int MAX_UNUSED = 10_000;

  private final Function<String, PublishLane> factory;
  private final Map<String, Entry> byTopic = new ConcurrentHashMap<>();
  private final ReferenceQueue<PublishLane> collected = new ReferenceQueue<>();

  /** Guarded by this object's lock. */
  private final Deque<PublishLane> newest = new ArrayDeque<>();

  private static final class Entry extends WeakReference<PublishLane> {
    final String topic;

    Entry(PublishLane lane, ReferenceQueue<PublishLane> collected) {
      super(lane, collected);
      topic = lane.topic();
    }
  }

  PublishLanes(Function<String, PublishLane> factory) {
    this.factory = factory;
  }

  /** Returns the lane of a topic, and creates it if there is none. */
  PublishLane of(String topic) {
    PublishLane lane = find(topic);
    return lane == null ? create(topic) : lane;
  }

  private @Nullable PublishLane find(String topic) {
    Entry entry = byTopic.get(topic);
    return entry == null ? null : entry.get();
  }

  private synchronized PublishLane create(String topic) {
    while (collected.poll() instanceof Entry gone) {
      byTopic.remove(gone.topic, gone);
    }
    PublishLane lane = find(topic);
    if (lane == null) {
      lane = factory.apply(topic);
      byTopic.put(topic, new Entry(lane, collected));
      newest.addLast(lane);
      if (newest.size() > MAX_UNUSED) {
        newest.removeFirst();
      }
    }
    return lane;
  }

  /** Returns the lanes that exist now. */
  List<PublishLane> all() {
    return byTopic.values().stream().map(Entry::get).filter(Objects::nonNull).toList();
  }
}

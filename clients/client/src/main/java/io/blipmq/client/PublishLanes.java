package io.blipmq.client;

import io.blipmq.api.TopicName;
import java.lang.ref.ReferenceQueue;
import java.lang.ref.WeakReference;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The lanes of a {@link Publisher}, by topic. Thread-safe.
 *
 * <p>A lane lives as long as a topic handle or a pending frame refers to it, so a topic never has
 * two lanes whose frames could overtake each other. The newest lanes are kept even without that,
 * because each new lane is a new producer that the broker has to remember.
 *
 * <p>The names of a pattern topic share its lane, and so cost nothing each. A name never leaves
 * that lane, even if the pattern topic is deleted: the broker finds each message's topic by its
 * name.
 */
final class PublishLanes {
  /** As many as the producers that a broker remembers. */
  static final int MAX_UNUSED = 10_000;

  /** Each new handle is compared with all patterns. */
  private static final int MAX_SHARED = 64;

  private final Function<String, PublishLane> factory;
  private final Map<String, Entry> byTopic = new ConcurrentHashMap<>();
  private final ReferenceQueue<PublishLane> collected = new ReferenceQueue<>();

  /** Guarded by this object's lock. */
  private final Deque<PublishLane> newest = new ArrayDeque<>();

  /** The lanes of pattern topics. Only grows, under this object's lock. */
  private final List<PublishLane> shared = new CopyOnWriteArrayList<>();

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
    PublishLane lane = ownOrShared(topic);
    return lane == null ? create(topic) : lane;
  }

  /** Looks for the own lane last, because none is created once the shared one is there. */
  private @Nullable PublishLane ownOrShared(String topic) {
    PublishLane common = sharedBy(topic);
    PublishLane own = find(topic);
    return own == null ? common : own;
  }

  private @Nullable PublishLane sharedBy(String topic) {
    for (PublishLane lane : shared) {
      if (TopicName.matches(lane.topic(), topic)) {
        return lane;
      }
    }
    return null;
  }

  /**
   * Lets the names of a pattern topic share frames; returns false if they already could or cannot.
   */
  synchronized boolean share(String pattern) {
    for (PublishLane lane : shared) {
      if (lane.topic().equals(pattern)) {
        boolean before = lane.mixesNames();
        lane.mixNames(true);
        return !before;
      }
    }
    if (shared.size() == MAX_SHARED) {
      return false;
    }
    PublishLane common = factory.apply(pattern);
    common.mixNames(true);
    shared.add(common);
    own()
        .filter(lane -> common.equals(sharedBy(lane.topic())))
        .forEach(lane -> lane.passOnTo(common));
    newest.removeIf(lane -> TopicName.matches(pattern, lane.topic()));
    return true;
  }

  /**
   * Gives each frame one name, until the broker of a new connection has shown that it takes more.
   */
  void stopMixing() {
    shared.forEach(lane -> lane.mixNames(false));
  }

  private @Nullable PublishLane find(String topic) {
    Entry entry = byTopic.get(topic);
    return entry == null ? null : entry.get();
  }

  private synchronized PublishLane create(String topic) {
    while (collected.poll() instanceof Entry gone) {
      byTopic.remove(gone.topic, gone);
    }
    PublishLane lane = ownOrShared(topic);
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
    return Stream.concat(own(), shared.stream()).toList();
  }

  private Stream<PublishLane> own() {
    return byTopic.values().stream().map(Entry::get).filter(Objects::nonNull);
  }
}

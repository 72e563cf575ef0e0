package io.blipmq.core.registry;

import io.blipmq.api.GroupSettings;
import io.blipmq.api.OverflowPolicy;
import io.blipmq.api.StartPosition;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.TopicName;
import io.blipmq.api.TopicOptions;
import io.blipmq.api.WhenFull;
import io.blipmq.api.internal.Patterns;
import io.blipmq.core.delivery.DeadLetters;
import io.blipmq.core.delivery.Subscription;
import io.blipmq.core.delivery.SubscriptionSettings;
import io.blipmq.core.delivery.TailMemberships;
import io.blipmq.core.delivery.tail.Tail;
import io.blipmq.core.delivery.tail.TailBudget;
import io.blipmq.core.delivery.tail.TailPartition;
import io.blipmq.core.port.LogRecord.TopicOrigin;
import io.blipmq.core.topic.BrokerTopic;
import io.blipmq.core.topic.DeliverySource;
import io.blipmq.core.topic.EngineServices;
import io.blipmq.core.topic.FilterShapes;
import io.blipmq.core.topic.IndexingReader;
import io.blipmq.core.topic.Partition;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Decides which filters are served by a shared {@link Tail}, and keeps the tails' topics current.
 * Guarded by the registry lock.
 *
 * <p>A filter joins a tail if it is a wide pattern, its subscription may share, and it overlaps no
 * other tail of that subscription. A member still has cursors for the topics that one of its other
 * filters matches, that hold publishers back, that have dead letters, or that are patterns.
 */
final class TailRegistry {
  /** A poll looks at each of its subscription's tails, so further filters keep their cursors. */
  private static final int MAX_TAILS = 16;

  /** A tail with more partitions is taken apart a few at a time, after its last member has left. */
  private static final int MAX_REMOVED_AT_ONCE = 16_384;

  final TailBudget budget;

  private final TopicRegistry topics;
  private final FilterIndex filters;
  private final EngineServices services;
  private final Map<String, List<Shared>> byPattern = new HashMap<>();
  private final Map<Subscription, List<Shared>> joined = new HashMap<>();
  private final FilterShapes shapes = new FilterShapes();

  /** The partitions of such tails. They index nothing, and keep no topic awake. */
  private List<TailPartition> abandoned = new ArrayList<>(0);

  private final Set<Subscription> needingIds = new HashSet<>(0);
  private long idsVersion;
  private int nextId = DeliverySource.FIRST_SHARED_ID;

  /** The cursor ids that were in use when the numbers last began again. */
  private Set<Integer> survivingIds = Set.of();

  /** A tail, its subscriptions, and the matching topics for which they have cursors instead. */
  private static final class Shared {
    final Tail tail;
    final Set<Subscription> members = new LinkedHashSet<>(2);
    final Set<BrokerTopic> unindexed = new LinkedHashSet<>(0);

    /** The members that take no light messages. */
    final Set<Subscription> needingIds = new HashSet<>(0);

    final List<Tail> alone;

    Shared(Tail tail) {
      this.tail = tail;
      this.alone = List.of(tail);
    }

    String pattern() {
      return tail.key().pattern();
    }
  }

  TailRegistry(TopicRegistry topics, FilterIndex filters, EngineServices services) {
    this.topics = topics;
    this.filters = filters;
    this.services = services;
    this.budget = new TailBudget(services, Subscription.CURSOR_BYTES);
  }

  /** Returns whether a tail can do all that a subscription without a group asks for. */
  static boolean suits(SubscribeOptions options, SubscriptionSettings settings) {
    StartPosition start = options.start().orElseGet(StartPosition.Latest::new);
    return (start instanceof StartPosition.Latest || start instanceof StartPosition.LastCommitted)
        && settings.overflow() == OverflowPolicy.DROP_OLDEST
        && options.priority().isEmpty()
        && options.partitions().isEmpty()
        && !GroupSettings.of(options).hasLimits();
  }

  private static boolean isIndexed(String name, TopicOptions options) {
    return options.whenFull() == WhenFull.EVICT_OLDEST
        && !name.startsWith(DeadLetters.PREFIX)
        && !Patterns.hasWildcard(name);
  }

  // ---- subscriptions

  static Tail.Key key(Subscription subscription, String filter) {
    return new Tail.Key(
        filter, subscription.settings().capacity(), subscription.identity().passive());
  }

  private Optional<Shared> find(Tail.Key key) {
    return byPattern.getOrDefault(key.pattern(), List.of()).stream()
        .filter(one -> one.tail.key().equals(key))
        .findAny();
  }

  /** Returns the state that joining a tail takes; empty if the pattern is too narrow for one. */
  OptionalLong bytesToJoin(Tail.Key key) {
    if (!TopicName.isPattern(key.pattern())) {
      return OptionalLong.empty();
    }
    Shared known = find(key).orElse(null);
    long added = partitions(known == null ? topics.readBy(key.pattern()) : known.unindexed);
    if (known == null && added < services.environment().tails().minPartitions()) {
      return OptionalLong.empty();
    }
    long pairs = known == null ? added : known.tail.size();
    return OptionalLong.of(TailMemberships.MEMBER_BYTES + budget.bytes(added, pairs));
  }

  /** Like {@link #bytesToJoin(Tail.Key)}; also empty if the subscription may not join. */
  OptionalLong bytesToJoin(Subscription subscription, String filter) {
    boolean may =
        subscription.sharesTails()
            && of(subscription).size() < MAX_TAILS
            && of(subscription).stream().noneMatch(one -> Patterns.overlap(one.pattern(), filter));
    return may ? bytesToJoin(key(subscription, filter)) : OptionalLong.empty();
  }

  private static long partitions(Collection<BrokerTopic> some) {
    return some.stream().mapToLong(topic -> topic.partitions().size()).sum();
  }

  private List<Shared> of(Subscription subscription) {
    return joined.getOrDefault(subscription, List.of());
  }

  /** Serves one of a subscription's filters by a tail from now on. */
  void join(Subscription subscription, String filter) {
    Tail.Key key = key(subscription, filter);
    Shared shared = find(key).orElseGet(() -> open(key));
    shared.members.add(subscription);
    if (needingIds.contains(subscription)) {
      shared.needingIds.add(subscription);
    }
    joined.computeIfAbsent(subscription, ignored -> new ArrayList<>(1)).add(shared);
    filters.share(subscription, filter);
    TailMemberships.join(
        subscription, shared.tail, budget, topic -> filters.readsWithCursors(subscription, topic));
    shared.unindexed.forEach(topic -> subscription.addTopic(topic, new StartPosition.Latest()));
  }

  private Shared open(Tail.Key key) {
    var shared = new Shared(new Tail(key, budget));
    byPattern.computeIfAbsent(key.pattern(), ignored -> new ArrayList<>(1)).add(shared);
    shapes.add(key.pattern());
    topics.readBy(key.pattern()).forEach(topic -> add(shared, topic));
    return shared;
  }

  /** Joins the tails of the patterns that a new topic has made wide. */
  void widen(Subscription subscription, String topic) {
    if (subscription.sharesTails()
        && subscription.partitionCount() >= services.environment().tails().minPartitions()) {
      for (String filter : filters.withCursors(subscription, topic)) {
        if (bytesToJoin(subscription, filter).isPresent()) {
          join(subscription, filter);
        }
      }
    }
  }

  /** Stops reading the tail of a filter that was removed; false if no tail served it. */
  boolean leave(Subscription subscription, String filter) {
    for (Shared shared : of(subscription)) {
      if (shared.pattern().equals(filter)) {
        Stream.concat(leave(subscription, shared).stream(), shared.unindexed.stream())
            .filter(topic -> !filters.reads(subscription, topic.name()))
            .forEach(subscription::removeTopic);
        return true;
      }
    }
    return false;
  }

  /** Ends all memberships of a subscription, whose consumer must have been detached. */
  void forget(Subscription subscription) {
    needingIds.remove(subscription);
    List.copyOf(of(subscription)).forEach(shared -> leave(subscription, shared));
  }

  private Set<BrokerTopic> leave(Subscription subscription, Shared shared) {
    remove(joined, subscription, shared);
    shared.members.remove(subscription);
    shared.needingIds.remove(subscription);
    Set<BrokerTopic> withCursors = TailMemberships.leave(subscription, shared.tail);
    if (shared.members.isEmpty()) {
      remove(byPattern, shared.pattern(), shared);
      shapes.remove(shared.pattern());
      // A passive reader is evicted for its memory, so that must be free at once.
      if (shared.tail.size() > services.environment().limit(MAX_REMOVED_AT_ONCE)
          && !shared.tail.key().passive()) {
        abandoned.addAll(shared.tail.partitions());
      } else {
        shared.tail.partitions().forEach(shared.tail::remove);
      }
    }
    return withCursors;
  }

  /** Removes some partitions of the tails without members; returns whether any are left. */
  boolean removeAbandoned(int most) {
    for (int i = 0; i < most && !abandoned.isEmpty(); i++) {
      TailPartition source = abandoned.removeLast();
      if (!source.isClosing()) {
        source.index().remove(source);
      }
      if (abandoned.isEmpty()) {
        abandoned = new ArrayList<>(0);
      }
    }
    return !abandoned.isEmpty();
  }

  private static <K> void remove(Map<K, List<Shared>> map, K key, Shared shared) {
    List<Shared> all = Objects.requireNonNull(map.get(key));
    all.remove(shared);
    if (all.isEmpty()) {
      map.remove(key);
    }
  }

  /** Notes that a subscription needs a cursor id for each topic, so none of them can be light. */
  void needIds(Subscription subscription) {
    needingIds.add(subscription);
    of(subscription).forEach(shared -> shared.needingIds.add(subscription));
    idsVersion++;
  }

  // ---- topics

  /** Returns a number that changes whenever {@link #lightReaders} may. */
  long version() {
    return filters.version() + idsVersion + topics.patterns().version();
  }

  /**
   * Returns the tails that match a name; null if it has a reader that a light topic cannot serve.
   */
  @Nullable List<Tail> lightReaders(String topic) {
    if (topics.patterns().matching(topic) != null) {
      return null;
    }
    List<Tail> found = List.of();
    for (String filter : filters.candidates(topic)) {
      if (filters.hasWithCursors(filter)) {
        return null;
      }
      for (Shared shared : byPattern.getOrDefault(filter, List.of())) {
        if (!shared.needingIds.isEmpty()) {
          return null;
        }
        found =
            found.isEmpty()
                ? shared.alone
                : Stream.concat(found.stream(), Stream.of(shared.tail)).toList();
      }
    }
    return found;
  }

  private List<Shared> matching(String topic) {
    if (byPattern.isEmpty()) {
      return List.of();
    }
    List<Shared> found = new ArrayList<>(1);
    List<String> patterns =
        Patterns.hasWildcard(topic)
            ? byPattern.keySet().stream()
                .filter(one -> Patterns.overlap(one, topic))
                .sorted()
                .toList()
            : shapes.candidates(topic);
    patterns.forEach(one -> found.addAll(byPattern.getOrDefault(one, List.of())));
    return Collections.unmodifiableList(found);
  }

  /** Returns the tails that match a new topic. */
  Matches matches(String name) {
    return new Matches(name);
  }

  /** The tails that match a name, until a subscription changes. */
  final class Matches {
    private final String name;
    private final List<Shared> all;

    private Matches(String name) {
      this.name = name;
      this.all = matching(name);
    }

    /** Returns the state that the topic takes in the tails that are not passive. */
    long bytesToAdd(TopicOptions options) {
      long bytes = 0;
      for (Shared shared : all) {
        int members = shared.members.size();
        if (!shared.tail.key().passive()) {
          bytes += isIndexed(name, options) ? budget.bytes(1, members) : budget.bytes(members, 0);
        }
      }
      return bytes * options.partitions();
    }

    /** Adds the topic before its first publish; returns the members that need cursors for it. */
    List<Subscription> add(BrokerTopic topic) {
      List<Subscription> unserved = new ArrayList<>(0);
      for (Shared shared : all) {
        if (!TailRegistry.this.add(shared, topic)) {
          unserved.addAll(shared.members);
        }
      }
      return unserved;
    }
  }

  private boolean add(Shared shared, BrokerTopic topic) {
    boolean indexed = isIndexed(topic.name(), topic.options());
    if (indexed) {
      topic.partitions().forEach(partition -> shared.tail.add(partition, nextId()));
    } else {
      shared.unindexed.add(topic);
    }
    return indexed;
  }

  private int nextId() {
    while (nextId == Integer.MAX_VALUE || survivingIds.contains(nextId)) {
      if (nextId++ == Integer.MAX_VALUE) {
        nextId = DeliverySource.FIRST_SHARED_ID;
        survivingIds = new HashSet<>();
        byPattern.values().stream()
            .flatMap(List::stream)
            .forEach(one -> one.tail.partitions().forEach(source -> survivingIds.add(source.id())));
      }
    }
    return nextId++;
  }

  /** Gives the members cursors for a topic that is about to get options which need them. */
  void altering(BrokerTopic topic, TopicOptions options) {
    if (!isIndexed(topic.name(), options)) {
      remove(topic);
      matching(topic.name()).forEach(shared -> shared.unindexed.add(topic));
    }
  }

  /** Takes a topic out of all tails. Members that need cursors get them, and see it deleted. */
  void remove(BrokerTopic topic) {
    for (Partition partition : topic.partitions()) {
      for (IndexingReader reader : partition.indexingReaders()) {
        if (reader instanceof TailPartition source) {
          source.index().remove(source);
        }
      }
    }
    // Any other topic has always had the default options.
    if (topic.origin() != TopicOrigin.IMPLICIT || !isIndexed(topic.name(), topic.options())) {
      matching(topic.name()).forEach(shared -> shared.unindexed.remove(topic));
    }
  }
}

package io.blipmq.core.admin;

import io.blipmq.api.SubscriptionStats;
import io.blipmq.api.TopicStats;
import io.blipmq.core.delivery.Subscription;
import io.blipmq.core.delivery.SubscriptionReport;
import io.blipmq.core.registry.Registry;
import io.blipmq.core.registry.TopicRegistry;
import io.blipmq.core.topic.BrokerTopic;
import io.blipmq.core.topic.LightEntry;
import io.blipmq.core.topic.TopicEntry;
import io.blipmq.core.topic.TopicRow;
import java.util.AbstractList;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;
import java.util.stream.Stream;

/** Lists topics with their statistics and subscriptions. Any thread. */
public record TopicListing(Registry registry) {
  /**
   * Returns the topics that are awake, sorted by name, and without the subscribers that read them
   * through a tail. A topic's figures are read whenever the list is asked for them, because those
   * of all topics may not fit in the heap.
   */
  public List<TopicStats> awake() {
    List<BrokerTopic> topics = awake("").toList();
    return new AbstractList<>() {
      @Override
      public TopicStats get(int index) {
        BrokerTopic topic = topics.get(index);
        return stats(topic, registry.subscriptions().readingWithCursors(topic.name()));
      }

      @Override
      public int size() {
        return topics.size();
      }
    };
  }

  /** Returns the first topics with a prefix that come after a name. */
  public List<TopicStats> page(String prefix, String after, int most) {
    return entries(prefix, after).limit(most).map(this::stats).toList();
  }

  /** Returns the topics with a prefix that have the highest rates. */
  Stream<TopicEntry> busiest(String prefix, int most) {
    record Busy(TopicEntry topic, double rate) {}
    Comparator<Busy> order =
        Comparator.comparingDouble(Busy::rate)
            .reversed()
            .thenComparing(busy -> busy.topic().name());
    // A resting topic has no rate, so only the first of them can be among the result.
    Stream<TopicEntry> resting =
        registry
            .topics()
            .entries(prefix, "", false)
            .filter(topic -> isListed(topic, prefix))
            .limit(most)
            .filter(TopicRow.class::isInstance);
    Stream<LightEntry> light = registry.topics().light().store().busiest(prefix, most).stream();
    return first(
            Stream.concat(Stream.concat(resting, light), awake(prefix))
                .map(topic -> new Busy(topic, rate(topic))),
            order,
            most)
        .map(Busy::topic);
  }

  /** Sorts only the top entries, because consoles ask each second for a few of many topics. */
  private static <T> Stream<T> first(Stream<T> all, Comparator<T> order, int most) {
    PriorityQueue<T> first = new PriorityQueue<>(order.reversed());
    all.forEach(one -> {
      if (first.size() < most) {
        first.add(one);
      } else if (order.compare(one, first.element()) < 0) {
        first.remove();
        first.add(one);
      }
    });
    return first.stream().sorted(order);
  }

  private static double rate(TopicEntry entry) {
    return switch (entry) {
      case BrokerTopic topic -> topic.messagesPerSecond();
      case LightEntry light -> light.messagesPerSecond();
      case TopicRow _ -> 0;
    };
  }

  Stream<TopicEntry> entries(String prefix, String after) {
    return registry.topics().entries(prefix, after).filter(topic -> isListed(topic, prefix));
  }

  Stream<BrokerTopic> awake(String prefix) {
    return registry.topics().awakeWithPrefix(prefix).filter(topic -> isListed(topic, prefix));
  }

  private static boolean isListed(TopicEntry topic, String prefix) {
    return prefix.startsWith("$") || !topic.name().startsWith(TopicRegistry.SYSTEM);
  }

  TopicStats describe(String name) {
    TopicEntry entry = registry.topics().entry(name);
    return stats(entry != null ? entry : registry.topics().require(name));
  }

  TopicStats stats(TopicEntry entry) {
    return switch (entry) {
      case BrokerTopic topic -> stats(topic, registry.subscriptions().reading(topic.name()));
      case LightEntry light -> light.stats();
      case TopicRow row ->
          row.stats(
              row.positions().stream()
                  .flatMap(
                      position -> registry.subscriptions().byId(position.subscription()).stream())
                  .flatMap(reader -> new SubscriptionReport(reader).stats(row).stream())
                  .sorted(Comparator.comparing(SubscriptionStats::name))
                  .toList());
    };
  }

  static TopicStats stats(BrokerTopic topic, Collection<Subscription> subscriptions) {
    List<SubscriptionStats> readers = new ArrayList<>();
    for (Subscription subscription : subscriptions) {
      readers.add(new SubscriptionReport(subscription).stats(topic));
    }
    readers.sort(Comparator.comparing(SubscriptionStats::name));
    return topic.stats(readers);
  }
}

package io.blipmq.core;

import io.blipmq.api.BlipException;
import io.blipmq.api.GroupSettings;
import io.blipmq.api.OverflowPolicy;
import io.blipmq.api.SubscriptionStats;
import io.blipmq.api.TopicOptions;
import io.blipmq.api.TopicStats;
import io.blipmq.api.Topics;
import io.blipmq.core.port.LogRecord.TopicOrigin;
import io.blipmq.core.subscription.Subscription;
import io.blipmq.core.topic.BrokerTopic;
import io.blipmq.core.topic.DormantTopic;
import io.blipmq.core.topic.TopicEntry;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;
import java.util.stream.Stream;

/** What can be done with topics and subscriptions as such. Any thread. */
record Administration(Broker broker) implements Topics {

  @Override
  public void create(String name, TopicOptions options) {
    refuseOwn(name);
    broker.locked(() -> {
      BrokerTopic existing = broker.topics().find(name);
      if (existing == null) {
        return broker.make(name, options, TopicOrigin.DECLARED);
      }
      if (!existing.options().equals(options)) {
        throw new BlipException.Conflict(
            "topic "
                + name
                + " exists with other options: "
                + differences(existing.options(), options)
                + "; alter it, or delete it first");
      }
      if (existing.origin() != TopicOrigin.DECLARED) {
        broker.topics().alter(existing, options);
      }
      return existing;
    });
  }

  @Override
  public void alter(String name, TopicOptions options) {
    refuseOwn(name);
    broker.locked(() -> {
      BrokerTopic topic = broker.topics().require(name);
      broker.topics().alter(topic, options);
      return topic;
    });
  }

  @Override
  public void delete(String name) {
    Operations.refuseOwn(name);
    List<Subscription> ended = new ArrayList<>();
    broker.locked(() -> {
      BrokerTopic topic = broker.topics().require(name);
      ended.addAll(broker.subscriptions().of(name));
      ended.forEach(broker.subscriptions()::remove);
      broker.topics().delete(topic);
      return topic;
    });
    var reason = new BlipException.TopicNotFound("topic " + name + " was deleted");
    ended.forEach(subscription -> subscription.end(reason));
  }

  /** Leaves out dormant topics, which have no subscriptions, and of which there may be many. */
  @Override
  public List<TopicStats> list() {
    return entries("", "").filter(BrokerTopic.class::isInstance).map(this::stats).toList();
  }

  List<TopicStats> list(String prefix, String after, int most) {
    return entries(prefix, after).limit(most).map(this::stats).toList();
  }

  List<TopicStats> busiest(String prefix, int most) {
    record Busy(TopicEntry topic, double rate) {}
    Comparator<Busy> order =
        Comparator.comparingDouble(Busy::rate)
            .reversed()
            .thenComparing(busy -> busy.topic().name());
    return first(entries(prefix, "").map(topic -> new Busy(topic, rate(topic))), order, most)
        .map(busy -> stats(busy.topic()))
        .toList();
  }

  /** Sorts only those that are wanted: consoles ask each second for a few of very many. */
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
    return entry instanceof BrokerTopic topic ? topic.messagesPerSecond() : 0;
  }

  private Stream<TopicEntry> entries(String prefix, String after) {
    return broker
        .topics()
        .entries(prefix, after)
        .filter(topic -> prefix.startsWith("$") || !topic.name().startsWith(TopicRegistry.SYSTEM));
  }

  @Override
  public TopicStats describe(String name) {
    TopicEntry entry = broker.topics().entry(name);
    return stats(entry != null ? entry : broker.topics().require(name));
  }

  @Override
  public void deleteGroup(String topicOrPattern, String group) {
    if (!broker.deleteGroup(topicOrPattern, group)) {
      throw broker.subscriptions().noGroup(topicOrPattern, group);
    }
  }

  @Override
  public GroupSettings groupSettings(String topicOrPattern, String group) {
    return require(topicOrPattern, group).settingsInForce();
  }

  @Override
  public void alterGroup(String topicOrPattern, String group, GroupSettings changes) {
    broker.locked(() -> {
      broker.subscriptions().alter(require(topicOrPattern, group), changes);
      return changes;
    });
  }

  private Subscription require(String topicOrPattern, String group) {
    return broker
        .subscriptions()
        .named(topicOrPattern, group)
        .orElseThrow(() -> broker.subscriptions().noGroup(topicOrPattern, group));
  }

  @Override
  public long resendDeadLetters(String topic, String group) {
    return DeadLetterQueue.of(broker, topic, group)
        .resend(topic, group, DeadLetterQueue.Selection.ALL);
  }

  @Override
  public long cancelDelayed(String topic, String key) {
    String name = broker.topics().require(topic).name();
    List<RecordedFuture> cancelled = new ArrayList<>();
    for (var waiting : broker.delayed().list(name, key, -1, -1, Integer.MAX_VALUE)) {
      RecordedFuture done = new RecordedFuture();
      if (broker.delayed().cancel(waiting.id(), done)) {
        cancelled.add(done);
      }
    }
    cancelled.forEach(done -> done.await());
    return cancelled.size();
  }

  private TopicStats stats(TopicEntry entry) {
    return switch (entry) {
      case BrokerTopic topic -> withSubscriptions(topic);
      case DormantTopic dormant -> dormant.stats();
    };
  }

  private TopicStats withSubscriptions(BrokerTopic topic) {
    List<SubscriptionStats> readers = new ArrayList<>();
    for (Subscription subscription : broker.subscriptions().reading(topic.name())) {
      readers.add(subscription.stats(topic));
    }
    readers.sort(Comparator.comparing(SubscriptionStats::name));
    return topic.stats(readers);
  }

  private static String differences(TopicOptions there, TopicOptions asked) {
    List<String> differences = new ArrayList<>();
    differ(differences, "partitions", there.partitions(), asked.partitions());
    differ(differences, "retention", words(there), words(asked));
    differ(differences, "when full", there.whenFull().text(), asked.whenFull().text());
    differ(differences, "default TTL", there.defaultTtl(), asked.defaultTtl());
    differ(differences, "capacity", there.capacity(), asked.capacity());
    differ(
        differences,
        "overflow",
        there.overflow().map(OverflowPolicy::text).orElse("default"),
        asked.overflow().map(OverflowPolicy::text).orElse("default"));
    return String.join(", ", differences);
  }

  private static void differ(List<String> differences, String what, Object there, Object asked) {
    if (!there.equals(asked)) {
      differences.add(what + " " + there + ", not " + asked);
    }
  }

  private static String words(TopicOptions options) {
    return options
        .retention()
        .map(most ->
            most.messages() + " messages, " + most.bytes() + " bytes, " + most.age() + " of age")
        .orElse("default");
  }

  private static void refuseOwn(String name) {
    if (name.startsWith("$")) {
      throw new BlipException.NotPermitted(
          "topic " + name + " is the broker's own; use a name that does not begin with $");
    }
  }
}

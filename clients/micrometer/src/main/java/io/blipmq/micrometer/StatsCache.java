package io.blipmq.micrometer;

import io.blipmq.api.BlipException;
import io.blipmq.api.BlipMQ;
import io.blipmq.api.BrokerStats;
import io.blipmq.api.SubscriptionStats;
import io.blipmq.api.TopicName;
import io.blipmq.api.TopicStats;
import io.blipmq.micrometer.BlipMetrics.Group;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/** Caches the broker's statistics for one second. Thread-safe. */
final class StatsCache {
  static final long FRESH_NANOS = 1_000_000_000;
  private static final long PATIENCE_NANOS = 2_000_000_000;

  private final BlipMQ broker;
  private final List<String> topics;
  private final List<Group> groups;
  private final LongSupplier nanos;

  /** This field and those below are guarded by this object's monitor. */
  private @Nullable CompletableFuture<Answer> asked;

  private @Nullable Answer last;
  private boolean current;
  private boolean begun;
  private long since;

  StatsCache(BlipMQ broker, List<String> topics, List<Group> groups, LongSupplier nanos) {
    this.broker = broker;
    this.topics = topics;
    this.groups = groups;
    this.nanos = nanos;
  }

  /** A snapshot. A part is null if it does not exist or the API key may not see it. */
  record Answer(
      @Nullable BrokerStats broker,
      Map<String, TopicStats> topics,
      Map<Group, SubscriptionStats> totals) {
    @Nullable TopicStats topic(String name) {
      return topics.get(name);
    }

    @Nullable SubscriptionStats group(String topic, String name) {
      TopicStats stats = topics.get(topic);
      if (stats != null) {
        for (SubscriptionStats subscription : stats.subscriptions()) {
          if (subscription.name().equals(name)) {
            return subscription;
          }
        }
      }
      return totals.get(new Group(topic, name));
    }
  }

  /** Returns fresh statistics, or null if the broker does not respond. */
  synchronized @Nullable Answer now() {
    refresh();
    return current ? last : null;
  }

  private void refresh() {
    if (begun && nanos.getAsLong() - since < FRESH_NANOS) {
      return;
    }
    begun = true;
    CompletableFuture<Answer> question = asked;
    if (question == null) {
      question =
          CompletableFuture.supplyAsync(
              // style: the future passes a failure to the caller
              this::ask, task -> Thread.ofPlatform().daemon().name("blipmq-metrics").start(task));
      asked = question;
    }
    try {
      last = question.get(PATIENCE_NANOS, TimeUnit.NANOSECONDS);
      current = true;
      asked = null;
    } catch (TimeoutException e) {
      current = false; // the request stays pending
    } catch (InterruptedException e) {
      current = false;
      Thread.currentThread().interrupt();
    } catch (ExecutionException e) {
      current = false;
      asked = null;
    }
    since = nanos.getAsLong();
  }

  private Answer ask() {
    Map<String, TopicStats> answers = new HashMap<>();
    Map<Group, SubscriptionStats> totals = new HashMap<>();
    topics.forEach(topic -> ifVisible(() -> answers.put(topic, broker.topics().describe(topic))));
    for (Group group : groups) {
      String topic = group.topic();
      ifVisible(
          TopicName.isPattern(topic)
              ? () -> totals.put(group, broker.admin().groupStats(topic, group.name()))
              : () -> answers.computeIfAbsent(topic, broker.topics()::describe));
    }
    try {
      return new Answer(broker.stats(), answers, totals);
    } catch (BlipException.NotPermitted e) {
      return new Answer(null, answers, totals);
    }
  }

  private static void ifVisible(Runnable question) {
    try {
      question.run();
    } catch (BlipException.TopicNotFound
        | BlipException.SubscriptionNotFound
        | BlipException.NotPermitted e) {
      // The broker has responded, so it counts as reachable.
    }
  }
}

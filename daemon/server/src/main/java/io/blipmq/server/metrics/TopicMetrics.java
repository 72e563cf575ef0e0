package io.blipmq.server.metrics;

import io.blipmq.api.DropStats;
import io.blipmq.api.TopicStats;
import io.blipmq.core.admin.TopicSummary;
import java.util.List;
import java.util.function.ToLongFunction;

/** Writes the metrics of individual topics, up to a limit. */
final class TopicMetrics {
  private static final String DROPPED = "blipmq_topic_dropped_total";

  private static final String SUBSCRIPTIONS = "blipmq_topic_subscriptions";

  private TopicMetrics() {}

  /** The ranking lacks the resting topics, which {@code total} includes. */
  static void write(Exposition out, Ranking<TopicSummary> topics, long total) {
    List<TopicSummary> summaries = topics.highest();
    List<TopicStats> shown = summaries.stream().map(TopicSummary::stats).toList();
    out.gauge(
        "blipmq_topics_not_shown",
        "Topics left out of the families below, which show those with most messages published.",
        Math.max(topics.leftOut(), total - shown.size()));
    out.family("blipmq_topic_published_total", Exposition.Type.COUNTER, "Messages accepted.");
    each(out, shown, "published_total", TopicStats::published);
    gauge(out, shown, "messages", "Messages kept for late subscribers.", TopicStats::depth);
    gauge(out, shown, "bytes", "Memory used by the topic's messages.", TopicStats::bytes);
    gauge(
        out,
        shown,
        "publishers",
        "Open connections that have published to the topic.",
        TopicStats::publishers);
    out.family(
        SUBSCRIPTIONS,
        Exposition.Type.GAUGE,
        "The topic's subscriptions, including pattern subscriptions.");
    summaries.forEach(one -> out.sample(SUBSCRIPTIONS, one.subscriptions(), "topic", one.name()));
    out.family(
        DROPPED,
        Exposition.Type.COUNTER,
        "Messages that subscriptions missed, counted once for each; with unread,"
            + " messages that no one read.");
    for (TopicStats topic : shown) {
      DropStats drops = topic.drops();
      dropped(out, topic, "capacity", drops.capacity());
      dropped(out, topic, "retention", drops.retention());
      dropped(out, topic, "memory", drops.memory());
      dropped(out, topic, "ttl", drops.expired());
      dropped(out, topic, "unread", drops.unread());
      dropped(out, topic, "damage", drops.damage());
    }
  }

  private static void dropped(Exposition out, TopicStats topic, String reason, long messages) {
    out.sample(DROPPED, messages, "topic", topic.name(), "reason", reason);
  }

  private static void gauge(
      Exposition out,
      List<TopicStats> topics,
      String suffix,
      String help,
      ToLongFunction<TopicStats> value) {
    out.family("blipmq_topic_" + suffix, Exposition.Type.GAUGE, help);
    each(out, topics, suffix, value);
  }

  private static void each(
      Exposition out, List<TopicStats> topics, String suffix, ToLongFunction<TopicStats> value) {
    for (TopicStats topic : topics) {
      out.sample("blipmq_topic_" + suffix, value.applyAsLong(topic), "topic", topic.name());
    }
  }
}

package io.blipmq.micrometer;

import io.blipmq.api.BlipMQ;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tag;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.binder.MeterBinder;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongSupplier;

/**
 * Binds the statistics of a broker, and of selected topics and consumer groups, to a meter
 * registry. The meter names are listed in docs/monitoring.md.
 *
 * <pre>{@code
 * BlipMetrics.of(blip).withTopic("orders").withGroup("orders", "billing").bindTo(registry);
 * }</pre>
 *
 * <p>The broker may be embedded or remote; the statistics of a remote broker cover all its clients.
 * Reading a meter queries the broker, at most once per second for all meters together. The query
 * runs on a virtual thread, and the reader waits up to two seconds for it.
 *
 * <p>While the broker does not respond, {@code blipmq.up} is 0, the other gauges are NaN, and
 * counters keep their last values. The meters of a topic or group that does not exist behave in the
 * same way. Counters restart from zero when those of the broker or topic do.
 *
 * <p>Instances are immutable and thread-safe. Reading a meter never throws and never closes the
 * broker.
 */
public final class BlipMetrics implements MeterBinder {
  private final BlipMQ broker;
  private final Tags tags;
  private final List<String> topics;
  private final List<Group> groups;
  private final LongSupplier nanos;

  /** A consumer group on one topic, or on all topics of its pattern. */
  record Group(String topic, String name) {}

  private BlipMetrics(
      BlipMQ broker, Tags tags, List<String> topics, List<Group> groups, LongSupplier nanos) {
    this.broker = broker;
    this.tags = tags;
    this.topics = topics;
    this.groups = groups;
    this.nanos = nanos;
  }

  /**
   * Returns a binder for the broker-wide meters. The caller remains responsible for closing the
   * broker.
   */
  public static BlipMetrics of(BlipMQ broker) {
    return of(broker, System::nanoTime);
  }

  static BlipMetrics of(BlipMQ broker, LongSupplier nanos) {
    return new BlipMetrics(broker, Tags.empty(), List.of(), List.of(), nanos);
  }

  /** Returns a copy that also binds the meters of a topic, which need not exist yet. */
  public BlipMetrics withTopic(String topic) {
    return new BlipMetrics(broker, tags, with(topics, topic), groups, nanos);
  }

  /**
   * Returns a copy that also binds the meters of a consumer group on a topic. With the pattern of a
   * group, the meters have its totals.
   */
  public BlipMetrics withGroup(String topic, String group) {
    return new BlipMetrics(broker, tags, topics, with(groups, new Group(topic, group)), nanos);
  }

  /** Returns a copy that adds tags to all meters, to distinguish brokers in one registry. */
  public BlipMetrics withTags(Iterable<Tag> more) {
    return new BlipMetrics(broker, tags.and(more), topics, groups, nanos);
  }

  private static <T> List<T> with(List<T> all, T another) {
    List<T> longer = new ArrayList<>(all);
    longer.add(another);
    return List.copyOf(longer);
  }

  @Override
  public void bindTo(MeterRegistry registry) {
    StatsCache statsCache = new StatsCache(broker, topics, groups, nanos);
    Meters.broker(new Meters<>(registry, tags, statsCache, StatsCache.Answer::broker));
    for (String topic : topics) {
      Meters.topic(
          new Meters<>(
              registry, tags.and("topic", topic), statsCache, answer -> answer.topic(topic)));
    }
    for (Group group : groups) {
      Meters.group(
          new Meters<>(
              registry,
              tags.and("topic", group.topic(), "group", group.name()),
              statsCache,
              answer -> answer.group(group.topic(), group.name())));
    }
  }
}

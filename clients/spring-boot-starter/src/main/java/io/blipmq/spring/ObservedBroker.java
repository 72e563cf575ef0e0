package io.blipmq.spring;

import io.blipmq.api.Admin;
import io.blipmq.api.BlipMQ;
import io.blipmq.api.BrokerStats;
import io.blipmq.api.Consumer;
import io.blipmq.api.PublishOptions;
import io.blipmq.api.Schedules;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.Topic;
import io.blipmq.api.Topics;
import io.blipmq.api.internal.listener.StandardBroker;
import java.time.Duration;
import java.util.OptionalInt;

/** A broker whose topics observe their publishes. Thread-safe. */
final class ObservedBroker implements StandardBroker {
  private final BlipMQ broker;
  private final Observations observations;

  ObservedBroker(BlipMQ broker, Observations observations) {
    this.broker = broker;
    this.observations = observations;
  }

  @Override
  public Topic topic(String name, PublishOptions options) {
    return new ObservedTopic(broker.topic(name, options), observations);
  }

  @Override
  public Consumer subscribe(String topicOrPattern, SubscribeOptions options) {
    return broker.subscribe(topicOrPattern, options);
  }

  @Override
  public Topics topics() {
    return broker.topics();
  }

  @Override
  public Admin admin() {
    return broker.admin();
  }

  @Override
  public Schedules schedules() {
    return broker.schedules();
  }

  @Override
  public String browserToken(Duration ttl, String... topics) {
    return broker.browserToken(ttl, topics);
  }

  @Override
  public OptionalInt port() {
    return broker.port();
  }

  @Override
  public BrokerStats stats() {
    return broker.stats();
  }

  @Override
  public void close() {
    broker.close();
  }
}

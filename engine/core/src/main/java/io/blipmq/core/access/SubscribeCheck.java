package io.blipmq.core.access;

import io.blipmq.api.StartPosition;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.internal.MistakeLog;
import io.blipmq.api.internal.Plural;
import io.blipmq.api.internal.WildcardHint;
import io.blipmq.core.delivery.ConsumerState;
import io.blipmq.core.delivery.Subscription;
import io.blipmq.core.registry.Registry;
import io.blipmq.core.topic.BrokerTopic;
import java.util.function.Supplier;

/** Warns of a new consumer that will miss messages which its author expects. Any thread. */
public record SubscribeCheck(Registry registry, MistakeLog log) {

  /** Attaches a consumer, and warns if that has succeeded. */
  public ConsumerState attach(
      String pattern, SubscribeOptions options, Supplier<ConsumerState> attach) {
    long lost = lostBeforeFirstGroup(pattern, options);
    ConsumerState consumer = attach.get();
    Subscription group = consumer.subscription();
    checkWildcards(pattern);
    if (lost > 0) {
      log.warn(
          "event=group_started_late",
          pattern,
          group.name(),
          "the group starts after "
              + Plural.of(lost, "message")
              + " that the topic no longer has, because a broker without a journal keeps only a"
              + " short history; subscribe the group before you publish or enqueue, or use a"
              + " journal");
    }
    return consumer;
  }

  void checkWildcards(String pattern) {
    log.checkWildcards(pattern, WildcardHint.TOPIC);
  }

  /** Counts the messages that are gone for a topic's first reader, if that is a group. */
  private long lostBeforeFirstGroup(String pattern, SubscribeOptions options) {
    if (options.group().isEmpty()
        || registry.services().log().isPresent()
        || !startsAtEarliest(options)) {
      return 0;
    }
    BrokerTopic topic = registry.topics().find(pattern);
    if (topic == null || topic.isSubscribed()) {
      return 0;
    }
    return topic.partitions().stream().mapToLong(one -> one.eviction().lostUnread()).sum();
  }

  private boolean startsAtEarliest(SubscribeOptions options) {
    return options
        .start()
        .map(StartPosition.Earliest.class::isInstance)
        .orElse(!registry.config().subscriptions().newGroupsAtLatest());
  }
}

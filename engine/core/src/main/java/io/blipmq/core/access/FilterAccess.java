package io.blipmq.core.access;

import io.blipmq.api.Message;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.core.admin.Caller;
import io.blipmq.core.delivery.ConsumerState;
import io.blipmq.core.registry.Registry;
import io.blipmq.core.topic.BrokerTopic;
import io.blipmq.core.topic.table.RetainedStore;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * One caller's access to topic filters and to the retained messages that they match. Any thread.
 */
public final class FilterAccess {
  private final Registry registry;
  private final Caller caller;

  public FilterAccess(Registry registry, Caller caller) {
    this.registry = registry;
    this.caller = caller;
  }

  /**
   * Attaches a consumer without credit to a session's set of filters. The set may match topics that
   * the caller may not read, so the protocol must check each delivery.
   *
   * @param session empty for a set that ends with its consumer
   */
  public ConsumerState subscribe(
      Optional<String> session, SubscribeOptions options, Runnable ready) {
    return new Attacher(registry, caller).attach("", session, options, ready);
  }

  /** Adds a filter, if the caller may subscribe to it. */
  public void add(ConsumerState consumer, String filter) {
    caller.checkSubscribeFiltered(filter);
    new Attacher(registry, caller).addFilter(consumer, filter);
  }

  /**
   * Adds a filter that was granted earlier. A stored session keeps it even if permissions have
   * changed.
   */
  public void restore(ConsumerState consumer, String filter) {
    if (!consumer.subscription().named() || !consumer.subscription().pattern().isEmpty()) {
      caller.checkSubscribeFiltered(filter);
    }
    registry.addFilter(consumer, filter);
  }

  /** Removes a filter, and forgets the unsettled messages that only this filter matches. */
  public void remove(ConsumerState consumer, String filter) {
    registry.locked(() -> registry.subscriptions().removeFilter(consumer.subscription(), filter));
  }

  /** Returns the topic that stores a name which the caller may read; creates none. */
  public Optional<BrokerTopic> findTopic(String topic) {
    checkRead(topic);
    return Optional.ofNullable(registry.topics().findStoring(topic));
  }

  /** Lazily lists the matching topics that have a retained message, in order. */
  public Stream<String> retainedTopics(String filter) {
    caller.checkSubscribeFiltered(filter);
    return registry.tables().retained().matching(filter, "").map(Map.Entry::getKey);
  }

  /** Returns the retained value of a topic that the caller may read. */
  public RetainedStore.Value retained(String topic) {
    checkRead(topic);
    return registry.tables().retained().value(topic);
  }

  boolean hasExpired(Message value) {
    return registry.tables().retained().hasExpired(value);
  }

  /** Runs a task once the retained value may differ from {@code seen}; the task must not block. */
  public void afterRetainedChanges(String topic, RetainedStore.Value seen, Runnable task) {
    checkRead(topic);
    registry.tables().retained().afterNextAnswer(topic, seen, task);
  }

  private void checkRead(String topic) {
    if (!caller.mayRead(topic)) {
      caller.checkSubscribe(topic);
    }
  }
}

package io.blipmq.core.access;

import io.blipmq.api.BlipException;
import io.blipmq.api.StartPosition;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.TopicName;
import io.blipmq.core.admin.Caller;
import io.blipmq.core.delivery.ConsumerState;
import io.blipmq.core.delivery.MessageFilter;
import io.blipmq.core.delivery.StalledReader;
import io.blipmq.core.registry.PresenceFeed;
import io.blipmq.core.registry.Registry;
import io.blipmq.core.registry.TopicRegistry;
import io.blipmq.core.topic.PrivateReplies;
import java.util.Optional;

/**
 * Attaches a caller's consumers. Every protocol's consumers come through here, so none can forget
 * that a caller is {@linkplain Caller#isPassive passive}. Any thread.
 */
record Attacher(Registry registry, Caller caller) {
  /**
   * Checks the permission to read a pattern, and returns the options to attach with. They have a
   * narrower filter if the caller may read only its own replies.
   */
  SubscribeOptions permitted(String pattern, SubscribeOptions options) {
    if (!caller.readsOwnReplies(pattern) || options.group().isPresent() || options.hasRetained()) {
      caller.checkSubscribe(pattern);
      return options;
    }
    var ignored = MessageFilter.parse(options.filter());
    return options.withFilter(PrivateReplies.filter(options.filter(), caller.name()));
  }

  ConsumerState attach(
      String pattern, Optional<String> group, SubscribeOptions options, Runnable ready) {
    if (!readsPresence(pattern)) {
      return subscribe(pattern, group, options, ready);
    }
    boolean isNew =
        group
            .map(name -> registry.subscriptions().named(pattern, name).isEmpty())
            .orElseGet(() -> !resumes(options));
    createPresence();
    ConsumerState consumer = subscribe(pattern, group, options, ready);
    registry.presence().joined(isNew);
    return consumer;
  }

  /** Adds a filter to a consumer's set. */
  void addFilter(ConsumerState consumer, String filter) {
    registry.addFilter(consumer, filter);
    if (readsPresence(filter)) {
      registry.presence().joined(true);
    }
  }

  /** Returns whether a pattern matches the presence topic, and the caller may read that. */
  boolean readsPresence(String pattern) {
    return pattern.startsWith(TopicRegistry.SYSTEM)
        && TopicName.matches(pattern, PresenceFeed.TOPIC)
        && caller.mayRead(PresenceFeed.TOPIC);
  }

  /** A subscription cannot create a topic that is reserved for the broker. */
  void createPresence() {
    var _ = registry.ownTopic(PresenceFeed.TOPIC);
  }

  /** Returns whether a reader without a group continues at an offset, as one that polls does. */
  static boolean resumes(SubscribeOptions options) {
    return options.start().filter(StartPosition.Offset.class::isInstance).isPresent();
  }

  private ConsumerState subscribe(
      String pattern, Optional<String> group, SubscribeOptions options, Runnable ready) {
    if (!caller.isPassive()) {
      // A name without a pattern is a session's, which has an owner instead.
      group.filter(name -> !pattern.isEmpty()).ifPresent(caller::checkGroup);
      return evictable(registry.subscribe(pattern, group, options, ready));
    }
    if (group.isPresent()) {
      throw new BlipException.NotPermitted("this client may not join a group; read without one");
    }
    return evictable(registry.subscribePassively(pattern, options, ready, false, caller::evicted));
  }

  /** Attaches the consumer of a {@link Subscriber}. */
  ConsumerState follow(String pattern, SubscribeOptions options, Runnable ready) {
    return evictable(
        caller.isPassive()
            ? registry.subscribePassively(pattern, options, ready, true, caller::evicted)
            : registry.follow(pattern, options, ready));
  }

  private ConsumerState evictable(ConsumerState consumer) {
    if (!consumer.subscription().named()) {
      new StalledReader(consumer.subscription()).whenEvicted(caller::evicted);
    }
    return consumer;
  }
}

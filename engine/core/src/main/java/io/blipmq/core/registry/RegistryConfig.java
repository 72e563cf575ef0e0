package io.blipmq.core.registry;

import io.blipmq.api.Retention;
import io.blipmq.core.delivery.SubscriptionSettings;
import io.blipmq.core.topic.SizeLimit;
import java.time.Duration;

/**
 * The part of the broker's configuration that applies to topics and subscriptions.
 *
 * @param subscriptions the defaults of subscriptions
 * @param history what a partition keeps in memory for late subscribers
 * @param deadLetters the retention of dead-letter topics
 * @param createTopics whether a topic is created by its first use
 * @param evictUnreadTopics whether small unread topics are deleted instead of refusing new state
 */
public record RegistryConfig(
    SubscriptionSettings subscriptions,
    Retention history,
    Duration historyAge,
    Retention deadLetters,
    Duration defaultTtl,
    Duration dedupWindow,
    SizeLimit sizeLimit,
    boolean createTopics,
    boolean evictUnreadTopics) {}

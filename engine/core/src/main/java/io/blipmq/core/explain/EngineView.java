package io.blipmq.core.explain;

import io.blipmq.core.port.LogNeeds;
import io.blipmq.core.registry.PendingDeadLetters;
import io.blipmq.core.subscription.Subscription;
import io.blipmq.core.topic.BrokerTopic;
import io.blipmq.core.topic.EngineServices;
import java.util.Collection;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.IntSupplier;

/**
 * What checks see of the engine.
 *
 * @param topics all that there are now, except dormant ones
 * @param topicCount how many there are, dormant ones included
 * @param subscriptions all that there are now
 * @param topic a topic by its name; throws if there is none
 * @param awake a topic by its name, unless it is dormant
 * @param readers the subscriptions that read a topic, by its name
 * @param needs says who holds most of the log
 * @param deadLetters says which dead letters are pending
 */
public record EngineView(
    Collection<BrokerTopic> topics,
    IntSupplier topicCount,
    Collection<Subscription> subscriptions,
    Function<String, BrokerTopic> topic,
    Function<String, Optional<BrokerTopic>> awake,
    Function<String, ? extends Collection<Subscription>> readers,
    EngineServices services,
    LogNeeds needs,
    PendingDeadLetters deadLetters) {}

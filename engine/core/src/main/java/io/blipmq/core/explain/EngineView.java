package io.blipmq.core.explain;

import io.blipmq.api.Message;
import io.blipmq.core.delivery.Subscription;
import io.blipmq.core.port.LogNeeds;
import io.blipmq.core.registry.MemoryStats;
import io.blipmq.core.registry.PendingDeadLetters;
import io.blipmq.core.topic.BrokerTopic;
import io.blipmq.core.topic.EngineServices;
import java.util.Collection;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.IntSupplier;
import java.util.function.Supplier;

/**
 * The checks' view of the engine.
 *
 * @param topics the current topics, except resting ones
 * @param topicCount the number of topics, including resting ones
 * @param topicsWithIds how many of those have deduplication ids
 * @param subscriptions the current subscriptions
 * @param topic returns a topic by its name; throws if there is none
 * @param awake returns a topic by its name, unless it rests
 * @param readers returns the subscriptions that read a topic
 * @param needs names the group or topic that holds most of the log
 * @param deadLetters knows which dead letters are pending
 * @param memory finds out who holds the memory
 * @param retained the retained values, by name
 */
public record EngineView(
    Collection<BrokerTopic> topics,
    IntSupplier topicCount,
    IntSupplier topicsWithIds,
    Collection<Subscription> subscriptions,
    Function<String, BrokerTopic> topic,
    Function<String, Optional<BrokerTopic>> awake,
    Function<String, ? extends Collection<Subscription>> readers,
    EngineServices services,
    LogNeeds needs,
    PendingDeadLetters deadLetters,
    Supplier<MemoryStats> memory,
    Map<String, Message> retained) {}

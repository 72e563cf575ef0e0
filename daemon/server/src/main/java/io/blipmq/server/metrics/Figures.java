package io.blipmq.server.metrics;

import io.blipmq.api.BrokerStats;
import io.blipmq.api.SubscriptionStats;
import io.blipmq.core.admin.TopicSummary;
import io.blipmq.core.explain.AbsentSession;
import io.blipmq.core.explain.GroupAttempts;
import io.blipmq.core.registry.MemoryStats;
import io.blipmq.core.registry.PendingDeadLetters;
import io.blipmq.gateway.connection.GatewayStats;
import java.util.List;
import java.util.function.IntFunction;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * The statistics of a broker and its clients for {@code /metrics}.
 *
 * @param topics gives every topic, with at least so many subscriptions in all
 * @param named gives the totals of the groups and the persistent MQTT sessions
 * @param absentSessions offline MQTT sessions, those that hold most of the journal first
 * @param deadLetters the pending dead letters of each group
 */
record Figures(
    BrokerStats broker,
    IntFunction<Iterable<TopicSummary>> topics,
    Supplier<Stream<SubscriptionStats>> named,
    GatewayStats connections,
    JournalFigures journal,
    List<ConnectorStats> connectors,
    List<AbsentSession> absentSessions,
    List<PendingDeadLetters.Count> deadLetters,
    List<GroupAttempts> attempts,
    MemoryStats memory) {}

package io.blipmq.server.metrics;

import io.blipmq.api.BrokerStats;
import io.blipmq.api.TopicStats;
import io.blipmq.core.explain.AbsentSession;
import io.blipmq.core.registry.PendingDeadLetters;
import io.blipmq.gateway.connection.GatewayStats;
import java.util.List;

/**
 * What {@code /metrics} shows of a broker and its clients.
 *
 * @param topics every topic with its subscriptions
 * @param absentSessions those that hold most of the journal first
 */
record Figures(
    BrokerStats broker,
    List<TopicStats> topics,
    GatewayStats connections,
    JournalFigures journal,
    List<ConnectorStats> connectors,
    List<AbsentSession> absentSessions,
    List<PendingDeadLetters.Count> deadLetters) {}

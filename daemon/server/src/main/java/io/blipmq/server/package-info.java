/**
 * The daemon. This package reads the configuration, opens the journal, the broker, the gateway for
 * clients and the one for status pages, and closes them in reverse order.
 *
 * <pre>
 *   blipmq start ─▶ ServerMain ── config.ServerConfig ──▶ BlipServer
 *                     │  ▲                                   ├─ gateway.Gateway ◀─ metrics.StatusPages
 *        exit code ◀──┘  │                                   └─ RunningBroker
 *                   StopSignals                                  ├─ journal.Journal
 *                                                                ├─ core.Broker
 *                                                                └─ gateway.Gateway ◀─ operations.Keys, DaemonRequests
 * </pre>
 *
 * <p>EmbeddedServerProvider starts the same BlipServer inside a program. Only ServerMain and what
 * it calls may touch Logback, SLF4J, signals or the exit code.
 *
 * <p>A single broker has one RunningBroker. A node of a cluster has a ClusterMember instead, which
 * begins one each time that the node leads.
 *
 * <p>The status pages open first, so that probes can see a long recovery, and close last. Messages
 * never pass through here.
 */
@NullMarked
package io.blipmq.server;

import org.jspecify.annotations.NullMarked;

/**
 * Programs that put a real broker process under load, and check it from outside.
 *
 * <pre>
 *   kill-loop.sh     ──▶ KillLoop     kills it again and again; nothing confirmed may be lost
 *   cluster-kill-loop.sh ──▶ ClusterKillLoop ──▶ ClusterProcesses: the same with three of them
 *   backlog.sh       ──▶ Backlog      lets it fall far behind; its heap must not notice
 *   bridge-kill-loop.sh ──▶ BridgeKillLoop ──▶ BridgeEnd: kills both ends of a bridge
 *   many-topics.sh   ──▶ ManyTopics   gives it a hundred thousand topics
 *                           │
 *                           └──▶ BrokerProcess ──▶ blipmq.jar
 * </pre>
 */
@NullMarked
package io.blipmq.stress;

import org.jspecify.annotations.NullMarked;

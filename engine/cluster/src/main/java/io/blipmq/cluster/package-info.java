/**
 * A replicated log, so that the broker survives the loss of a machine. {@link
 * io.blipmq.cluster.ClusterNode} assembles it; {@link io.blipmq.cluster.Replicator} is the port to
 * the consensus protocol.
 *
 * <pre>
 *   the leader's engine, any thread      blipmq-proposals
 *   ClusterLog.append ─▶ Proposals ─▶ BatchCodec ─▶ Replicator ═══ the other nodes
 *                            ▲                           │ committed: the replicator's thread
 *                            └── answers ── LocalStore ◀─┤ Applying ─▶ ClusterLog.apply
 *                                            Journal     │
 *   a follower's engine, blipmq-node                     │
 *   ClusterLog.replay ◀──────────────────── LocalStore ◀─┘
 *
 *   blipmq-cluster, once a second: Supervision ─▶ Neighbours, HealthLog, ClusterFormat
 *   before a journal takes part: Admission ─▶ StoredRaft, and OwnJournal ─▶ JournalProof
 *   a node that is too far behind, or damaged:
 *     Copier ─▶ CopySources, RemoteSnapshot ═══ Exchange ─▶ SnapshotServer of a healthy node
 *               JournalCopy
 * </pre>
 *
 * <p>Threads wait for each other only at a {@link io.blipmq.cluster.Monitor}, and come from {@link
 * io.blipmq.cluster.NodeThreads}, so that a simulation can run them one at a time.
 */
@NullMarked
package io.blipmq.cluster;

import org.jspecify.annotations.NullMarked;

/**
 * Implements a cluster's consensus with Apache Ratis. {@link io.blipmq.ratis.RatisReplicator} is
 * the entry point: one Ratis server with one group, whose log has our entries. {@link
 * io.blipmq.ratis.ReplicatedMachine} passes on what is committed; it is what Ratis calls a state
 * machine, but the state is the node's journal. {@link io.blipmq.ratis.Membership} founds or joins
 * the group, and {@link io.blipmq.ratis.Peers} talks to the other nodes about it.
 *
 * <pre>
 *  the leader ─▶ RatisReplicator.propose ─▶ Ratis ═ gRPC ═▶ Ratis of the other nodes
 *                                            │ committed
 *  Applier ◀──────── ReplicatedMachine ◀─────┘ one thread
 * </pre>
 *
 * <p>docs/decisions/cluster.md lists the faults of Ratis that this package works around. {@code
 * OwnServerIT}, {@code RatisReplicatorIT} and {@code JoiningIT} reproduce them.
 */
@NullMarked
package io.blipmq.ratis;

import org.jspecify.annotations.NullMarked;

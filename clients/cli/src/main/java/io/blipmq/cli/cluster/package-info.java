/**
 * {@code blipmq cluster}: the state of a cluster, and a demonstration cluster on one machine.
 *
 * <pre>
 *   ClusterDemoCommand ──▶ DemoCluster ──▶ DemoNode × 3, each a process
 *           └──▶ DemoFolder, DemoPorts, DemoGuard
 * </pre>
 */
@NullMarked
package io.blipmq.cli.cluster;

import org.jspecify.annotations.NullMarked;

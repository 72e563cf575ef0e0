/**
 * Leases: deliveries that belong to a name instead of a connection, for HTTP and Redis clients.
 *
 * <pre>
 *   Leases (one a protocol) ──▶ LeaseOwner (a name) ──▶ Lease
 *        ▲                          ▲ polled for by each LeaseWaiter, a blocked client
 *   KeptLeases     returns deliveries to their holders after a restart
 * </pre>
 *
 * <p>An owner is a role of an ordinary consumer, so admission, deadlines and key order apply as for
 * any other. The subscription's lock guards everything here; clients call from any thread.
 */
@NullMarked
package io.blipmq.core.lease;

import org.jspecify.annotations.NullMarked;

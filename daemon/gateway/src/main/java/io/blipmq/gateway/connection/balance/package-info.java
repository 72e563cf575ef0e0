/**
 * Decides which event loops serve connections. It sees only the loops' load, and knows no sockets.
 *
 * <pre>
 *   connection.EventLoops ── load ──▶ LoopBalance ◀── FewestLoops, the policy in use
 * </pre>
 */
@NullMarked
package io.blipmq.gateway.connection.balance;

import org.jspecify.annotations.NullMarked;

/**
 * Who a client is and what it may do, for all protocols. Nothing here knows a connection.
 *
 * <pre>
 *   key, or name and password ──▶ Authenticator, Users ──▶ Principal ──▶ Permissions
 * </pre>
 */
@NullMarked
package io.blipmq.gateway.connection.auth;

import org.jspecify.annotations.NullMarked;

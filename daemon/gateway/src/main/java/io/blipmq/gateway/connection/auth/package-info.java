/**
 * Who a client is and what it may do, for all protocols. Nothing here knows a connection.
 *
 * <pre>
 *   key, or name and password ──▶ Authenticator, Users ──▶ Principal ──▶ Permissions
 *   an identity provider's token ──▶ JwtLogins ──▶ Principal
 *   a change of keys, users or rules ──▶ LoginReview ──▶ the logins that end, or gain permissions
 *   Principal ──▶ BannedLogins ──▶ a refusal
 *   Permissions ──▶ LoginPolicy ──▶ the limits of a login, and its name in its messages
 * </pre>
 */
@NullMarked
package io.blipmq.gateway.connection.auth;

import org.jspecify.annotations.NullMarked;

/**
 * Browser tokens: signed, expiring permissions to read some topics.
 *
 * <pre>
 *   request or login ──▶ Tokens ──▶ principal, which expires
 * </pre>
 *
 * <p>Authenticators do not know tokens, so a protocol or route refuses them unless it calls this
 * package. It must then keep the holder from joining groups and from creating stored state.
 * Everything here runs on event loops.
 */
@NullMarked
package io.blipmq.gateway.connection.token;

import org.jspecify.annotations.NullMarked;

/**
 * Logins with the JSON Web Tokens of identity providers. Nimbus parses tokens and keys, and checks
 * signatures.
 *
 * <pre>
 *   token ──▶ JwtVerifier ──▶ TokenClaims ──▶ the principal ──▶ VerifiedTokens
 *                  │
 *                  ▼
 *             SigningKeys ── its own thread ──▶ KeySource ──▶ the provider, or a file
 * </pre>
 *
 * <p>Event loops verify tokens with the keys in memory. Only the thread of each issuer talks to the
 * provider. All of this lives as long as the process, so a node has the keys before it leads.
 */
@NullMarked
package io.blipmq.server.jwt;

import org.jspecify.annotations.NullMarked;

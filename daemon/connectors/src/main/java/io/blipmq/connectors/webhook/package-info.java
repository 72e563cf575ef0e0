/**
 * Webhooks, which send each message of a group as an HTTP request, signed according to <a
 * href="https://www.standardwebhooks.com">Standard Webhooks</a>.
 *
 * <pre>
 *   group ─▶ Webhook ─── a listener of the group, on virtual threads
 *               ├─ SigningKey      what only the receiver can check
 *               ├─ WebhookRequest  the bytes that are sent
 *               └─ HttpExchange    one connection: address, TLS, answer
 *                    └─ PublicAddresses
 * </pre>
 *
 * <p>Retries, backoff, ordering and dead letters are handled by the group. If the server asks for a
 * pause or a stop, the whole webhook pauses or stops.
 */
@NullMarked
package io.blipmq.connectors.webhook;

import org.jspecify.annotations.NullMarked;

/**
 * Webhooks: each message of a group as an HTTP request, signed as <a
 * href="https://www.standardwebhooks.com">Standard Webhooks</a> has it.
 *
 * <pre>
 *   group ─▶ Webhook ─── a listener of the group, on virtual threads
 *               ├─ SigningKey      what only the receiver can check
 *               ├─ WebhookRequest  the bytes that are sent
 *               └─ HttpExchange    one connection: address, TLS, answer
 *                    └─ PublicAddresses
 * </pre>
 *
 * <p>Retries, backoff, order and dead letters are those of the group. A server that asks for a
 * pause or a stop gets it from the whole webhook.
 */
@NullMarked
package io.blipmq.connectors.webhook;

import org.jspecify.annotations.NullMarked;

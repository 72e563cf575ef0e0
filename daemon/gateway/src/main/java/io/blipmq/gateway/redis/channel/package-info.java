/**
 * Redis pub/sub. All channels share one topic, with the channel as the message's key.
 *
 * <pre>
 *   PUBLISH, other protocols ──▶ topic ──one reader──▶ Channels ──▶ Subscriber × n ──▶ connection
 * </pre>
 */
@NullMarked
package io.blipmq.gateway.redis.channel;

import org.jspecify.annotations.NullMarked;

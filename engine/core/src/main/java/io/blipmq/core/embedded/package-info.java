/**
 * The public API on a broker in the same process.
 *
 * <pre>
 *   EmbeddedProvider ──▶ EmbeddedBroker ──▶ EmbeddedTopic, EmbeddedConsumer ──▶ Broker
 * </pre>
 */
@NullMarked
package io.blipmq.core.embedded;

import org.jspecify.annotations.NullMarked;

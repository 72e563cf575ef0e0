/**
 * The Java API on a broker in this process. It runs on the threads of the program.
 *
 * <pre>
 *   EmbeddedProvider ──▶ EmbeddedBroker ──▶ EmbeddedTopic, EmbeddedConsumer ──▶ Broker
 *                              └──────────▶ admin.Administration
 * </pre>
 */
@NullMarked
package io.blipmq.core.embedded;

import org.jspecify.annotations.NullMarked;

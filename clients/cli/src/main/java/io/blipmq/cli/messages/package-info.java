/**
 * The commands that publish and receive: pub, pubfile, sub and bench.
 *
 * <pre>
 *   PubCommand ──▶ LinePublisher ──▶ Topic
 *   SubCommand ──▶ DeliveryPrinter ─┬─▶ DeliveryFormat ──▶ stdout
 *                                   └─▶ AckBatcher
 * </pre>
 */
@NullMarked
package io.blipmq.cli.messages;

import org.jspecify.annotations.NullMarked;

/**
 * The commands that publish and receive: pub, pubfile, sub, request and bench.
 *
 * <pre>
 *   PubCommand ──▶ LinePublisher, or LineForwarder with --keep-going ──▶ Topic
 *   SubCommand ──▶ DeliveryPrinter ─┬─▶ DeliveryFormat ──▶ stdout
 *                                   └─▶ AckBatcher
 * </pre>
 */
@NullMarked
package io.blipmq.cli.messages;

import org.jspecify.annotations.NullMarked;

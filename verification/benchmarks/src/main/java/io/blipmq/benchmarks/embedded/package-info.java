/**
 * Compares a topic of an embedded broker with the queues that a Java program would use instead, by
 * JMH. BlipMQ's consumers park when they have to wait, and its topic does all its usual work: it
 * assigns offsets, applies retention, checks the time to live and keeps statistics.
 *
 * <pre>
 *   EmbeddedFigures ──▶ JMH ──▶ EmbeddedBenchmark ──▶ Rig ──▶ Channel ◀── BlipChannel
 *   (rounds, table)             (one exchange)           │             ◀── DisruptorChannel
 *                                                        ▼             ◀── Queues: JCTools, java.util.concurrent
 *                                                      Tally           ◀── SubmissionChannel
 * </pre>
 *
 * To add a product, implement {@link io.blipmq.benchmarks.embedded.Channel} and add a line to
 * {@link io.blipmq.benchmarks.embedded.Product}. Publishers run on threads of the rig, consumers on
 * threads of the channel; both live as long as the channel.
 */
@NullMarked
package io.blipmq.benchmarks.embedded;

import org.jspecify.annotations.NullMarked;

/**
 * Measures how the cost of a message grows with the number of topics, subscriptions, consumers,
 * patterns or waiting messages. One thread does everything, so that only work is measured, and no
 * waiting.
 *
 * <pre>
 *   GrowthFigures ── for each ──▶ Dimension ── at each size ──▶ Stage ── times ──▶ table
 * </pre>
 */
@NullMarked
package io.blipmq.benchmarks.growth;

import org.jspecify.annotations.NullMarked;

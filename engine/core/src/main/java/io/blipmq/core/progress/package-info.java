/**
 * Counts and logs how a subscription's deliveries go. Nothing here affects a delivery.
 *
 * <pre>
 *   CursorCounters (one a cursor) ──▶ StallTracker (one a subscription) ──▶ Progress
 *   FailureLog                        log lines, at a limited rate
 * </pre>
 *
 * <p>The subscription's lock guards everything here. Metrics and {@code explain} read the figures.
 */
@NullMarked
package io.blipmq.core.progress;

import org.jspecify.annotations.NullMarked;

/**
 * Views of a subscription, for statistics, job status, explanations and lists.
 *
 * <pre>
 *   SubscriptionReport ──▶ MessageLocator ──▶ MessageStatus
 *                     └──▶ Retries
 *   WaitingMessages ──▶ WaitingOffsets
 * </pre>
 *
 * <p>They have no state, and take the subscription's lock for each call. Figures and statuses never
 * visit the messages that wait as positions. Delivery does not depend on this package.
 */
@NullMarked
package io.blipmq.core.report;

import org.jspecify.annotations.NullMarked;

/**
 * Parses the cron expressions of schedules, and finds their next times. Only the API uses this
 * package.
 *
 * <pre>
 *   CronExpression ──▶ CronDays ──▶ CronField
 * </pre>
 */
@NullMarked
package io.blipmq.api.internal.cron;

import org.jspecify.annotations.NullMarked;

/**
 * How the messages of a subscription have ended. Each cursor owns one instance, and uses it under
 * its subscription's lock.
 *
 * <pre>
 *   Outcomes ─▶ OutcomeMap      the outcome of each offset, two bytes for each change
 * </pre>
 *
 * <p>Acknowledged is the default, so a healthy queue stores nothing here. The journal gets the
 * other outcomes inside the record that settles their offsets.
 */
@NullMarked
package io.blipmq.core.outcome;

import org.jspecify.annotations.NullMarked;

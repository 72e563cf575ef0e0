/**
 * What all parts of a subscription share: its name, settings, lock and services.
 *
 * <p>A part that needs only these takes a {@code SubscriptionContext}, and so does not depend on
 * cursors or consumers.
 */
@NullMarked
package io.blipmq.core.context;

import org.jspecify.annotations.NullMarked;

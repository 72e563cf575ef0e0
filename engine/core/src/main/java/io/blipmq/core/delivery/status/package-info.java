/** What a subscription reports about its messages: their status, its progress and its times. */
@NullMarked
package io.blipmq.core.delivery.status;

import org.jspecify.annotations.NullMarked;

/** The lock that all parts of a subscription share, whatever their package. */
@NullMarked
package io.blipmq.core.lock;

import org.jspecify.annotations.NullMarked;

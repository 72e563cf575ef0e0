/**
 * The interfaces through which broker implementations plug into {@link io.blipmq.api.BlipMQ}: the
 * embedded broker provides {@code open}, and the client provides {@code connect}. This package is
 * not part of the API.
 */
@NullMarked
package io.blipmq.api.spi;

import org.jspecify.annotations.NullMarked;

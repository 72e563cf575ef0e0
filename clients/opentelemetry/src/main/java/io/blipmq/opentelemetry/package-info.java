/**
 * OpenTelemetry tracing across a broker. {@link io.blipmq.opentelemetry.BlipTracing} creates a span
 * for each publish and each handled message, and propagates the context between them in message
 * headers, as in W3C Trace Context. The spans follow OpenTelemetry's semantic conventions for
 * messaging.
 */
@NullMarked
package io.blipmq.opentelemetry;

import org.jspecify.annotations.NullMarked;

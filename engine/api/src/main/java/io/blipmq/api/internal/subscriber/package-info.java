/**
 * What the embedded and the remote consumer share. This package is not part of the API and may
 * change in any release.
 *
 * <pre>
 *   a receiver       ReceiveQueue
 *   a gap            GapReporter
 *   a cleared value  RetainedTopics
 *   an older value   RetainedOrder
 *   a reused offset  ReusedOffsets
 * </pre>
 */
@NullMarked
package io.blipmq.api.internal.subscriber;

import org.jspecify.annotations.NullMarked;

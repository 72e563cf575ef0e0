/**
 * What the embedded and the remote consumer share for subscribers without a group. This package is
 * not part of the API and may change in any release.
 *
 * <pre>
 *   a gap            GapReporter
 *   a cleared value  RetainedTopics
 * </pre>
 */
@NullMarked
package io.blipmq.api.internal.subscriber;

import org.jspecify.annotations.NullMarked;

/**
 * Finds the segments that are mostly unneeded, and copies their needed messages. The journal's
 * reading thread runs all of it, and replaces the segments with the copy.
 *
 * <pre>
 *   SegmentSample ─▶ SegmentUsage ─┬─▶ HistoryPolicy       which history to evict
 *   kept by UsageSurvey            └─▶ CompactionPolicy    which segments to copy
 *
 *   SegmentCopy ─┬─▶ DroppedRanges      what the engine does not need
 *                └─▶ CompactedWriter    the new file
 * </pre>
 *
 * <p>The policies work with estimates. The copy does not: it leaves out a message only if the
 * engine says that the message is not needed.
 */
@NullMarked
package io.blipmq.journal.compaction;

import org.jspecify.annotations.NullMarked;

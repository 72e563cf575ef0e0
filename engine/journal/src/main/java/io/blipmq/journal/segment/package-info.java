/**
 * Segments and their indexes: listing, writing and reading them. The writer, the reading thread,
 * recovery and the offline tool all use this package; each class states its threads.
 *
 * <pre>
 *   LogSegments, Checkpoints, Reclaimed      what is on disk
 *   Segment                                  the active segment
 *   SegmentReader ─▶ RecordView              its records
 *   SegmentAudit ─▶ SegmentScan ─▶ Finding   its unreadable ranges
 *   SegmentIndexes ─┬─▶ IndexBuilder ─▶ IndexWriter     where each partition's messages are
 *                   └─▶ SegmentIndex
 * </pre>
 */
@NullMarked
package io.blipmq.journal.segment;

import org.jspecify.annotations.NullMarked;

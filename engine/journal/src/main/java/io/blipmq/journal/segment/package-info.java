/**
 * Segments and their indexes: which ones there are, and how one is written and read. The writer,
 * the reading thread, a start and the offline tool all use them; each class says which may.
 *
 * <pre>
 *   LogSegments, Checkpoints, Reclaimed      what there is
 *   Segment                                  the one that is written
 *   SegmentReader ─▶ RecordView              its records
 *   SegmentIndexes ─┬─▶ IndexBuilder ─▶ IndexWriter     where each partition's messages are
 *                   └─▶ SegmentIndex
 * </pre>
 */
@NullMarked
package io.blipmq.journal.segment;

import org.jspecify.annotations.NullMarked;

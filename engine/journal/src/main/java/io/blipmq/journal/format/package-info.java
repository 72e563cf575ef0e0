/**
 * The bytes of segments, indexes and records, as docs/journal.md describes them. Nothing here
 * touches a file. Every change needs a new folder among the tests' old journals.
 *
 * <pre>
 *   SegmentDescriptor ▸ RecordDescriptor ▸ RecordEncoder, RecordDecoder ▸ StoredMessageDescriptor
 *                                                                       ▸ RecordTail
 * </pre>
 *
 * <p>{@link io.blipmq.journal.format.RecordCodec} gives the same bytes to a log that several nodes
 * have.
 */
@NullMarked
package io.blipmq.journal.format;

import org.jspecify.annotations.NullMarked;

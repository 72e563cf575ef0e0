/**
 * The bytes of segments, indexes and records, as docs/internals/journal-format.md describes them.
 * Nothing here touches a file. Every change needs a new fixture among the tests' old journals.
 *
 * <pre>
 *   SegmentDescriptor ▸ RecordDescriptor ▸ RecordEncoder, RecordDecoder ▸ StoredMessageDescriptor
 *                                                                       ▸ RecordTail
 * </pre>
 *
 * <p>{@link io.blipmq.journal.format.RecordCodec} provides the same encoding for the replicated
 * log.
 */
@NullMarked
package io.blipmq.journal.format;

import org.jspecify.annotations.NullMarked;

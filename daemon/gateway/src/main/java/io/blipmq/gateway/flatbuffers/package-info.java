/**
 * The FlatBuffers protocol, as docs/protocols.md describes it. One flat package; only {@link
 * io.blipmq.gateway.flatbuffers.FlatBuffersProtocol} is seen from outside.
 *
 * <pre>
 *   bytes ──▶ BufferSplitter ── buffer ──▶ Verifier ──▶ ClientCommand ──▶ FlatBuffersConnection
 *                                                                           └─ publish ─▶ engine
 *   bytes ◀── ServerBuffers ◀── MessageFeed × n ◀── engine
 * </pre>
 *
 * The verifier checks every field before any of them is read.
 */
@NullMarked
package io.blipmq.gateway.flatbuffers;

import org.jspecify.annotations.NullMarked;

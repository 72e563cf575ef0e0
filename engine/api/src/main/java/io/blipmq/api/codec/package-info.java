/**
 * Converts values to payloads and back. A {@link io.blipmq.api.codec.Format} combines a codec,
 * optional content codings (compression, encryption), and a description that travels with the bytes
 * and tells consumers how to decode them.
 *
 * <pre>
 *   value ──Codec──▶ bytes ──ContentCoding …──▶ bytes ──Description──▶ payload and headers
 *         ◀─────────────────────── Format.decode ───────────────────────
 * </pre>
 *
 * <p>This package is independent of topics and brokers; {@link io.blipmq.api} builds typed topics
 * on it. It implements strings, bytes, references and gzip. JSON, MessagePack, CBOR, the compact
 * binary layout for records and zstd come from the blipmq-codecs artifact. The layouts are
 * specified in docs/codecs.md for consumers in other languages.
 *
 * <p>All types are immutable and thread-safe, and custom codecs and codings must be too. Invalid
 * arguments cause an {@link java.lang.IllegalArgumentException}. Bytes that cannot be decoded
 * always cause a {@link io.blipmq.api.codec.MalformedPayloadException}, whatever is wrong with
 * them.
 */
@NullMarked
package io.blipmq.api.codec;

import org.jspecify.annotations.NullMarked;

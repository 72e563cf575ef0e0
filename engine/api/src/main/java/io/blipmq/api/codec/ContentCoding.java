package io.blipmq.api.codec;

/**
 * A reversible transformation of a codec's output, such as compression, encryption or signing. The
 * term comes from RFC 9110, section 8.4. Implementations must be thread-safe.
 *
 * <p>Each message records which codings were applied and in which order, so that a consumer can
 * reverse exactly those. Consumers recognize gzip and zstd automatically; any other coding must be
 * part of their {@link Format}.
 */
public interface ContentCoding {
  /**
   * Returns the name recorded in messages: 1 to 255 letters, digits, {@code .}, {@code -} or {@code
   * _}.
   */
  String name();

  /**
   * Returns the encoded bytes. To skip this coding for a payload, return the argument itself; the
   * message then does not list the coding.
   */
  byte[] encode(byte[] bytes);

  /**
   * Returns the original bytes.
   *
   * @param maxBytes the maximum size of the result; implementations must fail before they produce
   *     more
   * @throws RuntimeException of any kind, if the bytes were not produced by {@link #encode} or the
   *     result would exceed {@code maxBytes}
   */
  byte[] decode(byte[] bytes, int maxBytes);

  /**
   * Returns whether a consumer with this coding refuses messages that lack it. The default is
   * false. Codings that encrypt or sign should return true, because otherwise any publisher could
   * bypass them.
   */
  default boolean required() {
    return false;
  }
}

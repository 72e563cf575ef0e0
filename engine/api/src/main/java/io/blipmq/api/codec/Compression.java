package io.blipmq.api.codec;

import java.util.Optional;

/**
 * A {@link ContentCoding} that compresses payloads. A payload is left uncompressed if it is below a
 * threshold, or if compression does not make it smaller.
 */
public final class Compression implements ContentCoding {
  /** The default size, in bytes, below which payloads are not compressed. */
  public static final int DEFAULT_THRESHOLD_BYTES = 256;

  static final String GZIP = "gzip";
  static final String ZSTD = "zstd";

  private static final int GZIP_DEFAULT_LEVEL = 6;
  private static final int ZSTD_DEFAULT_LEVEL = 3;

  private final ContentCoding algorithm;
  private final int thresholdBytes;

  private Compression(ContentCoding algorithm, int thresholdBytes) {
    this.algorithm = algorithm;
    this.thresholdBytes = thresholdBytes;
  }

  /** Returns gzip compression at level 6, using the JDK's implementation. */
  public static Compression gzip() {
    return gzip(GZIP_DEFAULT_LEVEL);
  }

  /** Returns gzip compression at a level from 1 (fastest) to 9 (smallest). */
  public static Compression gzip(int level) {
    return new Compression(new GzipCoding(inRange(GZIP, level, 1, 9)), DEFAULT_THRESHOLD_BYTES);
  }

  /** Returns Zstandard (RFC 8878) compression at level 3. */
  public static Compression zstd() {
    return zstd(ZSTD_DEFAULT_LEVEL);
  }

  /**
   * Returns Zstandard (RFC 8878) compression at a level from -7 (fastest) to 22 (smallest).
   *
   * @throws IllegalStateException if blipmq-codecs or zstd-jni is not on the class path or module
   *     path
   */
  public static Compression zstd(int level) {
    inRange(ZSTD, level, -7, 22);
    return new Compression(CodecProviders.coding(ZSTD, level), DEFAULT_THRESHOLD_BYTES);
  }

  /**
   * Returns a copy that leaves payloads below the given size uncompressed. With 0, compression is
   * attempted for every payload.
   */
  public Compression withThresholdBytes(int bytes) {
    return new Compression(algorithm, inRange("threshold", bytes, 0, Integer.MAX_VALUE));
  }

  @Override
  public String name() {
    return algorithm.name();
  }

  @Override
  public byte[] encode(byte[] bytes) {
    if (bytes.length < thresholdBytes) {
      return bytes;
    }
    byte[] smaller = algorithm.encode(bytes);
    return smaller.length < bytes.length ? smaller : bytes;
  }

  @Override
  public byte[] decode(byte[] bytes, int maxBytes) {
    return algorithm.decode(bytes, maxBytes);
  }

  @Override
  public String toString() {
    return name() + " from " + thresholdBytes + " bytes";
  }

  /** Returns the decoder for {@code gzip} or {@code zstd}; empty for any other name. */
  static Optional<ContentCoding> reading(String name) {
    return switch (name) {
      case GZIP, "x-gzip" -> Optional.of(Reading.GZIP);
      case ZSTD -> Optional.of(CodecProviders.readingZstd());
      default -> Optional.empty();
    };
  }

  private static int inRange(String what, int value, int least, int most) {
    if (value < least || value > most) {
      throw new IllegalArgumentException(what + " " + value + "; use " + least + " to " + most);
    }
    return value;
  }

  private static final class Reading {
    static final ContentCoding GZIP = new GzipCoding(GZIP_DEFAULT_LEVEL);
  }
}

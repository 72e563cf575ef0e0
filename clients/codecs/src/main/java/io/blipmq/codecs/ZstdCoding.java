package io.blipmq.codecs;

import com.github.luben.zstd.Zstd;
import com.github.luben.zstd.ZstdInputStreamNoFinalizer;
import io.blipmq.api.codec.ContentCoding;
import io.blipmq.api.codec.MalformedPayloadException;
import java.io.ByteArrayInputStream;
import java.io.IOException;

/** Zstandard (RFC 8878) with zstd-jni. Each frame that it writes declares its content size. */
record ZstdCoding(int level) implements ContentCoding {
  /** Limits the decoder's window, and so its memory, whatever a frame asks for. */
  private static final int MAX_WINDOW_LOG = 27;

  /**
   * Returns the coding for a compression level.
   *
   * @throws LinkageError if zstd-jni is missing or does not support this platform
   */
  static ZstdCoding ofLevel(int level) {
    var ignored = Zstd.defaultCompressionLevel();
    return new ZstdCoding(level);
  }

  @Override
  public String name() {
    return "zstd";
  }

  @Override
  public byte[] encode(byte[] bytes) {
    return Zstd.compress(bytes, level);
  }

  @Override
  public byte[] decode(byte[] bytes, int maxBytes) {
    long said = Zstd.getFrameContentSize(bytes);
    if (said > maxBytes) {
      throw MalformedPayloadException.tooLarge(maxBytes);
    }
    if (said > 0) {
      byte[] plain = new byte[(int) said];
      if (Zstd.decompress(plain, bytes) == said) {
        return plain;
      }
    }
    return decodeStream(bytes, maxBytes);
  }

  /** Decodes frames without a declared size and concatenated frames, and reports exact errors. */
  private static byte[] decodeStream(byte[] bytes, int maxBytes) {
    try (var zstd = new ZstdInputStreamNoFinalizer(new ByteArrayInputStream(bytes))) {
      zstd.setLongMax(windowLog(maxBytes));
      byte[] plain = zstd.readNBytes(maxBytes);
      if (plain.length == maxBytes && zstd.read() >= 0) {
        throw MalformedPayloadException.tooLarge(maxBytes);
      }
      return plain;
    } catch (IOException malformed) {
      throw new MalformedPayloadException("not zstd: " + malformed.getMessage(), malformed);
    }
  }

  /** A frame needs no larger window than its content, rounded up to a power of two. */
  private static int windowLog(int maxBytes) {
    int log = Integer.SIZE - Integer.numberOfLeadingZeros(maxBytes);
    return Math.clamp(log, 23, MAX_WINDOW_LOG);
  }
}

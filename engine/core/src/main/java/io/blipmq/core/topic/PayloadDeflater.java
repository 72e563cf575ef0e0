package io.blipmq.core.topic;

import java.nio.ByteBuffer;
import java.util.zip.DataFormatException;
import java.util.zip.Deflater;
import java.util.zip.Inflater;
import org.jspecify.annotations.Nullable;

/**
 * Deflates the payloads of {@link PackedMessages}. One thread deflates; any thread inflates.
 *
 * <p>It deflates between direct buffers. An array would be pinned meanwhile, and a collection that
 * finds a pinned array promotes its whole region.
 */
final class PayloadDeflater {
  private final ByteBuffer input = ByteBuffer.allocateDirect(PackedMessages.MAX_RUN_BYTES);
  private final ByteBuffer output = ByteBuffer.allocateDirect(PackedMessages.MAX_RUN_BYTES);
  private @Nullable Deflater deflater;

  /**
   * Returns a copy of an array in which the bytes from {@code start} on are deflated, or null if
   * that saves less than a quarter of them.
   */
  byte @Nullable [] deflate(byte[] bytes, int start, byte[] dictionary) {
    if (deflater == null) {
      deflater = new Deflater(Deflater.BEST_SPEED, true);
    }
    int length = bytes.length - start;
    deflater.reset();
    deflater.setDictionary(input.clear().put(dictionary).flip());
    deflater.setInput(input.clear().put(bytes, start, length).flip());
    deflater.finish();
    int made = deflater.deflate(output.clear().limit(length / 4 * 3));
    if (!deflater.finished()) {
      return null;
    }
    byte[] deflated = new byte[start + made];
    System.arraycopy(bytes, 0, deflated, 0, start);
    output.get(0, deflated, start, made);
    return deflated;
  }

  /** Frees zlib's work space until the next call of {@link #deflate}. */
  void rest() {
    if (deflater != null) {
      deflater.end();
      deflater = null;
    }
  }

  /** Returns the {@code length} bytes that are deflated in an array from {@code start} on. */
  static byte[] inflate(byte[] bytes, int start, byte[] dictionary, int length) {
    Inflater inflater = new Inflater(true);
    try {
      byte[] plain = new byte[length];
      inflater.setDictionary(dictionary);
      inflater.setInput(bytes, start, bytes.length - start);
      int made = inflater.inflate(plain);
      if (made != length) {
        throw new IllegalStateException("history inflates to " + made + " bytes, not " + length);
      }
      return plain;
    } catch (DataFormatException e) {
      throw new IllegalStateException("history cannot be inflated", e);
    } finally {
      inflater.end();
    }
  }
}

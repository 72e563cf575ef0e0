package io.blipmq.gateway.flatbuffers;

import io.netty.buffer.ByteBuf;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Splits a stream of bytes into buffers, each preceded by its big-endian u32 length. It holds at
 * most one incomplete buffer, and allocates only for bytes that have arrived. Used by one thread.
 */
final class BufferSplitter {
  private static final byte[] NOTHING = {};
  private static final int GROWTH = 4_096;

  private final int most;
  private boolean tooLarge;
  private int lengthBytes;
  private long length;
  private byte[] begun = NOTHING;
  private int have;

  /** Creates a splitter for buffers of up to this many bytes. */
  BufferSplitter(int most) {
    this.most = most;
  }

  /** Returns how many bytes of an incomplete buffer are held. */
  int heldBytes() {
    return begun.length;
  }

  /**
   * Consumes bytes up to the end of a buffer, or all bytes if it is incomplete.
   *
   * @return the buffer in a new array; null if it is incomplete
   * @throws MalformedBufferException if its length is 0 or too large
   */
  byte @Nullable [] next(ByteBuf in) throws MalformedBufferException {
    while (lengthBytes < Integer.BYTES) {
      if (!in.isReadable()) {
        return null;
      }
      length = (length << Byte.SIZE) | in.readUnsignedByte();
      lengthBytes++;
      if (lengthBytes == Integer.BYTES && (length == 0 || length > most)) {
        tooLarge = length > most;
        throw new MalformedBufferException("length " + length + "; use 1 to " + most);
      }
    }
    int bytes = (int) Math.min(length - have, in.readableBytes());
    if (begun.length < have + bytes) {
      int wanted = Math.max(have + bytes, Math.min(2 * begun.length, begun.length + most));
      boolean whole = have + bytes == length;
      begun =
          Arrays.copyOf(
              begun, whole ? have + bytes : (int) Math.min(length, Math.max(GROWTH, wanted)));
    }
    in.readBytes(begun, have, bytes);
    have += bytes;
    if (have < length) {
      return null;
    }
    byte[] whole = begun.length == have ? begun : Arrays.copyOf(begun, have);
    begun = NOTHING;
    have = 0;
    length = 0;
    lengthBytes = 0;
    return whole;
  }

  /** Whether a buffer was refused because it was too large. */
  boolean wasTooLarge() {
    return tooLarge;
  }
}

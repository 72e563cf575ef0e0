package io.blipmq.wire;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.UnpooledByteBufAllocator;

/**
 * Copies each payload from a socket's buffer into its own array, so that a message retains no other
 * memory. Any thread.
 */
public final class Payloads {
  /**
   * From this size on, zeroing a new array costs more than getting an uninitialized one from Netty.
   */
  private static final int LARGE_BYTES = 4_096;

  private Payloads() {}

  /** Reads a payload. The caller has checked that the bytes are available. */
  public static byte[] read(ByteBuf in, int length) {
    if (length >= LARGE_BYTES) {
      return readLarge(in, length);
    }
    byte[] payload = new byte[length];
    if (in.nioBufferCount() == 1) {
      // Unlike readBytes, this allocates no temporary object.
      in.internalNioBuffer(in.readerIndex(), length).get(payload);
      in.skipBytes(length);
    } else {
      in.readBytes(payload);
    }
    return payload;
  }

  /**
   * Reads into an array from Netty. The daemon's launcher lets Netty skip zeroing it; in other
   * programs it is an ordinary array.
   */
  private static byte[] readLarge(ByteBuf in, int length) {
    ByteBuf heap = UnpooledByteBufAllocator.DEFAULT.heapBuffer(length, length);
    try {
      in.readBytes(heap, length);
      return heap.array();
    } finally {
      // The buffer is unpooled, so its array stays valid after the release.
      heap.release();
    }
  }
}

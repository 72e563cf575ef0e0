package io.blipmq.gateway.http;

import io.blipmq.api.BlipException;
import io.netty.buffer.ByteBuf;
import java.util.Arrays;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Collects a request's body. The buffer grows with the bytes received, not with the announced
 * length. Used on the connection's event loop.
 */
final class Body {
  private static final int FIRST_BYTES = 1_024;

  private final Budget budget;
  private final int limit;
  private byte[] bytes = {};
  private int count;

  /**
   * The memory that all connections together may use for incoming bodies. Any thread.
   *
   * @param used the bytes in use
   */
  record Budget(AtomicLong used, long limit) {
    void take(long more) {
      if (used.addAndGet(more) > limit) {
        used.addAndGet(-more);
        throw new BlipException.QueueFull(
            "incoming request bodies exceed " + limit + " bytes in total; try again later");
      }
    }

    void giveBack(long bytes) {
      used.addAndGet(-bytes);
    }
  }

  Body(Budget budget, int limit) {
    this.budget = budget;
    this.limit = limit;
  }

  /**
   * Appends a part.
   *
   * @param announced the total length that the peer has announced, or 0
   * @throws BlipException.TooLarge if the body exceeds its limit
   * @throws BlipException.QueueFull if the budget for all bodies is used up
   */
  void append(ByteBuf part, long announced) {
    int more = part.readableBytes();
    if ((long) count + more > limit) {
      throw tooLarge(limit);
    }
    int needed = count + more;
    if (needed > bytes.length) {
      int most = announced > 0 && announced <= limit ? (int) Math.max(announced, needed) : limit;
      int room = (int) Math.min(Math.max(needed, Math.max(FIRST_BYTES, 2L * bytes.length)), most);
      budget.take(room - bytes.length);
      bytes = Arrays.copyOf(bytes, room);
    }
    part.readBytes(bytes, count, more);
    count = needed;
  }

  /** Returns the buffer's capacity. */
  int heldBytes() {
    return bytes.length;
  }

  static BlipException tooLarge(int limit) {
    return new BlipException.TooLarge(
        "the body exceeds the limit of " + limit + " bytes; send less at a time");
  }

  /** Returns the complete body, and releases its budget. */
  byte[] take() {
    byte[] whole = count == bytes.length ? bytes : Arrays.copyOf(bytes, count);
    release();
    return whole;
  }

  /** Discards the body. */
  void release() {
    budget.giveBack(bytes.length);
    bytes = new byte[0];
    count = 0;
  }
}

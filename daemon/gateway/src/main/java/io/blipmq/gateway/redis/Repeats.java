package io.blipmq.gateway.redis;

import io.blipmq.gateway.redis.resp.Arguments;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import org.jspecify.annotations.Nullable;

/**
 * Finds the copies of a request that directly follow it in a connection's input, by comparing
 * bytes. On the connection's event loop.
 */
final class Repeats {
  /** Bounds the comparing that is wasted if a command answers only a few of its copies. */
  private static final int MAX_BYTES = 4 << 10;

  private @Nullable Arguments request;
  private ByteBuf input = Unpooled.EMPTY_BUFFER;
  private int start;
  private int length;

  /** Notes a request whose bytes reach from {@code from} to the buffer's reader index. */
  void decoded(Arguments args, ByteBuf in, int from) {
    request = args;
    input = in;
    start = from;
    length = in.readerIndex() - from;
  }

  /** Lets go of the buffer. Call it before the buffer is read further or released. */
  void forget() {
    if (request != null) {
      request = null;
      input = Unpooled.EMPTY_BUFFER;
    }
  }

  /** Returns the number of copies; 0 unless this request is the one that was decoded last. */
  int count(Arguments args) {
    int most = args.equals(request) ? Math.min(MAX_BYTES, input.readableBytes()) / length : 0;
    int count = 0;
    while (count < most
        && ByteBufUtil.equals(input, start, input, input.readerIndex() + count * length, length)) {
      count++;
    }
    return count;
  }

  /** Takes copies that {@link #count} has just found out of the input. */
  void skip(int count) {
    input.skipBytes(count * length);
  }
}

package io.blipmq.gateway.http.websocket;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPromise;
import org.jspecify.annotations.Nullable;

/**
 * Encodes the data frames of one write [RFC 6455 5.2]. Small frames are copied into a common
 * buffer, because passing a buffer to the socket costs more than copying it. Used on the
 * connection's event loop.
 */
final class FrameWriter {
  private static final int FINAL_TEXT = 0x81;
  private static final int FINAL_BINARY = 0x82;

  // Lengths of 126 and 127 announce that the real one follows, in 2 or 8 bytes.
  private static final int SHORT_LENGTH = 126;
  private static final int LONG_LENGTH = 127;

  private static final int MAX_HEADER_BYTES = 10;
  private static final int MAX_COPIED_BYTES = 16 * 1024;
  private static final int MAX_BUFFER_BYTES = 128 * 1024;

  /** A buffer has this fraction of its payloads' size as room for their headers. */
  private static final int HEADERS_DIVISOR = 16;

  private final ChannelHandlerContext ctx;
  private final int firstByte;
  private final ByteBuf source;

  /** The latest output. It is held back, because the last write carries the promise. */
  private @Nullable ByteBuf held;

  private FrameWriter(ChannelHandlerContext ctx, int firstByte, ByteBuf source) {
    this.ctx = ctx;
    this.firstByte = firstByte;
    this.source = source;
  }

  /** Returns a writer of text frames. The caller releases the source. */
  static FrameWriter text(ChannelHandlerContext ctx, ByteBuf source) {
    return new FrameWriter(ctx, FINAL_TEXT, source);
  }

  /** Returns a writer of binary frames. The caller releases the source. */
  static FrameWriter binary(ChannelHandlerContext ctx, ByteBuf source) {
    return new FrameWriter(ctx, FINAL_BINARY, source);
  }

  /** Reads this many bytes from the source, and writes them as a frame. */
  void frame(int length) {
    if (length > MAX_COPIED_BYTES) {
      header(hold(ctx.alloc().ioBuffer(MAX_HEADER_BYTES)), length);
      hold(source.readRetainedSlice(length));
      return;
    }
    ByteBuf out = held;
    if (out == null || out.writableBytes() < MAX_HEADER_BYTES + length) {
      int left = source.readableBytes();
      int wanted = MAX_HEADER_BYTES + left + left / HEADERS_DIVISOR;
      out = hold(ctx.alloc().ioBuffer(Math.min(wanted, MAX_BUFFER_BYTES)));
    }
    header(out, length);
    out.writeBytes(source, length);
  }

  private void header(ByteBuf out, int length) {
    if (length < SHORT_LENGTH) {
      out.writeShort(firstByte << 8 | length);
    } else if (length <= 0xFFFF) {
      out.writeInt(firstByte << 24 | SHORT_LENGTH << 16 | length);
    } else {
      out.writeShort(firstByte << 8 | LONG_LENGTH).writeLong(length);
    }
  }

  private ByteBuf hold(ByteBuf next) {
    ByteBuf before = held;
    held = next;
    if (before != null) {
      var ignored = ctx.write(before, ctx.voidPromise());
    }
    return next;
  }

  /** Writes the rest. The promise completes when the socket has taken all frames. */
  void finish(ChannelPromise promise) {
    var ignored = ctx.write(held == null ? Unpooled.EMPTY_BUFFER : held, promise);
  }
}

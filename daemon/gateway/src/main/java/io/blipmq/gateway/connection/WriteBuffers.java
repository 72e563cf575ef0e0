package io.blipmq.gateway.connection;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandler.Sharable;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundBuffer;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;

/**
 * Keeps the memory of unsent output close to its size. This is the last handler before the socket,
 * and all event loops share it.
 *
 * <p>A buffer is freed only when its last byte has been sent. A large buffer is therefore copied
 * into pieces, unless memory is plentiful. A mostly empty buffer is copied too if it has to wait
 * behind others, because {@link BufferMemory} counts the unused capacity of the first one only.
 * While memory is short, so is the first: TLS allocates a full record even for a small slice.
 */
@Sharable
final class WriteBuffers extends ChannelOutboundHandlerAdapter {
  private static final int LARGE_BYTES = 512 * 1024;
  private static final int PIECE_BYTES = 128 * 1024;
  private static final int TOLERATED_UNUSED_BYTES = 128;

  private final BufferMemory memory;

  WriteBuffers(BufferMemory memory) {
    this.memory = memory;
  }

  @Override
  public void write(ChannelHandlerContext ctx, Object message, ChannelPromise promise) {
    if (message instanceof ByteBuf bytes && (isLarge(bytes) || wouldWaitMostlyEmpty(ctx, bytes))) {
      writePieces(ctx, bytes, promise);
    } else {
      var ignored = ctx.write(message, promise);
    }
  }

  private boolean isLarge(ByteBuf bytes) {
    return bytes.capacity() > LARGE_BYTES && !memory.isPlentiful();
  }

  private boolean wouldWaitMostlyEmpty(ChannelHandlerContext ctx, ByteBuf bytes) {
    ChannelOutboundBuffer unsent = ctx.channel().unsafe().outboundBuffer();
    int unused = bytes.capacity() - bytes.readableBytes();
    return unsent != null
        && (unsent.totalPendingWriteBytes() > 0 || memory.isShort())
        && unused > bytes.readableBytes() / 2 + TOLERATED_UNUSED_BYTES;
  }

  private static void writePieces(
      ChannelHandlerContext ctx, ByteBuf bytes, ChannelPromise promise) {
    try {
      do {
        int size = Math.min(bytes.readableBytes(), PIECE_BYTES);
        ByteBuf piece = ctx.alloc().ioBuffer(size).writeBytes(bytes, size);
        var ignored = ctx.write(piece, bytes.isReadable() ? ctx.voidPromise() : promise);
      } while (bytes.isReadable());
    } finally {
      bytes.release();
    }
  }
}

package io.blipmq.gateway.connection;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.channel.Channel;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundBuffer;
import io.netty.channel.ChannelPromise;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.ReferenceCountUtil;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.concurrent.TimeUnit;

/**
 * Output that waits on the heap, and goes to the socket one slice at a time: payloads that
 * connections share, and the bytes around them. The channel is unwritable until the last slice has
 * been passed to it. Used on the connection's event loop.
 */
final class SlicedOutput {
  private static final int SLICE_BYTES = 16 * 1024;
  private static final int SLICE_BYTES_IF_SHORT = 4 * 1024;
  private static final int PART_OVERHEAD_BYTES = 96;

  /** {@link BufferMemory} uses the flag before this one. */
  private static final int WRITABILITY = 2;

  private final Channel channel;
  private final ClientConnection connection;
  private final BufferMemory memory;
  private final BufferMemory.Buffer unread;
  private final ArrayDeque<Part> parts = new ArrayDeque<>(2);
  private Runnable whenEmpty = () -> {};
  private long ownBytes;
  private boolean writing;

  private record Part(ByteBuffer bytes, boolean shared) {
    int ownBytes() {
      return PART_OVERHEAD_BYTES + (shared ? 0 : bytes.capacity());
    }
  }

  SlicedOutput(Channel channel, BufferMemory memory, BufferMemory.Buffer unread) {
    this.channel = channel;
    this.connection = ClientConnection.of(channel);
    this.memory = memory;
    this.unread = unread;
    channel.closeFuture().addListener(closed -> clear());
    ChannelHandlerContext tls = channel.pipeline().context(SslHandler.class);
    if (tls != null) {
      channel.pipeline().addAfter(tls.name(), null, new TlsClose());
    }
  }

  /** Returns the memory that it holds besides shared payloads; 0 only if nothing waits. */
  long ownBytes() {
    return ownBytes;
  }

  /** Appends a copy of a buffer, and releases the buffer. */
  void addCopy(ByteBuf bytes) {
    add(new Part(ByteBuffer.wrap(ByteBufUtil.getBytes(bytes)), false));
    bytes.release();
  }

  /** Appends a payload whose array {@link BufferMemory#share} has accepted. */
  void addShared(ByteBuffer payload) {
    add(new Part(payload, true));
  }

  private void add(Part part) {
    parts.add(part);
    connection.countWaiting(part.bytes().remaining());
    ownBytes += part.ownBytes();
    setWritable(false);
  }

  /** Adds an action that follows the last slice, unless the channel closes first. */
  void whenEmpty(Runnable action) {
    Runnable earlier = whenEmpty;
    whenEmpty =
        () -> {
          earlier.run();
          action.run();
        };
  }

  /** Closes the channel if output still waits after this time, plus that which TLS allows. */
  void giveUpAfter(long millis) {
    SslHandler tls = channel.pipeline().get(SslHandler.class);
    long total = millis + (tls == null ? 0 : tls.getCloseNotifyFlushTimeoutMillis());
    var ignored = ChannelExecutor.of(channel).schedule(this::giveUp, total, TimeUnit.MILLISECONDS);
  }

  /** Closes from the pipeline's head, so that no handler begins another wait. */
  private void giveUp() {
    if (!parts.isEmpty()) {
      var ignored = unread.head().close();
    }
  }

  /** Writes slices until the socket is full, and continues as it drains. */
  void write() {
    while (!writing && !parts.isEmpty()) {
      ByteBuf slice = nextSlice();
      writing = true;
      ChannelFuture written = channel.writeAndFlush(slice);
      writing = !written.isSuccess();
      unread.advanced();
      if (writing) {
        written.addListener(done -> resume(written));
      }
      if (parts.isEmpty()) {
        clear();
      }
    }
  }

  private void resume(ChannelFuture written) {
    writing = false;
    if (written.isSuccess()) {
      write();
    } else if (channel.isOpen()) {
      clear();
      channel.pipeline().fireExceptionCaught(written.cause());
    }
  }

  private ByteBuf nextSlice() {
    ByteBuf slice = channel.alloc().ioBuffer(memory.isShort() ? SLICE_BYTES_IF_SHORT : SLICE_BYTES);
    while (slice.isWritable() && !parts.isEmpty()) {
      ByteBuffer first = parts.getFirst().bytes();
      int count = Math.min(first.remaining(), slice.writableBytes());
      slice.writeBytes(first.array(), first.arrayOffset() + first.position(), count);
      if (!first.position(first.position() + count).hasRemaining()) {
        removeFirst();
      }
    }
    connection.countWaiting(-slice.readableBytes());
    return slice;
  }

  private void removeFirst() {
    Part part = parts.removeFirst();
    connection.countWaiting(-part.bytes().remaining());
    ownBytes -= part.ownBytes();
    if (part.shared()) {
      memory.unshare(part.bytes().array());
    }
  }

  /** Discards any output that still waits, and ends the wait. */
  private void clear() {
    while (!parts.isEmpty()) {
      removeFirst();
    }
    Runnable due = whenEmpty;
    whenEmpty = () -> {};
    if (channel.isOpen()) {
      setWritable(true);
      due.run();
    }
  }

  private void setWritable(boolean writable) {
    ChannelOutboundBuffer unsent = channel.unsafe().outboundBuffer();
    if (unsent != null) {
      unsent.setUserDefinedWritability(WRITABILITY, writable);
    }
  }

  /** TLS sends its output before it closes, so a close also waits for the slices. */
  private final class TlsClose extends ChannelDuplexHandler {
    private boolean closing;

    @Override
    public void close(ChannelHandlerContext ctx, ChannelPromise promise) {
      if (parts.isEmpty()) {
        var ignored = ctx.close(promise);
        return;
      }
      channel.closeFuture().addListener(closed -> promise.trySuccess());
      if (!closing) {
        closing = true;
        whenEmpty(() -> {
          var ignored = ctx.close();
        });
        giveUpAfter(0);
      }
    }

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object read) {
      if (closing) {
        ReferenceCountUtil.release(read);
      } else {
        ctx.fireChannelRead(read);
      }
    }
  }
}

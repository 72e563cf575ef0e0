package io.blipmq.gateway.relay;

import io.blipmq.gateway.connection.BufferMemory;
import io.blipmq.gateway.connection.ClientConnection;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.socket.DuplexChannel;
import io.netty.util.ReferenceCountUtil;

/**
 * One direction of a relay. It writes what its channel reads to another channel, and reads only
 * while that one is writable. So a relay holds one counted write buffer for each direction. Used on
 * the event loop that both channels share.
 */
final class Pipe extends ChannelInboundHandlerAdapter {
  private final Channel to;
  private final BufferMemory.Buffer unread;

  Pipe(Channel to, BufferMemory memory) {
    this.to = to;
    this.unread = memory.written(to);
  }

  /** Starts or stops reading, unless the input has ended: Netty's epoll fails on that. */
  static void setReading(Channel channel, boolean reading) {
    if (!((DuplexChannel) channel).isInputShutdown()) {
      channel.config().setAutoRead(reading);
    }
  }

  /**
   * Returns whether the target accepts writes. If not, the source is read only to detect its end.
   */
  private boolean isOpen() {
    return to.unsafe().outboundBuffer() != null;
  }

  @Override
  public void channelRead(ChannelHandlerContext ctx, Object bytes) {
    if (!isOpen()) {
      ReferenceCountUtil.release(bytes);
      return;
    }
    var ignored = to.write(bytes, to.voidPromise());
  }

  @Override
  public void channelReadComplete(ChannelHandlerContext ctx) {
    to.flush();
    unread.changed();
    if (isOpen() && !to.isWritable()) {
      setReading(ctx.channel(), false);
    }
  }

  /** Handles a change of writability, after this channel has written the opposite pipe's bytes. */
  @Override
  public void channelWritabilityChanged(ChannelHandlerContext ctx) {
    if (ctx.channel().isWritable()) {
      setReading(to, true);
    }
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
    ClientConnection.of(ctx.channel()).failing(cause);
    // TLS's closing message would tell the leader that the login has ended; see LoginEnd.
    ctx.channel().unsafe().close(ctx.channel().voidPromise());
  }
}

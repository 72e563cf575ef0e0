package io.blipmq.gateway.relay;

import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import io.netty.channel.socket.ChannelOutputShutdownEvent;
import java.io.IOException;

/**
 * The first handler of a relay's channel: reports that one direction of the socket has ended, and
 * leaves the other one open. On the channel's event loop.
 */
final class SocketEnds extends ChannelInboundHandlerAdapter {
  private final Runnable inputEnded;
  private final Runnable outputEnded;

  SocketEnds(Runnable inputEnded, Runnable outputEnded) {
    this.inputEnded = inputEnded;
    this.outputEnded = outputEnded;
  }

  @Override
  public void userEventTriggered(ChannelHandlerContext ctx, Object event) {
    if (event instanceof ChannelInputShutdownEvent) {
      inputEnded.run();
    } else if (event instanceof ChannelOutputShutdownEvent) {
      outputEnded.run();
    } else {
      ctx.fireUserEventTriggered(event);
    }
  }

  /** A failed read or write is followed by the end of that direction. */
  @Override
  public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
    if (!(cause instanceof IOException)) {
      ctx.fireExceptionCaught(cause);
    }
  }
}

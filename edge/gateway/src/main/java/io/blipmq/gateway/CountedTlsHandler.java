package io.blipmq.gateway;

import io.blipmq.gateway.connection.BufferMemory;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.ssl.SslHandler;
import java.util.List;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;

/**
 * Counts the buffer of an incomplete TLS record against the limit for buffers. Used on the
 * connection's event loop.
 */
final class CountedTlsHandler extends SslHandler {
  private final BufferMemory.Buffer incomplete;
  private boolean decoded;

  CountedTlsHandler(SSLEngine engine, BufferMemory memory, Channel channel) {
    super(engine);
    incomplete = memory.received(channel, () -> internalBuffer().capacity());
  }

  @Override
  public void channelRead(ChannelHandlerContext ctx, Object read) throws Exception {
    decoded = false;
    super.channelRead(ctx, read);
    if (decoded) {
      incomplete.advanced();
    } else {
      incomplete.changed();
    }
  }

  @Override
  protected void decode(ChannelHandlerContext ctx, ByteBuf in, List<Object> out)
      throws SSLException {
    int before = in.readableBytes();
    super.decode(ctx, in, out);
    decoded |= in.readableBytes() < before;
  }
}

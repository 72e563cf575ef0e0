package io.blipmq.gateway.http.websocket;

import io.blipmq.gateway.connection.ArrivalEvent;
import io.blipmq.gateway.connection.BufferMemory;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http.websocketx.WebSocket13FrameDecoder;
import io.netty.handler.codec.http.websocketx.WebSocketDecoderConfig;

/**
 * Counts an incomplete frame against the limit for buffers. Used on the connection's event loop.
 */
final class FrameDecoder extends WebSocket13FrameDecoder {
  private final BufferMemory.Buffer begun;

  FrameDecoder(WebSocketDecoderConfig config, BufferMemory memory, Channel channel) {
    super(config);
    begun = memory.received(channel, () -> internalBuffer().capacity());
  }

  @Override
  public void channelRead(ChannelHandlerContext ctx, Object read) throws Exception {
    super.channelRead(ctx, read);
    begun.changed();
    if (internalBuffer().isReadable()) {
      ctx.fireUserEventTriggered(ArrivalEvent.PARTIAL);
    }
  }
}

package io.blipmq.gateway;

import io.blipmq.gateway.connection.Cause;
import io.blipmq.gateway.connection.ClientConnection;
import io.blipmq.gateway.connection.GatewayServices;
import io.blipmq.gateway.connection.LingeringClose;
import io.blipmq.gateway.connection.Protocol;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * A protocol on a cluster node that is not the leader, and so has no broker. It tells the client
 * where the leader is, and closes the connection.
 *
 * @param leader supplies the leader's client address; called on event loops
 */
record Elsewhere(Protocol protocol, Supplier<Optional<String>> leader) implements Protocol {
  @Override
  public String name() {
    return protocol.name();
  }

  @Override
  public String alpn() {
    return protocol.alpn();
  }

  @Override
  public Match match(ByteBuf first) {
    return protocol.match(first);
  }

  @Override
  public boolean showsKeys() {
    return protocol.showsKeys();
  }

  @Override
  public ChannelHandler handler(GatewayServices services) {
    return new Redirection();
  }

  /** Buffers only the first bytes, which the redirect depends on. On the connection's loop. */
  private final class Redirection extends ChannelInboundHandlerAdapter {
    private final ByteBuf first = Unpooled.buffer(MAX_FIRST_BYTES, MAX_FIRST_BYTES);
    private boolean answered;

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object read) {
      ByteBuf bytes = (ByteBuf) read;
      try {
        if (!answered) {
          first.writeBytes(bytes, Math.min(bytes.readableBytes(), first.writableBytes()));
          answer(ctx);
        }
      } finally {
        bytes.release();
      }
    }

    private void answer(ChannelHandlerContext ctx) {
      ByteBuf out = Unpooled.buffer();
      if (protocol.redirect(first, leader.get(), out) || !first.isWritable()) {
        answered = true;
        ClientConnection.of(ctx.channel())
            .closing(
                Cause.NOT_LEADER,
                leader.get().map(at -> "the leader is " + at).orElse("nobody leads"));
        var ignored = ctx.writeAndFlush(out);
        LingeringClose.begin(ctx);
      }
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
      var ignored = ctx.close();
    }
  }
}

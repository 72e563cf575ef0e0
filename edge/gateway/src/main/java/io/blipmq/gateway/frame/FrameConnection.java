package io.blipmq.gateway.frame;

import io.blipmq.api.BlipException;
import io.blipmq.gateway.connection.Cause;
import io.blipmq.gateway.connection.ChannelExecutor;
import io.blipmq.gateway.connection.ClientConnection;
import io.blipmq.gateway.connection.GatewayServices;
import io.blipmq.gateway.connection.InboundBuffer;
import io.blipmq.gateway.connection.OutboundBuffer;
import io.blipmq.gateway.connection.ReadGate;
import io.blipmq.gateway.connection.ShutdownEvent;
import io.blipmq.wire.FrameDescriptor;
import io.blipmq.wire.FrameSplitter;
import io.blipmq.wire.MalformedFrameException;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A connection that speaks the native protocol. On its event loop. Whatever goes wrong in here
 * closes this connection and no other.
 */
final class FrameConnection extends ChannelInboundHandlerAdapter {

  private final GatewayServices services;

  private @Nullable State state;

  /** What there is while the handler is in a pipeline. */
  private record State(
      FrameSplitter splitter,
      ConnectionParts wiring,
      ServerHandshake handshake,
      InboundBuffer arrivals) {
    OutboundBuffer outbound() {
      return wiring.outbound();
    }
  }

  FrameConnection(GatewayServices services) {
    this.services = services;
  }

  @Override
  public void handlerAdded(ChannelHandlerContext ctx) {
    FrameSplitter splitter = new FrameSplitter(ctx.alloc(), FrameDescriptor.MAX_LENGTH_BEFORE_AUTH);
    ConnectionParts parts =
        new ConnectionParts(
            ctx,
            new OutboundBuffer(ctx.channel(), services.stats(), services.buffers()),
            new ReadGate(ctx.channel()));
    InboundBuffer inboundBuffer =
        new InboundBuffer(parts.outbound(), parts.gate(), this::take, splitter::heldBytes);
    state =
        new State(splitter, parts, new ServerHandshake(services, parts, splitter), inboundBuffer);
  }

  @Override
  public void handlerRemoved(ChannelHandlerContext ctx) {
    end();
  }

  @Override
  public void channelInactive(ChannelHandlerContext ctx) {
    end();
    ctx.fireChannelInactive();
  }

  @Override
  public void channelRead(ChannelHandlerContext ctx, Object read) {
    ByteBuf bytes = (ByteBuf) read;
    State current = state;
    if (current == null) {
      bytes.release();
      return;
    }
    services.stats().countReceived(bytes.readableBytes());
    current.arrivals().add(bytes);
  }

  private boolean take(ByteBuf bytes) {
    State current = Objects.requireNonNull(state);
    try {
      read(current, bytes);
    } catch (MalformedFrameException e) {
      ChannelHandlerContext ctx = current.wiring().ctx();
      services.stats().countProtocolError();
      current.outbound().connection().closing(Cause.PROTOCOL_ERROR, e.text());
      close(ctx);
    }
    return !bytes.isReadable();
  }

  private void read(State current, ByteBuf bytes) {
    try {
      current.splitter().feed(bytes, (type, id, payload) -> frame(current, type, id, payload));
    } finally {
      FrameSession session = current.handshake().session();
      if (session != null) {
        session.framesRead();
      }
    }
  }

  private boolean frame(State current, int type, long correlationId, ByteBuf payload) {
    try {
      current.handshake().frame(type, correlationId, payload);
    } catch (MalformedFrameException e) {
      if (e.isFatal()) {
        throw e;
      }
      Nacks.write(current.outbound(), correlationId, 400, e.text());
    } catch (BlipException e) {
      Nacks.write(current.outbound(), correlationId, e);
    }
    return !current.outbound().overfull();
  }

  @Override
  public void channelReadComplete(ChannelHandlerContext ctx) {
    if (state != null) {
      state.outbound().flush();
      ChannelExecutor.of(ctx.channel()).worked();
    }
  }

  @Override
  public void channelWritabilityChanged(ChannelHandlerContext ctx) {
    State current = state;
    if (current == null || !ctx.channel().isWritable()) {
      return;
    }
    current.arrivals().feed();
    FrameSession session = session();
    if (session != null) {
      session.writable();
    }
    if (state != null) {
      current.outbound().flush();
    }
  }

  @Override
  public void userEventTriggered(ChannelHandlerContext ctx, Object event) {
    if (event == ShutdownEvent.BEGUN) {
      // Fired by another thread.
      ChannelExecutor.of(ctx.channel()).execute(this::goingDown);
    } else {
      ctx.fireUserEventTriggered(event);
    }
  }

  private void goingDown() {
    FrameSession session = session();
    if (session != null) {
      session.goingDown();
    }
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
    ClientConnection.of(ctx.channel()).failing(cause);
    close(ctx);
  }

  private @Nullable FrameSession session() {
    return state == null ? null : state.handshake().session();
  }

  private void close(ChannelHandlerContext ctx) {
    if (state != null) {
      state.outbound().flush();
    }
    var ignored = ctx.close();
  }

  private void end() {
    State last = state;
    if (last == null) {
      return;
    }
    state = null;
    FrameSession session = last.handshake().session();
    if (session != null) {
      session.closed();
    }
    last.splitter().close();
    last.arrivals().release();
    last.outbound().discard();
  }
}

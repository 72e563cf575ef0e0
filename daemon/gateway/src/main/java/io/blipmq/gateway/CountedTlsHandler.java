package io.blipmq.gateway;

import io.blipmq.gateway.connection.BufferMemory;
import io.blipmq.gateway.connection.Cause;
import io.blipmq.gateway.connection.ChannelExecutor;
import io.blipmq.gateway.connection.ClientConnection;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundBuffer;
import io.netty.channel.ChannelPromise;
import io.netty.handler.ssl.SslHandler;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/**
 * Bounds what a client's TLS costs. The answer to its hello waits for its turn, an incomplete
 * record counts against the limit for buffers, and unread answers to key updates are limited. Used
 * on the connection's event loop.
 */
final class CountedTlsHandler extends SslHandler {
  private static final int HANDSHAKE_RECORD = 0x16;

  /** More input than this does not wait. */
  private static final int MAX_HELLO_BYTES = 16 * 1024;

  private static final int MAX_CONTROL_BYTES = 32 * 1024;

  private enum Hello {
    EXPECTED,
    DEFERRED,
    ADMITTED
  }

  private final BufferMemory.Buffer incomplete;
  private Hello hello;
  private CompletableFuture<?> ready = CompletableFuture.completedFuture(null);
  private boolean decoded;
  private @Nullable Consumer<ByteBuf> firstRecord;

  /** Whether the protocol has written while the current record was decoded. */
  private boolean answered;

  /** The unsent output that TLS itself has caused since the handshake. */
  private long controlBytes;

  CountedTlsHandler(SSLEngine engine, BufferMemory memory, Channel channel, boolean defersHello) {
    super(engine);
    incomplete = memory.received(channel, () -> internalBuffer().capacity());
    hello = defersHello ? Hello.EXPECTED : Hello.ADMITTED;
    // HandshakeTimeout applies instead, because it leaves out the time that the client waits.
    setHandshakeTimeoutMillis(0);
  }

  /** Delays the answer to the hello until the future has completed. Call it before any input. */
  void waitFor(CompletableFuture<?> future) {
    if (!future.isDone()) {
      ready = future;
      hello = Hello.EXPECTED;
    }
  }

  /** Shows the unread input to the observer, until the engine has taken the first record. */
  void beforeFirstRecord(Consumer<ByteBuf> observer) {
    firstRecord = observer;
  }

  /** Returns whether the first byte is that of a TLS handshake. */
  static boolean beginsHandshake(ByteBuf bytes) {
    return bytes.isReadable() && bytes.getByte(bytes.readerIndex()) == HANDSHAKE_RECORD;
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
    if (hello != Hello.ADMITTED && beginsHandshake(in) && before <= MAX_HELLO_BYTES) {
      deferHello(ctx);
      return;
    }
    hello = Hello.ADMITTED;
    boolean established = handshakeFuture().isSuccess();
    if (!established) {
      ClientConnection.of(ctx.channel()).awaitsTurn(false);
    }
    long unsent = unsentBytes(ctx);
    answered = false;
    if (firstRecord != null) {
      firstRecord.accept(in);
    }
    super.decode(ctx, in, out);
    if (in.readableBytes() < before) {
      firstRecord = null;
    }
    decoded |= in.readableBytes() < before;
    long added = unsentBytes(ctx) - unsent;
    if (established && !answered && added > 0) {
      controlBytes += added;
      ctx.writeAndFlush(Unpooled.EMPTY_BUFFER).addListener(sent -> controlBytes -= added);
    }
    if (controlBytes > MAX_CONTROL_BYTES) {
      in.skipBytes(in.readableBytes());
      ClientConnection.of(ctx.channel())
          .closing(Cause.NOT_READING, "it does not read the answers to its TLS key updates");
      var ignored = ctx.close();
    }
  }

  private void deferHello(ChannelHandlerContext ctx) {
    if (hello == Hello.EXPECTED) {
      hello = Hello.DEFERRED;
      ClientConnection.of(ctx.channel()).awaitsTurn(true);
      ChannelExecutor executor = ChannelExecutor.of(ctx.channel());
      Runnable admit =
          () -> {
            hello = Hello.ADMITTED;
            ctx.pipeline().fireChannelRead(Unpooled.EMPTY_BUFFER).fireChannelReadComplete();
          };
      if (ready.isDone()) {
        executor.defer(admit);
      } else {
        var ignored =
            ready.whenComplete((result, failure) -> executor.execute(() -> executor.defer(admit)));
      }
    }
  }

  @Override
  public void write(ChannelHandlerContext ctx, Object message, ChannelPromise promise)
      throws Exception {
    answered = true;
    super.write(ctx, message, promise);
  }

  private static long unsentBytes(ChannelHandlerContext ctx) {
    ChannelOutboundBuffer unsent = ctx.channel().unsafe().outboundBuffer();
    return unsent == null ? 0 : unsent.totalPendingWriteBytes();
  }
}

package io.blipmq.gateway.http;

import io.blipmq.gateway.connection.BufferMemory;
import io.blipmq.gateway.connection.ClientConnection;
import io.blipmq.gateway.connection.GatewayServices;
import io.blipmq.gateway.connection.PendingInput;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import java.util.ArrayDeque;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Passes bytes to the decoder only while the connection wants the next part of a request. Pipelined
 * requests therefore wait as bytes, not as objects many times their size. The decoder produces one
 * part per call. Used on the connection's event loop.
 *
 * <p>Reading continues while a request is being answered, so that a disconnect is noticed. It stops
 * when too many bytes wait here.
 */
final class RequestGate extends ChannelInboundHandlerAdapter {
  private static final int MAX_WAITING_BYTES = 64 * 1024;

  /** How many times more memory a small header takes once it has been decoded. */
  private static final int HEAD_FACTOR = 32;

  private final GatewayServices services;
  private final RequestDecoder decoder;
  private final ArrayDeque<ByteBuf> waiting = new ArrayDeque<>(2);
  private @Nullable ChannelHandlerContext ctx;
  private int waitingBytes;

  /** The memory of the waiting buffers, which may be much more than their bytes. */
  private long waitingCapacity;

  private LongSupplier body = () -> 0;
  private BufferMemory.@Nullable Buffer held;

  /** The bytes of an incomplete part that the decoder has received. */
  private long begunBytes;

  private boolean wanted = true;
  private boolean progress;
  private boolean decoderHasMore;
  private boolean pumping;
  private boolean discarding;
  private boolean answerOwed;

  RequestGate(GatewayServices services, RequestDecoder decoder) {
    this.services = services;
    this.decoder = decoder;
  }

  /** Adds the size of the current body to the memory that this gate accounts for. */
  void countBody(LongSupplier bytes) {
    body = bytes;
  }

  private long heldBytes() {
    boolean headBegun = !decoderHasMore && begunBytes > 0;
    return ctx == null
        ? 0
        : waitingCapacity + body.getAsLong() + begunBytes * (headBegun ? HEAD_FACTOR : 1);
  }

  @Override
  public void handlerAdded(ChannelHandlerContext added) {
    ctx = added;
    held = services.buffers().received(added.channel(), this::heldBytes);
  }

  /** Passes the waiting bytes to the handler that has replaced the decoder. */
  @Override
  public void handlerRemoved(ChannelHandlerContext removed) {
    ctx = null;
    countHeld();
    PendingInput.of(removed.channel()).pending(false);
    removed.channel().config().setAutoRead(true);
    while (!waiting.isEmpty()) {
      removed.fireChannelRead(waiting.removeFirst());
    }
  }

  @Override
  public void channelRead(ChannelHandlerContext reading, Object read) {
    ByteBuf bytes = (ByteBuf) read;
    services.stats().countReceived(bytes.readableBytes());
    ClientConnection.of(reading.channel()).countReceived(bytes.readableBytes());
    if (discarding) {
      bytes.release();
      return;
    }
    waiting.addLast(bytes);
    waitingBytes += bytes.readableBytes();
    waitingCapacity += bytes.capacity();
    pump();
  }

  @Override
  public void channelInactive(ChannelHandlerContext gone) {
    forget();
    gone.fireChannelInactive();
  }

  /** Called when the decoder has produced a part. */
  void decoded() {
    progress = true;
  }

  /** Sets whether the connection wants the next part. */
  void want(boolean more) {
    wanted = more;
    if (more) {
      answerOwed = false;
      pump();
    }
  }

  /** Counts the current request as pending until it is answered. */
  void oweAnswer() {
    answerOwed = true;
    pump();
  }

  /** Discards all further input. Reading continues only to notice the disconnect. */
  void discard() {
    discarding = true;
    wanted = false;
    forget();
    if (ctx != null) {
      ctx.channel().config().setAutoRead(true);
      PendingInput.of(ctx.channel()).pending(false);
    }
  }

  private void pump() {
    if (pumping || ctx == null) {
      return;
    }
    pumping = true;
    try {
      while (wanted && ctx != null && (decoderHasMore || !waiting.isEmpty())) {
        ByteBuf next = Unpooled.EMPTY_BUFFER;
        if (!decoderHasMore) {
          next = waiting.removeFirst();
          waitingBytes -= next.readableBytes();
          waitingCapacity -= next.capacity();
        }
        progress = false;
        begunBytes += next.readableBytes();
        ctx.fireChannelRead(next);
        decoderHasMore = progress;
        begunBytes = progress ? decoder.unreadBytes() : begunBytes;
      }
    } finally {
      pumping = false;
    }
    countHeld();
    if (ctx != null) {
      ctx.channel().config().setAutoRead(waitingBytes <= MAX_WAITING_BYTES);
      boolean sentAhead = !waiting.isEmpty() || (!wanted && decoder.unreadBytes() > 0);
      PendingInput.of(ctx.channel()).pending((sentAhead || answerOwed) && !discarding);
    }
  }

  private void countHeld() {
    if (held != null) {
      held.changed();
    }
  }

  private void forget() {
    waiting.forEach(ByteBuf::release);
    waiting.clear();
    waitingBytes = 0;
    waitingCapacity = 0;
  }
}

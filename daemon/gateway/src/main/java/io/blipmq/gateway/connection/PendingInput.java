package io.blipmq.gateway.connection;

import io.blipmq.api.internal.Plural;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelOption;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import io.netty.channel.socket.ChannelOutputShutdownEvent;
import io.netty.util.AttributeKey;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a connection open until everything that its peer has sent is handled. A client may send
 * many requests and close at once, while the protocol still waits for a session or a publish.
 *
 * <p>This handler is the first inbound one. Neither the end of the input nor a failed write closes
 * the channel: reading goes on to the end of the input, and the channel is closed when the protocol
 * has nothing {@linkplain #pending pending}. Until then the connection and its buffers are counted
 * like any other. On the connection's event loop.
 */
public final class PendingInput extends ChannelInboundHandlerAdapter {
  private static final AttributeKey<PendingInput> KEY =
      AttributeKey.valueOf(PendingInput.class, "");

  /** The longest wait for a protocol that is blocked, for example by a full topic. */
  private static final long PATIENCE_SECONDS = 30;

  private final Channel channel;
  private boolean pending;
  private boolean gaveUp;
  private Runnable resume = () -> {};
  private LongSupplier unhandledBytes = () -> 0;
  private List<Runnable> waiting = List.of();
  private @Nullable Future<?> deadline;

  /** Why reading or writing failed; null if neither has. */
  private @Nullable IOException failure;

  private PendingInput(Channel channel) {
    this.channel = channel;
  }

  /** Returns the channel's handler. */
  public static PendingInput of(Channel channel) {
    PendingInput known = channel.attr(KEY).get();
    if (known == null) {
      known = new PendingInput(channel);
      channel.attr(KEY).set(known);
    }
    return known;
  }

  /** Adds the handler to a new connection, and disables Netty's automatic closing. */
  public static void install(Channel channel) {
    channel.config().setOption(ChannelOption.ALLOW_HALF_CLOSURE, true);
    channel.config().setOption(ChannelOption.AUTO_CLOSE, false);
    channel.pipeline().addFirst(of(channel));
  }

  /** Records whether the protocol has unprocessed input. */
  public void pending(boolean now) {
    pending = now;
    if (!now && !waiting.isEmpty()) {
      // Runs in a later task, so that the protocol writes its answers first.
      ChannelExecutor.of(channel).execute(this::runIfHandled);
    }
  }

  /** Sets the action that resumes a protocol which is waiting for a vanished peer to read. */
  void resumeWith(Runnable action) {
    resume = action;
  }

  /** Sets the source of the number of bytes that were read, but not yet handled. */
  void measureWith(LongSupplier bytes) {
    unhandledBytes = bytes;
  }

  /** Reports the input that the end of a connection discards, unless it is reported already. */
  void reportDiscarded() {
    if (!gaveUp && unhandledBytes.getAsLong() > 0) {
      Cause cause = ClientConnection.of(channel).closingCause().orElse(Cause.CLOSED);
      dropped(cause, "the connection ended before its last requests were handled");
    }
  }

  /** The size is a minimum, because the socket may hold more input. */
  private void dropped(Cause cause, String why) {
    long bytes = unhandledBytes.getAsLong();
    String size = bytes == 0 ? "" : "; discarded at least " + Plural.plain(bytes, "byte");
    ClientConnection.of(channel).dropped(cause, why + size);
  }

  /** Runs an action when nothing is pending: at once if possible, at the latest in 30 seconds. */
  public void whenHandled(Runnable action) {
    if (!pending || !channel.isOpen()) {
      action.run();
      return;
    }
    if (waiting.isEmpty()) {
      waiting = new ArrayList<>(1);
      deadline =
          ChannelExecutor.of(channel).schedule(this::giveUp, PATIENCE_SECONDS, TimeUnit.SECONDS);
    }
    waiting.add(action);
  }

  private void runIfHandled() {
    if (!pending) {
      runWaiting();
    }
  }

  private void giveUp() {
    if (!waiting.isEmpty()) {
      gaveUp = true;
      dropped(
          Cause.TIMEOUT,
          "the client disconnected, and its last requests could not be handled within "
              + PATIENCE_SECONDS
              + " seconds");
      runWaiting();
    }
  }

  private void runWaiting() {
    if (deadline != null) {
      deadline.cancel(false);
      deadline = null;
    }
    List<Runnable> due = waiting;
    waiting = List.of();
    due.forEach(Runnable::run);
  }

  @Override
  public void userEventTriggered(ChannelHandlerContext ctx, Object event) {
    if (event instanceof ChannelInputShutdownEvent) {
      // Not passed on: Netty's decoders would discard the requests that they still hold.
      whenHandled(() -> close(ctx));
    } else if (event instanceof ChannelOutputShutdownEvent) {
      ChannelExecutor.of(channel).execute(resume);
    } else {
      ctx.fireUserEventTriggered(event);
    }
  }

  /**
   * A failed read is followed by the end of the input. After a failed write, the socket still
   * delivers what the peer sent earlier, and then ends too. A timer covers all other cases.
   */
  @Override
  public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
    if (!(cause instanceof IOException failed)) {
      ctx.fireExceptionCaught(cause);
    } else if (failure == null && channel.isOpen()) {
      failure = failed;
      Future<?> timer =
          ChannelExecutor.of(channel)
              .schedule(() -> whenHandled(() -> close(ctx)), PATIENCE_SECONDS, TimeUnit.SECONDS);
      channel.closeFuture().addListener(closed -> timer.cancel(false));
    }
  }

  @Override
  public void channelInactive(ChannelHandlerContext ctx) {
    ctx.fireChannelInactive();
    runWaiting();
  }

  /**
   * Closes from this handler, skipping the TLS and WebSocket closing messages that nobody would
   * read.
   */
  private void close(ChannelHandlerContext ctx) {
    if (failure == null) {
      ClientConnection.of(channel).closing(Cause.CLOSED, "");
    } else {
      ClientConnection.of(channel).failing(failure);
    }
    var ignored = ctx.close();
  }
}

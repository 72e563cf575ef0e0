package io.blipmq.gateway.relay;

import io.blipmq.gateway.connection.BufferMemory;
import io.blipmq.gateway.connection.Cause;
import io.blipmq.gateway.connection.ChannelExecutor;
import io.blipmq.gateway.connection.ClientConnection;
import io.blipmq.gateway.connection.HandshakeTimeout;
import io.blipmq.gateway.connection.LingeringClose;
import io.blipmq.gateway.connection.Origin;
import io.blipmq.gateway.connection.Protocol;
import io.netty.bootstrap.Bootstrap;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelOption;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import io.netty.channel.socket.DuplexChannel;
import io.netty.handler.codec.ByteToMessageDecoder;
import io.netty.handler.ssl.SslHandler;
import io.netty.handler.ssl.SslHandshakeCompletionEvent;
import io.netty.util.concurrent.Future;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLHandshakeException;
import org.jspecify.annotations.Nullable;

/**
 * The follower's end of a relayed connection. Used on the event loop that the client's channel and
 * the channel to the leader share.
 *
 * <pre>
 *   READING ── first bytes ──▶ HELD ── a leader is ready ──▶ RELAYING ──▶ DONE
 *      └──────────────────────────┴── the follower answers, or closes ──▶ DONE
 * </pre>
 *
 * <p>A client may send its requests and close at once. So the end of its input is passed on after
 * its last bytes, and the leader closes the connection.
 */
public final class RelayedConnection extends ChannelInboundHandlerAdapter {
  /** The most bytes that are read to decide whether to answer locally. */
  private static final int MAX_FIRST_BYTES = 8 * 1024;

  /**
   * How long one of the two channels may stay open after the other has ended. The leader may need
   * 30 seconds for the last requests.
   */
  private static final Duration LAST_BYTES = Duration.ofSeconds(35);

  private enum State {
    READING,
    HELD,
    RELAYING,
    DONE
  }

  private final Relays relays;
  private final BufferMemory memory;
  private final String protocol;
  private final Claim.Admission admission;
  private final LocalAnswers local;

  private @Nullable ChannelHandlerContext ctx;
  private BufferMemory.@Nullable Buffer held;
  private State state = State.READING;
  private ByteBuf first = Unpooled.EMPTY_BUFFER;
  private boolean inputEnded;
  private @Nullable Link link;
  private @Nullable Future<?> timer;

  /** Creates the handler for one client of this protocol. */
  public RelayedConnection(
      Relays relays,
      BufferMemory memory,
      String protocol,
      Claim.Admission admission,
      LocalAnswers local) {
    this.relays = relays;
    this.memory = memory;
    this.protocol = protocol;
    this.admission = admission;
    this.local = local;
  }

  private ChannelHandlerContext context() {
    return Objects.requireNonNull(ctx);
  }

  private Channel client() {
    return context().channel();
  }

  private Future<?> after(Duration delay, Runnable task) {
    return ChannelExecutor.of(client()).schedule(task, delay.toNanos(), TimeUnit.NANOSECONDS);
  }

  private void stopTimer() {
    if (timer != null) {
      timer.cancel(false);
      timer = null;
    }
  }

  // ---- the client's first bytes

  @Override
  public void handlerAdded(ChannelHandlerContext added) {
    ctx = added;
    held = memory.received(client(), () -> first.capacity());
    added.pipeline().addFirst(new SocketEnds(this::clientInputEnded, this::clientOutputEnded));
    client().closeFuture().addListener(closed -> clientClosed());
  }

  @Override
  public void channelRead(ChannelHandlerContext reading, Object read) {
    if (state == State.DONE) {
      ((ByteBuf) read).release();
      return;
    }
    first = ByteToMessageDecoder.MERGE_CUMULATOR.cumulate(reading.alloc(), first, (ByteBuf) read);
    Objects.requireNonNull(held).changed();
    if (state == State.READING && first.isReadable()) {
      Protocol.Match wanted = local.wanted(first);
      if (wanted == Protocol.Match.YES) {
        answerLocally();
      } else if (wanted == Protocol.Match.NO || first.readableBytes() >= MAX_FIRST_BYTES) {
        hold();
      }
    }
  }

  private ByteBuf takeFirst() {
    ByteBuf bytes = first;
    first = Unpooled.EMPTY_BUFFER;
    Objects.requireNonNull(held).changed();
    return bytes;
  }

  private void answerLocally() {
    finish();
    dropLink();
    context().pipeline().remove(SocketEnds.class);
    context().pipeline().replace(this, null, local.handler());
    Pipe.setReading(client(), true);
    context().fireChannelRead(local.adapt(takeFirst())).fireChannelReadComplete();
    if (inputEnded) {
      client().pipeline().fireUserEventTriggered(ChannelInputShutdownEvent.INSTANCE);
    }
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext failed, Throwable cause) {
    ClientConnection.of(client()).failing(cause);
    var ignored = failed.close();
  }

  // ---- waiting for a leader

  private void hold() {
    state = State.HELD;
    Pipe.setReading(client(), false);
    relays.add(this);
    timer = after(relays.config().hold(), this::giveUp);
    dial();
  }

  private void dial() {
    if (state != State.HELD) {
      return;
    }
    InetSocketAddress leader = relays.leader();
    if (leader == null) {
      var ignored = after(Relays.INTERVAL, this::dial);
    } else {
      link = new Link(leader);
      link.connect();
    }
  }

  private void giveUp() {
    if (local.reportsNoLeader(first)) {
      answerLocally();
    } else {
      abort(
          Cause.NOT_LEADER,
          "no leader accepted the connection within " + relays.config().hold().toMillis() + " ms");
    }
  }

  /** Called when another node leads, or none has for a long time. Any thread. */
  void leaderChanged(@Nullable InetSocketAddress leader) {
    ChannelExecutor.of(client())
        .execute(() -> {
          if (link == null || link.leader.equals(leader)) {
            return;
          }
          if (state == State.RELAYING) {
            abort(Cause.NOT_LEADER, "the leader has changed");
          } else {
            link.close();
          }
        });
  }

  // ---- relaying

  private void relay(Link ready) {
    state = State.RELAYING;
    stopTimer();
    HandshakeTimeout.met(context());
    Origin origin = Origin.of(client());
    ByteBuf claim = context().alloc().buffer();
    new Claim(
            relays.config().node(),
            (InetSocketAddress) origin.address(),
            (InetSocketAddress) origin.listener(),
            origin.certificate(),
            protocol,
            admission,
            origin.certificatePath())
        .encode(claim);
    context().pipeline().replace(this, null, new Pipe(ready.channel(), memory));
    Pipe.setReading(client(), true);
    context().fireChannelRead(claim).fireChannelRead(takeFirst()).fireChannelReadComplete();
    if (inputEnded) {
      ready.endOutput();
    }
  }

  private void clientInputEnded() {
    inputEnded = true;
    if (state == State.RELAYING && link != null) {
      link.endOutput();
    } else if (state == State.READING && first.isReadable()) {
      hold();
    } else if (state != State.HELD) {
      var ignored = client().close();
    }
  }

  private void clientOutputEnded() {
    if (state == State.RELAYING && link != null) {
      Pipe.setReading(link.channel(), true);
      abortLater();
    }
  }

  private void clientClosed() {
    takeFirst().release();
    if (state == State.RELAYING && link != null) {
      Pipe.setReading(link.channel(), true);
      link.endOutput();
    } else {
      finish();
      dropLink();
    }
  }

  /** Closes the client's connection after the leader's last bytes have been written to it. */
  private void leaderClosed() {
    if (!client().isOpen()) {
      finish();
      return;
    }
    Pipe.setReading(client(), true);
    abortLater();
    client()
        .writeAndFlush(Unpooled.EMPTY_BUFFER)
        .addListener(written -> {
          finish();
          ChannelHandlerContext last = client().pipeline().lastContext();
          if (inputEnded || !written.isSuccess() || last == null) {
            var ignored = client().close();
          } else {
            LingeringClose.begin(last);
          }
        });
  }

  // ---- the end

  private void abortLater() {
    if (timer == null) {
      timer =
          after(
              LAST_BYTES,
              () -> abort(Cause.TIMEOUT, "one side of the relay did not close in time"));
    }
  }

  private void abort(Cause cause, String detail) {
    finish();
    dropLink();
    ClientConnection.of(client()).close(cause, detail);
  }

  private void finish() {
    state = State.DONE;
    stopTimer();
    relays.remove(this);
  }

  private void dropLink() {
    Link last = link;
    link = null;
    if (last != null) {
      last.close();
    }
  }

  /** One connection attempt to a leader. It is the channel's handler until relaying starts. */
  private final class Link extends ChannelInboundHandlerAdapter {
    private final InetSocketAddress leader;
    private final RelayTls.Mode mode =
        relays.tls().mode(client().pipeline().get(SslHandler.class) != null);
    private @Nullable Channel channel;

    Link(InetSocketAddress leader) {
      this.leader = leader;
    }

    Channel channel() {
      return Objects.requireNonNull(channel);
    }

    void connect() {
      var connected =
          new Bootstrap()
              .group(client().eventLoop())
              .channelFactory(relays.sockets())
              .disableResolver()
              .option(ChannelOption.TCP_NODELAY, true)
              .option(ChannelOption.SO_KEEPALIVE, true)
              .option(
                  ChannelOption.WRITE_BUFFER_WATER_MARK,
                  client().config().getWriteBufferWaterMark())
              .handler(this)
              .connect(leader);
      channel = connected.channel();
      connected.addListener(done -> {
        if (done.isSuccess()) {
          channel().closeFuture().addListener(closed -> closed());
          var ignored =
              channel().writeAndFlush(Unpooled.wrappedBuffer(RelayDescriptor.greeting(mode)));
        } else {
          // Without a socket, the failure is reported by another thread.
          ChannelExecutor.of(client()).execute(this::closed);
        }
      });
    }

    @Override
    public void channelRead(ChannelHandlerContext reading, Object read) {
      ByteBuf bytes = (ByteBuf) read;
      boolean ready = bytes.readableBytes() == 1 && bytes.readByte() == RelayDescriptor.READY;
      bytes.release();
      if (state != State.HELD) {
        close();
      } else if (!ready) {
        // The leader runs a release that does not relay.
        answerLocally();
      } else if (mode != RelayTls.Mode.CLEAR) {
        reading.pipeline().remove(this);
        relays.tls().connect(channel(), leader);
        channel().pipeline().addLast(new Handshake());
      } else {
        begin(reading);
      }
    }

    private void begin(ChannelHandlerContext last) {
      channel().config().setOption(ChannelOption.ALLOW_HALF_CLOSURE, true);
      channel().config().setOption(ChannelOption.AUTO_CLOSE, false);
      last.pipeline()
          .addFirst(new SocketEnds(this::close, this::outputEnded))
          .replace(last.handler(), null, new Pipe(client(), memory));
      relay(this);
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext failed, Throwable cause) {
      close();
    }

    void endOutput() {
      abortLater();
      if (ClientConnection.of(client()).hasLoginEnded()) {
        LoginEnd.report(channel());
      }
      channel()
          .writeAndFlush(Unpooled.EMPTY_BUFFER)
          .addListener(written -> {
            var ignored = ((DuplexChannel) channel()).shutdownOutput();
          });
    }

    private void outputEnded() {
      Pipe.setReading(client(), true);
    }

    /** Closes immediately, without TLS's closing message, because the leader may be gone. */
    void close() {
      if (channel().isRegistered()) {
        channel().unsafe().close(channel().voidPromise());
      }
    }

    private void closed() {
      if (!equals(link)) {
        return;
      }
      link = null;
      if (state == State.HELD) {
        var ignored = after(Relays.INTERVAL, RelayedConnection.this::dial);
      } else if (state == State.RELAYING) {
        leaderClosed();
      }
    }

    /**
     * Waits for the TLS handshake, so that a leader's failure during it only causes another
     * attempt.
     */
    private final class Handshake extends ChannelInboundHandlerAdapter {
      @Override
      public void userEventTriggered(ChannelHandlerContext last, Object event) {
        if (event instanceof SslHandshakeCompletionEvent done && state == State.HELD) {
          if (done.isSuccess()) {
            begin(last);
          } else if (done.cause() instanceof SSLHandshakeException refused) {
            abort(Cause.TLS_FAILED, "TLS with the leader: " + refused.getMessage());
          }
        }
      }

      @Override
      public void exceptionCaught(ChannelHandlerContext failed, Throwable cause) {
        close();
      }
    }
  }
}

package io.blipmq.client;

import io.blipmq.api.BlipException;
import io.blipmq.api.ErrorSubcode;
import io.blipmq.api.internal.Supervisor;
import io.blipmq.wire.ClientFrame;
import io.blipmq.wire.ClientFrameEncoder;
import io.blipmq.wire.DeliverDecoder;
import io.blipmq.wire.FrameDescriptor;
import io.blipmq.wire.FrameSplitter;
import io.blipmq.wire.MalformedFrameException;
import io.blipmq.wire.ServerFrame;
import io.blipmq.wire.ServerFrameDecoder;
import io.blipmq.wire.StatsReply;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelOption;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * One socket to the broker. It encodes and decodes frames, and matches responses to requests. Event
 * loop only; it cannot be used after it has reported its loss to the listener.
 *
 * <p>Correlation ids below {@link #FIRST_REQUEST} number publishes, and stay valid across
 * connections. The others identify requests on this connection.
 */
final class Connection extends ChannelInboundHandlerAdapter {
  private static final long FIRST_REQUEST = 1L << 62;

  /** The first four bytes of an HTTP response. */
  private static final int HTTP = 0x48545450;

  private final ConnectionListener listener;
  private final Heartbeat heartbeat;
  private final Channel channel;
  private final FrameSplitter splitter;
  private final Map<Long, ReplyHandler> answers = new LinkedHashMap<>();
  private long lastRequest = FIRST_REQUEST;
  private @Nullable ConnectFailure whyClosed;
  private boolean welcomed;
  private boolean received;
  private boolean broken;
  private boolean reading;
  private boolean flushAfterReading;
  private boolean lost;

  /** Wraps a connected channel. */
  Connection(
      Channel channel,
      ConnectionListener listener,
      Upload upload,
      Timing timing,
      Dialer dialer,
      ClientConfig config) {
    this.channel = channel;
    this.listener = listener;
    splitter = new FrameSplitter(channel.alloc(), FrameDescriptor.MAX_LENGTH);
    heartbeat = new Heartbeat(this, channel, upload, timing, dialer, config);
  }

  /** Starts reading. */
  void open() {
    channel.pipeline().addLast(this);
    heartbeat.connected();
    channel.config().setAutoRead(true);
  }

  /** Returns whether the broker has answered HELLO. */
  boolean isWelcomed() {
    return welcomed;
  }

  /** Returns whether the server closed or reset the lost connection before it sent any data. */
  boolean endedUnanswered() {
    return !received && (whyClosed == null || broken);
  }

  /** Starts watching for silence, once the handshake is complete. */
  void startHeartbeat() {
    heartbeat.start();
  }

  /** Sends a request. The handler gets the response, or a failure if the connection is lost. */
  void ask(ClientFrame frame, ReplyHandler replyHandler) {
    if (lost) {
      replyHandler.failed(lostReason());
      return;
    }
    long id = ++lastRequest;
    answers.put(id, replyHandler);
    try {
      send(id, frame);
    } catch (BlipException e) {
      answers.remove(id);
      replyHandler.failed(e);
    }
  }

  /** Sends a frame that has a response only if it fails. Such a failure is logged. */
  void tell(ClientFrame frame) {
    send(0, frame);
  }

  private void send(long id, ClientFrame frame) {
    ByteBuf out = channel.alloc().buffer();
    boolean whole = false;
    try {
      ClientFrameEncoder.encode(out, id, frame);
      whole = true;
    } finally {
      if (!whole) {
        out.release();
      }
    }
    heartbeat.sent(out.readableBytes());
    var ignored = channel.write(out, channel.voidPromise());
  }

  /** Writes and releases complete frames, and runs a task when that has succeeded or failed. */
  void write(ByteBuf frames, Runnable gone) {
    heartbeat.sent(frames.readableBytes());
    channel
        .write(frames)
        .addListener(done -> {
          gone.run();
          if (!done.isSuccess() && channel.isActive()) {
            // Later frames must not overtake the lost ones.
            channel.pipeline().fireExceptionCaught(done.cause());
          }
        });
  }

  /** Flushes the socket. During a read, defers that until all received frames are handled. */
  void flush() {
    if (reading) {
      flushAfterReading = true;
    } else {
      channel.flush();
    }
  }

  /** Returns whether bytes have arrived lately, or a slow upload is under way. */
  boolean isMoving() {
    return heartbeat.isMoving();
  }

  boolean isWritable() {
    return channel.isWritable();
  }

  /** Returns whether a request that delays closing is waiting for its response. */
  boolean hasPendingRequests() {
    return answers.values().stream().anyMatch(ReplyHandler::delaysClose);
  }

  /** Closes the connection; the listener receives the reason. */
  void close(String why) {
    close(ConnectFailure.of(why));
  }

  void close(ConnectFailure why) {
    if (whyClosed == null) {
      whyClosed = why;
    }
    var ignored = channel.close();
  }

  /** Like {@link #close}, but the kernel drops its unsent bytes instead of sending them late. */
  void reset(String why) {
    if (channel.isActive()) {
      channel.config().setOption(ChannelOption.SO_LINGER, 0);
    }
    close(why);
  }

  /** Closes the connection after all pending writes. */
  void closeAfterWriting(String why) {
    if (whyClosed == null) {
      whyClosed = ConnectFailure.of(why);
    }
    channel.writeAndFlush(Unpooled.EMPTY_BUFFER).addListener(ChannelFutureListener.CLOSE);
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object read) {
    ByteBuf bytes = (ByteBuf) read;
    received = true;
    int start = bytes.readerIndex();
    heartbeat.received();
    reading = true;
    try {
      splitter.feed(bytes, this::frame);
    } catch (MalformedFrameException e) {
      close(whyUnreadable(e, bytes.slice(start, bytes.writerIndex() - start)));
    } finally {
      bytes.release();
    }
    listener.deliveries().signal();
  }

  private ConnectFailure whyUnreadable(MalformedFrameException reason, ByteBuf bytes) {
    if (welcomed) {
      return ConnectFailure.of("the broker sent a frame that cannot be read: " + reason.text());
    }
    boolean http = bytes.readableBytes() >= Integer.BYTES && bytes.getInt(0) == HTTP;
    return http
        ? ConnectFailure.of(
            ErrorSubcode.HTTP_ONLY,
            "the server at that address speaks HTTP and not BlipMQ's protocol; if this is"
                + " a broker's metrics port, connect to its client port (7878 by default)")
        : ConnectFailure.of(
            "the server at that address does not speak BlipMQ's protocol: " + reason.text());
  }

  private boolean frame(int type, long id, ByteBuf payload) {
    if (type == FrameDescriptor.DELIVER) {
      DeliverDecoder.decode(payload, listener.deliveries());
      return whyClosed == null;
    }
    ServerFrame frame = ServerFrameDecoder.decode(type, payload);
    if (!(frame instanceof ServerFrame.Cursor || frame instanceof ServerFrame.Bookmark)) {
      listener.deliveries().signal();
    }
    switch (frame) {
      case ServerFrame.Confirm confirm -> listener.confirmed(id, confirm.runs());
      case ServerFrame.Nack nack -> refused(id, nack);
      case ClientFrame.Ping ping -> pong(id);
      case ClientFrame.Pong pong -> answered(id, pong, true);
      case ServerFrame.Cursor cursor -> listener.received(cursor);
      case ServerFrame.Revoked revoked -> listener.received(revoked);
      case ServerFrame.Canceled canceled -> listener.received(canceled);
      case ServerFrame.Notice notice -> listener.received(notice);
      case ServerFrame.Closed closed -> listener.received(closed);
      case ServerFrame.Goodbye goodbye -> listener.received(goodbye);
      case StatsReply reply -> answered(id, reply, reply.last());
      case ServerFrame.Welcome welcome -> {
        welcomed = true;
        answered(id, welcome, true);
      }
      case ServerFrame.Result result -> answered(id, result, result.last());
      case ServerFrame.Ok ok -> answered(id, ok, true);
      case ServerFrame.Subscribed subscribed -> answered(id, subscribed, true);
    }
    return whyClosed == null;
  }

  private void answered(long id, ServerFrame frame, boolean last) {
    ReplyHandler replyHandler = last ? answers.remove(id) : answers.get(id);
    if (replyHandler != null) {
      replyHandler.succeeded(frame);
    }
  }

  private void refused(long id, ServerFrame.Nack nack) {
    BlipException reason = nack.exception();
    ReplyHandler replyHandler = answers.remove(id);
    if (replyHandler != null) {
      replyHandler.failed(reason);
    } else {
      listener.refused(id, reason);
    }
    if (reason instanceof BlipException.NotLeader) {
      listener.notLeader(nack.text());
    }
  }

  void ping() {
    send(++lastRequest, new ClientFrame.Ping());
    flush();
  }

  /** Runs a task after that many PINGs in a row, or as soon as the connection is lost. */
  void afterRoundTrips(int count, Runnable task) {
    if (count == 0) {
      task.run();
      return;
    }
    var answer = new CompletableFuture<Void>();
    ask(new ClientFrame.Ping(), new PendingRequests.Reply(answer, 0));
    flush();
    var ignored = answer.whenComplete((done, failure) -> afterRoundTrips(count - 1, task));
  }

  private void pong(long id) {
    send(id, new ClientFrame.Pong());
    flush();
  }

  @Override
  public void channelReadComplete(ChannelHandlerContext context) {
    reading = false;
    listener.readComplete();
    if (flushAfterReading) {
      flushAfterReading = false;
      channel.flush();
    }
  }

  @Override
  public void channelWritabilityChanged(ChannelHandlerContext context) {
    if (channel.isWritable()) {
      listener.writable();
    }
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
    if (cause instanceof Error && !lost) {
      listener.failed(cause);
      return;
    }
    broken |= whyClosed == null && cause instanceof IOException;
    close(
        ConnectFailures.refusedCertificate(cause)
            .orElse(ConnectFailure.of(String.valueOf(cause.getMessage()))));
  }

  @Override
  public void channelInactive(ChannelHandlerContext context) {
    try {
      reportLoss();
    } catch (RuntimeException | Error e) {
      Supervisor.taskFailed("client", e);
      listener.broken(e);
    }
  }

  /** Closes the connection, and reports its loss at once: Netty may lack the memory to do that. */
  void abandon(String why) {
    close(why);
    reportLoss();
  }

  private void reportLoss() {
    if (lost) {
      return;
    }
    lost = true;
    heartbeat.stop();
    splitter.close();
    List<ReplyHandler> unanswered = new ArrayList<>(answers.values());
    answers.clear();
    BlipException reason = lostReason();
    // Notify the listener first, so that a failed caller sees no state of this connection.
    listener.lost(why());
    unanswered.forEach(replyHandler -> replyHandler.failed(reason));
  }

  private ConnectFailure why() {
    return whyClosed == null ? ConnectFailure.of("the broker closed the connection") : whyClosed;
  }

  private BlipException lostReason() {
    ConnectFailure why = why();
    return why.withText(
            "the connection was lost before the response arrived ("
                + why.text()
                + "); the request may or may not have been carried out")
        .exception();
  }
}

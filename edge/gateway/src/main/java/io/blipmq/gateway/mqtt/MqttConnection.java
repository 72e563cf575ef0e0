package io.blipmq.gateway.mqtt;

import io.blipmq.api.BlipException;
import io.blipmq.gateway.connection.Cause;
import io.blipmq.gateway.connection.ChannelExecutor;
import io.blipmq.gateway.connection.ClientConnection;
import io.blipmq.gateway.connection.GatewayServices;
import io.blipmq.gateway.connection.InboundBuffer;
import io.blipmq.gateway.connection.LingeringClose;
import io.blipmq.gateway.connection.Mailbox;
import io.blipmq.gateway.connection.OutboundBuffer;
import io.blipmq.gateway.connection.Principal;
import io.blipmq.gateway.connection.PublishedTopics;
import io.blipmq.gateway.connection.ReadGate;
import io.blipmq.gateway.connection.ShutdownEvent;
import io.blipmq.gateway.mqtt.packet.ClientPacket;
import io.blipmq.gateway.mqtt.packet.MalformedPacketException;
import io.blipmq.gateway.mqtt.packet.PacketDescriptor;
import io.blipmq.gateway.mqtt.packet.PacketReader;
import io.blipmq.gateway.mqtt.packet.ReasonCode;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import org.jspecify.annotations.Nullable;

/**
 * A connection that speaks MQTT. On its event loop, but what says otherwise. Whatever goes wrong in
 * here closes this connection and no other.
 */
final class MqttConnection extends ChannelInboundHandlerAdapter {
  /** CONNECT has five fields of up to 64 KiB each, and properties. */
  private static final int MAX_CONNECT_BYTES = 512 << 10;

  /** What a PUBLISH may have beside its payload. */
  private static final int MAX_OVERHEAD_BYTES = 256 << 10;

  private final MqttContext mqttContext;
  private final GatewayServices services;

  private @Nullable State state;
  private ClientPacket.@Nullable Connect connect;
  private @Nullable Future<?> login;
  private @Nullable ConnectAdmission connectAdmission;
  private @Nullable OpenSession open;
  private @Nullable KeepAlive keepAlive;

  /** Whether what is being read has a whole packet. */
  private boolean heard;

  /** Whether CONNACK has been written: from then on errors are told by DISCONNECT. */
  private boolean acknowledged;

  /** Whether the connection is on its way to its end: what comes is not looked at any more. */
  private boolean closing;

  /** What there is while the handler is in a pipeline. */
  private record State(
      ChannelHandlerContext ctx,
      PacketReader reader,
      OutboundBuffer outbound,
      ReadGate gate,
      InboundBuffer arrivals,
      Mailbox mailbox,
      ChannelExecutor executor) {}

  MqttConnection(MqttContext mqttContext, GatewayServices services) {
    this.mqttContext = mqttContext;
    this.services = services;
  }

  // ---- bytes

  @Override
  public void handlerAdded(ChannelHandlerContext ctx) {
    ChannelExecutor executor = ChannelExecutor.of(ctx.channel());
    OutboundBuffer outbound =
        new OutboundBuffer(ctx.channel(), services.stats(), services.buffers());
    ReadGate gate = new ReadGate(ctx.channel());
    PacketReader reader = new PacketReader(ctx.alloc(), MAX_CONNECT_BYTES);
    state =
        new State(
            ctx,
            reader,
            outbound,
            gate,
            new InboundBuffer(outbound, gate, this::take, reader::heldBytes),
            new Mailbox(executor, this::mailRead, this::failed),
            executor);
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
    if (current == null || closing) {
      bytes.release();
      return;
    }
    services.stats().countReceived(bytes.readableBytes());
    current.arrivals().add(bytes);
  }

  private boolean take(ByteBuf bytes) {
    if (isWaitingForSession()) {
      return false;
    }
    if (!closing) {
      try {
        read(bytes);
      } catch (MalformedPacketException e) {
        fail(e.reasonCode(), e.text());
      } catch (BlipException e) {
        fail(Reasons.ofPublish(e.code()), e);
      }
    }
    if (closing && state != null) {
      bytes.skipBytes(bytes.readableBytes());
    }
    return !bytes.isReadable();
  }

  private void read(ByteBuf bytes) {
    try {
      Objects.requireNonNull(state).reader().feed(bytes, this::packet);
    } finally {
      if (open != null) {
        open.packetsRead();
      }
      if (keepAlive != null && heard) {
        keepAlive.heard();
      }
      heard = false;
    }
  }

  private boolean packet(ClientPacket packet) {
    heard = true;
    if (packet instanceof ClientPacket.Connect opening) {
      connect(opening);
    } else {
      Objects.requireNonNull(open).packet(packet);
    }
    State current = Objects.requireNonNull(state);
    return !closing && !isWaitingForSession() && !current.outbound().overfull();
  }

  private boolean isWaitingForSession() {
    return connect != null && open == null;
  }

  @Override
  public void channelReadComplete(ChannelHandlerContext ctx) {
    flush();
    if (state != null) {
      state.executor().worked();
    }
  }

  /** Answers, and what became possible by what was read. */
  private void flush() {
    State current = state;
    if (current != null && !closing) {
      if (open != null) {
        open.mailRead();
      }
      current.outbound().flush();
    }
  }

  @Override
  public void channelWritabilityChanged(ChannelHandlerContext ctx) {
    State current = state;
    if (current == null || !ctx.channel().isWritable() || closing) {
      return;
    }
    current.arrivals().feed();
    flush();
  }

  private void mailRead() {
    State current = state;
    if (current != null) {
      flush();
    }
  }

  // ---- the session

  private void connect(ClientPacket.Connect opening) {
    State current = Objects.requireNonNull(state);
    connect = opening;
    CompletableFuture<Optional<Principal>> checked =
        ConnectAdmission.logIn(opening, services, ClientConnection.of(current.ctx().channel()));
    if (checked.isDone()) {
      admit(checked);
    } else {
      login = checked;
      var ignored =
          checked.whenComplete((who, failure) -> current.executor().execute(() -> admit(checked)));
    }
  }

  /** The login has been checked. */
  private void admit(CompletableFuture<Optional<Principal>> checked) {
    State current = state;
    login = null;
    if (current == null || closing) {
      return;
    }
    try {
      var admitted =
          ConnectAdmission.of(Objects.requireNonNull(connect), checked, services, mqttContext);
      connectAdmission = admitted;
      services.introduced(
          current.ctx(), "mqtt", admitted.access().principal(), admitted.clientId());
      current.reader().maxBytes(maxPacketBytes());
      mqttContext.sessions().seek(this, admitted.clientId(), admitted.access());
    } catch (MalformedPacketException e) {
      fail(e.reasonCode(), e.text());
    } catch (BlipException e) {
      fail(Reasons.ofPublish(e.code()), e);
    }
  }

  private int maxPacketBytes() {
    return (int)
        Math.min(
            PacketDescriptor.MAX_LENGTH,
            (long) services.limits().maxMessageBytes() + MAX_OVERHEAD_BYTES);
  }

  /** The session is this connection's; null if there was none. Any thread. */
  void granted(@Nullable Session existing) {
    State current = state;
    if (current != null) {
      current.executor().execute(() -> begin(existing));
    }
  }

  /** Goes on with the session, or with a new one once the journal has the end of the one before. */
  private void begin(@Nullable Session existing) {
    State current = state;
    if (current == null || closing) {
      // It was gone before; end() has left, or will.
      return;
    }
    if (existing != null && !Objects.requireNonNull(connect).cleanStart()) {
      opened(existing);
      return;
    }
    if (existing != null) {
      // [MQTT-3.1.2-4]
      mqttContext.sessions().end(existing);
    }
    mqttContext
        .sessions()
        .afterEnd(
            Objects.requireNonNull(connectAdmission).clientId(),
            current.executor(),
            () -> opened(null));
  }

  private void opened(@Nullable Session existing) {
    State current = state;
    ConnectAdmission admitted = Objects.requireNonNull(connectAdmission);
    if (current == null || closing) {
      return;
    }
    try {
      open(current, admitted, existing);
    } catch (BlipException e) {
      fail(Reasons.ofConnect(e.code()), e);
      return;
    }
    keepAlive =
        new KeepAlive(
            current.executor(),
            admitted.keepAliveSeconds(),
            () ->
                fail(
                    ReasonCode.KEEP_ALIVE_TIMEOUT, "nothing heard for one and a half keep alives"));
    current.arrivals().feed();
    flush();
  }

  private void open(State current, ConnectAdmission admitted, @Nullable Session existing) {
    ClientPacket.Connect opening = Objects.requireNonNull(connect);
    Session session = existing;
    boolean present = session != null;
    if (session == null) {
      session = new Session(admitted.clientId(), admitted.expirySeconds());
      mqttContext.wills().sessionBegun(admitted.clientId());
    } else {
      session.expirySeconds = admitted.expirySeconds();
      session.resumed = true;
      mqttContext.wills().remove(admitted.clientId());
    }
    Peer peer =
        new Peer(
            this,
            mqttContext,
            services,
            current.executor(),
            current.outbound(),
            ClientConnection.of(current.ctx().channel()),
            current.gate(),
            current.mailbox(),
            new PublishedTopics(current.ctx().channel(), services),
            admitted.access(),
            admitted.terms());
    mqttContext.sessions().hold(this, session);
    ClientConnection.of(current.ctx().channel()).countSubscriptions(session.subscriptions::size);
    OpenSession opened = new OpenSession(peer, session);
    open = opened;
    try {
      opened.begin(opening);
    } catch (BlipException e) {
      if (!present) {
        mqttContext.sessions().end(session);
      }
      throw e;
    }
    // From here on nothing can fail [MQTT-3.14.0-1].
    acknowledged = true;
    admitted.acknowledge(current.outbound().buffer(), opening, present, maxPacketBytes());
    opened.deliveries().acknowledgements().resume();
  }

  /** Another connection wants the session. Any thread. */
  void takenOver() {
    State current = state;
    if (current != null) {
      Runnable leave =
          () -> leave(ReasonCode.SESSION_TAKEN_OVER, "another connection has the session");
      current.executor().execute(() -> Takeover.begin(current.ctx().channel(), leave));
    }
  }

  /** Somebody who looks after the broker has ended the session. Any thread. */
  void dropped(Runnable left) {
    State current = state;
    if (current != null) {
      current
          .executor()
          .execute(() -> {
            if (open != null) {
              open.endWithConnection();
            }
            leave(ReasonCode.ADMINISTRATIVE_ACTION, "the session has been ended by hand");
            // Behind the end that leaving has asked for.
            current.executor().execute(left);
          });
    }
  }

  // ---- the end

  /** The client has broken the rules, or can't be served: tells it why, and closes. */
  void fail(int reason, String text) {
    State current = state;
    if (current == null || closing) {
      return;
    }
    services.stats().countProtocolError();
    leave(reason, text);
  }

  /** The same for an error of the engine. */
  void fail(int reason, BlipException error) {
    String text = String.valueOf(error.getMessage());
    if (state != null && !closing) {
      ClientConnection.of(state.ctx().channel()).closing(Cause.of(error.code()), text);
    }
    fail(reason, text);
  }

  /** Tells the client a reason, if its version has a way to, and closes. */
  private void leave(int reason, String text) {
    State current = state;
    if (current == null || closing) {
      return;
    }
    ClientConnection.of(current.ctx().channel()).closing(Reasons.cause(reason), text);
    if (open != null) {
      open.answerPings();
    }
    DisconnectReason.write(
        current.outbound().buffer(),
        current.reader().version(),
        connect,
        acknowledged,
        new DisconnectReason.Reason(reason, text));
    closing = true;
    current.outbound().flush();
    LingeringClose.begin(current.ctx());
    // Who comes next for the session need not wait for this client to close.
    current.executor().execute(this::end);
  }

  /** Closes once what is gathered has been written. */
  void close() {
    State current = state;
    if (current == null || closing) {
      return;
    }
    closing = true;
    current.outbound().flush();
    var ignored = current.ctx().close();
  }

  private void failed(RuntimeException cause) {
    State current = state;
    if (current != null) {
      exceptionCaught(current.ctx(), cause);
    }
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
    ClientConnection.of(ctx.channel()).failing(cause);
    close();
  }

  @Override
  public void userEventTriggered(ChannelHandlerContext ctx, Object event) {
    if (event == ShutdownEvent.BEGUN) {
      // Fired by another thread.
      ChannelExecutor.of(ctx.channel())
          .execute(() -> leave(ReasonCode.SERVER_SHUTTING_DOWN, "connect again later"));
    } else {
      ctx.fireUserEventTriggered(event);
    }
  }

  private void end() {
    State last = state;
    if (last == null) {
      return;
    }
    state = null;
    closing = true;
    if (login != null) {
      login.cancel(false);
    }
    if (keepAlive != null) {
      keepAlive.stop();
    }
    if (open != null) {
      open.closed();
    }
    if (connectAdmission != null) {
      mqttContext.sessions().leave(this, connectAdmission.clientId());
    }
    last.reader().close();
    last.arrivals().release();
    last.outbound().discard();
  }
}

package io.blipmq.gateway.mqtt;

import io.blipmq.api.BlipException;
import io.blipmq.api.Durability;
import io.blipmq.core.access.Completion;
import io.blipmq.gateway.connection.Cause;
import io.blipmq.gateway.connection.GatewayServices;
import io.blipmq.gateway.connection.StreamConnection;
import io.blipmq.gateway.connection.auth.Credential;
import io.blipmq.gateway.connection.auth.Login;
import io.blipmq.gateway.connection.auth.Token;
import io.blipmq.gateway.connection.token.Tokens;
import io.blipmq.gateway.mqtt.packet.ClientPacket;
import io.blipmq.gateway.mqtt.packet.MalformedPacketException;
import io.blipmq.gateway.mqtt.packet.PacketDescriptor;
import io.blipmq.gateway.mqtt.packet.PacketEncoder;
import io.blipmq.gateway.mqtt.packet.PacketReader;
import io.blipmq.gateway.mqtt.packet.ReasonCode;
import io.netty.buffer.ByteBuf;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * An MQTT connection. It is paused from CONNECT until it has its session. Used on its event loop,
 * unless a method says otherwise.
 */
final class MqttConnection extends StreamConnection {
  /** CONNECT has five fields of up to 64 KiB each, and properties. */
  private static final int MAX_CONNECT_BYTES = 512 << 10;

  /** The allowance for a PUBLISH packet's topic and properties. */
  private static final int MAX_OVERHEAD_BYTES = 256 << 10;

  private final MqttContext mqttContext;

  @SuppressWarnings("NullAway.Init") // opened() initializes it before any other call
  private PacketReader reader;

  private ClientPacket.@Nullable Connect connect;
  private @Nullable ConnectAdmission connectAdmission;
  private @Nullable CompletableFuture<Credential> credential;
  private @Nullable OpenSession open;
  private @Nullable KeepAlive keepAlive;
  private Runnable whenLeft = () -> {};

  /** Whether CONNACK has been written. From then on, errors are reported with DISCONNECT. */
  private boolean acknowledged;

  MqttConnection(MqttContext mqttContext, GatewayServices services) {
    super(services, "mqtt", PublishFlow.RECEIVE_MAXIMUM);
    this.mqttContext = mqttContext;
  }

  // ---- bytes

  @Override
  protected void opened() {
    reader = new PacketReader(context().alloc(), MAX_CONNECT_BYTES);
  }

  @Override
  protected int begunBytes() {
    return reader.heldBytes();
  }

  @Override
  protected void take(ByteBuf bytes) {
    try {
      read(bytes);
    } catch (MalformedPacketException e) {
      fail(e.reasonCode(), e.text());
    } catch (BlipException e) {
      fail(Reasons.ofPublish(e.code()), e);
    }
  }

  private void read(ByteBuf bytes) {
    try {
      reader.feed(bytes, this::packet);
    } finally {
      if (open != null) {
        open.packetsRead();
      }
      arriving();
    }
  }

  @Override
  protected void arriving() {
    if (keepAlive != null) {
      keepAlive.heard();
    }
  }

  private boolean packet(ClientPacket packet) {
    if (packet instanceof ClientPacket.Connect opening) {
      connect = opening;
      pause();
      Login login = ConnectAdmission.login(opening, services(), client());
      String key = login.key();
      if (key != null && Token.isToken(key)) {
        admit(opening, logInWithToken(key));
      } else {
        logIn(
            login,
            why -> {
              why.filter(MqttConnection::isAboutCredential)
                  .ifPresent(reason ->
                      ConnectAdmission.explainUnknownLogin(login, reason, services(), client()));
              admit(opening, why);
            });
      }
    } else {
      Objects.requireNonNull(open).packet(packet);
    }
    return mayTake();
  }

  private static boolean isAboutCredential(BlipException refusal) {
    return refusal instanceof BlipException.Unauthenticated
        || refusal instanceof BlipException.ShuttingDown;
  }

  /** Answers the PINGREQ that may be among the unread packets, before its client gives up. */
  @Override
  protected void heldBack() {
    if (keepAlive != null && keepAlive.heldBack() && !outbound().overfull()) {
      PacketEncoder.pong(outbound().buffer());
    }
  }

  @Override
  protected void writeDue() {
    if (open != null) {
      open.mailRead();
      if (services().goingDown().get()
          && client().subscriptions() == 0
          && !open.deliveries().acknowledgements().awaitsAny()) {
        closeWhenAnswered();
      }
    }
  }

  @Override
  protected boolean hasLoginCommand() {
    return true;
  }

  @Override
  protected void permissionsGrown() {
    if (open != null) {
      open.deliveries().permissionsGrown();
      mailRead();
    }
  }

  @Override
  protected boolean isAccepted() {
    return acknowledged;
  }

  // ---- the session

  /** Returns the refusal, if any. */
  private Optional<BlipException> logInWithToken(String token) {
    try {
      actAs(new Tokens(services()).verify(token));
    } catch (BlipException e) {
      return Optional.of(e);
    }
    return Optional.empty();
  }

  /** Continues with CONNECT once the login has been checked. */
  private void admit(ClientPacket.Connect opening, Optional<BlipException> refusal) {
    try {
      if (refusal.orElse(null) instanceof BlipException.NotPermitted ban) {
        throw MalformedPacketException.of(ReasonCode.BANNED, String.valueOf(ban.getMessage()));
      }
      if (refusal.isPresent()) {
        throw ConnectAdmission.refusal(opening.credentials(), refusal.get());
      }
      var admitted = ConnectAdmission.of(opening, access(), services(), mqttContext);
      chargeWill(opening.will());
      connectAdmission = admitted;
      introduced(admitted.clientId());
      reader.maxBytes(maxPacketBytes());
      if (opening.will() != null) {
        credential = mqttContext.wills().credential(access().principal(), client().origin());
      }
      if (credential == null || credential.isDone()) {
        seek(admitted);
      } else {
        var ignored = credential.thenRunAsync(() -> seekIfOpen(admitted), executor());
      }
    } catch (MalformedPacketException e) {
      fail(e.reasonCode(), e.text());
    } catch (BlipException e) {
      fail(Reasons.ofPublish(e.code()), e);
    }
  }

  /**
   * Counts a will toward the login's rate, which a client could otherwise evade by reconnecting.
   */
  private void chargeWill(ClientPacket.@Nullable Will will) {
    if (will != null
        && access().meter() != null
        && !Wills.isDropped(will)
        && !prepay(MessageMapping.message(will.message(), null, 0))) {
      throw MalformedPacketException.of(
          ReasonCode.SERVER_BUSY,
          "%s has reached its rate%s; connect again later, or without a will"
              .formatted(
                  access().principal().name(),
                  access().principal().permissions().policy().rates().suffix()));
    }
  }

  private void seekIfOpen(ConnectAdmission admitted) {
    if (!isClosing()) {
      seek(admitted);
    }
  }

  private void seek(ConnectAdmission admitted) {
    try {
      mqttContext.sessions().seek(this, admitted.clientId(), access());
    } catch (BlipException e) {
      fail(Reasons.ofPublish(e.code()), e);
    }
  }

  private int maxPacketBytes() {
    return (int)
        Math.min(
            PacketDescriptor.MAX_LENGTH,
            (long) services().limits().maxMessageBytes() + MAX_OVERHEAD_BYTES);
  }

  /** Called when this connection gets the session, which is null if there was none. Any thread. */
  void granted(@Nullable Session existing) {
    executor().execute(() -> begin(existing));
  }

  /** Resumes the session, or starts a new one once the old one's removal is in the journal. */
  private void begin(@Nullable Session existing) {
    if (isClosing()) {
      // The connection has already ended; closed() releases the session.
      return;
    }
    if (existing != null && !Objects.requireNonNull(connect).cleanStart()) {
      resumeIfPermitted(existing);
      return;
    }
    if (existing != null) {
      // [MQTT-3.1.2-4]
      mqttContext.sessions().end(existing);
    }
    String clientId = Objects.requireNonNull(connectAdmission).clientId();
    mqttContext.sessions().afterEnd(clientId, executor(), () -> start(null));
  }

  /** A refusal leaves the session as it is. A group keeps its messages without this check. */
  private void resumeIfPermitted(Session existing) {
    boolean keepsQos0 = mqttContext.config().queueQos0() || existing.keepsQos0Backlog;
    try {
      for (GrantedSubscription granted : existing.subscriptions.all()) {
        if (!granted.shared() && (keepsQos0 || granted.options().qos() > 0)) {
          access().resumeSubscription(granted.pattern());
        }
      }
    } catch (BlipException.NotPermitted e) {
      fail(ReasonCode.NOT_AUTHORIZED, e);
      return;
    }
    startIfLeading(existing);
  }

  /**
   * Resumes QoS 2 exchanges only after a commit. A leader may have been replaced without knowing
   * it, and the client may have completed them with its successor.
   */
  private void startIfLeading(Session existing) {
    if (services().broker().mostDurable() != Durability.REPLICATED || !existing.hasOpenExchange()) {
      start(existing);
      return;
    }
    var stored =
        Completion.of(failure -> {
          // Consumers must be able to drain a full journal.
          boolean proceeds = failure == null || failure instanceof BlipException.StorageFull;
          executor().execute(proceeds ? () -> start(existing) : this::closeNow);
        });
    try {
      mqttContext.store().put(existing, 0, stored);
    } catch (BlipException e) {
      fail(Reasons.ofConnect(e.code()), e);
    }
  }

  private void start(@Nullable Session existing) {
    ConnectAdmission admitted = Objects.requireNonNull(connectAdmission);
    if (isClosing()) {
      return;
    }
    try {
      open(admitted, existing);
    } catch (BlipException e) {
      fail(Reasons.ofConnect(e.code()), e);
      return;
    }
    keepAlive =
        new KeepAlive(
            executor(),
            admitted.keepAliveSeconds(),
            () ->
                fail(
                    ReasonCode.KEEP_ALIVE_TIMEOUT,
                    "no packet received for 1.5 times the keep alive"));
    resume();
  }

  private void open(ConnectAdmission admitted, @Nullable Session existing) {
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
      if (session.hasGap) {
        mqttContext.store().clearIncoming(session);
      }
    }
    mqttContext.sessions().hold(this, session);
    client().countSubscriptions(session.subscriptions::size);
    OpenSession opened = new OpenSession(new Peer(this, mqttContext, admitted.terms()), session);
    open = opened;
    try {
      opened.begin(opening, credential == null ? null : credential.join());
    } catch (BlipException e) {
      if (!present) {
        mqttContext.sessions().end(session);
      }
      throw e;
    }
    // From here on nothing can fail [MQTT-3.14.0-1].
    acknowledged = true;
    introduced(admitted.clientId());
    admitted.acknowledge(
        outbound().buffer(),
        opening,
        present && !session.hasGap,
        maxPacketBytes(),
        mqttContext.config().maxTopicAliases());
    session.hasGap = false;
    opened.deliveries().acknowledgements().resume();
  }

  /** Called when another connection wants the session. Any thread. */
  void takenOver() {
    Runnable leave =
        () -> leave(ReasonCode.SESSION_TAKEN_OVER, "another connection has taken over the session");
    executor().execute(() -> Takeover.begin(context().channel(), leave));
  }

  /** Called when an operator ends the session. Any thread. */
  void dropped(Runnable left) {
    executor()
        .execute(() -> {
          if (open != null && !hasEnded()) {
            open.endWithConnection();
          }
          leave(ReasonCode.ADMINISTRATIVE_ACTION, "the session was deleted by an administrator");
          if (hasEnded()) {
            left.run();
          } else {
            Runnable before = whenLeft;
            whenLeft =
                () -> {
                  before.run();
                  left.run();
                };
          }
        });
  }

  // ---- the end

  /** Reports an error to the client and closes the connection. */
  void fail(int reason, String text) {
    if (!isClosing()) {
      services().stats().countProtocolError();
      leave(reason, text);
    }
  }

  /** Like {@link #fail(int, String)}, for an error from the engine. */
  void fail(int reason, BlipException error) {
    String text = String.valueOf(error.getMessage());
    if (!isClosing()) {
      client().closing(Cause.of(error.code()), text);
    }
    fail(reason, text);
  }

  /** Sends a reason, if the client's protocol version allows it, and closes the connection. */
  private void leave(int reason, String text) {
    if (isClosing()) {
      return;
    }
    if (open != null) {
      open.answerPings();
    }
    DisconnectReason.write(
        outbound().buffer(),
        reader.version(),
        connect,
        acknowledged,
        new DisconnectReason.Reason(reason, text));
    close(Reasons.cause(reason), text);
  }

  /** A client stays if it has subscriptions or unacknowledged messages; see {@link #writeDue}. */
  @Override
  protected void goingDown() {
    if (open == null) {
      closeForShutdown();
    } else {
      mailRead();
    }
  }

  @Override
  protected void stopPublishing() {
    if (open != null) {
      open.stopPublishing();
    }
  }

  @Override
  protected boolean owesAnswers() {
    return !answers().isEmpty();
  }

  @Override
  protected void closeForShutdown() {
    leave(ReasonCode.SERVER_SHUTTING_DOWN, "connect again later");
  }

  @Override
  protected void closeForExpiry() {
    leave(ReasonCode.MAXIMUM_CONNECT_TIME, "the token has expired; connect with a new one");
  }

  @Override
  protected void closed() {
    reader.close();
    if (keepAlive != null) {
      keepAlive.stop();
    }
    if (open != null) {
      open.closed();
    }
    if (connectAdmission != null) {
      mqttContext.sessions().leave(this, connectAdmission.clientId());
    }
    whenLeft.run();
  }
}

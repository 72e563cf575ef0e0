package io.blipmq.gateway.frame;

import io.blipmq.api.BlipException;
import io.blipmq.gateway.connection.GatewayServices;
import io.blipmq.gateway.connection.ProtocolViolation;
import io.blipmq.gateway.connection.StreamConnection;
import io.blipmq.gateway.connection.auth.Login;
import io.blipmq.wire.ClientFrame;
import io.blipmq.wire.ClientFrameDecoder;
import io.blipmq.wire.FrameDescriptor;
import io.blipmq.wire.FrameSplitter;
import io.blipmq.wire.MalformedFrameException;
import io.blipmq.wire.PollFrameCodec;
import io.blipmq.wire.ServerFrame;
import io.blipmq.wire.ServerFrameEncoder;
import io.netty.buffer.ByteBuf;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A connection that speaks the native protocol: it answers HELLO and AUTH, with the checks in the
 * published order, and passes all other frames to the session. On its event loop.
 */
final class FrameConnection extends StreamConnection {
  @SuppressWarnings("NullAway.Init") // opened() initializes it before any other call
  private FrameSplitter splitter;

  /** Null until the HELLO exchange is complete. */
  private @Nullable FrameSession session;

  /** Any number of publishes may be unanswered, as long as they do not hold too many bytes. */
  FrameConnection(GatewayServices services) {
    super(services, "native", Integer.MAX_VALUE);
  }

  @Override
  protected void opened() {
    splitter = new FrameSplitter(context().alloc(), FrameDescriptor.MAX_LENGTH_BEFORE_AUTH);
  }

  @Override
  protected int begunBytes() {
    return splitter.heldBytes();
  }

  @Override
  protected void take(ByteBuf bytes) throws ProtocolViolation {
    try {
      splitter.feed(bytes, this::frame);
    } catch (MalformedFrameException e) {
      throw new ProtocolViolation(e.text());
    } finally {
      if (session != null) {
        session.framesRead();
      }
    }
  }

  private boolean frame(int type, long correlationId, ByteBuf payload) {
    try {
      if (type == FrameDescriptor.HELLO) {
        hello(correlationId, payload);
      } else if (type == FrameDescriptor.AUTH) {
        auth(correlationId, payload);
      } else if (session != null && isAuthorized()) {
        session.frame(type, correlationId, payload);
      } else if (!isKnown(type) && (session == null || !isPushType(type))) {
        throw unknown(type);
      } else if (isAuthorized()) {
        refuse(correlationId, Nacks.INVALID, "HELLO not performed");
      } else if (shutOut().isPresent()) {
        throw shutOut().get();
      } else {
        refuse(correlationId, Nacks.UNAUTHENTICATED, "unauthenticated");
      }
    } catch (MalformedFrameException e) {
      if (e.isFatal()) {
        throw e;
      }
      refuse(correlationId, Nacks.INVALID, e.text());
    } catch (BlipException e) {
      Nacks.write(outbound(), correlationId, e);
    }
    return mayTake();
  }

  private void refuse(long correlationId, int code, String text) {
    Nacks.write(outbound(), correlationId, code, text);
  }

  /** Whether frames of that type are answered before HELLO; others close the connection. */
  static boolean isKnown(int type) {
    return (type >= FrameDescriptor.HELLO && type <= FrameDescriptor.POLL)
        || (type >= FrameDescriptor.WELCOME && type <= FrameDescriptor.GOODBYE);
  }

  private static boolean isPushType(int type) {
    return type >= FrameDescriptor.WELCOME && type <= FrameDescriptor.LAST_TYPE;
  }

  static MalformedFrameException unknown(int type) {
    return MalformedFrameException.fatal("unknown frame type " + type);
  }

  private void hello(long correlationId, ByteBuf payload) {
    if (session != null) {
      refuse(correlationId, Nacks.INVALID, "HELLO already performed");
      return;
    }
    if (payload.readableBytes() != Short.BYTES) {
      refuse(correlationId, Nacks.INVALID, "invalid HELLO payload");
      return;
    }
    switch (payload.readUnsignedShort()) {
      case FrameDescriptor.VERSION_POLL -> {
        session = new PollSession(this);
        PollFrameCodec.ack(outbound().buffer(), correlationId, 0);
      }
      case FrameDescriptor.VERSION_PUSH -> {
        session = new PushSession(this);
        ServerFrameEncoder.encode(outbound().buffer(), correlationId, welcome());
      }
      default -> refuse(correlationId, Nacks.UNSUPPORTED_VERSION, "unsupported protocol version");
    }
    finishHandshake();
  }

  private ServerFrame welcome() {
    GatewayServices services = services();
    return new ServerFrame.Welcome(
        FrameDescriptor.VERSION_PUSH,
        services.authenticator().required(),
        services.broker().journaled(),
        services.limits().maxMessageBytes(),
        FrameDescriptor.MAX_LENGTH,
        services.serverName());
  }

  private void auth(long correlationId, ByteBuf payload) {
    String key = apiKey(payload);
    if (session == null) {
      refuse(correlationId, Nacks.INVALID, "HELLO not performed");
    } else if (key != null && services().isJwt(key) && (!isLoggedIn() || isRenewable())) {
      logIn(new Login(null, key, ""), refusal -> answerJwt(correlationId, refusal));
      return;
    } else if (isLoggedIn()) {
      refuse(correlationId, Nacks.INVALID, "already authenticated");
    } else if (key == null) {
      refuse(correlationId, Nacks.INVALID, "invalid AUTH payload");
    } else if (!authenticate(key)) {
      refuse(correlationId, Nacks.UNAUTHENTICATED, "invalid API key");
    } else {
      accept(correlationId, 0);
    }
    finishHandshake();
  }

  private boolean isRenewable() {
    return access().principal().isJwt();
  }

  /** Tells the client how long its token lasts, so that it needs no clock like the broker's. */
  private void answerJwt(long correlationId, Optional<BlipException> refusal) {
    if (refusal.isPresent()) {
      Nacks.write(outbound(), correlationId, refusal.get());
    } else {
      long nowMillis = services().broker().clock().millis();
      accept(correlationId, Math.max(1, access().principal().expiresMillis() - nowMillis));
    }
    finishHandshake();
  }

  private void accept(long correlationId, long remainingMillis) {
    if (session instanceof PollSession) {
      PollFrameCodec.ack(outbound().buffer(), correlationId, 0);
    } else {
      ServerFrameEncoder.encode(
          outbound().buffer(), correlationId, new ServerFrame.Ok(remainingMillis));
    }
  }

  private static @Nullable String apiKey(ByteBuf payload) {
    try {
      return ClientFrameDecoder.decode(FrameDescriptor.AUTH, payload)
              instanceof ClientFrame.Auth auth
          ? auth.apiKey()
          : null;
    } catch (MalformedFrameException e) {
      return null;
    }
  }

  private void finishHandshake() {
    if (session != null && isAuthorized()) {
      introduced("");
      splitter.maxLength(FrameDescriptor.MAX_LENGTH);
    }
  }

  @Override
  protected boolean hasLoginCommand() {
    return true;
  }

  /** A client takes any frame as a sign of life. */
  @Override
  protected void heldBack() {
    if (session instanceof PushSession && !outbound().overfull()) {
      ServerFrameEncoder.encode(outbound().buffer(), 0, new ClientFrame.Ping());
    }
  }

  @Override
  protected void writeDue() {
    answers().write();
    if (session != null) {
      session.writeDue();
    }
  }

  @Override
  protected void goingDown() {
    if (session != null) {
      session.goingDown();
    }
  }

  @Override
  protected boolean isFlushed() {
    return session == null || session.isFlushed();
  }

  @Override
  protected void closed() {
    splitter.close();
    if (session != null) {
      session.closed();
    }
  }
}

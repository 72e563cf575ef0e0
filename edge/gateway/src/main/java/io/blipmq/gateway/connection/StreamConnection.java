package io.blipmq.gateway.connection;

import io.blipmq.api.BlipException;
import io.blipmq.api.ErrorCode;
import io.blipmq.api.Message;
import io.blipmq.api.Routing;
import io.blipmq.core.topic.BrokerTopic;
import io.blipmq.core.topic.Partition;
import io.blipmq.core.topic.Publication;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.IntSupplier;
import org.jspecify.annotations.Nullable;

/**
 * A connection of a protocol that is a stream of commands, each handled before the next one is
 * looked at, with feeds that write to it. On its event loop. Whatever goes wrong in here closes
 * this connection and no other.
 *
 * <p>Back pressure: nothing is read while a publish waits for its outcome, and while the peer
 * leaves its answers unread.
 */
public abstract class StreamConnection extends ChannelInboundHandlerAdapter {
  private final GatewayServices services;
  private final Access access;

  private @Nullable State state;

  /** Whether the connection is on its way to its end: no further command is looked at. */
  private boolean closing;

  private String lastText = "";
  private String lastName = LiteralTopic.name(lastText);

  /** What there is while the handler is in a pipeline. */
  private record State(
      ChannelHandlerContext ctx,
      OutboundBuffer outbound,
      ReadGate gate,
      Mailbox mailbox,
      FeedScheduler feeds,
      PublishedTopics published,
      PublishAnswers answers,
      InboundBuffer arrivals) {}

  protected StreamConnection(GatewayServices services) {
    this.services = services;
    this.access = services.anonymousAccess();
  }

  // ---- for the protocol

  /**
   * Takes bytes up to the end of one command, and handles it if it is complete; all of the bytes,
   * if it is not.
   *
   * @throws ProtocolViolation if the connection is to be closed for them
   */
  protected abstract void take(ByteBuf in) throws ProtocolViolation;

  /** What has been taken of a command that is not complete. */
  protected abstract int begunBytes();

  /** The connection is gone: lets go of all that it holds. */
  protected abstract void closed();

  /** Whether the protocol can tell a client that its publish was refused. */
  protected abstract boolean answersPublishes();

  /** Reports a command that failed: as refused, or as dropped if the client cannot be told. */
  protected final void reportRefusal(Cause cause, String detail) {
    if (answersPublishes()) {
      connection().refused(cause, detail);
    } else {
      connection().dropped(cause, detail);
    }
  }

  private ClientConnection connection() {
    return state().outbound().connection();
  }

  protected final GatewayServices services() {
    return services;
  }

  /**
   * The topic of that text, to publish to.
   *
   * @throws io.blipmq.api.BlipException.ShuttingDown if the server is going down
   * @throws io.blipmq.api.BlipException.NotPermitted if the peer, which has no way to show a key,
   *     may not
   */
  protected final BrokerTopic published(String text) {
    if (!lastText.equals(text)) {
      lastName = LiteralTopic.name(text);
      lastText = text;
    }
    return state().published().topic(lastName, access);
  }

  /**
   * The topic of that text, to subscribe to.
   *
   * @throws io.blipmq.api.BlipException.NotPermitted if the peer may not
   */
  protected final BrokerTopic subscribed(String text) {
    String name = LiteralTopic.name(text);
    access.subscribe(name);
    return services.broker().topic(name);
  }

  /** Where answers go; only while connected, which is so in every call of the protocol. */
  protected final OutboundBuffer outbound() {
    return state().outbound();
  }

  protected final FeedScheduler scheduler() {
    return state().feeds();
  }

  /**
   * The peer has said something that makes sense.
   *
   * @param subscriptions how many it has; asked by any thread
   */
  protected final void introduced(String protocol, IntSupplier subscriptions) {
    state().outbound().connection().countSubscriptions(subscriptions);
    services.introduced(state().ctx(), protocol, access.principal(), "");
  }

  /**
   * Publishes a message. The outcome is mostly known before the call returns; where it is not, the
   * connection's next command waits for it.
   */
  protected final void publish(
      BrokerTopic topic, Message message, Consumer<Optional<ErrorCode>> refused) {
    if (message.size() > services.limits().maxMessageBytes()) {
      reportRefusal(
          Cause.TOO_LARGE,
          "a message of %d bytes for %s; the limit is %d"
              .formatted(message.size(), topic.name(), services.limits().maxMessageBytes()));
      refused.accept(Optional.of(ErrorCode.TOO_LARGE));
      return;
    }
    Partition partition = topic.partition(message, Routing.byKey());
    if (topic.publishAtOnce(partition, message) >= 0) {
      refused.accept(Optional.empty());
    } else {
      Answer answer = new Answer(state().answers(), refused);
      state().answers().publish(partition, Publication.of(List.of(message)), answer, answer);
    }
  }

  /** Tells the protocol what became of a message that was not accepted at once. */
  private final class Answer extends PublishAnswers.Answer {
    private final Consumer<Optional<ErrorCode>> refused;

    Answer(PublishAnswers answers, Consumer<Optional<ErrorCode>> refused) {
      super(answers, 0, true);
      this.refused = refused;
    }

    @Override
    protected boolean tellsClient() {
      return answersPublishes();
    }

    @Override
    protected void write() {
      refused.accept(Optional.ofNullable(refusal()));
    }
  }

  /** Closes the connection because one of its subscriptions has ended, and it cannot be told. */
  protected final void subscriptionEnded(BlipException reason) {
    connection().closing(Cause.of(reason.code()), String.valueOf(reason.getMessage()));
    closeWhenWritten();
  }

  /** Closes the connection once all that has been answered is written. */
  protected final void closeWhenWritten() {
    State current = state();
    closing = true;
    current.gate().close(ReadGate.Reason.UNCONFIRMED);
    current.outbound().flush();
    var ignored =
        current.ctx().writeAndFlush(Unpooled.EMPTY_BUFFER).addListener(ChannelFutureListener.CLOSE);
  }

  private State state() {
    return Objects.requireNonNull(state);
  }

  // ---- the channel

  @Override
  public final void handlerAdded(ChannelHandlerContext ctx) {
    OutboundBuffer outbound =
        new OutboundBuffer(ctx.channel(), services.stats(), services.buffers());
    Mailbox mailbox =
        new Mailbox(
            ChannelExecutor.of(ctx.channel()),
            this::mailRead,
            reason -> ctx.pipeline().fireExceptionCaught(reason));
    ReadGate gate = new ReadGate(ctx.channel());
    state =
        new State(
            ctx,
            outbound,
            gate,
            mailbox,
            new FeedScheduler(services, outbound, mailbox),
            new PublishedTopics(ctx.channel(), services),
            new PublishAnswers(services.limits(), gate, mailbox, 0),
            new InboundBuffer(outbound, gate, this::takeOne, this::begunBytes));
  }

  @Override
  public final void handlerRemoved(ChannelHandlerContext ctx) {
    end();
  }

  @Override
  public final void channelInactive(ChannelHandlerContext ctx) {
    end();
    ctx.fireChannelInactive();
  }

  private void mailRead() {
    State current = state;
    if (current != null && !closing && !current.answers().isEmpty()) {
      current.answers().write();
      current.arrivals().feed();
    }
    if (state != null) {
      state.feeds().deliver();
      state.outbound().flush();
    }
  }

  @Override
  public final void channelRead(ChannelHandlerContext ctx, Object read) {
    ByteBuf bytes = (ByteBuf) read;
    State current = state;
    if (current == null) {
      bytes.release();
      return;
    }
    services.stats().countReceived(bytes.readableBytes());
    current.arrivals().add(bytes);
  }

  private boolean takeOne(ByteBuf bytes) {
    State current = state();
    if (closing || !current.answers().isEmpty()) {
      return false;
    }
    try {
      if (bytes.isReadable()) {
        take(bytes);
      }
    } catch (ProtocolViolation e) {
      violated(current, e);
    }
    return state != null && !current.outbound().overfull();
  }

  private void violated(State current, ProtocolViolation violation) {
    services.stats().countProtocolError();
    connection().closing(violation.reason(), String.valueOf(violation.getMessage()));
    current.outbound().flush();
    closing = true;
    var ignored = current.ctx().close();
  }

  @Override
  public final void channelReadComplete(ChannelHandlerContext ctx) {
    if (state != null) {
      state.outbound().flush();
      ChannelExecutor.of(ctx.channel()).worked();
    }
  }

  @Override
  public final void channelWritabilityChanged(ChannelHandlerContext ctx) {
    State current = state;
    if (current == null || !ctx.channel().isWritable()) {
      return;
    }
    current.arrivals().feed();
    if (state != null) {
      current.feeds().deliver();
      current.outbound().flush();
    }
  }

  @Override
  public final void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
    ClientConnection.of(ctx.channel()).failing(cause);
    var ignored = ctx.close();
  }

  private void end() {
    State last = state;
    if (last == null) {
      return;
    }
    closed();
    state = null;
    last.arrivals().release();
    last.outbound().discard();
  }
}

package io.blipmq.gateway.connection;

import io.blipmq.api.BlipException;
import io.blipmq.api.ErrorCode;
import io.blipmq.api.Message;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.core.access.BrokerAccess;
import io.blipmq.core.delivery.ConsumerState;
import io.blipmq.core.topic.BrokerTopic;
import io.blipmq.core.topic.Publication;
import io.blipmq.gateway.connection.auth.Login;
import io.blipmq.gateway.connection.auth.Permissions;
import io.blipmq.gateway.connection.auth.Principal;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

// style: one flow of commands, with every condition that stops it
/**
 * A connection whose protocol reads commands from a stream of bytes, and writes answers and
 * deliveries to one. Used on the connection's event loop only.
 *
 * <p>All bytes that it holds in either direction are counted in {@link BufferMemory}. It stops
 * reading while too many publishes are unanswered, while the client leaves its answers unread,
 * while its login is above its rate, and while the protocol has {@linkplain #pause paused} it with
 * commands waiting.
 */
@SuppressWarnings("NullAway.Init") // acquire initializes the fields before any other call
public abstract class StreamConnection extends Connection {
  /** How long a connection whose JWT has expired waits for the answers that it owes. */
  private static final long LAST_ANSWERS_MILLIS = 1_000;

  private final int maxUnanswered;
  private OutboundBuffer outbound;
  private ReadGate gate;
  private InboundBuffer inbound;
  private PublishAnswers answers;
  private FeedScheduler scheduler;
  private @Nullable PendingLogin pendingLogin;
  private @Nullable Throttle throttle;
  private boolean paused;
  private boolean closing;
  private boolean finishing;
  private boolean expired;
  private Runnable finished = () -> {};
  private String lastText = "";
  private @Nullable String lastName;

  /**
   * Creates the handler for one connection.
   *
   * @param maxUnanswered how many publishes may be unanswered before reading stops; with 0, each
   *     command waits for the outcome of the publish before it
   */
  protected StreamConnection(GatewayServices services, String protocol, int maxUnanswered) {
    super(services, protocol);
    this.maxUnanswered = maxUnanswered;
  }

  // ---- what a protocol implements

  /**
   * Takes at least one byte. Handles one command, or several while {@link #mayTake} is true, and
   * keeps the bytes of an incomplete one.
   *
   * @throws ProtocolViolation to close the connection, after what has been written so far
   */
  protected abstract void take(ByteBuf in) throws ProtocolViolation;

  /** Returns how many bytes the protocol holds of an incomplete command. */
  protected abstract int begunBytes();

  /** Writes the answers and deliveries that are due, before each flush. May be overridden. */
  protected void writeDue() {
    answers.write();
    scheduler.deliver();
  }

  /** Returns whether the protocol can tell a client that its publish was refused. */
  protected boolean answersPublishes() {
    return true;
  }

  /**
   * Called a few times a second while commands wait because the login is above its rate. A protocol
   * with a keep-alive must keep both sides from ending the connection.
   */
  protected void heldBack() {}

  /** Returns whether a shutdown should wait for answers to commands that have begun. */
  protected boolean owesAnswers() {
    return false;
  }

  /** Closes the connection because the server shuts down. May be overridden to say so. */
  protected void closeForShutdown() {
    close(Cause.SHUTDOWN, "");
  }

  /** Closes the connection because its JWT has expired. May be overridden to say so. */
  protected void closeForExpiry() {
    close(Cause.TOKEN_EXPIRED, "");
  }

  // ---- components

  public final OutboundBuffer outbound() {
    return outbound;
  }

  public final PublishAnswers answers() {
    return answers;
  }

  public final FeedScheduler scheduler() {
    return scheduler;
  }

  // ---- the flow of commands

  /** Returns whether the next command may be handled now. */
  public final boolean mayTake() {
    return !isClosing()
        && !paused
        && !finishing
        && pendingLogin == null
        && !gate.isOverRate()
        && !awaitsAnswer()
        && !outbound.overfull();
  }

  /** Returns whether reading has stopped until earlier publishes are confirmed or paid for. */
  final boolean isBlocked() {
    return gate.why().filter(reason -> reason != ReadGate.Reason.UNREAD_ANSWERS).isPresent();
  }

  @Override
  final void slowDown(long nanos) {
    if (throttle == null) {
      throttle = new Throttle(this, gate);
    }
    throttle.hold(nanos);
  }

  private boolean awaitsAnswer() {
    return maxUnanswered == 0 && !answers.isEmpty();
  }

  /** Takes no further command until {@link #resume}. Deliveries go on. */
  public final void pause() {
    paused = true;
  }

  /** Ends a pause: handles the commands that wait, and flushes. */
  public final void resume() {
    paused = false;
    proceed();
  }

  final void proceed() {
    if (!isClosing()) {
      inbound.feed();
      write();
    }
  }

  private void write() {
    if (!isClosing()) {
      writeDue();
      outbound.flush();
      if (expired) {
        if (answers.isEmpty() && !owesAnswers()) {
          closeForExpiry();
        }
      } else if (finishing && !owesAnswers()) {
        closeForShutdown();
      }
    }
  }

  /**
   * Logs the client in with an API key or a JWT, with a user name and password, or as anonymous.
   * The next command waits while another thread checks a password or fetches a signing key.
   *
   * @param outcome gets the refusal, if any: {@link BlipException.Unauthenticated}, {@link
   *     BlipException.NotPermitted} for a ban, {@link BlipException.QueueFull} if too many checks
   *     wait or the login has too many connections, {@link BlipException.ShuttingDown} if a signing
   *     key cannot be fetched, or {@link BlipException.Conflict} if the login cannot renew the
   *     connection's JWT. Not called if the connection ends first.
   */
  public final void logIn(Login login, Consumer<Optional<BlipException>> outcome) {
    CompletableFuture<Optional<Principal>> checked = services().login(login);
    var pending = new PendingLogin(this, login, checked, outcome);
    if (checked.isDone()) {
      pending.finish();
    } else {
      pendingLogin = pending;
      var ignored = checked.whenComplete((principal, failure) -> mailbox().post(pending));
    }
  }

  final void loginChecked() {
    pendingLogin = null;
  }

  /**
   * Refuses a login that still waits for its check when the hello timeout passes, and then closes
   * the connection. Returns false if no login waits.
   */
  final boolean abandonPasswordCheck() {
    if (pendingLogin == null) {
      return false;
    }
    pendingLogin.abandon();
    return true;
  }

  @Override
  void reviewed(Permissions now) {
    if (pendingLogin != null) {
      pendingLogin.usersChanged();
    }
    super.reviewed(now);
  }

  // ---- publishing

  /**
   * Returns the topic for a {@linkplain LiteralTopic literal name}, to publish to.
   *
   * @throws BlipException.ShuttingDown if the server is going down
   * @throws BlipException.NotPermitted if the client may not publish there
   */
  public final BrokerTopic published(String text) {
    String name = lastName;
    if (name == null || !lastText.equals(text)) {
      name = LiteralTopic.name(text);
      lastName = name;
      lastText = text;
    }
    return published().topic(name, access());
  }

  /**
   * Publishes a message. The outcome comes in the order of the publishes, often before the call
   * returns; at QoS 1 it comes when the message is stored.
   *
   * @param refused gets the error, or an empty value if the message was accepted
   */
  public final void publish(
      BrokerTopic topic, Message sent, Consumer<Optional<ErrorCode>> refused) {
    Message message = topic.label(Objects.requireNonNull(lastName), access().sent(sent));
    int limit = services().limits().maxMessageBytes();
    if (message.size() > limit) {
      String text =
          "a message of %d bytes for %s; the limit is %d"
              .formatted(message.size(), topic.nameOf(message), limit);
      answers.refuse(new Answer(0, refused), new BlipException.TooLarge(text));
      return;
    }
    if (answers.isEmpty() && topic.publishAtOnce(message)) {
      refused.accept(Optional.empty());
    } else {
      Answer answer = new Answer(message.size(), refused);
      answers.publish(topic, Publication.of(List.of(message)), answer, answer);
    }
  }

  /** Tells the protocol the outcome of a publish that was not accepted at once. */
  private final class Answer extends PublishAnswers.Answer {
    private final Consumer<Optional<ErrorCode>> refused;

    Answer(int bytes, Consumer<Optional<ErrorCode>> refused) {
      super(answers, bytes, true);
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

  /** Reports a command that failed: as refused, or as dropped if the client cannot be told. */
  public final void reportRefusal(Cause cause, String detail) {
    if (answersPublishes()) {
      client().refused(cause, detail);
    } else {
      client().dropped(cause, detail);
    }
  }

  // ---- subscribing

  /**
   * Returns the topic for a {@linkplain LiteralTopic literal name}, to subscribe to.
   *
   * @throws BlipException.NotPermitted if the client may not read it
   */
  public final BrokerTopic subscribed(String text) {
    return checkedBroker().topicToRead(LiteralTopic.name(text));
  }

  /**
   * Attaches a feed to a subscription; the caller then starts the feed. It ends with {@link
   * FeedScheduler#remove} or with the connection.
   *
   * @throws BlipException if the client lacks a permission or has too many subscriptions, or if the
   *     server is going down
   */
  public final ConsumerState subscribe(String pattern, SubscribeOptions options, Feed feed) {
    return subscribe(
        pattern, options, feed, broker -> broker.subscribe(pattern, options, feed::ready));
  }

  /** Like {@link #subscribe(String, SubscribeOptions, Feed)}, with another way to open it. */
  public final ConsumerState subscribe(
      String pattern,
      SubscribeOptions options,
      Feed feed,
      Function<BrokerAccess, ConsumerState> open) {
    GatewayServices services = services();
    // A missing permission is reported before any other refusal.
    access().subscribeOwn(pattern);
    boolean ownLimit = options.capacity() != 0 || options.overflow().isPresent();
    if (ownLimit && services.broker().holdsPublishersBack(pattern, options)) {
      access().holdPublishersBack(pattern);
    }
    services.refuseIfFull(scheduler.size());
    services.refuseIfGoingDown();
    ConsumerState consumer = open.apply(checkedBroker());
    feed.attach(consumer);
    scheduler.add(feed);
    return consumer;
  }

  // ---- closing

  /** Returns whether the connection has ended or is about to: it takes no further command. */
  public final boolean isClosing() {
    return closing || hasEnded();
  }

  /**
   * Closes the connection for a reason, which goes to the log. The client gets up to a second to
   * read what has been written, even if it is still sending.
   */
  public final void close(Cause cause, String detail) {
    if (isClosing()) {
      return;
    }
    client().closing(cause, detail);
    closing = true;
    outbound.flushThen(() -> LingeringClose.begin(context()));
    outbound.giveUpAfter(LingeringClose.MAX_MILLIS);
    // Sessions and subscriptions need not wait for the client to close.
    executor().execute(this::end);
  }

  /** Closes the connection once the client has read all that has been written. */
  public final void closeWhenWritten() {
    closing = true;
    gate.close(ReadGate.Reason.UNCONFIRMED);
    outbound.flushThen(() ->
        context().writeAndFlush(Unpooled.EMPTY_BUFFER).addListener(ChannelFutureListener.CLOSE));
  }

  /**
   * Takes no further command, and closes for a shutdown once no answers are owed. A client that
   * resends its unanswered commands then repeats none that has run.
   */
  protected final void closeWhenAnswered() {
    finishing = true;
  }

  @Override
  protected final void jwtExpired() {
    if (isClosing() || expired) {
      return;
    }
    expired = true;
    client().closing(Cause.TOKEN_EXPIRED, "");
    closeWhenAnswered();
    write();
    if (!isClosing()) {
      var ignored =
          executor().schedule(this::closeForExpiry, LAST_ANSWERS_MILLIS, TimeUnit.MILLISECONDS);
    }
  }

  @Override
  protected final void finish(Runnable done) {
    finished = done;
    closeWhenAnswered();
    write();
    if (isClosing()) {
      done.run();
    }
  }

  /** Closes the connection because a subscription has ended and the protocol cannot say so. */
  public final void subscriptionEnded(BlipException reason) {
    client().closing(Cause.of(reason.code()), String.valueOf(reason.getMessage()));
    closeWhenWritten();
  }

  @Override
  public final void closeNow() {
    if (!isClosing()) {
      closing = true;
      outbound.flush();
    }
    super.closeNow();
  }

  // ---- the channel

  @Override
  final void acquire() {
    GatewayServices services = services();
    outbound = new OutboundBuffer(context().channel(), services.stats(), services.buffers());
    gate = new ReadGate(context().channel());
    inbound = new InboundBuffer(outbound, gate, this::takeSome, this::begunBytes);
    // Resume the protocol too: only passing on input would mark queued commands as handled.
    outbound.input().resumeWith(this::proceed);
    answers = new PublishAnswers(services, gate, mailbox(), executor(), maxUnanswered);
    answers.count(published());
    scheduler = new FeedScheduler(services, outbound, mailbox());
    client().countSubscriptions(scheduler::size);
  }

  @Override
  final void release() {
    if (pendingLogin != null) {
      pendingLogin.abandon();
    }
    if (throttle != null) {
      throttle.stop();
      outbound.input().reportDiscarded();
    }
    inbound.release();
    outbound.discard();
    scheduler.removeAll();
    finished.run();
  }

  @Override
  public final void channelRead(ChannelHandlerContext ctx, Object read) {
    ByteBuf bytes = (ByteBuf) read;
    if (isClosing()) {
      bytes.release();
      return;
    }
    services().stats().countReceived(bytes.readableBytes());
    inbound.add(bytes);
  }

  private boolean takeSome(ByteBuf bytes) {
    if (isClosing()) {
      bytes.skipBytes(bytes.readableBytes());
      return true;
    }
    if (!hasLoginCommand()) {
      // Even the first command must wait for the debt of its login.
      enterWithoutLogin();
    }
    if (!mayTake()) {
      return false;
    }
    try {
      if (bytes.isReadable()) {
        take(bytes);
      }
    } catch (ProtocolViolation e) {
      services().stats().countProtocolError();
      close(e.reason(), String.valueOf(e.getMessage()));
    }
    return true;
  }

  @Override
  public final void channelReadComplete(ChannelHandlerContext ctx) {
    mailRead();
    if (!hasEnded()) {
      executor().worked();
    }
  }

  @Override
  protected final void mailRead() {
    if (awaitsAnswer() && !isClosing()) {
      answers.write();
      proceed();
    } else {
      write();
    }
  }

  @Override
  protected final void writable() {
    if (awaitsAnswer() && !isClosing()) {
      answers.write();
    }
    proceed();
  }
}

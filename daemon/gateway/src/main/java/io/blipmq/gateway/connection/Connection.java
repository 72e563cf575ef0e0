package io.blipmq.gateway.connection;

import io.blipmq.api.BlipException;
import io.blipmq.api.Message;
import io.blipmq.core.access.BrokerAccess;
import io.blipmq.gateway.connection.auth.Login;
import io.blipmq.gateway.connection.auth.Permissions;
import io.blipmq.gateway.connection.auth.Principal;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The life cycle of a client's connection, for every protocol: its start and end, who the client
 * is, the shutdown notice, and the reason for closing. Used on the connection's event loop only,
 * except for {@link #executor}, {@link #mailbox} and {@link #client}.
 *
 * <p>An exception closes this connection and no other. A client that does not {@linkplain
 * #introduced introduce itself} in time is disconnected, and so is one whose key is revoked. Every
 * login passes {@link #enter}, which applies bans and limits.
 */
@SuppressWarnings("NullAway.Init") // handlerAdded initializes the fields before any other call
public abstract class Connection extends ChannelInboundHandlerAdapter {
  private final GatewayServices services;
  private final String protocol;
  private ChannelHandlerContext context;
  private ClientConnection client;
  private ChannelExecutor executor;
  private Mailbox mailbox;
  private PublishedTopics published;
  private Access access;
  private String loginClientId = "";
  private LoginUsage.@Nullable Seat seat;

  /** Why the identity that the client has without a login was refused; null if it was not. */
  private @Nullable BlipException shutOut;

  private boolean entered;
  private boolean loggedIn;
  private boolean ended;

  /**
   * Creates the handler for one connection.
   *
   * @param protocol its name in logs and in the list of connections
   */
  protected Connection(GatewayServices services, String protocol) {
    this.services = services;
    this.protocol = protocol;
    this.access = services.anonymousAccess();
  }

  // ---- what a protocol implements

  /** Called first, once the connection's components are ready for use. */
  protected void opened() {}

  /** Called once, when the connection has ended: releases everything that the protocol holds. */
  protected abstract void closed();

  /** Called after the notifications in the {@link #mailbox} have been handled. */
  protected void mailRead() {}

  /** Called when the socket is writable again. */
  protected abstract void writable();

  /** Called when the server begins to shut down. The server closes the connection later. */
  protected void goingDown() {}

  /**
   * Called, perhaps repeatedly, before a shutdown flushes the subscribers. A protocol that has
   * accepted publishes since {@link #goingDown} must begin no more.
   */
  protected void stopPublishing() {}

  /** Returns whether the subscriptions that have no {@link Feed} have their last messages. */
  protected boolean isFlushed() {
    return true;
  }

  /**
   * Called just before a server that shuts down closes the connection. The server briefly waits for
   * {@code done}, so that a protocol can write its last answers.
   */
  protected void finish(Runnable done) {
    done.run();
  }

  /** Called when the client's JWT has expired. Nothing more may be begun or delivered for it. */
  protected abstract void jwtExpired();

  /** Returns whether the protocol has a command with which a client can log in. */
  protected boolean hasLoginCommand() {
    return false;
  }

  // ---- components

  public final GatewayServices services() {
    return services;
  }

  public final ChannelHandlerContext context() {
    return context;
  }

  /** Returns what operators see of the connection; report refusals and drops there. */
  public final ClientConnection client() {
    return client;
  }

  public final ChannelExecutor executor() {
    return executor;
  }

  public final Mailbox mailbox() {
    return mailbox;
  }

  public final PublishedTopics published() {
    return published;
  }

  /** Returns whether {@link #closed} has been called. */
  public final boolean hasEnded() {
    return ended;
  }

  // ---- keys

  /** Returns the client's permissions: none before its login, if the server requires one. */
  public final Access access() {
    return access;
  }

  /** Returns the broker as the client may use it with its present permissions. */
  public final BrokerAccess checkedBroker() {
    return RemoteCaller.broker(services, access, client);
  }

  public final boolean isLoggedIn() {
    return loggedIn;
  }

  /** Returns whether the client has logged in or needs no login. */
  public final boolean isAuthorized() {
    return loggedIn || (shutOut == null && !services.authenticator().required());
  }

  /** Returns the ban or limit because of which a client that needs no login is not authorized. */
  public final Optional<BlipException> shutOut() {
    return Optional.ofNullable(shutOut);
  }

  /**
   * Logs the client in with an API key. Returns false and changes nothing if it is not valid.
   * Throws as {@link #enter} does.
   */
  public final boolean authenticate(String apiKey) {
    Optional<Principal> owner = services.authenticate(apiKey);
    owner.ifPresent(this::actAs);
    return owner.isPresent();
  }

  /**
   * Sets the principal. Call it in the task that checked the key, so a revocation finds it. Throws
   * as {@link #enter} does.
   */
  protected final void actAs(Principal principal) {
    actAs(principal, "");
  }

  private void actAs(Principal principal, String clientId) {
    enter(principal, clientId);
    loginClientId = clientId;
    loggedIn = true;
    become(principal);
    TokenExpiry.watch(context.channel(), services);
  }

  /**
   * Counts the connection as one of a login, instead of its earlier one. A refusal changes nothing.
   *
   * @throws BlipException.NotPermitted if the login is banned
   * @throws BlipException.QueueFull if it has all the connections that it may have
   */
  private void enter(Principal principal, String clientId) {
    services.authenticator().bans().check(principal);
    seat = services.usage().take(principal, clientId, seat);
    entered = true;
    // A new connection must not escape the debt of its login.
    spend(0, 0);
  }

  /** Enters with a certificate, with the key of a WebSocket's request, or anonymously, once. */
  final void enterWithoutLogin() {
    if (entered || !isAuthorized()) {
      return;
    }
    try {
      enter(access.principal(), "");
      become(access.principal());
    } catch (BlipException e) {
      shutOut = e;
      Cause cause = e instanceof BlipException.NotPermitted ? Cause.BANNED : Cause.QUEUE_FULL;
      if (!hasLoginCommand()) {
        client.closeLater(cause, String.valueOf(e.getMessage()));
      }
      access = services.access(Principal.NOBODY);
    }
  }

  /**
   * Enters for one request, until {@link #leave}. Its publishes are all refused if the login is
   * above its rate, and otherwise all counted. Throws as {@link #enter} does.
   */
  protected final Access enterRequest(Principal principal) {
    enter(principal, "");
    LoginUsage.Seat own = seat;
    return own == null
        ? services.access(principal)
        : new Access(principal, services.stats(), new RequestMeter(principal, own));
  }

  /** Stops counting the connection as one of its login. */
  protected final void leave() {
    if (seat != null) {
      seat.leave();
      seat = null;
    }
  }

  /**
   * Counts a message that the broker will publish for the client later, when it cannot slow the
   * client any more. Counts nothing, and returns false, if the login is above its rate.
   */
  protected final boolean prepay(Message message) {
    if (seat != null && seat.spend(0, 0) > 0) {
      return false;
    }
    spend(1, SentMessages.bytes(message));
    return true;
  }

  private void spend(int messages, long bytes) {
    long waitNanos = seat == null ? 0 : seat.spend(messages, bytes);
    if (waitNanos > 0) {
      slowDown(waitNanos);
    }
  }

  /** Called when the next command must wait, because the login is above its rate. */
  void slowDown(long nanos) {}

  /** Takes the result of a login, and returns the refusal, if any. */
  final Optional<BlipException> admit(Login login, Optional<Principal> checked) {
    if (checked.isEmpty()) {
      return Optional.of(
          new BlipException.Unauthenticated(
              "the API key is not valid, or the user name or password is wrong"));
    }
    Principal held = access.principal();
    Principal next = checked.get();
    // What the connection has opened must not outlast the token under another login.
    if (held.isJwt()
        && !(next.name().equals(held.name()) && next.permissions().keeps(held.permissions()))) {
      return Optional.of(
          new BlipException.Conflict(
              "only a token with the same issuer and subject, and at least the same permissions,"
                  + " renews this login; use a new connection"));
    }
    try {
      actAs(next, login.clientId());
      return Optional.empty();
    } catch (BlipException e) {
      return Optional.of(e);
    }
  }

  /** Returns the client ID on which the permissions of its login depend; empty if there is none. */
  final String loginClientId() {
    return loginClientId;
  }

  /** Takes the permissions after a change of rules that leaves the client all that it had. */
  void reviewed(Permissions now) {
    Principal held = access.principal();
    // A browser token has only its own topics, whatever its issuer gains.
    if (!held.holdsToken() && !held.permissions().keeps(now)) {
      become(held.with(now));
      permissionsGrown();
    }
  }

  /** Called when {@link #access} permits more than before. May be overridden. */
  protected void permissionsGrown() {}

  private void become(Principal principal) {
    boolean metered = principal.permissions().policy().limitsRate();
    access = new Access(principal, services.stats(), metered ? this::spend : null);
    client.introduced(protocol, principal, client.client());
  }

  /**
   * Notes that the client has sent a valid command. If it {@linkplain #isAuthorized is authorized},
   * this ends the hello timeout and logs the connect. May be called again.
   *
   * @param name what the client calls itself; empty if the protocol has no such name
   */
  public final void introduced(String name) {
    client.introduced(protocol, access.principal(), name);
    enterWithoutLogin();
    if (isAuthorized() && HandshakeTimeout.met(context)) {
      services.stats().log().connected(client);
    }
    if (isAuthorized() && isAccepted() && !ended) {
      client.arrived(services.connections().presence());
    }
  }

  /** Returns false while the protocol may still refuse a client that has logged in. */
  protected boolean isAccepted() {
    return true;
  }

  // ---- the channel

  @Override
  public final void handlerAdded(ChannelHandlerContext ctx) {
    context = ctx;
    client = ClientConnection.of(ctx.channel());
    executor = ChannelExecutor.of(ctx.channel());
    mailbox = new Mailbox(executor, this::mailRead, ctx.pipeline()::fireExceptionCaught);
    published = new PublishedTopics(ctx.channel(), services, client);
    acquire();
    opened();
  }

  /** Creates the components that a subclass in this package adds. */
  void acquire() {}

  /** Releases the components that a subclass in this package adds. */
  void release() {}

  @Override
  public final void handlerRemoved(ChannelHandlerContext ctx) {
    end();
  }

  @Override
  public final void channelInactive(ChannelHandlerContext ctx) {
    end();
    ctx.fireChannelInactive();
  }

  final void end() {
    if (!ended) {
      ended = true;
      leave();
      try {
        // This comes first, so that it precedes the event of a connection that takes over.
        client.left(services.connections().presence());
        closed();
      } finally {
        release();
      }
    }
  }

  @Override
  public final void channelWritabilityChanged(ChannelHandlerContext ctx) {
    if (!ended && ctx.channel().isWritable()) {
      writable();
    }
  }

  /** Called when a part of the client's next message has arrived. May be overridden. */
  protected void arriving() {}

  @Override
  public final void userEventTriggered(ChannelHandlerContext ctx, Object event) {
    if (event == ShutdownEvent.BEGUN) {
      // This event is fired by another thread, so switch to the event loop.
      executor.execute(() -> {
        if (!ended) {
          goingDown();
        }
      });
    } else if (event == ArrivalEvent.PARTIAL) {
      arriving();
    } else {
      ctx.fireUserEventTriggered(event);
    }
  }

  @Override
  public final void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
    client.failing(cause);
    closeNow();
  }

  /** Closes the connection without waiting for the client to read. */
  public void closeNow() {
    var ignored = context.close();
  }
}

package io.blipmq.gateway.connection;

import io.blipmq.api.BlipException;
import io.blipmq.api.internal.Plural;
import io.blipmq.core.Broker;
import io.blipmq.gateway.connection.auth.Authenticator;
import io.blipmq.gateway.connection.auth.JwtLogins;
import io.blipmq.gateway.connection.auth.Login;
import io.blipmq.gateway.connection.auth.Principal;
import io.blipmq.gateway.connection.config.Limits;
import io.netty.channel.Channel;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The parts of a gateway that every protocol uses.
 *
 * @param startedBroker supplies the broker; throws on the metrics port until the broker has started
 * @param buffers the memory limit for connections' buffers
 * @param connections all connections of the gateway
 * @param serverName the name that the server reports to clients
 * @param goingDown true once the server has begun to shut down
 * @param usage the connections and rates of the logins that have limits
 */
public record GatewayServices(
    Supplier<Broker> startedBroker,
    Authenticator authenticator,
    Limits limits,
    GatewayStats stats,
    BufferMemory buffers,
    Connections connections,
    String serverName,
    AtomicBoolean goingDown,
    LoginUsage usage) {

  /** Creates the services of a new gateway. */
  // style: one parameter for each component
  public GatewayServices(
      Supplier<Broker> startedBroker,
      Authenticator authenticator,
      Limits limits,
      GatewayStats stats,
      BufferMemory buffers,
      Connections connections,
      String serverName,
      AtomicBoolean goingDown) {
    this(
        startedBroker,
        authenticator,
        limits,
        stats,
        buffers,
        connections,
        serverName,
        goingDown,
        new LoginUsage(System::nanoTime));
  }

  /** The error text for clients during a shutdown. */
  public static final String SHUTTING_DOWN = "the server is shutting down; connect again later";

  /** Throws {@link BlipException.ShuttingDown} if the server is shutting down. */
  public void refuseIfGoingDown() {
    if (goingDown.get()) {
      throw new BlipException.ShuttingDown(SHUTTING_DOWN);
    }
  }

  /**
   * Throws {@link BlipException.QueueFull} if a client already has the most subscriptions allowed.
   */
  public void refuseIfFull(int subscriptions) {
    int most = limits.maxSubscriptions();
    if (subscriptions >= most) {
      throw new BlipException.QueueFull(
          "a client may have at most "
              + Plural.plain(most, "subscription")
              + "; close one, use a second connection, or raise"
              + " server.max_subscriptions_per_connection");
    }
  }

  public Broker broker() {
    return startedBroker.get();
  }

  /** Returns whether a protocol's clients can be admitted: they can send a key, or need none. */
  public boolean admits(Protocol protocol) {
    return protocol.showsKeys() || !authenticator.required();
  }

  /**
   * Returns whether a new connection may {@linkplain ChannelExecutor#defer defer} its handshake.
   * Near a limit it may not, which slows accepting, so that the crowd waits in the kernel instead
   * of being refused.
   */
  public boolean hasRoomToWait() {
    return !connections.isNearlyFull() && !buffers.isShort();
  }

  public Audit audit() {
    return new Audit(startedBroker);
  }

  /** Returns the owner of an API key. An invalid key is counted, and gives an empty result. */
  public Optional<Principal> authenticate(String apiKey) {
    Optional<Principal> principal = authenticator.authenticate(apiKey);
    if (principal.isEmpty()) {
      stats.countAuthenticationFailure();
    }
    return principal;
  }

  /** Returns whether a credential is for {@link #verifyJwt}, and so is no key or password. */
  public boolean isJwt(@Nullable String credential) {
    return credential != null && authenticator.jwts().isFor(credential);
  }

  /** Like {@link JwtLogins#verify}, and counts a refusal. */
  public CompletableFuture<Principal> verifyJwt(String token) {
    CompletableFuture<Principal> verified = authenticator.jwts().verify(token);
    if (verified.state() != Future.State.SUCCESS) {
      var ignored =
          verified.whenComplete((principal, failure) -> {
            if (failure != null
                && verified.exceptionNow() instanceof BlipException.Unauthenticated) {
              stats.countRefusedJwt();
            }
          });
    }
    return verified;
  }

  /**
   * Returns the principal for a login: the owner of an API key or a JWT, a user, or an anonymous
   * client. The result is empty if the login is refused, or fails as {@link JwtLogins#verify} does.
   * It completes immediately, unless a password has to be hashed or a signing key fetched.
   */
  public CompletableFuture<Optional<Principal>> login(Login login) {
    String key = login.key();
    if (key != null && isJwt(key)) {
      return verifyJwt(key).thenApply(Optional::of);
    }
    Optional<Principal> found = key == null ? Optional.empty() : authenticator.authenticate(key);
    String user = login.userName();
    if (found.isEmpty() && user != null && authenticator.users().has(user)) {
      String password = Objects.requireNonNullElse(login.password(), "");
      var checked = authenticator.users().check(user, password, login.clientId());
      var ignored =
          checked.thenAccept(principal -> {
            if (principal.isEmpty()) {
              stats.countAuthenticationFailure();
            }
          });
      return checked;
    }
    if (found.isEmpty()
        && !authenticator.required()
        && (key == null || authenticator.ignoresUnknownLogins())) {
      found = Optional.of(authenticator.anonymous());
    } else if (found.isEmpty() && key != null) {
      stats.countAuthenticationFailure();
    }
    return CompletableFuture.completedFuture(found.map(one -> forClient(one, login.clientId())));
  }

  /** Applies the permissions that an access control list gives to this client ID, if any. */
  private Principal forClient(Principal one, String clientId) {
    return authenticator
        .users()
        .named(one.name(), clientId)
        .map(own -> one.with(own.permissions()))
        .orElse(one);
  }

  /** Returns the permission checks for a principal. */
  public Access access(Principal principal) {
    return new Access(principal, stats);
  }

  /**
   * Returns the permission checks for a client without a key; they deny everything if one is
   * required.
   */
  public Access anonymousAccess() {
    return access(authenticator.required() ? Principal.NOBODY : authenticator.anonymous());
  }

  /** Returns a copy with a listener's login settings. */
  public GatewayServices on(boolean anonymous, boolean ignoresUnknownLogins) {
    Authenticator own = anonymous ? authenticator.withOptionalKey() : authenticator;
    return with(ignoresUnknownLogins ? own.ignoringUnknownLogins() : own);
  }

  /**
   * Returns a copy for one connection, whose verified certificate has this name. It records the
   * principal at once, so that a change of its permissions finds the connection.
   */
  public GatewayServices certified(Channel channel, String name) {
    Authenticator own = authenticator.certified(name);
    ClientConnection.of(channel).introduced("", own.anonymous(), "");
    return with(own);
  }

  /** Returns a copy in which a client without an API key acts as the given principal. */
  public GatewayServices withoutKey(Principal principal) {
    return with(authenticator.withoutKey(principal));
  }

  private GatewayServices with(Authenticator other) {
    return new GatewayServices(
        startedBroker, other, limits, stats, buffers, connections, serverName, goingDown, usage);
  }
}

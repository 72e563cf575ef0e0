package io.blipmq.gateway.connection;

import io.blipmq.api.BlipException;
import io.blipmq.core.Broker;
import io.blipmq.gateway.connection.auth.Authenticator;
import io.blipmq.gateway.connection.auth.Login;
import io.blipmq.gateway.connection.auth.Principal;
import io.blipmq.gateway.connection.config.Limits;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;

/**
 * What every protocol needs of the gateway it belongs to.
 *
 * @param startedBroker the broker; throws where pages are served before there is one
 * @param buffers what connections may hold
 * @param connections all of the gateway
 * @param serverName what the server calls itself to clients
 * @param goingDown true once no more publishes and subscriptions are taken
 */
public record GatewayServices(
    Supplier<Broker> startedBroker,
    Authenticator authenticator,
    Limits limits,
    GatewayStats stats,
    BufferMemory buffers,
    Connections connections,
    String serverName,
    AtomicBoolean goingDown) {

  /** What a client learns of a server that is going down. */
  public static final String SHUTTING_DOWN = "the server is shutting down; connect again later";

  /**
   * Refuses what a server that is going down does not begin any more.
   *
   * @throws BlipException.ShuttingDown if it is
   */
  public void refuseIfGoingDown() {
    if (goingDown.get()) {
      throw new BlipException.ShuttingDown(SHUTTING_DOWN);
    }
  }

  /**
   * Refuses one more subscription to a client that has as many as it may.
   *
   * @throws BlipException.QueueFull if it has
   */
  public void refuseIfFull(int subscriptions) {
    int most = limits.maxSubscriptions();
    if (subscriptions >= most) {
      throw new BlipException.QueueFull(
          "a client may have at most "
              + most
              + " subscriptions; close one, or use a second connection");
    }
  }

  public Broker broker() {
    return startedBroker.get();
  }

  /** Whether clients of a protocol can come in: they can show a key, or need none. */
  public boolean admits(Protocol protocol) {
    return protocol.showsKeys() || !authenticator.required();
  }

  /** Where changes are noted. */
  public Audit audit() {
    return new Audit(startedBroker);
  }

  /** Who has that key; empty if nobody, which is counted. */
  public Optional<Principal> authenticate(String apiKey) {
    Optional<Principal> principal = authenticator.authenticate(apiKey);
    if (principal.isEmpty()) {
      stats.countAuthenticationFailure();
    }
    return principal;
  }

  /**
   * Who logs in: the owner of an API key, a user, or an anonymous client. Empty if the login is
   * refused. The result is complete at once, unless {@code Users.check} has to hash a password.
   */
  public CompletableFuture<Optional<Principal>> login(Login login) {
    String key = login.key();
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

  /** An access control list may give anonymous clients permissions by their ID. */
  private Principal forClient(Principal one, String clientId) {
    return authenticator
        .users()
        .named(one.name(), clientId)
        .map(own -> new Principal(one.name(), own.permissions(), one.changes(), one.payloads()))
        .orElse(one);
  }

  /** What somebody may do. */
  public Access access(Principal principal) {
    return new Access(principal, stats);
  }

  /** What who has shown no key may do: nothing where one is required. */
  public Access anonymousAccess() {
    return access(authenticator.required() ? Principal.NOBODY : authenticator.anonymous());
  }

  /** The same, with the settings of a listener. */
  public GatewayServices on(boolean anonymous, boolean ignoresUnknownLogins) {
    Authenticator own = anonymous ? authenticator.withOptionalKey() : authenticator;
    return with(ignoresUnknownLogins ? own.ignoringUnknownLogins() : own);
  }

  /** The same, where who comes without an API key is somebody who is known. */
  public GatewayServices withoutKey(Principal principal) {
    return with(authenticator.withoutKey(principal));
  }

  private GatewayServices with(Authenticator other) {
    return new GatewayServices(
        startedBroker, other, limits, stats, buffers, connections, serverName, goingDown);
  }
}

package io.blipmq.server.metrics;

import io.blipmq.api.BlipException;
import io.blipmq.api.spi.Logger;
import io.blipmq.gateway.connection.Access;
import io.blipmq.gateway.connection.GatewayStats;
import io.blipmq.gateway.connection.auth.Authenticator;
import io.blipmq.gateway.connection.auth.Principal;
import io.blipmq.gateway.http.ApiKey;
import io.blipmq.gateway.http.Exchange;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;

/** Decides whether a scrape gets the series that name topics, groups or clients. Any thread. */
public final class NameGuard {
  private static final Logger LOG = Logger.of(NameGuard.class);

  private final Authenticator keys;
  private final GatewayStats stats;
  private final AtomicBoolean told = new AtomicBoolean();

  public NameGuard(Authenticator keys, GatewayStats stats) {
    this.keys = keys;
    this.stats = stats;
  }

  /**
   * Returns false for a scrape without a key.
   *
   * @throws BlipException if its key is invalid or may not watch
   */
  boolean showsNames(Exchange scrape) {
    Optional<String> key = ApiKey.bearer(scrape.request().headers());
    if (key.isEmpty()) {
      if (!told.getAndSet(true)) {
        LOG.warn(
            "event=metrics_hidden peer={} reason=\"a scrape without a key gets no series of topics,"
                + " groups or connectors; give it one from: blipmq keys add prometheus --watch\"",
            scrape.connection().address());
      }
      return false;
    }
    Optional<Principal> owner =
        keys.jwts().isFor(key.get())
            ? Optional.of(ApiKey.now(keys.jwts().verify(key.get())))
            : keys.authenticate(key.get());
    if (owner.isEmpty()) {
      stats.countAuthenticationFailure();
      throw new BlipException.Unauthenticated("invalid API key");
    }
    keys.bans().check(owner.get());
    new Access(owner.get(), stats).watch();
    return true;
  }
}

package io.blipmq.gateway.connection;

import io.blipmq.core.Broker;
import io.blipmq.core.runtime.Timeout;
import io.blipmq.gateway.connection.auth.Principal;
import io.netty.channel.Channel;
import io.netty.util.AttributeKey;
import java.time.Duration;

/**
 * Ends a connection when its browser token or JWT expires. A client may renew its token, and a
 * proxy may send many clients' requests over one connection, so only the latest principal counts.
 * Used on the connection's event loop.
 */
public final class TokenExpiry extends Timeout {
  private static final AttributeKey<TokenExpiry> KEY = AttributeKey.valueOf(TokenExpiry.class, "");

  /** A provider may choose any expiry, so a long time passes in steps. */
  private static final long MAX_DELAY_MILLIS = Duration.ofDays(7).toMillis();

  private final Channel channel;
  private final Broker broker;

  private TokenExpiry(Channel channel, Broker broker) {
    this.channel = channel;
    this.broker = broker;
  }

  /** Registers the connection and starts or moves its timer, if its principal expires. */
  public static void watch(Channel channel, GatewayServices services) {
    Principal principal = ClientConnection.of(channel).principal();
    if (!principal.expires()) {
      return;
    }
    if (principal.holdsToken()) {
      services.connections().shownToken(channel);
    }
    if (channel.attr(KEY).get() == null) {
      var created = new TokenExpiry(channel, services.broker());
      channel.attr(KEY).set(created);
      channel.closeFuture().addListener(closed -> created.broker.cancel(created));
    }
    channel.attr(KEY).get().schedule();
  }

  private long remainingMillis() {
    return ClientConnection.of(channel).principal().expiresMillis() - broker.clock().millis();
  }

  private void schedule() {
    broker.cancel(this);
    if (channel.isOpen()) {
      broker.schedule(this, Duration.ofMillis(Math.clamp(remainingMillis(), 1, MAX_DELAY_MILLIS)));
    }
  }

  @Override
  protected void fire() {
    ChannelExecutor.of(channel).execute(this::check);
  }

  private void check() {
    ClientConnection client = ClientConnection.of(channel);
    if (!client.principal().expires()) {
      return;
    }
    Connection connection = channel.pipeline().get(Connection.class);
    if (remainingMillis() > 0) {
      schedule();
    } else if (client.principal().isJwt() && connection != null) {
      connection.jwtExpired();
    } else {
      client.endLogin(Cause.TOKEN_EXPIRED, "");
    }
  }
}

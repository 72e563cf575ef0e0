package io.blipmq.gateway.connection.token;

import io.blipmq.core.Broker;
import io.blipmq.core.runtime.Timeout;
import io.blipmq.gateway.connection.Cause;
import io.blipmq.gateway.connection.ChannelExecutor;
import io.blipmq.gateway.connection.ClientConnection;
import io.blipmq.gateway.connection.GatewayServices;
import io.netty.channel.Channel;
import io.netty.util.AttributeKey;
import java.time.Duration;

/**
 * Closes a connection when its token expires. A proxy may send many clients' requests over one
 * connection, so only the latest principal counts. Used on the connection's event loop.
 */
public final class TokenExpiry extends Timeout {
  private static final AttributeKey<TokenExpiry> KEY = AttributeKey.valueOf(TokenExpiry.class, "");

  private final Channel channel;
  private final Broker broker;

  private TokenExpiry(Channel channel, Broker broker) {
    this.channel = channel;
    this.broker = broker;
  }

  /** Registers the connection and starts or moves its timer, if its principal holds a token. */
  public static void watch(Channel channel, GatewayServices services) {
    if (!ClientConnection.of(channel).principal().holdsToken()) {
      return;
    }
    services.connections().shownToken(channel);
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
      broker.schedule(this, Duration.ofMillis(Math.max(1, remainingMillis())));
    }
  }

  @Override
  protected void fire() {
    ChannelExecutor.of(channel).execute(this::check);
  }

  private void check() {
    ClientConnection connection = ClientConnection.of(channel);
    if (!connection.principal().holdsToken()) {
      return;
    }
    if (remainingMillis() > 0) {
      schedule();
    } else {
      connection.endLogin(Cause.TOKEN_EXPIRED, "");
    }
  }
}

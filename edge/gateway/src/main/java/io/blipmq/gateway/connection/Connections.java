package io.blipmq.gateway.connection;

import io.blipmq.gateway.connection.auth.Principal;
import io.netty.channel.Channel;
import io.netty.channel.group.ChannelGroup;
import io.netty.channel.group.DefaultChannelGroup;
import io.netty.util.concurrent.GlobalEventExecutor;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/** The connections of all listeners, the oldest first. Any thread. */
public final class Connections {
  private final Set<Channel> open = new LinkedHashSet<>();
  private final int most;
  private final boolean oldestGoes;
  private final GatewayStats stats;
  private long last;

  /** At most so many; one more is refused, or takes the place of the oldest. */
  public Connections(int most, boolean oldestGoes, GatewayStats stats) {
    this.most = most;
    this.oldestGoes = oldestGoes;
    this.stats = stats;
  }

  /** Whether there is room for one more; it is counted until it is closed. */
  public boolean admit(Channel channel) {
    ClientConnection connection = ClientConnection.of(channel);
    connection.reportTo(stats.incidents());
    if (!add(channel)) {
      connection.closing(Cause.TOO_MANY_CONNECTIONS, "the limit is " + most);
      stats.countRefused();
      return false;
    }
    stats.countAccepted();
    channel
        .closeFuture()
        .addListener(closed -> {
          remove(channel);
          stats.countEnded();
        });
    return true;
  }

  private synchronized boolean add(Channel channel) {
    if (open.size() >= most) {
      if (!oldestGoes) {
        return false;
      }
      Channel oldest = open.iterator().next();
      open.remove(oldest);
      ClientConnection.of(oldest).close(Cause.TOO_MANY_CONNECTIONS, "the limit is " + most);
    }
    ClientConnection.of(channel).admitted(++last);
    return open.add(channel);
  }

  private synchronized void remove(Channel channel) {
    open.remove(channel);
  }

  private synchronized List<Channel> channels() {
    return List.copyOf(open);
  }

  /** What is known of each, the oldest first. */
  public List<ClientConnection> all() {
    return channels().stream().map(ClientConnection::of).toList();
  }

  /** Tells every one that the server is going down. */
  public void goingDown() {
    channels().forEach(c -> c.pipeline().fireUserEventTriggered(ShutdownEvent.BEGUN));
  }

  /**
   * Closes those of somebody whose API key is not valid any more. Each is looked at by its own
   * event loop: there, who shows a key is known by its name in the same task, so that nobody slips
   * through.
   */
  public void closeAll(Principal principal) {
    for (Channel channel : channels()) {
      ChannelExecutor.of(channel)
          .execute(() -> {
            ClientConnection connection = ClientConnection.of(channel);
            if (connection.principal().name().equals(principal.name())) {
              connection.close(Cause.KEY_REVOKED, "");
            }
          });
    }
  }

  /** Closes every one at once: what has not been written never is, not even a farewell. */
  public void abort(Duration limit) {
    ChannelGroup last = group();
    for (Channel channel : last) {
      ChannelExecutor.of(channel).execute(() -> channel.unsafe().close(channel.voidPromise()));
    }
    last.newCloseFuture().awaitUninterruptibly(limit.toMillis());
  }

  public void close(Duration limit) {
    group().close().awaitUninterruptibly(limit.toMillis());
  }

  private ChannelGroup group() {
    ChannelGroup all = new DefaultChannelGroup(GlobalEventExecutor.INSTANCE);
    all.addAll(channels());
    all.forEach(channel -> ClientConnection.of(channel).closing(Cause.SHUTDOWN, ""));
    return all;
  }
}

package io.blipmq.gateway.connection;

import static java.util.stream.Collectors.groupingBy;

import io.blipmq.gateway.connection.auth.CertificatePath;
import io.blipmq.gateway.connection.auth.LoginReview;
import io.blipmq.gateway.connection.auth.Permissions;
import io.blipmq.gateway.connection.auth.Principal;
import io.netty.channel.Channel;
import io.netty.channel.group.ChannelGroup;
import io.netty.channel.group.DefaultChannelGroup;
import io.netty.util.concurrent.GlobalEventExecutor;
import io.netty.util.concurrent.ImmediateEventExecutor;
import io.netty.util.concurrent.Promise;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.SequencedSet;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The connections of all listeners, the oldest first. Any thread. */
public final class Connections {
  /** Room for the connections that listeners accept in several turns. */
  private static final int SPARE_PLACES = 512;

  private final Set<Channel> open = new LinkedHashSet<>();
  private final SequencedSet<Channel> withToken = new LinkedHashSet<>();
  private final Pacing pacing = new Pacing();
  private final Claims claims = new Claims();
  private final Presence presence = new Presence(this::all);
  private final BridgeNames bridgeNames = new BridgeNames(System::nanoTime);
  private final int most;
  private final boolean evictsOldest;
  private final GatewayStats stats;
  private volatile CertificatePath.Trust trust = CertificatePath.Trust.NONE;
  private volatile Consumer<LoginReview> reviewed = review -> {};
  private long last;

  /**
   * At the limit, a new connection replaces the oldest if {@code evictsOldest}. Otherwise it
   * replaces one with a browser token, or is refused.
   */
  public Connections(int most, boolean evictsOldest, GatewayStats stats) {
    this.most = most;
    this.evictsOldest = evictsOldest;
    this.stats = stats;
  }

  public Claims claims() {
    return claims;
  }

  public BridgeNames bridgeNames() {
    return bridgeNames;
  }

  public Presence presence() {
    return presence;
  }

  Pacing pacing() {
    return pacing;
  }

  /** Returns whether there is room for the connection. If so, counts it until it is closed. */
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
          if (connection.awaitsTurn()) {
            stats.loginStorm().countHandshake();
          }
        });
    return true;
  }

  synchronized boolean isNearlyFull() {
    return most - open.size() < SPARE_PLACES;
  }

  private synchronized boolean add(Channel channel) {
    if (open.size() >= most) {
      Channel replaced = evictsOldest ? open.iterator().next() : newestWithToken();
      if (replaced == null) {
        return false;
      }
      remove(replaced);
      ClientConnection.of(replaced).close(Cause.TOO_MANY_CONNECTIONS, "the limit is " + most);
    }
    ClientConnection.of(channel).admitted(++last);
    return open.add(channel);
  }

  /** Notes that a connection has shown a browser token, so that it gives way at the limit. */
  public synchronized void shownToken(Channel channel) {
    if (open.contains(channel)) {
      withToken.add(channel);
    }
  }

  /** The newest goes first, so that a crowd at the limit does not disturb the established pages. */
  private @Nullable Channel newestWithToken() {
    while (!withToken.isEmpty()) {
      Channel newest = withToken.removeLast();
      // A proxy's connection may have carried a request with a key since.
      if (ClientConnection.of(newest).principal().holdsToken()) {
        return newest;
      }
    }
    return null;
  }

  private synchronized void remove(Channel channel) {
    open.remove(channel);
    withToken.remove(channel);
  }

  synchronized List<Channel> channels() {
    return List.copyOf(open);
  }

  /** Returns all connections, oldest first. */
  public List<ClientConnection> all() {
    return channels().stream().map(ClientConnection::of).toList();
  }

  /** Notifies every connection that the server is shutting down. */
  public void goingDown() {
    channels().forEach(c -> c.pipeline().fireUserEventTriggered(ShutdownEvent.BEGUN));
  }

  /**
   * Applies a change of keys, users or rules. A connection whose credential has ended, or that
   * loses a permission, {@linkplain ClientConnection#endLogin ends}. Any other stays, and gets its
   * new permissions.
   *
   * <p>Each event loop checks all its connections in one task. A login verifies a key and records
   * its principal in another task of that loop, so no concurrent login is missed.
   */
  public void review(LoginReview review) {
    for (List<Channel> ofLoop :
        channels().stream().collect(groupingBy(Channel::eventLoop)).values()) {
      ChannelExecutor.of(ofLoop.getFirst())
          .submit(() -> ofLoop.forEach(channel -> review(review, channel)));
    }
    reviewed.accept(review);
  }

  /** Sets the listener that applies each review to what closed connections have left behind. */
  public void whenReviewed(Consumer<LoginReview> listener) {
    reviewed = listener;
  }

  /** Sets the listeners' authorities and revocation lists, before a protocol is opened. */
  public void trust(CertificatePath.Trust listeners) {
    trust = listeners;
  }

  /** Returns the listeners' authorities and revocation lists. */
  public CertificatePath.Trust trust() {
    return trust;
  }

  private static void review(LoginReview review, Channel channel) {
    if (!channel.eventLoop().inEventLoop()) {
      // The connection has moved to another loop.
      ChannelExecutor.of(channel).execute(() -> review(review, channel));
      return;
    }
    ClientConnection connection = ClientConnection.of(channel);
    // Over HTTP, each request logs in anew, so it needs no new permissions.
    StreamConnection stream = channel.pipeline().get(StreamConnection.class);
    Principal held = stream == null ? connection.principal() : stream.access().principal();
    Optional<Permissions> now =
        review.permissions(held, stream == null ? "" : stream.loginClientId());
    if (now.isEmpty()) {
      connection.endLogin(review.isBan() ? Cause.BANNED : Cause.KEY_REVOKED, "");
    } else if (!now.get().keeps(held.permissions())) {
      connection.endLogin(Cause.KEY_REVOKED, "it has lost a permission");
    } else if (stream != null && !stream.isClosing()) {
      stream.reviewed(now.get());
    }
  }

  /** Closes all connections immediately, discarding their unsent output. */
  public void abort(Duration limit) {
    ChannelGroup last = group();
    for (Channel channel : last) {
      ChannelExecutor.of(channel).execute(() -> channel.unsafe().close(channel.voidPromise()));
    }
    last.newCloseFuture().awaitUninterruptibly(limit.toMillis());
  }

  /** Lets the connections write their last answers and closes them, each step within the limit. */
  public void close(Duration limit) {
    var finished =
        channels().stream().map(Connections::finish).toArray(CompletableFuture<?>[]::new);
    Promise<Boolean> all = ImmediateEventExecutor.INSTANCE.newPromise();
    var ignored = CompletableFuture.allOf(finished).thenRun(() -> all.setSuccess(true));
    all.awaitUninterruptibly(limit.toMillis());
    group().close().awaitUninterruptibly(limit.toMillis());
  }

  private static CompletableFuture<Void> finish(Channel channel) {
    var done = new CompletableFuture<Void>();
    ChannelExecutor.of(channel)
        .execute(() -> {
          Connection connection = channel.pipeline().get(Connection.class);
          if (connection == null) {
            done.complete(null);
          } else {
            connection.finish(() -> done.complete(null));
          }
        });
    return done;
  }

  private ChannelGroup group() {
    ChannelGroup all = new DefaultChannelGroup(GlobalEventExecutor.INSTANCE);
    all.addAll(channels());
    all.forEach(channel -> ClientConnection.of(channel).closing(Cause.SHUTDOWN, ""));
    return all;
  }
}

package io.blipmq.gateway.redis;

import io.blipmq.gateway.connection.ChannelExecutor;
import io.blipmq.gateway.connection.GatewayServices;
import io.blipmq.gateway.connection.LingeringClose;
import io.blipmq.gateway.connection.Protocol;
import io.blipmq.gateway.connection.ProtocolViolation;
import io.blipmq.gateway.redis.Sentinel.Address;
import io.blipmq.gateway.redis.channel.Subscriber;
import io.blipmq.gateway.redis.command.Glob;
import io.blipmq.gateway.redis.resp.Arguments;
import io.blipmq.gateway.redis.resp.RedisError;
import io.blipmq.gateway.redis.resp.RequestDecoder;
import io.blipmq.gateway.redis.resp.RespWriter;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPromise;
import java.util.LinkedHashSet;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Announces a new leader to a follower's client that listens to Sentinel's channels. That is how
 * clients leave a leader that hangs without closing its connections. On the connection's event
 * loop.
 *
 * <p>The announcement cannot come from the leader, which serves relayed connections, because the
 * leader is the node that has failed. So this handler reads along with the first requests of each
 * connection, and leaves the pipeline at the first one that a Sentinel would not get.
 */
public final class FailoverAnnouncer extends ChannelDuplexHandler {
  private static final Set<String> GREETINGS =
      Set.of("auth", "client", "ping", "info", "role", "command");
  private static final int MAX_REQUEST_BYTES = 16 << 10;
  private static final long INTERVAL_MILLIS = 100;

  /** The most check intervals for which closing waits for an election. */
  private static final int ELECTION_CHECKS = 100;

  /** Only Lettuce listens to this channel, and it reacts regardless of the master's name. */
  private static final String FAILOVER_END = "failover-end";

  /** A subscription to a channel or a pattern. */
  private record Interest(String name, boolean pattern) {
    boolean matches(String channel) {
      return pattern ? Glob.matches(name, channel) : name.equals(channel);
    }
  }

  private final Sentinel sentinel;
  private final ChannelHandler next;
  private final RequestDecoder decoder = new RequestDecoder(MAX_REQUEST_BYTES, MAX_REQUEST_BYTES);
  private final Set<Interest> interests = new LinkedHashSet<>();
  private final ReplyBoundaries replies = new ReplyBoundaries();
  private String masterName;
  private boolean resp3;
  private boolean watching;
  private int checksLeft = ELECTION_CHECKS;
  private @Nullable ChannelPromise postponed;
  private @Nullable String leader;

  private FailoverAnnouncer(Sentinel sentinel, ChannelHandler next) {
    this.sentinel = sentinel;
    this.next = next;
    this.masterName = sentinel.masterName();
  }

  /** Returns a follower's Redis protocol with announcements, and any other protocol unchanged. */
  public static Protocol around(Protocol protocol, Sentinel sentinel) {
    return protocol.name().equals("redis") ? new Announcing(protocol, sentinel) : protocol;
  }

  private record Announcing(Protocol protocol, Sentinel sentinel) implements Protocol {
    @Override
    public String name() {
      return protocol.name();
    }

    @Override
    public Match match(ByteBuf first) {
      return protocol.match(first);
    }

    @Override
    public ChannelHandler handler(GatewayServices services) {
      return new FailoverAnnouncer(sentinel, protocol.handler(services));
    }
  }

  @Override
  public void handlerAdded(ChannelHandlerContext ctx) {
    ctx.pipeline().addAfter(ctx.name(), null, next);
  }

  @Override
  public void channelRead(ChannelHandlerContext ctx, Object read) {
    if (!follow(((ByteBuf) read).duplicate())) {
      ctx.pipeline().remove(this);
    } else if (!watching && !interests.isEmpty()) {
      watching = true;
      watch(ctx);
    }
    ctx.fireChannelRead(read);
  }

  /** Inspects requests; returns false at the first one that is not meant for a Sentinel. */
  private boolean follow(ByteBuf in) {
    try {
      while (in.isReadable()) {
        Arguments args = decoder.next(in);
        if (args != null && !follow(args)) {
          return false;
        }
      }
      return true;
    } catch (RedisError | ProtocolViolation e) {
      // The handler that serves the client reports the error.
      return false;
    }
  }

  private boolean follow(Arguments args) {
    String command = args.word(0);
    switch (command) {
      case "hello" -> resp3 = args.size() > 1 ? args.is(1, "3") : resp3;
      case "sentinel" -> masterName = args.size() == 3 ? args.text(2) : masterName;
      case "subscribe", "psubscribe" -> {
        for (int i = 1; i < args.size(); i++) {
          // Older versions of Lettuce listen to every channel.
          if (!Subscriber.isSentinelChannel(args.latin1(i)) && !args.is(i, "*")) {
            return false;
          }
          interests.add(new Interest(args.latin1(i), command.equals("psubscribe")));
        }
      }
      default -> {
        return GREETINGS.contains(command);
      }
    }
    return true;
  }

  private void watch(ChannelHandlerContext ctx) {
    if (!watching || !ctx.channel().isActive() || ctx.isRemoved()) {
      closeIfPostponed(ctx);
      return;
    }
    if (announce(ctx) || (postponed != null && --checksLeft <= 0)) {
      closeIfPostponed(ctx);
    }
    var ignored =
        ChannelExecutor.of(ctx.channel())
            .schedule(() -> watch(ctx), INTERVAL_MILLIS, TimeUnit.MILLISECONDS);
  }

  private void closeIfPostponed(ChannelHandlerContext ctx) {
    ChannelPromise promise = postponed;
    postponed = null;
    if (promise != null) {
      watching = false;
      var ignored = ctx.close(promise);
    }
  }

  @Override
  public void write(ChannelHandlerContext ctx, Object bytes, ChannelPromise promise) {
    replies.follow(((ByteBuf) bytes).duplicate());
    var ignored = ctx.write(bytes, promise);
  }

  /**
   * A relayed connection ends with its leader. If this node ends it, the announcement goes first.
   *
   * <p>If the leader has ended it, clients have lost their data connections too. Most then ask for
   * the new leader themselves, and ioredis stops for good if an announcement interrupts that. Only
   * Lettuce keeps waiting for one, so its connection stays open until the election is over.
   */
  @Override
  public void close(ChannelHandlerContext ctx, ChannelPromise promise) {
    boolean open = watching && ctx.channel().isActive() && postponed == null;
    boolean byLeader =
        !(next instanceof RedisConnection) && ctx.pipeline().get(LingeringClose.class) != null;
    boolean waits = interests.stream().anyMatch(interest -> interest.matches(FAILOVER_END));
    if (open && !byLeader) {
      announce(ctx);
    } else if (open && waits) {
      postponed = promise;
      return;
    }
    watching = false;
    var ignored = ctx.close(promise);
  }

  /** Returns whether the leader has changed, and the client has been told. */
  private boolean announce(ChannelHandlerContext ctx) {
    if (!replies.isAtBoundary() || !ctx.channel().isWritable()) {
      return false;
    }
    String before = leader;
    Optional<String> now = sentinel.leader().get();
    leader = now.orElse(before);
    if (before == null || now.isEmpty() || now.get().equals(before)) {
      return false;
    }
    Address from = Address.parse(before);
    Address to = Address.parse(now.get());
    ByteBuf bytes = ctx.alloc().buffer();
    RespWriter out = new RespWriter(() -> bytes);
    out.useResp3(resp3);
    // node-redis listens for the first event, and most other clients for the second.
    publish(out, "+odown", String.join(" ", "master", masterName, from.host(), from.port()));
    publish(
        out,
        "+switch-master",
        String.join(" ", masterName, from.host(), from.port(), to.host(), to.port()));
    publish(out, FAILOVER_END, "master " + masterName);
    var ignored = ctx.writeAndFlush(bytes);
    return true;
  }

  private void publish(RespWriter out, String channel, String text) {
    for (Interest interest : interests) {
      if (interest.pattern() && interest.matches(channel)) {
        out.push(4).bulk("pmessage").latin1(interest.name()).bulk(channel).bulk(text);
      } else if (interest.matches(channel)) {
        out.push(3).bulk("message").bulk(channel).bulk(text);
      }
    }
  }
}

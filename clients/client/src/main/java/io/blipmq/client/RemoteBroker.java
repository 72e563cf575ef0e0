package io.blipmq.client;

import io.blipmq.api.Admin;
import io.blipmq.api.BlipException;
import io.blipmq.api.BlipMQ;
import io.blipmq.api.BrokerStats;
import io.blipmq.api.ConnectOptions;
import io.blipmq.api.Consumer;
import io.blipmq.api.PublishOptions;
import io.blipmq.api.Schedules;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.Topic;
import io.blipmq.api.TopicName;
import io.blipmq.api.Topics;
import io.blipmq.api.internal.BridgeClient;
import io.blipmq.api.internal.BrokerThread;
import io.blipmq.api.internal.ConnectionClaims;
import io.blipmq.api.internal.MistakeLog;
import io.blipmq.api.internal.WildcardHint;
import io.blipmq.api.internal.listener.StandardBroker;
import io.blipmq.wire.ClientFrame;
import io.blipmq.wire.ServerFrame;
import io.blipmq.wire.StatsReply;
import io.blipmq.wire.Tags;
import io.blipmq.wire.TokenCall;
import io.netty.channel.EventLoop;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.nio.NioEventLoopGroup;
import io.netty.util.concurrent.FastThreadLocalThread;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * A remote broker, reached over one socket. Thread-safe. It owns the client's event loop thread,
 * which starts with {@link #connect} and ends with {@link #close}.
 */
final class RemoteBroker
    implements StandardBroker, ConnectionClaims, BridgeClient<SubscribeOptions, Consumer> {
  /** How much longer than the session's own limit {@code close()} waits for the event loop. */
  private static final long CLOSING_SLACK_MILLIS = 2_000;

  private final EventLoop loop;
  private final ClientSession clientSession;
  private final ClientConfig config;
  private final RemoteAdmin admin;
  private final MistakeLog mistakes = new MistakeLog();
  private volatile @Nullable Thread thread;

  /**
   * Has the broker end this client's earlier connection, so that its late bytes reorder nothing.
   */
  private volatile ClientFrame claim = ClientHandshake.claim(UUID.randomUUID().toString(), true);

  private RemoteBroker(ConnectOptions options, ClientConfig config, Optional<ClientTls> tls) {
    this.config = config;
    loop = newLoop(this::thread, this::loopFailed);
    clientSession = new ClientSession(loop, options, config, tls, new SecureRandom(), () -> claim);
    admin = new RemoteAdmin(clientSession);
  }

  /** Connects, and waits until the broker has welcomed this client. */
  static BlipMQ connect(ConnectOptions options, ClientConfig config) {
    return connect(options, config, ClientTls.of(options), new CompletableFuture<>());
  }

  /** Connects, and waits until the broker has welcomed this client or {@code enough} completes. */
  static BlipMQ connect(
      ConnectOptions options,
      ClientConfig config,
      Optional<ClientTls> tls,
      CompletableFuture<Void> enough) {
    Address.parse(options.address());
    RemoteBroker broker = new RemoteBroker(options, config, tls);
    boolean connected = false;
    try {
      broker.clientSession.await(CompletableFuture.anyOf(broker.clientSession.start(), enough));
      connected = true;
      return broker;
    } finally {
      if (!connected) {
        broker.close();
      }
    }
  }

  /**
   * Also works on Netty 4.1, which Spring Boot 3 selects. A group is only the second choice,
   * because its end starts a thread that keeps the program alive for another second.
   */
  @SuppressWarnings("deprecation") // Netty 4.1 has no other way
  private static EventLoop newLoop(
      ThreadFactory threads, java.util.function.Consumer<Throwable> failed) {
    try {
      return ClientLoop.create(threads, failed);
    } catch (NoClassDefFoundError olderNetty) {
      // Only the interface declares next() alike in both versions.
      EventLoopGroup group = new NioEventLoopGroup(1, threads);
      return group.next();
    }
  }

  private void loopFailed(Throwable cause) {
    clientSession.broken(cause);
  }

  /** Called by the event loop when it gets its first task. */
  private Thread thread(Runnable task) {
    Runnable body =
        () -> {
          task.run();
          if (clientSession.ended == null) {
            loopFailed(new IllegalStateException("the event loop has ended; see Netty's log"));
          }
        };
    Thread made = new LoopThread(body);
    made.setDaemon(true);
    thread = made;
    return made;
  }

  // style: Netty needs this class, and the end of the thread ends the session
  private static final class LoopThread extends FastThreadLocalThread implements BrokerThread {
    LoopThread(Runnable body) {
      super(body, "blipmq-client-event-loop");
    }
  }

  @Override
  public Topic topic(String name, PublishOptions options) {
    return new RemoteTopic(clientSession, TopicName.check(name), options, mistakes);
  }

  @Override
  public Consumer subscribe(String topicOrPattern, SubscribeOptions options) {
    mistakes.checkWildcards(TopicName.checkPattern(topicOrPattern), WildcardHint.TOPIC);
    return RemoteConsumer.open(topicOrPattern, options, clientSession);
  }

  @Override
  public Consumer follow(List<String> patterns, SubscribeOptions options) {
    return RemoteConsumer.open(String.join(SEPARATOR, patterns), options, clientSession);
  }

  @Override
  public void beforeResubscribing(Runnable task) {
    clientSession.execute(
        () -> clientSession.subscriptions().prepareWith(task, clientSession::execute));
  }

  @Override
  public boolean announce(String name, String instance, boolean again) {
    Tags tags = Tags.NONE.with("name", name).with("instance", instance);
    return Boolean.parseBoolean(
        call(ANNOUNCE, again ? tags.with("again", "true") : tags, "shared"));
  }

  @Override
  public String brokerId() {
    return call(BROKER_ID, Tags.NONE, "id");
  }

  /** Returns one tag of the answer. */
  private String call(String operation, Tags arguments, String tag) {
    return clientSession.call(operation, arguments).getFirst().require(tag);
  }

  @Override
  public void claim(String token) {
    claim = ClientHandshake.claim(token, false);
    clientSession.ask(claim);
  }

  @Override
  public Topics topics() {
    return admin;
  }

  @Override
  public Admin admin() {
    return admin;
  }

  @Override
  public Schedules schedules() {
    return admin.schedules();
  }

  @Override
  public String browserToken(Duration ttl, String... topics) {
    return clientSession
        .call(TokenCall.OPERATION, new TokenCall(ttl, List.of(topics)).tags())
        .getFirst()
        .require(TokenCall.TOKEN);
  }

  @Override
  public BrokerStats stats() {
    var question = new ClientFrame.Stats(ClientFrame.Stats.What.BROKER, "");
    for (ServerFrame frame : clientSession.ask(question)) {
      if (frame instanceof StatsReply reply) {
        return reply.broker();
      }
    }
    throw new BlipException.Disconnected("the broker sent an unexpected response to STATS");
  }

  @Override
  public void close() {
    clientSession.listeners.finishBacklogs();
    CompletableFuture<Void> closed = clientSession.close();
    if (loop.inEventLoop()) {
      var ignored = closed.whenComplete((done, failure) -> stopLoop());
      return;
    }
    long limitMillis = config.closing().toMillis() + CLOSING_SLACK_MILLIS;
    awaitUninterruptibly(limitMillis, nanos -> closed.get(nanos, TimeUnit.NANOSECONDS));
    stopLoop();
    Thread started = thread;
    if (started != null) {
      awaitUninterruptibly(
          2 * CLOSING_SLACK_MILLIS, nanos -> started.join(Duration.ofNanos(nanos)));
    }
  }

  private void stopLoop() {
    // A stopped loop runs no timers, so nothing else would fail the publishes that still wait.
    clientSession.abort();
    var ignored = loop.shutdownGracefully(0, CLOSING_SLACK_MILLIS, TimeUnit.MILLISECONDS);
  }

  private interface TimedWait {
    void await(long nanos) throws InterruptedException, ExecutionException, TimeoutException;
  }

  /** Waits despite interrupts: a cancelled task closes its client, and must lose nothing. */
  private static void awaitUninterruptibly(long limitMillis, TimedWait wait) {
    long deadlineNanos = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(limitMillis);
    boolean interrupted = false;
    while (true) {
      try {
        wait.await(deadlineNanos - System.nanoTime());
        break;
      } catch (InterruptedException e) {
        interrupted = true;
      } catch (ExecutionException | TimeoutException e) {
        break;
      }
    }
    if (interrupted) {
      Thread.currentThread().interrupt();
    }
  }
}

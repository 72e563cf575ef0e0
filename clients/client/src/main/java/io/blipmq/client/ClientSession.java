package io.blipmq.client;

import io.blipmq.api.BlipException;
import io.blipmq.api.ConnectOptions;
import io.blipmq.api.Delivery;
import io.blipmq.api.ErrorSubcode;
import io.blipmq.api.Units;
import io.blipmq.api.internal.Listeners;
import io.blipmq.api.internal.RefusedWaits;
import io.blipmq.api.internal.Supervisor;
import io.blipmq.api.internal.UncaughtExceptions;
import io.blipmq.api.spi.Logger;
import io.blipmq.wire.ClientFrame;
import io.blipmq.wire.ServerFrame;
import io.blipmq.wire.Tags;
import io.netty.channel.Channel;
import io.netty.channel.EventLoop;
import java.net.SocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

// style: one state machine, from the first dial to the close
/**
 * Keeps one {@link Connection} to the broker, replaces it when it is lost, and restores
 * subscriptions, publishes and requests on the new one.
 *
 * <pre>
 *   start ──▶ dialing ──▶ handshake ──▶ up ──▶ (lost) ──▶ wait ──▶ dialing …
 *                │            │          │                  │
 *                └── wait ◀───┘          └──── close ─────▶ ended ◀── limit over, key refused
 * </pre>
 *
 * <p><b>Threads.</b> All state belongs to the event loop; the methods that any thread may call say
 * so, and only hand a task over. {@code ended} is the one field that other threads read: it is
 * written once, on the event loop, before any pending call fails with it. So a caller that sees a
 * failure also sees the end, and a caller that checks too early is failed by its own task.
 *
 * <p><b>Restoring.</b> On a new connection the session first subscribes again, then resends
 * unconfirmed publishes, then sends waiting requests. It does not wait for responses in between.
 */
final class ClientSession implements ConnectionListener {
  private static final Logger LOG = Logger.of(ClientSession.class);
  private static final long MIN_ATTEMPT_NANOS = 250_000_000;

  /** Only a connection that lasted this long resets the backoff. */
  private static final long STABLE_NANOS = 1_000_000_000;

  private static final int MAX_FAILURES = 16;

  /** The listeners of all consumers. Any thread. */
  final Listeners<Delivery> listeners = new Listeners<>();

  private final Supervisor supervisor = new Supervisor();
  private final EventLoop loop;
  private final Timing timing;
  private final ClientConfig config;
  private final ConnectOptions options;
  private final String address;
  private final ConnectionReport report;
  private final Dialer dialer;
  private final RelayFallback relayFallback;
  private final Backoff backoff;
  private final HelloPatience patience = new HelloPatience();
  private final Publisher publisher;
  private final ConsumerRegistry consumers = new ConsumerRegistry();
  private final Requests requests;
  private final Upload upload;
  private final Optional<TokenRenewal> renewal;
  private final Supplier<ClientFrame> claim;
  private final CompletableFuture<Void> opened = new CompletableFuture<>();
  private final CompletableFuture<Void> closed = new CompletableFuture<>();
  volatile @Nullable BlipException ended;

  private @Nullable Connection connection;
  private boolean up;
  private boolean everUp;
  private boolean closing;
  private long upSinceNanos;
  private long downSinceNanos;
  private Runnable cancelHandshakeTimer = () -> {};

  /** Set while the next attempt to connect waits for a token. */
  private @Nullable Runnable cancelTokenTimer;

  private final LinkedHashMap<Address, ConnectFailure> failures = new LinkedHashMap<>();

  ClientSession(
      EventLoop loop,
      ConnectOptions options,
      ClientConfig config,
      Optional<ClientTls> tls,
      RandomGenerator random,
      Supplier<ClientFrame> claim) {
    this.claim = claim;
    this.loop = loop;
    this.options = options;
    this.config = config;
    timing = config.timing().orElseGet(Timing::real).guardedBy(this::guarded);
    List<Address> hosts = Address.parse(options.address());
    address = hosts.stream().map(Address::toString).collect(Collectors.joining(","));
    report = new ConnectionReport(options.listener());
    dialer = new Dialer(loop, hosts, tls, this::guarded);
    relayFallback = new RelayFallback(hosts);
    backoff = new Backoff(config.firstBackoff(), config.maxBackoff(), random);
    SendQuota quota = new SendQuota(options.bufferBytes());
    publisher = new Publisher(loop, timing, config, quota, random);
    requests = new Requests(loop, timing, config);
    upload = new Upload(publisher.window());
    renewal =
        options
            .tokenSource()
            .map(source -> new TokenRenewal(source, this, random, this::tokenAsked));
  }

  Publisher publisher() {
    return publisher;
  }

  ConsumerRegistry subscriptions() {
    return consumers;
  }

  /** Starts connecting; the future completes with the first connection. Any thread. */
  CompletableFuture<Void> start() {
    execute(() -> {
      downSinceNanos = timing.nanoTime();
      renewal.ifPresent(TokenRenewal::ask);
      dialer.begin();
      dial();
    });
    return opened;
  }

  /** Runs a task on the event loop; returns false if the loop has stopped. Any thread. */
  boolean execute(Runnable task) {
    try {
      timing.execute(loop, task);
      return true;
    } catch (RejectedExecutionException e) {
      return false;
    }
  }

  private Runnable guarded(Runnable task) {
    return () -> {
      try {
        task.run();
      } catch (RuntimeException | Error e) {
        failed(e);
      }
    };
  }

  /**
   * Replaces the connection after a failure on the event loop, because a new one restores all
   * state. Without a connection, the failure may have ended the attempts to connect, so the session
   * ends.
   */
  @Override
  public void failed(Throwable cause) {
    if (cause instanceof OutOfMemoryError) {
      Supervisor.awaitMemory();
    }
    supervisor.failed("client", cause);
    try {
      Connection current = connection;
      if (current != null && ended == null) {
        current.abandon("the client had an internal error: " + cause);
        return;
      }
    } catch (RuntimeException | Error again) {
      supervisor.failed("client", again);
    }
    broken(cause);
  }

  /** Ends the session after a failure from which it cannot recover. */
  @Override
  public void broken(Throwable cause) {
    while (true) {
      try {
        BlipException reason = ended;
        if (reason == null) {
          reason =
              new BlipException.Disconnected(
                  "the client of "
                      + address
                      + " has stopped after "
                      + UncaughtExceptions.describe(cause)
                      + "; close it and connect again");
          reason.initCause(cause);
        }
        end(reason);
        closed.complete(null);
        return;
      } catch (OutOfMemoryError e) {
        Supervisor.awaitMemory();
      }
    }
  }

  long nanoTime() {
    return timing.nanoTime();
  }

  /** Runs a task after a delay; returns an action that cancels it. */
  Runnable after(long delayNanos, Runnable task) {
    return timing.after(loop, delayNanos, task);
  }

  boolean mayWait() {
    return !loop.inEventLoop();
  }

  /** Throws if called on the event loop, which must not wait for itself. Any thread. */
  void checkMayWait() {
    if (!mayWait()) {
      throw RefusedWaits.refusal();
    }
  }

  /** Waits for an answer. Any thread but the event loop. */
  <T> T await(CompletableFuture<T> future) {
    checkMayWait();
    return Replies.awaitOrGiveUp(future);
  }

  /** Sends a request and waits for all frames of its response. Any thread but the event loop. */
  List<ServerFrame> ask(ClientFrame frame) {
    checkMayWait();
    return await(askAsync(frame));
  }

  /** Sends a request; the future completes with all frames of its response. Any thread. */
  CompletableFuture<List<ServerFrame>> askAsync(ClientFrame frame) {
    var future = new CompletableFuture<List<ServerFrame>>();
    orEnded(future, () -> requests.ask(frame, future));
    return future;
  }

  Duration requestTimeout() {
    return config.request();
  }

  Duration reconnectLimit() {
    return options.reconnectLimit();
  }

  /** Calls an operation by name, and waits for its rows. Any thread but the event loop. */
  List<Tags> call(String operation, Tags arguments) {
    return rows(ask(new ClientFrame.Call(operation, arguments)));
  }

  /** Returns the rows in the response to a CALL. */
  static List<Tags> rows(List<ServerFrame> response) {
    List<Tags> rows = new ArrayList<>();
    for (ServerFrame frame : response) {
      if (frame instanceof ServerFrame.Result result) {
        rows.addAll(result.rows());
      }
    }
    return rows;
  }

  /** Adds a consumer; the future completes with the broker's first response. Any thread. */
  CompletableFuture<Void> subscribe(Attachment attachment) {
    CompletableFuture<Void> ready = attachment.ready();
    orEnded(
        ready,
        () -> {
          consumers.add(attachment);
          requests.limit(ready, "the subscribe request timed out");
        });
    return ready;
  }

  /** Fails a consumer's call that gets no answer in time, as in an outage. Any thread. */
  <T> CompletableFuture<T> limit(CompletableFuture<T> call) {
    if (!call.isDone()) {
      execute(() ->
          requests.limit(
              call,
              "no answer from "
                  + address
                  + " within "
                  + Units.text(config.request())
                  + "; the call may or may not have been carried out"));
    }
    return call;
  }

  private void orEnded(CompletableFuture<?> future, Runnable task) {
    boolean handedOver =
        execute(() -> {
          BlipException reason = ended;
          if (reason != null) {
            future.completeExceptionally(reason);
          } else {
            try {
              task.run();
            } catch (RuntimeException | Error e) {
              future.completeExceptionally(e);
              throw e;
            }
          }
        });
    if (!handedOver) {
      BlipException reason = ended;
      future.completeExceptionally(
          reason != null && reason.getCause() != null ? reason : closedByProgram());
    }
  }

  private void dial() {
    if (ended != null) {
      return;
    }
    if (lacksToken()) {
      cancelTokenTimer = after(leftNanos(), this::endWithoutToken);
      if (!failures.isEmpty()) {
        report.disconnected(dialer.host(), renewal.orElseThrow().problem());
      }
      return;
    }
    Optional<String> key = renewal.flatMap(TokenRenewal::token).or(options::apiKey);
    long maxNanos = Math.min(config.handshake().toNanos(), Math.max(leftNanos(), 1_000_000));
    dialer.dial(
        maxNanos,
        new Dialer.Outcome() {
          @Override
          public void connected(Channel channel) {
            greet(channel, key, maxNanos);
          }

          @Override
          public void failed(ConnectFailure why) {
            retry(why);
          }

          @Override
          public void roundIsOver() {
            waitForNextRound();
          }
        });
  }

  private boolean lacksToken() {
    return renewal.isPresent() && renewal.get().token().isEmpty();
  }

  private void tokenAsked() {
    Runnable cancel = cancelTokenTimer;
    if (cancel == null || ended != null) {
      return;
    }
    if (lacksToken()) {
      report.disconnected(dialer.host(), renewal.orElseThrow().problem());
      return;
    }
    // A shorter attempt would only time out and hide why there was no token.
    if (failures.isEmpty() || leftNanos() > MIN_ATTEMPT_NANOS) {
      cancelTokenTimer = null;
      cancel.run();
      dialer.begin();
      dial();
    }
  }

  private void endWithoutToken() {
    if (ended == null) {
      String why = renewal.orElseThrow().problem();
      end(
          everUp
              ? new BlipException.Disconnected(notRestored(why))
              : new BlipException.Unauthenticated(why));
      closed.complete(null);
    }
  }

  private void greet(Channel channel, Optional<String> key, long maxNanos) {
    if (ended != null) {
      var ignored = channel.close();
      return;
    }
    ClientConfig single = dialer.wasRedirected() ? config.afterRedirect() : config;
    Connection fresh =
        new Connection(
            channel,
            this,
            upload,
            timing,
            dialer,
            dialer.hasOthers() ? config.withOtherHosts() : single);
    connection = fresh;
    limitHandshake(fresh, channel.remoteAddress(), maxNanos);
    fresh.open();
    relayFallback.reached(dialer.host());
    if (relayFallback.isActive()) {
      ClientHandshake.askForRelay(fresh);
    }
    ClientHandshake.begin(
        fresh,
        key,
        new ClientHandshake.Outcome() {
          @Override
          public void welcomed(ServerFrame.Welcome welcome, long loginMillis) {
            renewal.ifPresent(tokens -> tokens.accepted(fresh, loginMillis));
            ClientHandshake.claim(fresh, claim.get(), () -> restore(fresh, welcome));
          }

          @Override
          public void refused(BlipException reason) {
            rejected(fresh, reason);
          }
        });
  }

  /** A host that has answered HELLO gets more time for the rest in later rounds. */
  private void limitHandshake(Connection fresh, SocketAddress peer, long maxNanos) {
    long helloNanos = dialer.hasOthers() ? Math.min(maxNanos, patience.nanos(peer)) : maxNanos;
    long extraNanos = Math.min(maxNanos, 3 * dialer.attemptNanos(maxNanos)) - helloNanos;
    Runnable giveUp =
        () -> {
          patience.timedOut(peer);
          fresh.close("timed out waiting for a response to HELLO");
        };
    cancelHandshakeTimer =
        after(
            helloNanos,
            () -> {
              if (fresh.isWelcomed() && extraNanos > 0) {
                cancelHandshakeTimer = after(extraNanos, giveUp);
              } else {
                giveUp.run();
              }
            });
  }

  private void restore(Connection fresh, ServerFrame.Welcome welcome) {
    cancelHandshakeTimer.run();
    patience.roundEnded(true);
    fresh.startHeartbeat();
    up = true;
    everUp = true;
    upSinceNanos = timing.nanoTime();
    failures.clear();
    relayFallback.reset();
    publisher.limits(ServerLimits.of(welcome));
    consumers.connected(fresh, () -> publisher.window().connected(fresh));
    requests.connected(fresh);
    opened.complete(null);
    report.connected(dialer.host(), welcome.server());
  }

  private void rejected(Connection fresh, BlipException reason) {
    String why = "refused the connection: " + reason.getMessage();
    boolean hopeless =
        (reason instanceof BlipException.Unauthenticated
                && !(renewal.isPresent()
                    && renewal.get().outlasts(dialer.host() + " " + why, reason)))
            || reason instanceof BlipException.NotPermitted
            || (!everUp && reason instanceof BlipException.InvalidRequest);
    if (hopeless) {
      end(reason.withMessage(dialer.host() + " " + why));
    }
    fresh.close(ConnectFailure.of(ErrorSubcode.TURNED_AWAY, "the broker " + why));
  }

  @Override
  public void notLeader(String leader) {
    Connection follower = connection;
    if (follower == null) {
      return;
    }
    Address named;
    try {
      named = Address.parse(leader).getFirst();
    } catch (BlipException.InvalidRequest notAnAddress) {
      patience.followerAnswered(false);
      follower.close(
          ConnectFailure.of(
              ErrorSubcode.LEADER_NOT_REACHED, "this node is not the leader: " + leader));
      return;
    }
    patience.followerAnswered(true);
    if (relayFallback.beginsWith(named, timing.nanoTime())) {
      LOG.info("leader_unreachable address={} leader={} next=relay", address, named);
    } else {
      dialer.name(named, relayFallback.patienceNanos());
    }
    follower.close(
        ConnectFailure.of(
            ErrorSubcode.LEADER_NOT_REACHED,
            "this node is not the leader; it redirects to " + leader));
  }

  @Override
  public void lost(ConnectFailure why) {
    cancelHandshakeTimer.run();
    boolean unanswered = connection != null && connection.endedUnanswered();
    connection = null;
    renewal.ifPresent(TokenRenewal::disconnected);
    if (up) {
      up = false;
      downSinceNanos = timing.nanoTime();
      if (downSinceNanos - upSinceNanos >= STABLE_NANOS) {
        backoff.reset();
        dialer.beginElsewhere();
      }
      publisher.window().disconnected();
      requests.disconnected();
      consumers.lost(
          why.withText("the connection to " + dialer.host() + " was lost (" + why.text() + ")")
              .exception());
    }
    if (closing && ended == null) {
      finishIfQuiet();
    }
    if (ended != null) {
      closed.complete(null);
    } else if (everUp) {
      retry(why);
    } else {
      ConnectFailure seen = unanswered ? ConnectFailures.unanswered(dialer.isEncrypted()) : why;
      retry(seen.at(dialer.host()));
    }
  }

  /** Records a failed attempt and tries the next host at once. */
  private void retry(ConnectFailure why) {
    if (ended != null) {
      return;
    }
    ConnectFailure earlier = failures.remove(dialer.host());
    failures.put(dialer.host(), earlier == null ? why : merge(earlier, why));
    if (failures.size() > MAX_FAILURES) {
      failures.pollFirstEntry();
    }
    if (everUp) {
      report.disconnected(dialer.host(), why.text());
    }
    // A shorter attempt would only time out and hide why the earlier ones failed.
    if (leftNanos() <= MIN_ATTEMPT_NANOS && !lacksToken()) {
      ConnectFailure all = ConnectFailure.join("; ", failures.values());
      end((everUp ? all.withText(notRestored(all.text())) : all).exception());
      closed.complete(null);
    } else {
      dial();
    }
  }

  /** Keeps a host's answer from being hidden by its other IP addresses, or by the time limit. */
  private ConnectFailure merge(ConnectFailure earlier, ConnectFailure latest) {
    if (dialer.missedAcceptingHost() || earlier.equals(latest)) {
      return earlier;
    }
    boolean cutShort = !everUp && leftNanos() < 1_000_000;
    return cutShort ? ConnectFailure.join("; then ", List.of(earlier, latest)) : latest;
  }

  /** Backs off after all hosts have failed. */
  private void waitForNextRound() {
    patience.roundEnded(false);
    long downNanos = timing.nanoTime() - downSinceNanos;
    long wait = Math.min(leftNanos() - MIN_ATTEMPT_NANOS, backoff.nextNanos(downNanos));
    timing.after(
        loop,
        wait,
        () -> {
          dialer.begin();
          dial();
        });
    report.disconnected(dialer.host(), ConnectFailure.join("; ", failures.values()).text());
  }

  private String notRestored(String why) {
    return "the connection to %s was lost and could not be restored within %s s; last error: %s"
        .formatted(address, options.reconnectLimit().toSeconds(), why);
  }

  private long leftNanos() {
    Duration limit = everUp ? options.reconnectLimit() : options.connectTimeout();
    long limitNanos = limit.toDays() > 10_000 ? Long.MAX_VALUE / 2 : limit.toNanos();
    return limitNanos - (timing.nanoTime() - downSinceNanos);
  }

  @Override
  public void confirmed(long sequence, List<ServerFrame.Run> runs) {
    upload.confirmed();
    publisher.window().confirmed(sequence, runs);
  }

  @Override
  public void refused(long sequence, BlipException reason) {
    if (sequence == 0) {
      LOG.warn("request_refused address={} why=\"{}\"", address, reason.getMessage());
    }
    publisher.window().refused(sequence, reason);
  }

  @Override
  public ConsumerRegistry deliveries() {
    return consumers;
  }

  @Override
  public void received(ServerFrame frame) {
    if (frame instanceof ServerFrame.Goodbye goodbye) {
      LOG.info("broker_goes_down address={} why=\"{}\"", address, goodbye.text());
      publisher.window().disconnected();
    } else {
      consumers.received(frame);
    }
  }

  @Override
  public void readComplete() {
    consumers.readComplete();
    if (closing) {
      finishIfQuiet();
    }
  }

  @Override
  public void writable() {
    publisher.window().sendWaiting();
    publisher.window().tellIdle();
  }

  /**
   * Unsubscribes all consumers, and gives pending publishes and requests a limited time. The future
   * completes when the socket is closed. Any thread; does not wait.
   */
  CompletableFuture<Void> close() {
    publisher.refuse(closedByProgram());
    execute(this::beginToClose);
    return closed;
  }

  /** Closes the connection at once and fails everything that still waits. Any thread. */
  void abort() {
    execute(() -> finish(true));
  }

  private void beginToClose() {
    if (closing || ended != null) {
      if (ended != null && connection == null) {
        closed.complete(null);
      }
      return;
    }
    closing = true;
    consumers.detach();
    publisher.window().tell(this::finishIfQuiet);
    timing.after(loop, config.closing().toNanos(), () -> finish(true));
    finishIfQuiet();
  }

  private void finishIfQuiet() {
    if (publisher.isIdle() && !(up && connection != null && connection.hasPendingRequests())) {
      finish(false);
    }
  }

  private void finish(boolean atOnce) {
    Connection last = connection;
    if (ended != null) {
      if (last != null && atOnce) {
        last.close("closed");
      }
      return;
    }
    connection = null;
    end(new BlipException.Disconnected("the client was closed before the broker confirmed"));
    if (last == null) {
      closed.complete(null);
    } else if (atOnce) {
      last.close("closed");
    } else {
      last.closeAfterWriting("closed");
    }
  }

  private BlipException closedByProgram() {
    return new BlipException.Closed("the connection to " + address + " was closed by the program");
  }

  /** Ends the session for good, and fails all pending calls. */
  private void end(BlipException reason) {
    ended = reason;
    opened.completeExceptionally(reason);
    consumers.end(closing ? closedByProgram() : reason);
    requests.fail(reason);
    publisher.fail(reason);
    Connection last = connection;
    if (last != null) {
      last.close(String.valueOf(reason.getMessage()));
    }
  }
}

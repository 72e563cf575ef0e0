package io.blipmq.gateway.connection;

import io.blipmq.api.ConnectionInfo;
import io.blipmq.api.spi.Logger;
import io.blipmq.gateway.connection.auth.Principal;
import io.blipmq.gateway.connection.auth.Token;
import io.netty.channel.Channel;
import io.netty.channel.ChannelOutboundBuffer;
import io.netty.channel.unix.Errors.NativeIoException;
import io.netty.util.AttributeKey;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.IntSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The state of a connection as operators see it. Its event loop writes it and any thread reads it,
 * so a value may be slightly stale. The counters are written without a fence, so that they cost
 * only an addition per socket read or write.
 *
 * <p>Listing connections therefore needs no task on an event loop, and no counting handler in the
 * pipeline.
 */
public final class ClientConnection {
  private static final AttributeKey<ClientConnection> KEY =
      AttributeKey.valueOf(ClientConnection.class, "");

  private static final Logger LOG = Logger.of(ClientConnection.class);
  private static final Set<Cause> QUIET_ENDS =
      Set.of(Cause.CLOSED, Cause.CONNECTION_LOST, Cause.IDLE, Cause.SHUTDOWN);

  private final Channel channel;
  private final Instant since = Instant.now();
  private final long sinceNanos = System.nanoTime();
  private final AtomicLong receivedBytes = new AtomicLong();
  private final AtomicLong sentBytes = new AtomicLong();
  private final AtomicLong waitingBytes = new AtomicLong();
  private final AtomicLong incidentCount = new AtomicLong();
  private volatile Peer peer = new Peer("", Principal.NOBODY, "");
  private volatile IntSupplier subscriptions = () -> 0;
  private volatile @Nullable ReadGate gate;
  private volatile long id;
  private volatile @Nullable Incidents incidents;
  private volatile boolean announced;
  private volatile boolean loginEnded;
  private volatile boolean awaitsTurn;

  /** The identity that {@link Presence} knows; null before the login and after the end. */
  private volatile @Nullable Peer present;

  private final AtomicReference<@Nullable Ending> ending = new AtomicReference<>();

  /** Counts attempts to publish, and may wrap around. Only its event loop uses it. */
  int publishes;

  private record Ending(Cause cause, String detail) {}

  /**
   * The identity of the client.
   *
   * @param protocol empty until it is known
   * @param client the client's own name for itself; empty if the protocol has none
   */
  private record Peer(String protocol, Principal principal, String client) {}

  private ClientConnection(Channel channel) {
    this.channel = channel;
  }

  /** Returns the channel's instance, creating it on first use. */
  public static ClientConnection of(Channel channel) {
    ClientConnection known = channel.attr(KEY).get();
    if (known != null) {
      return known;
    }
    ClientConnection made = new ClientConnection(channel);
    ClientConnection first = channel.attr(KEY).setIfAbsent(made);
    return first == null ? made : first;
  }

  // ---- written by its event loop

  /** Starts reporting the connection's refusals, drops and end. */
  void reportTo(Incidents target) {
    incidents = target;
    // Caches the peer's address, which a closed socket no longer knows.
    var ignored = origin();
    channel.closeFuture().addListener(closed -> ended());
  }

  /** Records that the connect was logged, so that the disconnect is logged too. */
  void announced() {
    announced = true;
  }

  /** Notes why the connection is about to be closed. The first reason counts. Any thread. */
  public void closing(Cause cause, String detail) {
    ending.compareAndSet(null, new Ending(cause, Token.redact(detail)));
  }

  /** Notes that an exception is about to close the connection, and logs it if it is a bug. */
  public void failing(Throwable failure) {
    // Netty wraps the socket's error when reading resumes after the peer has gone.
    if (failure instanceof IOException || failure.getCause() instanceof NativeIoException) {
      closing(Cause.CONNECTION_LOST, String.valueOf(failure.getMessage()));
    } else {
      LOG.warn("event=connection_failed peer={}", address(), failure);
      closing(Cause.INTERNAL_ERROR, failure.toString());
    }
  }

  /** Reports a request that is refused with an answer. Any thread. */
  public void refused(Cause cause, String detail) {
    report(Incidents.Action.REFUSED, cause, this::pairs, detail);
  }

  /** Reports a message that is lost without the client being told. Any thread. */
  public void dropped(Cause cause, String detail) {
    report(Incidents.Action.DROPPED, cause, this::pairs, detail);
  }

  /**
   * Reports the disconnect, except for a normal end after an unlogged connect: a probe, or HTTP.
   */
  private void ended() {
    Ending why = Objects.requireNonNullElse(ending.get(), new Ending(Cause.CLOSED, ""));
    if (announced || !QUIET_ENDS.contains(why.cause())) {
      report(
          Incidents.Action.DISCONNECTED,
          why.cause(),
          () -> {
            Map<String, Object> pairs = pairs();
            pairs.put("seconds", Duration.ofNanos(System.nanoTime() - sinceNanos).toSeconds());
            return pairs;
          },
          why.detail());
    }
  }

  private void report(
      Incidents.Action action, Cause cause, Supplier<Map<String, ?>> who, String detail) {
    incidentCount.incrementAndGet();
    Incidents target = incidents;
    if (target != null) {
      target.report(action, cause, who, Token.redact(detail));
    }
  }

  /** Returns the fields that identify the client in a log line. */
  Map<String, Object> pairs() {
    Peer known = peer;
    Map<String, Object> pairs = new LinkedHashMap<>();
    pairs.put("peer", address());
    if (!origin().node().isEmpty()) {
      pairs.put("via", origin().node());
      pairs.put("listener", listener());
    }
    if (!origin().certificate().isEmpty()) {
      pairs.put("certificate", origin().certificate());
    }
    if (!known.protocol().isEmpty()) {
      pairs.put("protocol", known.protocol());
      pairs.put("principal", known.principal().name());
    }
    if (!known.client().isEmpty()) {
      pairs.put("client", Token.redact(known.client()));
    }
    return pairs;
  }

  /** Records the id that the connection got when it was admitted. */
  void admitted(long number) {
    id = number;
  }

  /** Records the client's identity. May be called again. */
  public void introduced(String protocol, Principal principal, String client) {
    Peer known = peer;
    if (!known.principal().equals(principal)
        || !known.protocol().equals(protocol)
        || !known.client().equals(client)) {
      peer = new Peer(protocol, principal, client);
    }
  }

  /** Reports that the client is accepted. A new name or login counts as a new connection. */
  void arrived(Presence presence) {
    Peer before = present;
    Peer now = peer;
    if (before == null
        || !before.client().equals(now.client())
        || !before.principal().name().equals(now.principal().name())) {
      leave(presence, "changed");
      present = now;
      presence.report("connected", () -> info(now), "");
    }
  }

  /** Reports the end of a client that has {@linkplain #arrived arrived}. */
  void left(Presence presence) {
    leave(presence, closingCause().orElse(Cause.CLOSED).code());
  }

  private void leave(Presence presence, String reason) {
    Peer before = present;
    if (before != null) {
      present = null;
      presence.report("disconnected", () -> info(before), reason);
    }
  }

  /** Returns the connection as {@link Presence} knows it; empty if it does not. */
  Optional<ConnectionInfo> present() {
    return Optional.ofNullable(present).map(this::info);
  }

  /** Records whether the TLS handshake waits for the broker. */
  public void awaitsTurn(boolean waits) {
    awaitsTurn = waits;
  }

  boolean awaitsTurn() {
    return awaitsTurn;
  }

  /** Sets the source of its subscription count. */
  public void countSubscriptions(IntSupplier count) {
    subscriptions = count;
  }

  void gate(ReadGate reads) {
    gate = reads;
  }

  public void countReceived(int bytes) {
    receivedBytes.setOpaque(receivedBytes.getPlain() + bytes);
  }

  public void countSent(int bytes) {
    sentBytes.setOpaque(sentBytes.getPlain() + bytes);
  }

  /** Counts output that waits outside the channel; a negative size when it leaves. */
  void countWaiting(int bytes) {
    waitingBytes.setOpaque(waitingBytes.getPlain() + bytes);
  }

  // ---- read by any thread

  /** Returns the connection's id, which increases with each connection; 0 before admission. */
  public long id() {
    return id;
  }

  /** Returns the connection's identity, with the client ID that the device uses. */
  public ConnectionInfo info() {
    return info(peer);
  }

  private ConnectionInfo info(Peer known) {
    String principal = known.principal().name();
    String client = Token.redact(SessionIds.clientId(known.client(), principal));
    return new ConnectionInfo(id, known.protocol(), client, principal, address(), since);
  }

  /** The peer's address and port. */
  public String address() {
    return ConnectionLog.text(origin().address());
  }

  /** The address that the client has connected to. */
  public String listener() {
    return ConnectionLog.text(origin().listener());
  }

  /** Returns where the connection really comes from, behind proxies and relaying nodes. */
  public Origin origin() {
    return Origin.of(channel);
  }

  /** Returns the protocol's name; empty until it has been detected. */
  public String protocol() {
    return peer.protocol();
  }

  /** Returns the client's identity; over HTTP, that of the last request. */
  public Principal principal() {
    return peer.principal();
  }

  /** Returns the client's own name for itself; empty if the protocol has none. */
  public String client() {
    return peer.client();
  }

  public Instant since() {
    return since;
  }

  public long receivedBytes() {
    return receivedBytes.getOpaque();
  }

  /** Returns how many incidents, such as refusals and drops, the connection has reported. */
  long incidentCount() {
    return incidentCount.get();
  }

  public long sentBytes() {
    return sentBytes.getOpaque();
  }

  /** Returns the size of the output that has not been sent yet. */
  public long bufferedBytes() {
    ChannelOutboundBuffer written = channel.unsafe().outboundBuffer();
    return written == null ? 0 : written.totalPendingWriteBytes() + waitingBytes.getOpaque();
  }

  public int subscriptions() {
    return subscriptions.getAsInt();
  }

  public boolean isClosed() {
    return !channel.isOpen();
  }

  /** Returns whether the connection ended with a socket error, such as a reset. */
  public boolean isLost() {
    Ending why = ending.get();
    return why != null && why.cause() == Cause.CONNECTION_LOST;
  }

  /** Returns why the connection is being closed; empty if no cause is known. */
  public Optional<Cause> closingCause() {
    return Optional.ofNullable(ending.get()).map(Ending::cause);
  }

  /** Returns why the connection is being held back; empty if it is not. */
  public Optional<String> waiting() {
    ReadGate reads = gate;
    if (!channel.isWritable()) {
      return Optional.of("the client cannot keep up with the messages sent to it");
    }
    return reads == null ? Optional.empty() : reads.why().map(ReadGate.Reason::text);
  }

  /** Closes the connection on behalf of an operator. */
  public void close() {
    close(Cause.ADMINISTRATOR, "");
  }

  /**
   * Closes the connection because its key, password, certificate or browser token has ended, or
   * because it has lost a permission. Nothing more is done in its name: an MQTT will is discarded.
   */
  public void endLogin(Cause cause, String detail) {
    loginEnded = true;
    closeLater(cause, detail);
  }

  /** Returns whether {@link #endLogin} has been called. */
  public boolean hasLoginEnded() {
    return loginEnded;
  }

  /** Like {@link #close(Cause, String)}, for a caller that holds locks. */
  void closeLater(Cause cause, String detail) {
    closing(cause, detail);
    ChannelExecutor.of(channel).execute(() -> close(cause, detail));
  }

  /** Closes the connection through its protocol's handler. */
  public void close(Cause cause, String detail) {
    closing(cause, detail);
    var ignored = channel.close();
  }
}

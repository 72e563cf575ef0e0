package io.blipmq.client;

import io.netty.channel.Channel;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Detects dead connections. It sends a PING after a period of silence, sooner if the client has
 * sent data since, and resets the connection if no response arrives. Event loop only.
 *
 * <p>There is one timer. Only the first frame after an idle period reschedules it; when it fires,
 * it computes how long the broker has been silent. A PING may wait behind a slow {@link Upload},
 * which extends the time for its response.
 *
 * <p>With several hosts, the kernel's keep-alive watches idle connections, because a PING each
 * second from thousands of clients would load the broker.
 */
final class Heartbeat {
  /** A link that has brought bytes within this time is moving. */
  private static final long RECENT_NANOS = 5_000_000_000L;

  private static final long PROBE_DELAY_NANOS = 2_000_000_000L;
  private static final long QUERY_PAUSE_NANOS = 500_000_000L;
  private static final int MAX_QUERIES = 12;

  private final Dialer dialer;
  private final Connection connection;
  private final Timing timing;
  private final Channel channel;
  private final Upload upload;
  private final long idleNanos;
  private final long unansweredNanos;
  private final long graceNanos;
  private long lastReceived;
  private boolean unanswered;
  private boolean pinged;
  private boolean checkingSoon;

  /** Whether the PING has been given extra time, and whether that was the upload's allowance. */
  private boolean extended;

  private boolean allowanceUsed;
  private @Nullable Runnable cancel;

  Heartbeat(
      Connection connection,
      Channel channel,
      Upload upload,
      Timing timing,
      Dialer dialer,
      ClientConfig config) {
    this.dialer = dialer;
    this.connection = connection;
    this.channel = channel;
    this.upload = upload;
    this.timing = timing;
    idleNanos = config.keepAlive().toNanos();
    unansweredNanos = config.unanswered().toNanos();
    graceNanos = config.pingTimeout().toNanos();
  }

  void connected() {
    upload.begin(
        channel,
        unansweredNanos < idleNanos,
        timing.nanoTime() + 2 * (unansweredNanos + graceNanos));
    received();
    if (probesLeader()) {
      cancel = timing.after(channel.eventLoop(), idleNanos + PROBE_DELAY_NANOS, this::probeEarly);
    }
  }

  /** Treats the unfinished handshake as an unanswered PING. */
  private void probeEarly() {
    pinged = true;
    probeLeader();
  }

  private boolean probesLeader() {
    return dialer.wasRedirected() && !dialer.hasOthers();
  }

  /** Starts the timer after the handshake, because a broker refuses a PING before the login. */
  void start() {
    stop();
    checkAfter(idleNanos);
  }

  void received() {
    lastReceived = timing.nanoTime();
    unanswered = false;
    pinged = false;
    extended = false;
    allowanceUsed = false;
    upload.heard(channel, lastReceived);
  }

  /** Returns whether bytes have arrived lately, or a slow upload is under way. */
  boolean isMoving() {
    return extended || timing.nanoTime() - lastReceived < RECENT_NANOS;
  }

  /** Notes that data was sent, whether or not it needs a response. */
  void sent(int bytes) {
    upload.wrote(bytes);
    unanswered = true;
    if (cancel != null && !checkingSoon && unansweredNanos < idleNanos) {
      cancel.run();
      checkingSoon = true;
      checkAfter(unansweredNanos);
    }
  }

  void stop() {
    if (cancel != null) {
      cancel.run();
      cancel = null;
    }
  }

  private void checkAfter(long nanos) {
    cancel = timing.after(channel.eventLoop(), nanos, this::check);
  }

  private void check() {
    long quiet = timing.nanoTime() - lastReceived;
    long enough = unanswered ? unansweredNanos : idleNanos;
    if (pinged) {
      extendOrClose(quiet);
    } else if (quiet >= enough) {
      checkingSoon = true;
      pinged = true;
      checkAfter(graceNanos);
      if (probesLeader()) {
        var _ = timing.after(channel.eventLoop(), PROBE_DELAY_NANOS, this::probeLeader);
      }
      connection.ping();
      var ignored = upload.advanced(channel);
    } else {
      checkingSoon = unanswered;
      checkAfter(enough - quiet);
    }
  }

  /** Leaves a vanished or replaced leader early. Leaving a slow one would repeat running jobs. */
  private void probeLeader() {
    if (isSilent()) {
      dialer.probeLeader(
          () -> askWhoLeads(MAX_QUERIES), () -> leave("its machine accepts no connection"));
    }
  }

  /** Asks repeatedly, because only a follower names the leader. */
  private void askWhoLeads(int queries) {
    if (queries > 0 && isSilent()) {
      new LeaderQuery(dialer.separate(), timing, named -> answered(named, queries - 1)).start();
    }
  }

  private void answered(Optional<Address> leader, int queries) {
    if (leader.isPresent() && !leader.get().equals(dialer.host())) {
      leave(leader.get() + " has replaced it");
    } else if (isSilent()) {
      var ignored =
          timing.after(channel.eventLoop(), QUERY_PAUSE_NANOS, () -> askWhoLeads(queries));
    }
  }

  private void leave(String why) {
    if (isSilent()) {
      connection.reset("the leader is silent, and " + why);
    }
  }

  private boolean isSilent() {
    return pinged && channel.isActive();
  }

  private void extendOrClose(long quietNanos) {
    boolean advanced = upload.advanced(channel);
    long nanos = advanced ? graceNanos : allowanceUsed ? 0 : upload.allowanceNanos();
    if (nanos == 0) {
      upload.timedOut();
      connection.reset("received nothing from the broker for " + quietNanos / 1_000_000 + " ms");
      return;
    }
    extended = true;
    allowanceUsed = !advanced;
    upload.extended(timing.nanoTime());
    checkAfter(nanos);
  }
}

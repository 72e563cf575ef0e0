package io.blipmq.gateway;

import io.blipmq.api.internal.FileStamps;
import io.blipmq.api.internal.Supervisor;
import io.blipmq.api.spi.Logger;
import io.blipmq.gateway.connection.Cause;
import io.blipmq.gateway.connection.ClientConnection;
import io.blipmq.gateway.connection.Origin;
import io.netty.channel.Channel;
import io.netty.util.concurrent.GlobalEventExecutor;
import java.io.IOException;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.stream.Stream;
import javax.net.ssl.X509TrustManager;

/**
 * Keeps a listener's {@link ClientTrust} up to date with its files, and ends the logins that a new
 * version refuses, or whose certificates expire. Any thread.
 *
 * <p>A long revocation list takes a while to read, so no event loop reads it. New handshakes wait
 * for the result instead. No revoked client slips through a reload: a reload first publishes the
 * new trust and then checks the admitted connections, while {@link #admit} first records its
 * connection and then looks whether the trust has changed.
 */
final class ClientAuthority implements X509TrustManager {
  private static final Logger LOG = Logger.of(ClientAuthority.class);
  private static final long RETRY_NANOS = TimeUnit.MINUTES.toNanos(1);

  private final ClientCertificates files;

  private final Map<Channel, ClientTrust.Verified> admitted = new ConcurrentHashMap<>();

  /** Held while the files are read, so never by an event loop. */
  private final Object reading = new Object();

  private volatile Loaded loaded;

  /** The last reload in the background. Guarded by this. */
  private Attempt attempt =
      new Attempt(FileStamps.NONE, 0, CompletableFuture.completedFuture(null));

  /** The last check for expired certificates. Guarded by this. */
  private CompletableFuture<Void> expiring = CompletableFuture.completedFuture(null);

  /**
   * The trust in force.
   *
   * @param stamps those of its files; none if one could not be read, so that it is tried again
   * @param problems why it is not what the files say
   */
  private record Loaded(ClientTrust trust, FileStamps stamps, List<String> problems) {}

  private record Attempt(FileStamps stamps, long begunNanos, CompletableFuture<Void> done) {}

  private ClientAuthority(ClientCertificates files, Loaded loaded) {
    this.files = files;
    this.loaded = loaded;
  }

  /** Reads the files, and throws if one is invalid. */
  static ClientAuthority open(ClientCertificates files) throws IOException {
    FileStamps stamps = stamps(files);
    return new ClientAuthority(files, new Loaded(ClientTrust.read(files), stamps, List.of()));
  }

  private static FileStamps stamps(ClientCertificates files) {
    return FileStamps.of(Stream.concat(Stream.of(files.authority()), files.revocations().stream()));
  }

  List<CertificateExpiry> expiries() {
    return loaded.trust().expiries();
  }

  /** Returns why the last reload has not taken full effect. Does not block. */
  List<String> problems() {
    return loaded.problems();
  }

  /** Reloads changed files in the background. The result completes when that has been tried. */
  synchronized CompletableFuture<Void> refresh() {
    FileStamps stamps = stamps(files);
    long now = System.nanoTime();
    if (!stamps.equals(loaded.stamps())
        && (!stamps.equals(attempt.stamps()) || now - attempt.begunNanos() >= RETRY_NANOS)) {
      attempt = new Attempt(stamps, now, inBackground(this::reloadIfChanged));
    }
    return attempt.done();
  }

  private static CompletableFuture<Void> inBackground(Runnable task) {
    var done = CompletableFuture.runAsync(task, GlobalEventExecutor.INSTANCE);
    var ignored =
        done.exceptionally(cause -> {
          Supervisor.taskFailed("revocation-lists", cause);
          return null;
        });
    return done;
  }

  /** Ends the logins whose certificates have expired, in the background. */
  synchronized void endExpired() {
    Instant now = Instant.now();
    Predicate<ClientTrust.Verified> isOver = one -> now.isAfter(one.expires());
    if (expiring.isDone() && admitted.values().stream().anyMatch(isOver)) {
      expiring = inBackground(() -> checkAgain(isOver));
    }
  }

  /**
   * Reads the files again if one has changed. An invalid file keeps its old contents, but does not
   * hold back the other one.
   */
  void reloadIfChanged() {
    synchronized (reading) {
      Loaded before = loaded;
      FileStamps stamps = stamps(files);
      if (stamps.equals(before.stamps())) {
        return;
      }
      List<String> problems = new ArrayList<>();
      ClientTrust trust = before.trust();
      try {
        trust = trust.withAuthoritiesRead();
      } catch (IOException e) {
        problems.add(String.valueOf(e.getMessage()));
      }
      try {
        trust = trust.withListsRead();
      } catch (IOException e) {
        problems.add(String.valueOf(e.getMessage()));
      }
      FileStamps read = problems.isEmpty() ? stamps : FileStamps.NONE;
      trust.revocations().flatMap(RevocationLists::setback).ifPresent(problems::add);
      loaded = new Loaded(trust, read, List.copyOf(problems));
      boolean sameAuthorities = trust.authorities().equals(before.trust().authorities());
      checkAgain(one -> !sameAuthorities);
      problems.forEach(reason -> LOG.warn("event=tls_reload_failed reason=\"{}\"", reason));
      if (problems.isEmpty()) {
        LOG.info(
            "event=client_trust_reloaded client_ca={} revoked={}",
            files.authority(),
            trust.revocations().map(RevocationLists::count).orElse(0));
      }
    }
  }

  /** Checks every connection against the lists, and finds a new path for those that need one. */
  private void checkAgain(Predicate<ClientTrust.Verified> needsPath) {
    synchronized (reading) {
      ClientTrust trust = loaded.trust();
      admitted.forEach((channel, verified) -> {
        try {
          if (needsPath.test(verified)) {
            admitted.replace(channel, trust.verify(verified.path()));
          } else {
            trust.checkRevocation(verified.path());
          }
        } catch (CertificateException e) {
          admitted.remove(channel);
          ClientConnection.of(channel).endLogin(Cause.KEY_REVOKED, String.valueOf(e.getMessage()));
        }
      });
    }
  }

  /**
   * Checks a connection after its handshake, and again at each reload. A handshake that resumes a
   * session has asked no trust manager, so only this check refuses it.
   *
   * @return the client's name; empty unless certificates are logins
   */
  Optional<String> admit(Channel channel, List<X509Certificate> sent) throws CertificateException {
    Loaded seen;
    ClientTrust.Verified verified;
    try {
      do {
        seen = loaded;
        verified = seen.trust().verify(sent);
        admitted.put(channel, verified);
      } while (!seen.equals(loaded));
    } finally {
      channel.closeFuture().addListener(closed -> admitted.remove(channel));
    }
    Origin.of(channel).verified(seen.trust().describe(verified.path()));
    return verified.name();
  }

  /** Returns the version of the files that is in force. */
  ClientTrust trust() {
    return loaded.trust();
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String authType)
      throws CertificateException {
    var ignored = loaded.trust().verify(List.of(chain));
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String authType)
      throws CertificateException {
    throw new CertificateException("this authority vouches only for clients");
  }

  /** A handshake would send these names to anybody, and self-signed ones are those of devices. */
  @Override
  public X509Certificate[] getAcceptedIssuers() {
    return new X509Certificate[0];
  }
}

package io.blipmq.gateway;

import io.blipmq.api.internal.Supervisor;
import io.blipmq.api.spi.Logger;
import io.blipmq.gateway.connection.Cause;
import io.blipmq.gateway.connection.ChannelExecutor;
import io.blipmq.gateway.connection.ClientConnection;
import io.netty.channel.Channel;
import io.netty.util.concurrent.GlobalEventExecutor;
import java.io.IOException;
import java.nio.file.Path;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import javax.net.ssl.X509TrustManager;

/**
 * Keeps a listener's {@link ClientTrust} up to date with its files, and closes the connections that
 * a new version refuses. Any thread.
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

  /** The verified path of each open connection. */
  private final Map<Channel, List<X509Certificate>> admitted = new ConcurrentHashMap<>();

  /** Held while the files are read, so never by an event loop. */
  private final Object reading = new Object();

  private volatile Loaded loaded;

  /** The last reload in the background. Guarded by this. */
  private Attempt attempt = new Attempt(List.of(), 0, CompletableFuture.completedFuture(null));

  private record Loaded(ClientTrust trust, List<Long> stamps) {}

  private record Attempt(List<Long> stamps, long begunNanos, CompletableFuture<Void> done) {}

  private ClientAuthority(ClientCertificates files, Loaded loaded) {
    this.files = files;
    this.loaded = loaded;
  }

  /** Reads the files, and throws if one is invalid. */
  static ClientAuthority open(ClientCertificates files) throws IOException {
    return new ClientAuthority(files, load(files));
  }

  private static Loaded load(ClientCertificates files) throws IOException {
    List<Long> stamps = stamps(files);
    return new Loaded(ClientTrust.read(files), stamps);
  }

  /** Returns the time and the size of each file. */
  private static List<Long> stamps(ClientCertificates files) {
    return Stream.concat(Stream.of(files.authority()), files.revocations().stream())
        .map(Path::toFile)
        .flatMap(file -> Stream.of(file.lastModified(), file.length()))
        .toList();
  }

  List<CertificateExpiry> expiries() {
    return loaded.trust().expiries();
  }

  /** Reloads changed files in the background. The result completes when that has been tried. */
  synchronized CompletableFuture<Void> refresh() {
    List<Long> stamps = stamps(files);
    long now = System.nanoTime();
    if (!stamps.equals(loaded.stamps())
        && (!stamps.equals(attempt.stamps()) || now - attempt.begunNanos() >= RETRY_NANOS)) {
      var done = CompletableFuture.runAsync(this::reloadIfChanged, GlobalEventExecutor.INSTANCE);
      var ignored =
          done.exceptionally(cause -> {
            Supervisor.taskFailed("revocation-lists", cause);
            return null;
          });
      attempt = new Attempt(stamps, now, done);
    }
    return attempt.done();
  }

  /** Reads the files again if one has changed. If the new ones are invalid, keeps the old ones. */
  void reloadIfChanged() {
    synchronized (reading) {
      Loaded before = loaded;
      if (stamps(files).equals(before.stamps())) {
        return;
      }
      try {
        loaded = load(files);
      } catch (IOException e) {
        LOG.warn("event=tls_reload_failed reason=\"{}\"", e.getMessage());
        return;
      }
      ClientTrust trust = loaded.trust();
      boolean sameAuthorities = trust.authorities().equals(before.trust().authorities());
      admitted.forEach((channel, path) -> checkAgain(channel, path, trust, sameAuthorities));
      LOG.info(
          "event=client_trust_reloaded client_ca={} revoked={}",
          files.authority(),
          trust.revocations().map(RevocationLists::count).orElse(0));
    }
  }

  private void checkAgain(
      Channel channel, List<X509Certificate> path, ClientTrust trust, boolean sameAuthorities) {
    try {
      if (sameAuthorities) {
        trust.checkRevocation(path);
      } else {
        admitted.replace(channel, trust.verify(path).path());
      }
    } catch (CertificateException e) {
      String why = String.valueOf(e.getMessage());
      ChannelExecutor.of(channel)
          .execute(() -> ClientConnection.of(channel).close(Cause.KEY_REVOKED, why));
    }
  }

  /**
   * Checks a connection after its handshake, and again at each reload. A handshake that resumes a
   * session has asked no trust manager, so only this check refuses it.
   *
   * @return the client's name; empty unless certificates are logins
   */
  Optional<String> admit(Channel channel, List<X509Certificate> sent) throws CertificateException {
    ClientTrust trust;
    ClientTrust.Verified verified;
    try {
      do {
        trust = loaded.trust();
        verified = trust.verify(sent);
        admitted.put(channel, verified.path());
      } while (!trust.equals(loaded.trust()));
    } finally {
      channel.closeFuture().addListener(closed -> admitted.remove(channel));
    }
    return verified.name();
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

  @Override
  public X509Certificate[] getAcceptedIssuers() {
    return loaded.trust().authorities().toArray(X509Certificate[]::new);
  }
}

package io.blipmq.gateway;

import io.blipmq.api.internal.FileStamps;
import io.blipmq.api.internal.NodeTrust;
import io.blipmq.api.internal.PemFiles;
import io.blipmq.api.spi.Logger;
import io.blipmq.gateway.connection.GatewayServices;
import io.netty.buffer.ByteBufAllocator;
import io.netty.channel.Channel;
import io.netty.handler.ssl.ApplicationProtocolConfig;
import io.netty.handler.ssl.ClientAuth;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslHandler;
import io.netty.handler.ssl.SslProvider;
import io.netty.handler.ssl.util.InsecureTrustManagerFactory;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.security.GeneralSecurityException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import javax.net.ssl.SSLEngine;
import org.jspecify.annotations.Nullable;

/**
 * TLS using the JDK, with certificates from files. Any thread.
 *
 * <p>Each new connection checks the files first, so that it gets a renewed certificate. If changed
 * files cannot be read, the old ones stay, and the same files are tried again after 10 seconds.
 */
final class Tls {
  private static final Logger LOG = Logger.of(Tls.class);
  private static final long RETRY_NANOS = TimeUnit.SECONDS.toNanos(10);
  private static final String[] VERSIONS = {"TLSv1.3", "TLSv1.2"};

  private static final List<String> BETWEEN_NODES = List.of("blipmq-relay");

  private final TlsConfig config;
  private final List<String> protocols;
  private final Duration handshakeLimit;
  private final Optional<ClientAuthority> authority;
  private volatile Loaded loaded;

  /** The stamps of the files that last failed to load, and when they did. Guarded by this. */
  private FileStamps failedStamps = FileStamps.NONE;

  private long failedNanos;

  /** Why the files could not be loaded again; null if they are in force. */
  private volatile @Nullable String problem;

  /** The loaded contexts. The client context exists only for connections between nodes. */
  private record Loaded(
      SslContext context,
      CertificateSelector selector,
      @Nullable SslContext client,
      FileStamps stamps,
      List<CertificateExpiry> expiries) {}

  private Tls(
      TlsConfig config,
      List<String> protocols,
      Duration handshakeLimit,
      Optional<ClientAuthority> authority,
      Loaded loaded) {
    this.authority = authority;
    this.config = config;
    this.protocols = protocols;
    this.handshakeLimit = handshakeLimit;
    this.loaded = loaded;
  }

  /**
   * Reads the files.
   *
   * @param protocols the ALPN identifiers to offer
   * @throws IOException if a file is invalid; the message says how to fix it
   */
  static Tls open(TlsConfig config, List<String> protocols, Duration handshakeLimit)
      throws IOException {
    // TLS 1.2 would let a client renegotiate endlessly. The JDK reads this property once, before
    // its first server handshake.
    System.setProperty("jdk.tls.rejectClientInitiatedRenegotiation", "true");
    return new Tls(
        config,
        protocols,
        handshakeLimit,
        Optional.empty(),
        load(config, protocols, Optional.empty()));
  }

  /** Returns TLS with the same certificates, whose clients must satisfy only this authority. */
  Tls demanding(ClientAuthority clients) throws IOException {
    Optional<ClientAuthority> trusted = Optional.of(clients);
    return new Tls(config, protocols, handshakeLimit, trusted, load(config, protocols, trusted));
  }

  Optional<ClientAuthority> authority() {
    return authority;
  }

  /**
   * Reads the files for relayed connections, where a node may be either side; see {@link NodeTls}.
   */
  static Tls openBetweenNodes(TlsConfig config, Duration handshakeLimit) throws IOException {
    return open(config, BETWEEN_NODES, handshakeLimit);
  }

  /** Creates the TLS handler for an outgoing connection to another node. */
  SslHandler clientHandler(ByteBufAllocator allocator, InetSocketAddress node) {
    checkForChanges();
    return Objects.requireNonNull(loaded.client())
        .newHandler(allocator, node.getHostString(), node.getPort());
  }

  /** Returns the context for new connections. */
  SslContext context() {
    return loaded.context();
  }

  /** Creates the TLS handler for an incoming connection from another node. */
  SslHandler handler(ByteBufAllocator allocator) {
    checkForChanges();
    SslHandler handler = context().newHandler(allocator);
    handler.setHandshakeTimeoutMillis(handshakeLimit.toMillis());
    return handler;
  }

  /** Creates the TLS handler for a client's connection. */
  SslHandler handler(Channel channel, GatewayServices services) {
    checkForChanges();
    Loaded current = loaded;
    SSLEngine engine = current.context().newEngine(channel.alloc());
    var handler =
        new CountedTlsHandler(engine, services.buffers(), channel, services.hasRoomToWait());
    handler.beforeFirstRecord(hello -> current.selector().orderSuites(engine, hello));
    authority.ifPresent(clients -> handler.waitFor(clients.refresh()));
    return handler;
  }

  /** Returns when the certificates expire that the next connection would use. */
  List<CertificateExpiry> expiries() {
    checkForChanges();
    return Stream.concat(
            loaded.expiries().stream(),
            authority.stream().flatMap(clients -> clients.expiries().stream()))
        .toList();
  }

  /** Returns why the last reloads have not taken full effect. Does not block. */
  Stream<String> problems() {
    return Stream.concat(
        Stream.ofNullable(problem),
        authority.stream().flatMap(clients -> clients.problems().stream()));
  }

  private void checkForChanges() {
    FileStamps stamps = stamps(config);
    if (problem != null || !stamps.equals(loaded.stamps())) {
      reloadUnlessJustFailed(stamps);
    }
  }

  private synchronized void reloadUnlessJustFailed(FileStamps stamps) {
    if (!stamps.equals(failedStamps) || System.nanoTime() - failedNanos >= RETRY_NANOS) {
      reloadIfChanged();
    }
  }

  /** Reads the files again if one has changed. */
  synchronized void reloadIfChanged() {
    FileStamps stamps = stamps(config);
    try {
      if (!stamps.equals(loaded.stamps())) {
        loaded = load(config, protocols, authority);
        LOG.info("event=tls_reloaded certificates={}", config.certificates());
      }
      problem = null;
    } catch (IOException e) {
      problem = String.valueOf(e.getMessage());
      failedStamps = stamps;
      failedNanos = System.nanoTime();
      LOG.warn("event=tls_reload_failed reason=\"{}\"", e.getMessage());
    }
  }

  private static Loaded load(
      TlsConfig config, List<String> protocols, Optional<ClientAuthority> authority)
      throws IOException {
    int certificates = config.certificates().size();
    if (certificates == 0 || certificates != config.keys().size()) {
      throw new IOException(
          "TLS has "
              + certificates
              + " certificates and "
              + config.keys().size()
              + " keys; give at least one certificate, and one key for each");
    }
    FileStamps stamps = stamps(config);
    List<PemFiles.Identity> identities = identities(config);
    checkSuites(config.ciphers(), identities);
    List<CertificateExpiry> expiries = new ArrayList<>();
    for (int i = 0; i < certificates; i++) {
      expiries.add(
          CertificateExpiry.ofChain(config.certificates().get(i), identities.get(i).chain()));
    }
    try {
      CertificateSelector selector = new CertificateSelector(identities);
      SslContextBuilder builder =
          SslContextBuilder.forServer(selector)
              .sslProvider(SslProvider.JDK)
              .protocols(VERSIONS)
              .ciphers(
                  null,
                  (wanted, defaults, supported) -> CipherSuites.enabled(config.ciphers(), defaults))
              .applicationProtocolConfig(
                  new ApplicationProtocolConfig(
                      ApplicationProtocolConfig.Protocol.ALPN,
                      ApplicationProtocolConfig.SelectorFailureBehavior.NO_ADVERTISE,
                      ApplicationProtocolConfig.SelectedListenerFailureBehavior.ACCEPT,
                      protocols));
      if (authority.isPresent()) {
        builder.clientAuth(ClientAuth.REQUIRE).trustManager(authority.get());
      } else if (config.clientCa().isPresent()) {
        List<X509Certificate> authorities = PemFiles.certificates(config.clientCa().get());
        builder.clientAuth(ClientAuth.REQUIRE).trustManager(new NodeTrust(authorities));
        expiries.add(CertificateExpiry.ofAuthorities(config.clientCa().get(), authorities));
      }
      return new Loaded(
          builder.build(),
          selector,
          protocols.equals(BETWEEN_NODES) ? client(config) : null,
          stamps,
          List.copyOf(expiries));
    } catch (GeneralSecurityException | IllegalArgumentException e) {
      throw new IOException("TLS can't be set up: " + e.getMessage(), e);
    }
  }

  private static SslContext client(TlsConfig config) throws IOException, GeneralSecurityException {
    SslContextBuilder builder =
        SslContextBuilder.forClient().sslProvider(SslProvider.JDK).protocols("TLSv1.3");
    if (config.clientCa().isEmpty()) {
      return builder
          .trustManager(InsecureTrustManagerFactory.INSTANCE)
          .endpointIdentificationAlgorithm(null)
          .build();
    }
    PemFiles.Identity own =
        PemFiles.identity(config.certificates().getFirst(), config.keys().getFirst());
    return builder
        .keyManager(own.key(), own.chain())
        .trustManager(new NodeTrust(PemFiles.certificates(config.clientCa().get())))
        .endpointIdentificationAlgorithm("HTTPS")
        .build();
  }

  /** Reads each certificate with its key. */
  static List<PemFiles.Identity> identities(TlsConfig config) throws IOException {
    List<PemFiles.Identity> identities = new ArrayList<>();
    for (int i = 0; i < config.certificates().size(); i++) {
      identities.add(PemFiles.identity(config.certificates().get(i), config.keys().get(i)));
    }
    return identities;
  }

  /** Refuses a choice of suites with which no TLS 1.2 client could connect. */
  private static void checkSuites(List<String> chosen, List<PemFiles.Identity> identities)
      throws IOException {
    List<String> suites = chosen.stream().filter(one -> !CipherSuites.isOfVersion13(one)).toList();
    List<String> keys = identities.stream().map(one -> one.key().getAlgorithm()).toList();
    if (!suites.isEmpty()
        && suites.stream()
            .noneMatch(suite -> keys.stream().anyMatch(key -> CipherSuites.fits(suite, key)))) {
      throw new IOException(
          "no TLS 1.2 suite in tls.ciphers fits an "
              + keys.getFirst()
              + " key; add a suite for that key, or a certificate for those suites");
    }
  }

  private static FileStamps stamps(TlsConfig config) {
    return FileStamps.of(
        Stream.of(config.certificates(), config.keys(), config.clientCa().stream().toList())
            .flatMap(List::stream));
  }
}

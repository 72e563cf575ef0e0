package io.blipmq.gateway;

import io.blipmq.api.internal.Supervisor;
import io.blipmq.gateway.connection.auth.CertificatePath;
import io.netty.channel.EventLoop;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The TLS of all listeners of a gateway. Any thread.
 *
 * @param common for the listeners without an authority of their own; null without a certificate
 * @param own for the other listeners. Each authority has its own TLS context, so that a session
 *     cannot be resumed under another one.
 */
record ListenerTls(@Nullable Tls common, Map<ClientCertificates, Tls> own)
    implements CertificatePath.Trust {
  static final ListenerTls NONE = new ListenerTls(null, Map.of());

  /**
   * Reads the files.
   *
   * @param front the TLS of a gateway on the same listeners, whose authorities are shared
   * @throws IOException if a file is invalid
   * @throws IllegalArgumentException if a listener uses TLS without a certificate
   */
  static ListenerTls open(GatewayConfig config, Protocols protocols, ListenerTls front)
      throws IOException {
    if (config.tls().isEmpty()) {
      for (Listener listener : config.listeners()) {
        if (listener.encryption() == Listener.Encryption.TLS) {
          throw new IllegalArgumentException(
              "TLS on " + listener.bind() + " needs a certificate, and there is none");
        }
      }
      return NONE;
    }
    TlsConfig files = config.tls().get();
    var server =
        new TlsConfig(files.certificates(), files.keys(), Optional.empty(), files.ciphers());
    Tls common = Tls.open(server, protocols.alpn(), config.helloDeadline());
    Map<ClientCertificates, Tls> own = new HashMap<>();
    for (Listener listener : config.listeners()) {
      ClientCertificates clients = listener.clients().orElse(null);
      if (clients != null && !own.containsKey(clients)) {
        own.put(clients, common.demanding(authority(clients, front.own.get(clients))));
      }
    }
    if (files.clientCa().isPresent()) {
      var clients =
          new ClientCertificates(files.clientCa().get(), Optional.empty(), Optional.empty());
      common = common.demanding(authority(clients, front.common));
    }
    return new ListenerTls(common, Map.copyOf(own));
  }

  private static ClientAuthority authority(ClientCertificates clients, @Nullable Tls front)
      throws IOException {
    return front == null ? ClientAuthority.open(clients) : front.authority().orElseThrow();
  }

  @Nullable Tls of(Listener listener) {
    return listener.clients().isPresent() ? own.get(listener.clients().get()) : common;
  }

  /** Looks for changed files and expired clients every second, until the event loop ends. */
  void watch(EventLoop loop) {
    for (ClientAuthority authority : all().flatMap(tls -> tls.authority().stream()).toList()) {
      var supervisor = new Supervisor();
      Runnable refresh =
          () ->
              supervisor.attempt(
                  "revocation-lists",
                  () -> {
                    var ignored = authority.refresh();
                    authority.endExpired();
                  });
      var ignored = loop.scheduleWithFixedDelay(refresh, 1, 1, TimeUnit.SECONDS);
    }
  }

  @Override
  public boolean hasRoot(CertificatePath path) {
    return trusts().anyMatch(one -> one.hasRoot(path));
  }

  @Override
  public boolean revokes(CertificatePath path) {
    return trusts().anyMatch(one -> one.revokes(path));
  }

  private Stream<ClientTrust> trusts() {
    return all().flatMap(tls -> tls.authority().stream()).map(ClientAuthority::trust);
  }

  List<CertificateExpiry> expiries() {
    return all().flatMap(tls -> tls.expiries().stream()).toList();
  }

  List<String> problems() {
    return all().flatMap(Tls::problems).toList();
  }

  void reloadIfChanged() {
    all()
        .forEach(tls -> {
          tls.reloadIfChanged();
          tls.authority().ifPresent(ClientAuthority::reloadIfChanged);
        });
  }

  private Stream<Tls> all() {
    return Stream.concat(Stream.ofNullable(common), own.values().stream());
  }
}

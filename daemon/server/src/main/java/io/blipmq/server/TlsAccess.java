package io.blipmq.server;

import io.blipmq.api.internal.CertificateNames;
import io.blipmq.api.internal.PemFiles;
import io.blipmq.api.internal.ShellCommand;
import io.blipmq.gateway.GatewayConfig;
import io.blipmq.gateway.Listener;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Tells a person on this machine how to reach a main port that requires TLS.
 *
 * @param address the port, with a host that the certificate lists
 * @param certificate the broker's first certificate file. A client that trusts it needs no
 *     authority.
 * @param mutual whether clients need a certificate
 */
record TlsAccess(String address, Path certificate, boolean mutual) {
  private static final String PLACEHOLDER = "HOST";
  private static final Pattern HOST = Pattern.compile("[\\w.:*-]+");

  /** Returns empty if the main port accepts plain connections. */
  static Optional<TlsAccess> of(GatewayConfig config, InetSocketAddress bound) {
    return config
        .tls()
        .filter(any -> config.listeners().getFirst().encryption() == Listener.Encryption.TLS)
        .map(tls -> {
          Path file = tls.certificates().getFirst().toAbsolutePath().normalize();
          List<String> names = names(file, tls.keys().getFirst());
          String address = host(names, bound.getAddress()) + ":" + bound.getPort();
          return new TlsAccess(address, file, tls.clientCa().isPresent());
        });
  }

  /** Returns the options of a command, each after a space. */
  String options() {
    return " --addr "
        + ShellCommand.quote("blips://" + address)
        + " --ca "
        + ShellCommand.quote(certificate.toString())
        + (mutual ? " --cert … --cert-key …" : "");
  }

  /** Chooses among a certificate's names, and prefers one that is sure to reach the listener. */
  static String host(List<String> names, InetAddress bound) {
    boolean local = bound.isAnyLocalAddress() || bound.equals(InetAddress.getLoopbackAddress());
    Stream<String> sure =
        local ? Stream.of("localhost", "127.0.0.1") : Stream.of(bound.getHostAddress());
    List<String> hosts = names.stream().filter(HOST.asMatchPredicate()).toList();
    String host =
        sure.filter(hosts::contains)
            .findFirst()
            .or(() -> hosts.stream().filter(name -> !name.contains("*")).findFirst())
            .or(() -> hosts.stream().map(name -> name.replace("*", PLACEHOLDER)).findFirst())
            .orElse(PLACEHOLDER);
    return host.contains(":") ? "[" + host + "]" : host;
  }

  /** Returns the names that Java clients accept: the common name counts only without DNS names. */
  private static List<String> names(Path file, Path key) {
    try {
      X509Certificate own = PemFiles.identity(file, key).chain().getFirst();
      return CertificateNames.hostsAndAddresses(own);
    } catch (IOException | CertificateParsingException e) {
      // The file has changed since the gateway read it. A hint is no reason to stop the start.
      return List.of();
    }
  }
}

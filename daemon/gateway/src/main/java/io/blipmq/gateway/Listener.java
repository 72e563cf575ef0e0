package io.blipmq.gateway;

import io.blipmq.gateway.relay.Claim;
import java.net.Inet6Address;
import java.net.InetSocketAddress;
import java.util.Optional;

/**
 * An address to listen on, with its settings.
 *
 * @param bind the address and port; port 0 for any free one
 * @param protocol the only protocol served there; empty to detect it from the first bytes
 * @param encryption whether TLS is used
 * @param anonymous whether clients need no API key here, even if other listeners require one
 * @param ignoresUnknownLogins whether an MQTT login that is neither a key nor a user is anonymous
 * @param proxyProtocol whether every connection must come from a trusted proxy and begin with a
 *     PROXY header
 * @param alsoIpv6Loopback whether to listen on the same port of ::1 too, if that can be bound
 * @param clients the certificates that only this listener demands
 */
public record Listener(
    InetSocketAddress bind,
    Optional<String> protocol,
    Encryption encryption,
    boolean anonymous,
    boolean ignoresUnknownLogins,
    boolean proxyProtocol,
    boolean alsoIpv6Loopback,
    Optional<ClientCertificates> clients) {
  public Listener {
    if (clients.isPresent() && encryption != Encryption.TLS) {
      throw new IllegalArgumentException("client certificates on " + bind + " need TLS");
    }
  }

  /** Whether a connection is encrypted. */
  public enum Encryption {
    /** Never. */
    NONE,
    /** Detected from the first bytes, if the gateway has a certificate. */
    TOLD,
    /** Always; anything else is closed. */
    TLS
  }

  /** Returns a listener that detects the protocol, and whether TLS is used. */
  public static Listener auto(InetSocketAddress bind) {
    return new Listener(
        bind, Optional.empty(), Encryption.TOLD, false, false, false, false, Optional.empty());
  }

  /** Returns a listener for one protocol, without TLS. */
  public static Listener fixed(InetSocketAddress bind, String protocol) {
    return new Listener(
        bind, Optional.of(protocol), Encryption.NONE, false, false, false, false, Optional.empty());
  }

  /** Returns whether its own address includes that port of ::1. */
  public boolean coversIpv6Loopback(int port) {
    return port != 0
        && port == bind.getPort()
        && bind.getAddress() instanceof Inet6Address address
        && (address.isLoopbackAddress() || address.isAnyLocalAddress());
  }

  /** Returns whether a client of this listener could get what a relay claims for its own. */
  boolean allows(Claim claim) {
    Claim.Admission asked = claim.admission();
    return clients.isEmpty()
        && asked.certifiedName().isEmpty()
        && protocol.orElse(claim.protocol()).equals(claim.protocol())
        && (anonymous || !asked.anonymous())
        && (ignoresUnknownLogins || !asked.ignoresUnknownLogins());
  }

  public Listener withEncryption(Encryption changed) {
    return new Listener(
        bind,
        protocol,
        changed,
        anonymous,
        ignoresUnknownLogins,
        proxyProtocol,
        alsoIpv6Loopback,
        clients);
  }

  /** Returns a copy that requires TLS, and these certificates. */
  public Listener withClients(ClientCertificates changed) {
    return new Listener(
        bind,
        protocol,
        Encryption.TLS,
        anonymous,
        ignoresUnknownLogins,
        proxyProtocol,
        alsoIpv6Loopback,
        Optional.of(changed));
  }

  public Listener withAnonymous(boolean changed) {
    return new Listener(
        bind,
        protocol,
        encryption,
        changed,
        ignoresUnknownLogins,
        proxyProtocol,
        alsoIpv6Loopback,
        clients);
  }

  public Listener withIgnoresUnknownLogins(boolean changed) {
    return new Listener(
        bind, protocol, encryption, anonymous, changed, proxyProtocol, alsoIpv6Loopback, clients);
  }

  public Listener withProxyProtocol(boolean changed) {
    return new Listener(
        bind,
        protocol,
        encryption,
        anonymous,
        ignoresUnknownLogins,
        changed,
        alsoIpv6Loopback,
        clients);
  }

  public Listener withAlsoIpv6Loopback(boolean changed) {
    return new Listener(
        bind,
        protocol,
        encryption,
        anonymous,
        ignoresUnknownLogins,
        proxyProtocol,
        changed,
        clients);
  }
}

package io.blipmq.gateway.connection;

import io.blipmq.gateway.connection.auth.CertificatePath;
import io.blipmq.gateway.connection.config.AddressRange;
import io.netty.channel.Channel;
import io.netty.util.AttributeKey;
import io.netty.util.NetUtil;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Where a connection really comes from. The peer of its socket may be a proxy, or a node that
 * relays it, so ask this class and never the channel. Written by the connection's event loop, read
 * by any thread.
 */
public final class Origin {
  private static final AttributeKey<Origin> KEY = AttributeKey.valueOf(Origin.class, "");

  private final SocketAddress socket;
  private volatile List<AddressRange> trustedProxies = List.of();

  /**
   * The sender of the bytes: the socket's peer, or the client named by a PROXY header or a relay.
   */
  private volatile SocketAddress sender;

  /** The sender, or the client for whom it has forwarded the last HTTP request. */
  private volatile SocketAddress address;

  private volatile SocketAddress listener;
  private volatile String certificate = "";
  private volatile @Nullable CertificatePath path;
  private volatile String node = "";

  private Origin(Channel channel) {
    socket = channel.remoteAddress();
    sender = socket;
    address = socket;
    listener = channel.localAddress();
  }

  /** Returns the channel's origin, creating it on first use. */
  public static Origin of(Channel channel) {
    Origin known = channel.attr(KEY).get();
    if (known != null) {
      return known;
    }
    Origin made = new Origin(channel);
    Origin first = channel.attr(KEY).setIfAbsent(made);
    return first == null ? made : first;
  }

  /** The client's address. Its port is 0 if a proxy has not named one. */
  public SocketAddress address() {
    return address;
  }

  /** The address that the client has connected to, on the node that it has reached. */
  public SocketAddress listener() {
    return listener;
  }

  /** The subject of the client's certificate; empty if it has presented none. */
  public String certificate() {
    return certificate;
  }

  /** The certificates that admitted the client; empty if its listener demands none. */
  public Optional<CertificatePath> certificatePath() {
    return Optional.ofNullable(path);
  }

  /** The node that relays the connection; empty if it is direct. */
  public String node() {
    return node;
  }

  /** Whether the client is on this machine. A relayed client never is. */
  public boolean isLocal() {
    return node.isEmpty() && isLoopback(socket) && isLoopback(sender) && isLoopback(address);
  }

  private static boolean isLoopback(SocketAddress address) {
    return address instanceof InetSocketAddress inet && inet.getAddress().isLoopbackAddress();
  }

  /** Whether the sender is a proxy that may name its clients. */
  public boolean isTrustedProxy() {
    return sender instanceof InetSocketAddress inet && trusts(inet.getAddress());
  }

  private boolean trusts(InetAddress proxy) {
    return trustedProxies.stream().anyMatch(range -> range.contains(proxy));
  }

  /** Sets the proxies that may name their clients. */
  public void trust(List<AddressRange> proxies) {
    trustedProxies = proxies;
  }

  /** Records the client that a trusted proxy has named in a PROXY header. */
  public void proxied(InetSocketAddress client) {
    sender = client;
    address = client;
  }

  /** Records the client's addresses, as reported by the node that relays the connection. */
  public void relayed(String byNode, InetSocketAddress client, InetSocketAddress atListener) {
    node = byNode;
    listener = atListener;
    proxied(client);
  }

  /** Records the subject of the client's certificate. */
  public void certified(String subject) {
    certificate = subject;
  }

  /** Records the certificates that have admitted the client. */
  public void verified(CertificatePath admitted) {
    path = admitted;
  }

  /**
   * Applies the {@code X-Forwarded-For} headers of an HTTP request. Each proxy appends its own
   * peer, so the list is read from its end, and only as far as trusted proxies have written it.
   */
  public void forwardedFor(List<String> headers) {
    if (trustedProxies.isEmpty()) {
      return;
    }
    SocketAddress client = sender;
    String[] hops = String.join(",", headers).split(",", -1);
    boolean trusted = isTrustedProxy();
    for (int i = hops.length - 1; trusted && i >= 0; i--) {
      InetAddress hop = parse(hops[i].strip());
      if (hop == null) {
        break;
      }
      client = new InetSocketAddress(hop, 0);
      trusted = trusts(hop);
    }
    address = client;
  }

  /** Parses one proxy hop's IP address, which may have a port. Never looks up host names. */
  private static @Nullable InetAddress parse(String hop) {
    int colon = hop.lastIndexOf(':');
    boolean port = colon > 0 && (hop.indexOf(':') == colon || hop.charAt(colon - 1) == ']');
    return NetUtil.createInetAddressFromIpAddressString(port ? hop.substring(0, colon) : hop);
  }
}

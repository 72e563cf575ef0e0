package io.blipmq.cluster;

import java.net.Inet4Address;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.UnknownHostException;

/**
 * A node of the cluster.
 *
 * @param node its permanent name
 * @param address where the other nodes reach it, as host:port
 */
public record Member(String node, String address) {
  /** Returns the host of the address; an IPv6 address is in brackets. */
  public String host() {
    return address.substring(0, address.lastIndexOf(':'));
  }

  /** Returns the port of the address. */
  public int port() {
    return Integer.parseInt(address.substring(address.lastIndexOf(':') + 1));
  }

  /**
   * Returns whether the host has a public address. An unknown name counts as private, because its
   * node may not have started yet.
   */
  public boolean isPublic() {
    try {
      InetAddress host = InetAddress.getByName(host());
      boolean uniqueLocal = host instanceof Inet6Address && (host.getAddress()[0] & 0xFE) == 0xFC;
      // 100.64.0.0/10 (RFC 6598) is not routed on the Internet; pods and VPNs use it.
      byte[] bytes = host.getAddress();
      boolean shared = host instanceof Inet4Address && bytes[0] == 100 && (bytes[1] & 0xC0) == 64;
      return !shared
          && !host.isLoopbackAddress()
          && !host.isSiteLocalAddress()
          && !host.isLinkLocalAddress()
          && !uniqueLocal;
    } catch (UnknownHostException e) {
      return false;
    }
  }
}

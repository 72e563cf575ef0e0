package io.blipmq.cluster;

import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.UnknownHostException;

/**
 * A node of the cluster.
 *
 * @param node its name, which it keeps
 * @param address where the other nodes reach it: host:port
 */
public record Member(String node, String address) {
  /**
   * Looks up the host. A name that is not known yet may be that of a node which has not started.
   */
  public boolean isPublic() {
    try {
      InetAddress host = InetAddress.getByName(address.substring(0, address.lastIndexOf(':')));
      boolean uniqueLocal = host instanceof Inet6Address && (host.getAddress()[0] & 0xFE) == 0xFC;
      return !host.isLoopbackAddress()
          && !host.isSiteLocalAddress()
          && !host.isLinkLocalAddress()
          && !uniqueLocal;
    } catch (UnknownHostException e) {
      return false;
    }
  }
}

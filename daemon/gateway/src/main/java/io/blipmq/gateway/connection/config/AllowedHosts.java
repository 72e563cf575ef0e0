package io.blipmq.gateway.connection.config;

import io.blipmq.api.BlipException;
import io.netty.util.NetUtil;
import java.util.List;
import java.util.Locale;

/**
 * The host names that a server without API keys answers to. With DNS rebinding, a foreign web page
 * makes its own name resolve to the server's address. Its requests are then same-origin, and only
 * their Host header reveals them. IP addresses and names without a dot are always allowed, because
 * no public site has one. Immutable.
 *
 * @param names additional names, without a port; {@code *} for all
 */
public record AllowedHosts(List<String> names) {
  private static final String ANY = "*";

  public AllowedHosts {
    names = names.stream().map(name -> name.toLowerCase(Locale.ROOT)).toList();
  }

  /**
   * Checks the value of a Host header, ignoring its port.
   *
   * @throws BlipException.NotPermitted if the host is not allowed
   */
  public void check(String host) {
    int port = host.lastIndexOf(':');
    String name = (port < 0 ? host : host.substring(0, port)).toLowerCase(Locale.ROOT);
    boolean allowed =
        name.indexOf('.') < 0
            || name.startsWith("[")
            || NetUtil.isValidIpV4Address(name)
            || names.contains(ANY)
            || names.contains(name);
    if (!allowed) {
      throw new BlipException.NotPermitted(
          "the host name "
              + name
              + " is not allowed; use localhost or an IP address, or add the name to"
              + " http.allowed_hosts");
    }
  }
}

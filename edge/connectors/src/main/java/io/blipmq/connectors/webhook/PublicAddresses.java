package io.blipmq.connectors.webhook;

import java.net.Inet4Address;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.Arrays;
import java.util.regex.Pattern;

/**
 * Tells the addresses of the Internet from those of this machine and its neighbours, by the
 * registries of special-purpose addresses that IANA keeps (RFC 6890). Stateless.
 */
final class PublicAddresses {
  /** Looks public, and gives each virtual machine there its configuration and secrets. */
  private static final byte[] AZURE_WIRE_SERVER = {(byte) 168, 63, (byte) 129, 16};

  private static final String OCTET = "(25[0-5]|2[0-4]\\d|1?\\d?\\d)";
  private static final Pattern LITERAL =
      Pattern.compile("\\[.*]|" + OCTET + "(\\." + OCTET + "){3}");

  private PublicAddresses() {}

  /** Whether the host of a URL is known to be private without asking a name server. */
  static boolean isPlainlyPrivate(String host) {
    try {
      return host.equalsIgnoreCase("localhost")
          || (LITERAL.matcher(host).matches() && !contains(InetAddress.getByName(host)));
    } catch (UnknownHostException malformed) {
      return false;
    }
  }

  /** Whether it is reached through the Internet, wherever this machine stands. */
  static boolean contains(InetAddress address) {
    if (address.isAnyLocalAddress()
        || address.isLoopbackAddress()
        || address.isLinkLocalAddress()
        || address.isSiteLocalAddress()
        || address.isMulticastAddress()) {
      return false;
    }
    return switch (address) {
      case Inet4Address v4 -> isPublic(v4.getAddress());
      case Inet6Address v6 -> isPublic(v6);
      default -> false;
    };
  }

  private static boolean isPublic(byte[] v4) {
    int first = v4[0] & 0xFF;
    int second = v4[1] & 0xFF;
    int third = v4[2] & 0xFF;
    boolean carrier = first == 100 && (second & 0xC0) == 64;
    boolean assignments = first == 192 && second == 0 && third == 0;
    boolean benchmark = first == 198 && (second & 0xFE) == 18;
    return first != 0
        && first < 240
        && !carrier
        && !assignments
        && !benchmark
        && !Arrays.equals(v4, AZURE_WIRE_SERVER);
  }

  /** Those that stand for an address of version 4 are as public as that is. */
  private static boolean isPublic(Inet6Address address) {
    byte[] v6 = address.getAddress();
    int first = (v6[0] & 0xFF) << 8 | (v6[1] & 0xFF);
    int second = (v6[2] & 0xFF) << 8 | (v6[3] & 0xFF);
    boolean compatible = first == 0;
    // Other prefixes below 64:ff9b are for a network's own use, and hold the address elsewhere.
    boolean translated = first == 0x64 && second == 0xFF9B && isZero(v6, 4, 12);
    if (compatible || translated) {
      return isEmbedded(v6, 12);
    }
    if (first == 0x2002) {
      return isEmbedded(v6, 2);
    }
    // Teredo and others that lead to somewhere else: 2001::/23.
    boolean protocol = first == 0x2001 && second < 0x200;
    // 2000::/3 is all that has been given out so far; unique local ones are fc00::/7.
    return (first & 0xE000) == 0x2000 && !protocol;
  }

  private static boolean isZero(byte[] bytes, int from, int to) {
    return Arrays.equals(bytes, from, to, new byte[to - from], 0, to - from);
  }

  private static boolean isEmbedded(byte[] v6, int from) {
    try {
      return contains(InetAddress.getByAddress(Arrays.copyOfRange(v6, from, from + 4)));
    } catch (UnknownHostException e) {
      throw new IllegalStateException("four bytes are always a valid address", e);
    }
  }
}

package io.blipmq.connectors.webhook;

import java.net.Inet4Address;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.Arrays;
import java.util.regex.Pattern;

/**
 * Distinguishes public addresses from local and private ones, according to IANA's registries of
 * special-purpose addresses (RFC 6890). Stateless.
 */
final class PublicAddresses {
  /**
   * This address looks public, but serves configuration and secrets to Azure's virtual machines.
   */
  private static final byte[] AZURE_WIRE_SERVER = {(byte) 168, 63, (byte) 129, 16};

  private static final String OCTET = "(25[0-5]|2[0-4]\\d|1?\\d?\\d)";
  private static final Pattern LITERAL =
      Pattern.compile("\\[.*]|" + OCTET + "(\\." + OCTET + "){3}");

  private PublicAddresses() {}

  /** Returns whether the host of a URL is known to be private without a name lookup. */
  static boolean isPlainlyPrivate(String host) {
    try {
      return host.equalsIgnoreCase("localhost")
          || (LITERAL.matcher(host).matches() && !contains(InetAddress.getByName(host)));
    } catch (UnknownHostException malformed) {
      return false;
    }
  }

  /** Returns whether the address is public. */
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

  /** An address that embeds an IPv4 address is public if that address is. */
  private static boolean isPublic(Inet6Address address) {
    byte[] v6 = address.getAddress();
    int first = (v6[0] & 0xFF) << 8 | (v6[1] & 0xFF);
    int second = (v6[2] & 0xFF) << 8 | (v6[3] & 0xFF);
    boolean compatible = first == 0;
    // Other prefixes under 64:ff9b are for local use, and embed the address at another position.
    boolean translated = first == 0x64 && second == 0xFF9B && isZero(v6, 4, 12);
    if (compatible || translated) {
      return isEmbedded(v6, 12);
    }
    if (first == 0x2002) {
      return isEmbedded(v6, 2);
    }
    // 2001::/23 holds Teredo and other protocol assignments, which can lead anywhere.
    boolean protocol = first == 0x2001 && second < 0x200;
    // Only 2000::/3 is allocated for global unicast. That excludes unique local addresses,
    // fc00::/7.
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

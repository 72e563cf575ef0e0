package io.blipmq.gateway.connection.config;

import io.netty.util.NetUtil;
import java.math.BigInteger;
import java.net.InetAddress;
import java.util.Optional;

/**
 * A range of IP addresses with a common prefix, such as {@code 10.0.0.0/8}. Immutable.
 *
 * @param bits how many leading bits of {@code network} an address must share
 */
public record AddressRange(InetAddress network, int bits) {
  /** Reads an address, or an address with a prefix length. Empty for other text, such as a name. */
  public static Optional<AddressRange> parse(String text) {
    String[] parts = text.split("/", 2);
    InetAddress network = NetUtil.createInetAddressFromIpAddressString(parts[0]);
    if (network == null || (parts.length == 2 && !parts[1].matches("[0-9]{1,3}"))) {
      return Optional.empty();
    }
    int all = network.getAddress().length * Byte.SIZE;
    int bits = parts.length == 2 ? Integer.parseInt(parts[1]) : all;
    return bits <= all ? Optional.of(new AddressRange(network, bits)) : Optional.empty();
  }

  /** Whether the address is in this range. IPv4 and IPv6 never match each other. */
  public boolean contains(InetAddress address) {
    byte[] own = network.getAddress();
    byte[] other = address.getAddress();
    return own.length == other.length
        && new BigInteger(1, own).xor(new BigInteger(1, other)).bitLength()
            <= own.length * Byte.SIZE - bits;
  }

  @Override
  public String toString() {
    return NetUtil.toAddressString(network) + "/" + bits;
  }
}

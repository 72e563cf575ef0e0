package io.blipmq.connectors.webhook;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetAddress;
import java.net.URI;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The edges of the special-purpose ranges, as literals that need no name lookup. */
final class AddressRangesTest {
  @ParameterizedTest
  @CsvSource({
    "0.255.255.255, 1.0.0.0",
    "100.64.0.0, 100.63.255.255",
    "100.127.255.255, 101.64.0.0",
    "192.0.0.0, 193.0.0.0",
    "192.0.0.255, 192.1.0.0",
    "198.18.0.0, 198.17.255.255",
    "198.19.255.255, 199.18.0.0",
    "240.0.0.0, 223.255.255.255",
    "[::10.1.1.1], [::1.1.1.10]",
    "[64:ff9b::1:101:101], [64:ff9b::101:101]",
    "[64:ff9a::101:101], [64:ff9b::101:10a]",
    "[2001:1ff::1], [2001:200::]",
    "[2002:c0a8:101::], [2002:101:c0a8::]",
    "[1fff::1], [2003::1]",
    "[4000::1], [2c00::1]"
  })
  void tellsAReservedAddressFromASimilarPublicOne(String reserved, String open) {
    assertThat(PublicAddresses.contains(InetAddress.ofLiteral(reserved))).isFalse();
    assertThat(PublicAddresses.contains(InetAddress.ofLiteral(open))).isTrue();
    assertThat(endpoint(reserved).isForbidden()).isTrue();
    assertThat(endpoint(reserved).withPrivateAddresses().isForbidden()).isFalse();
    assertThat(endpoint(open).isForbidden()).isFalse();
  }

  private static Endpoint endpoint(String address) {
    return Endpoint.of(URI.create("https://" + address), SigningKey.of(SigningKey.generate()));
  }
}

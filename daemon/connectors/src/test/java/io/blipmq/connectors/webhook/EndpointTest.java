package io.blipmq.connectors.webhook;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.blipmq.api.BlipException;
import io.blipmq.api.TlsOptions;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class EndpointTest {
  private static final SigningKey KEY = SigningKey.of(SigningKey.generate());
  private static final TlsOptions TLS = TlsOptions.defaults().withTrust(Path.of("ca.pem"));

  private static Endpoint endpoint(String url) {
    return Endpoint.of(URI.create(url), KEY);
  }

  private static void refuses(String text, Callable<?> call) {
    assertThatThrownBy(call::call)
        .isInstanceOf(BlipException.InvalidRequest.class)
        .hasMessageContaining(text);
  }

  @ParameterizedTest
  @CsvSource({"http://a, 80, false", "HTTPS://a:/b, 443, true", "http://a:65535, 65535, false"})
  void theSchemeGivesTheDefaultPort(String url, int port, boolean encrypted) {
    assertThat(endpoint(url).port()).isEqualTo(port);
    assertThat(endpoint(url).isEncrypted()).isEqualTo(encrypted);
  }

  @Test
  void aCopyKeepsEarlierOptions() {
    Map<String, String> headers = Map.of("a", "b\t ~");
    Duration timeout = Duration.ofMillis(1);
    Endpoint all =
        endpoint("https://a")
            .withHeaders(headers)
            .withConcurrency(1)
            .withTimeout(timeout)
            .withPrivateAddresses()
            .withTls(TLS);
    URI url = URI.create("https://a");
    assertThat(all).isEqualTo(new Endpoint(url, List.of(KEY), headers, 1, timeout, true, TLS));
  }

  @Test
  void explainsInvalidOptions() {
    refuses("fragment", () -> endpoint("http://a/#b"));
    refuses("65535", () -> endpoint("http://a:65536"));
    refuses("host name", () -> endpoint("http://a..b"));
    Endpoint plain = endpoint("http://a");
    refuses("https://", () -> plain.withTls(TLS));
    refuses("concurrency is 0", () -> plain.withConcurrency(0));
    refuses("1 ms", () -> plain.withTimeout(Duration.ofNanos(999_999)));
    refuses("1 ms", () -> plain.withTimeout(Duration.ofSeconds(-1)));
    refuses("with an invalid name; use visible", () -> plain.withHeaders(Map.of("a b", "c")));
    refuses("header a; use visible", () -> plain.withHeaders(Map.of("a", "ä")));
    for (String name : List.of("Content-Length", "Transfer-Encoding", "Expect", "Webhook-Id")) {
      refuses(name + "; the webhook sets it", () -> plain.withHeaders(Map.of(name, "1")));
    }
  }

  @Test
  void aSecretHasItsPrefixAnd24To64RandomBytes() {
    assertThat(SigningKey.of(secret(24))).hasToString("SigningKey");
    assertThat(SigningKey.of(secret(64))).hasToString("SigningKey");
    refuses("got 23 bytes", () -> SigningKey.of(secret(23)));
    refuses("got 65 bytes", () -> SigningKey.of(secret(65)));
    refuses("another format", () -> SigningKey.of(secret(32).substring(6)));
    refuses("another format", () -> SigningKey.of(secret(32) + "!"));
    assertThat(List.of(SigningKey.generate(), SigningKey.generate())).doesNotHaveDuplicates();
  }

  private static String secret(int bytes) {
    return "whsec_" + Base64.getEncoder().encodeToString(new byte[bytes]);
  }
}

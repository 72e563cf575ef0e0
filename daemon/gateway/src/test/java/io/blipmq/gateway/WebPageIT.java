package io.blipmq.gateway;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Which requests of browsers are done, by the headers that pages can't forge. */
final class WebPageIT {
  private static final String STATS = "GET /api/v1/stats";
  private static final String PUBLISH = "POST /api/v1/topics/t/messages";

  private final RunningGateway server = RunningGateway.start();

  @AfterEach
  void close() {
    server.close();
  }

  private static String answer(int port, String line, String... headers) {
    try (RawHttp raw = RawHttp.connect(port)) {
      return raw.send(line + " HTTP/1.1\r\n" + String.join("\r\n", headers) + "\r\n\r\n").answer();
    }
  }

  private String answer(String line, String... headers) {
    return answer(server.port(), line, headers);
  }

  // ---- hosts

  @ParameterizedTest
  @ValueSource(
      strings = {
        "localhost:7878",
        "LOCALHOST",
        "127.0.0.1:7878",
        "192.168.1.5",
        "[::1]:7878",
        "[::ffff:127.0.0.1]",
        "[::ffff:127.0.0.1]:7878",
        "broker:7878"
      })
  void withoutKeysItIsCalledByAddressesAndShortNames(String host) {
    assertThat(answer(STATS, "Host: " + host)).startsWith("HTTP/1.1 200 ");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "evil.example:7878",
        "evil.example",
        "127.0.0.1.evil.example",
        "localhost.evil.example"
      })
  void withoutKeysAPageThatHasItsNamePointHereIsRefused(String host) {
    assertThat(answer(STATS, "Host: " + host, "Sec-Fetch-Site: same-origin"))
        .startsWith("HTTP/1.1 403 ")
        .contains("http.allowed_hosts");
  }

  @Test
  void otherNamesCanBeAllowed() {
    try (RunningGateway named =
        RunningGateway.start(
            config -> config.withHttp(config.http().withAllowedHosts(List.of("Broker.example"))))) {
      assertThat(answer(named.port(), STATS, "Host: broker.Example:80")).contains(" 200 ");
      assertThat(answer(named.port(), STATS, "Host: evil.example")).contains(" 403 ");
    }
  }

  @Test
  void whereAKeyIsDemandedAnyNameWillDo() {
    try (RunningGateway closed = RunningGateway.withKeys("s3cret")) {
      String key = "Authorization: Bearer s3cret";
      assertThat(answer(closed.port(), STATS, "Host: broker.example", key)).contains(" 200 ");
    }
  }

  @Test
  void twoHostsAreNone() {
    assertThat(answer(STATS, "Host: localhost", "Host: localhost")).startsWith("HTTP/1.1 400 ");
  }

  // ---- sites

  @ParameterizedTest
  @CsvSource({
    "cross-site, no-cors, image, 403",
    "same-site, no-cors, image, 403",
    "cross-site, navigate, iframe, 403",
    "cross-site, navigate, document, 200",
    "same-origin, cors, empty, 200",
    "none, navigate, document, 200",
  })
  void fetchMetadataDecidesWhetherARequestIsAllowed(
      String site, String mode, String dest, int status) {
    String[] headers = {
      "Host: localhost",
      "Sec-Fetch-Site: " + site,
      "Sec-Fetch-Mode: " + mode,
      "Sec-Fetch-Dest: " + dest
    };
    assertThat(answer(STATS, headers)).startsWith("HTTP/1.1 " + status + " ");
  }

  @Test
  void aFormOfAnotherSiteIsRefusedAlthoughItNavigates() {
    String[] headers = {
      "Host: localhost",
      "Sec-Fetch-Site: cross-site",
      "Sec-Fetch-Mode: navigate",
      "Sec-Fetch-Dest: document",
      "Content-Length: 0"
    };
    assertThat(answer(PUBLISH, headers)).startsWith("HTTP/1.1 403 ");
  }

  @ParameterizedTest
  @CsvSource({
    "http://localhost:7878, 200",
    // As Paho for Python says it, whether there is TLS or not.
    "https://localhost:7878, 200",
    "http://localhost:3000, 403",
    "http://evil.example:7878, 403",
    "null, 403",
  })
  void withoutThatTheOriginIsComparedWithTheHost(String origin, int status) {
    assertThat(answer(PUBLISH, "Host: localhost:7878", "Origin: " + origin, "Content-Length: 0"))
        .startsWith("HTTP/1.1 " + status + " ");
  }
}

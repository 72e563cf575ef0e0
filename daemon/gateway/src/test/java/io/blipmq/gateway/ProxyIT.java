package io.blipmq.gateway;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.gateway.connection.auth.Authenticator;
import io.blipmq.gateway.connection.config.AddressRange;
import io.blipmq.testkit.Configs;
import java.io.IOException;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** What proxies say of their clients, and what they do to requests. */
final class ProxyIT {
  private static final String SIGNATURE = "0d0a0d0a000d0a515549540a";
  private static final String TOPICS = "/api/v1/topics/";

  private static RunningNode trusting;
  private static RunningNode wary;

  @BeforeAll
  static void start() throws IOException {
    trusting = node("127.0.0.0/8", "10.1.0.0/16");
    wary = node("10.1.0.0/16");
  }

  @AfterAll
  static void stop() throws IOException {
    trusting.close();
    wary.close();
  }

  /** Its second listener demands a PROXY header. */
  private static RunningNode node(String... proxies) throws IOException {
    List<AddressRange> ranges =
        Stream.of(proxies).map(each -> AddressRange.parse(each).orElseThrow()).toList();
    return new RunningNode(
            "n1",
            config ->
                config
                    .withTrustedProxies(ranges)
                    .with(Listener.auto(RunningNode.ANY).withProxyProtocol(true)),
            Authenticator.OPEN,
            Optional.empty(),
            Duration.ZERO)
        .lead();
  }

  private static String who(RawHttp http, String headers) {
    return http.send("GET /who HTTP/1.1\r\nHost: x\r\n" + headers + "\r\n").answer();
  }

  private static byte[] header(String text) {
    return text.startsWith("PROXY")
        ? (text + "\r\n").getBytes(ISO_8859_1)
        : HexFormat.of().parseHex(SIGNATURE + text.replace(" ", ""));
  }

  @ParameterizedTest
  @CsvSource({
    "PROXY TCP4 192.0.2.7 10.0.0.1 51402 7878, /192.0.2.7:51402",
    "PROXY TCP6 2001:db8::7 ::1 51402 7878, /[2001:db8:0:0:0:0:0:7]:51402",
    "PROXY UNKNOWN, /127.0.0.1:",
    "21 11 000c c0000207 0a000001 c8ca 1ec6, /192.0.2.7:51402",
    "21 11 0010 c0000207 0a000001 c8ca 1ec6 04000100, /192.0.2.7:51402",
    "21 21 0024 20010db8000000000000000000000007 00000000000000000000000000000001 c8ca 1ec6,"
        + " /[2001:db8:0:0:0:0:0:7]:51402",
    "20 00 0000, /127.0.0.1:"
  })
  void aTrustedProxyNamesItsClientInAHeader(String header, String peer) {
    try (RawHttp http = RawHttp.connect(trusting.port(1))) {
      for (byte each : header(header)) {
        http.bytes(each);
      }
      assertThat(who(http, "")).contains("<peer=" + peer);
    }
  }

  @Test
  void aClientBehindAPROXYHeaderCannotNameAnotherAddress() {
    try (RawHttp http = RawHttp.connect(trusting.port(1))) {
      http.write(header("PROXY TCP4 192.0.2.7 10.0.0.1 1 2"));
      assertThat(who(http, "X-Forwarded-For: 127.0.0.1\r\n"))
          .contains("peer=/192.0.2.7:1 ", "local=false");
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "PROXY TCP4 localhost 10.0.0.1 1 2",
        "PROXY TCP4 192.0.2.7 10.0.0.1 65536 2",
        "PROXY TCP4 192.0.2.7",
        "PROXY UNKNOWN"
            + " 0123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123",
        "31 11 000c c0000207 0a000001 c8ca 1ec6",
        "21 11 0004 c0000207",
        "21 11 ffff"
      })
  void aWrongHeaderIsClosed(String header) {
    expectSilentClose(trusting.port(1), header(header));
  }

  @Test
  void aHeaderIsDemandedOrRefusedAndNeverGuessed() {
    byte[] header = header("PROXY TCP4 192.0.2.7 10.0.0.1 1 2");
    expectSilentClose(trusting.port(1), "GET /who HTTP/1.1\r\n\r\n".getBytes(ISO_8859_1));
    expectSilentClose(trusting.port(0), header);
    expectSilentClose(wary.port(1), header);
  }

  private static void expectSilentClose(int port, byte[] bytes) {
    try (RawHttp http = RawHttp.connect(port)) {
      http.write(bytes);
      assertThat(http.read()).isNegative();
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "192.0.2.7 | /192.0.2.7:0",
        "127.0.0.1, 192.0.2.7 | /192.0.2.7:0",
        "203.0.113.1, 192.0.2.7, 10.1.2.3 | /192.0.2.7:0",
        "192.0.2.7:51402 | /192.0.2.7:0",
        "[2001:db8::7]:1 | /[2001:db8:0:0:0:0:0:7]:0",
        "192.0.2.7, unknown, 10.1.2.3 | /10.1.2.3:0"
      })
  void forwardedAddressesCountAsFarAsTrustedProxiesWroteThem(String forwarded, String peer) {
    String header = "X-Forwarded-For: " + forwarded + "\r\n";
    try (RawHttp trusted = RawHttp.connect(trusting.port());
        RawHttp other = RawHttp.connect(wary.port())) {
      assertThat(who(trusted, header)).contains("<peer=" + peer, "local=false");
      assertThat(who(trusted, "")).as("the next request").contains("<peer=/127.0.0.1:");
      assertThat(who(other, header)).contains("<peer=/127.0.0.1:");
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"proxy.example", "10.0.0.0/33", "10.0.0.0/", "10.0.0/8", "::/129", ""})
  void aRangeIsMadeOfAnAddressAndALength(String text) {
    assertThat(AddressRange.parse(text)).isEmpty();
  }

  @Test
  void aTopicIsFoundThoughAProxyHasDecodedItsSlashes() {
    try (HttpPeer http = new HttpPeer(wary.port())) {
      http.send("PUT", TOPICS + "a/b/c/groups/g", "{}");
      http.post(TOPICS + "a/b/c/messages", "x").expect(200);
      assertThat(http.get(TOPICS + "a/b/c").expect(200).json().get("topic").asString())
          .isEqualTo("a/b/c");
      assertThat(http.post(TOPICS + "a%2Fb%2Fc/receive?group=g", "").messages()).hasSize(1);
      http.post(TOPICS + "a/mesages", "x").expect(404);

      // Decoded, this name would be the messages of the topic "~".
      http.send("PUT", TOPICS + "~%2Fmessages", "{}");
      assertThat(http.get(TOPICS + "+~~7E~2Fmessages").expect(200).json().get("topic").asString())
          .isEqualTo("~/messages");
    }
  }

  @Test
  void ownPagesAreKnownThoughAProxyHasReplacedTheHost() {
    String origin = "http://mq.example";
    String path = TOPICS + "t/messages";
    try (HttpPeer http = new HttpPeer(wary.port())) {
      http.post(path, "x", "Origin", origin).expect(403);
      http.post(path, "x", "Origin", origin, "X-Forwarded-Host", "other.example").expect(403);
      http.post(path, "x", "Origin", origin, "X-Forwarded-Host", "mq.example").expect(200);
      http.post(path, "x", "Origin", origin, "X-CSRF-Token", "none").expect(200);
      // So a foreign page cannot send these headers.
      http.send(
              "OPTIONS",
              path,
              "",
              "Origin",
              origin,
              "Access-Control-Request-Method",
              "POST",
              "Access-Control-Request-Headers",
              "x-csrf-token")
          .expect(403);
    }
  }

  @Test
  void theOriginOfAWebSocketThatNeedsAKeyMattersIfOriginsAreConfigured() {
    try (RunningGateway keyed = RunningGateway.withKeys("key");
        RunningGateway listed =
            RunningGateway.withKeys(
                config ->
                    config.withHttp(
                        Configs.with(config.http(), "allowedOrigins", List.of("http://app"))),
                "key")) {
      assertThat(upgrade(keyed.port())).isEqualTo(101);
      assertThat(upgrade(listed.port())).isEqualTo(403);
      assertThat(upgrade(wary.port())).isEqualTo(403);
    }
  }

  private static int upgrade(int port) {
    try (RawHttp http = RawHttp.connect(port)) {
      return http.send(
              String.join(
                  "\r\n",
                  "GET /mqtt HTTP/1.1",
                  "Host: 127.0.0.1",
                  "Origin: http://mq.example",
                  "Upgrade: websocket",
                  "Connection: upgrade",
                  "Sec-WebSocket-Version: 13",
                  "Sec-WebSocket-Protocol: mqtt",
                  "Sec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==",
                  "\r\n"))
          .status();
    }
  }
}

package io.blipmq.connectors.webhook;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.Delivery;
import io.blipmq.api.Message;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

final class WebhookRequestTest {
  private static Endpoint endpoint(String url) {
    return Endpoint.of(URI.create(url), SigningKey.of(SigningKey.generate()));
  }

  private static List<String> lines(Endpoint endpoint, Message message) {
    byte[] request = WebhookRequest.of(endpoint, new Delivery("t", 0, 0, 1, message), 0);
    return new String(request, StandardCharsets.ISO_8859_1).lines().toList();
  }

  @Test
  void namesItsSenderAndTheEncodingOfItsBody() {
    Message packed =
        Message.builder("…")
            .header("content-type", "text/csv")
            .header("content-encoding", "gzip")
            .build();
    Endpoint endpoint = endpoint("https://a.example");
    assertThat(lines(endpoint, packed))
        .contains("User-Agent: BlipMQ", "Content-Type: text/csv", "Content-Encoding: gzip");
    assertThat(
            lines(
                endpoint.withHeaders(Map.of("user-agent", "shop", "content-type", "text/plain")),
                packed))
        .contains("user-agent: shop", "content-type: text/plain")
        .noneMatch(line -> line.startsWith("User-Agent") || line.startsWith("Content-Type"));
  }

  @Test
  void jsonWithoutATypeIsSentAsJson() {
    String big = "[" + "{\"a\\n\": -1.5e3},".repeat(20_000) + "\"" + "\\\"x".repeat(20_000) + "\"]";
    Endpoint endpoint = endpoint("https://a.example");
    for (String json : List.of("{}", " {\"ü\": [1, true, null]}\n", big)) {
      assertThat(lines(endpoint, Message.of(json))).contains("Content-Type: application/json");
    }
    for (String other :
        List.of("", "21.5", "[INFO] up [ok]", "{a: 1}", "{\"a\": 1", "[2030-01-31]")) {
      assertThat(lines(endpoint, Message.of(other)))
          .contains("Content-Type: application/octet-stream");
    }
  }

  @Test
  void aUrlMayHaveUnderscoresAndLettersBeyondAscii() {
    Endpoint compose = endpoint("http://order_service:8080/bücher?q=ä%20b");
    assertThat(compose.host()).isEqualTo("order_service");
    assertThat(compose.port()).isEqualTo(8080);
    assertThat(lines(compose, Message.of("")))
        .startsWith("POST /b%C3%BCcher?q=%C3%A4%20b HTTP/1.1", "Host: order_service:8080");
    assertThat(endpoint("https://bücher.example").host()).isEqualTo("xn--bcher-kva.example");
    assertThat(endpoint("https://[::1]:8").host()).isEqualTo("::1");
  }
}

package io.blipmq.system;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.blipmq.api.BlipMQ;
import io.blipmq.api.BrokerSettings;
import io.blipmq.api.ConnectOptions;
import io.blipmq.api.EmbeddedOptions;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Browser tokens from the Java API, with an embedded broker and a client of it. */
final class BrowserTokenIT {
  private static HttpResponse<String> get(BlipMQ broker, String path, String key)
      throws IOException, InterruptedException {
    var request =
        HttpRequest.newBuilder(
            URI.create("http://127.0.0.1:" + broker.port().orElseThrow() + path));
    request.header("Authorization", "Bearer " + key);
    try (HttpClient client = HttpClient.newHttpClient()) {
      return client.send(request.build(), HttpResponse.BodyHandlers.ofString());
    }
  }

  @Test
  void theProgramAndItsClientsIssueBrowserTokens() throws Exception {
    BrokerSettings locked =
        BrokerSettings.defaults()
            .withListen("0")
            .withServerSetting("auth.allowed_api_keys", "secret");
    Duration hour = Duration.ofHours(1);
    try (BlipMQ broker = BlipMQ.open(EmbeddedOptions.inMemory(), locked);
        BlipMQ client =
            BlipMQ.connect(
                ConnectOptions.to("127.0.0.1:" + broker.port().orElseThrow())
                    .withApiKey("secret"))) {
      broker.publish("mine", "hello");
      broker.publish("theirs", "private");
      for (BlipMQ issuer : List.of(broker, client)) {
        String token = issuer.browserToken(hour, "flags/+", "mine");
        assertThat(get(broker, "/api/v1/topics/mine/messages?from=earliest", token).body())
            .contains("hello");
        assertThat(get(broker, "/api/v1/topics/theirs/messages?from=earliest", token).statusCode())
            .isEqualTo(403);
        assertThatThrownBy(() -> issuer.browserToken(hour)).hasMessageContaining("1 to 32");
        assertThatThrownBy(() -> issuer.browserToken(hour, "$SYS/#"))
            .hasMessageContaining("cannot read $SYS/#");
        assertThatThrownBy(() -> issuer.browserToken(Duration.ofDays(8), "mine"))
            .hasMessageContaining("7 days");
      }
    }
    try (BlipMQ portless = BlipMQ.open()) {
      assertThatThrownBy(() -> portless.browserToken(hour, "mine"))
          .hasMessageContaining("withListen");
    }
  }
}

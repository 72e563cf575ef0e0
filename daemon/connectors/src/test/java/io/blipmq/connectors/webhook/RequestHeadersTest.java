package io.blipmq.connectors.webhook;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.Delivery;
import io.blipmq.api.Message;
import io.blipmq.api.TlsOptions;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

final class RequestHeadersTest {
  private static List<String> lines(Delivery delivery, SigningKey... keys) {
    URI url = URI.create("https://a.example");
    Duration timeout = Duration.ofSeconds(1);
    var to = new Endpoint(url, List.of(keys), Map.of(), 1, timeout, false, TlsOptions.defaults());
    return new String(WebhookRequest.of(to, delivery, 77), UTF_8).lines().toList();
  }

  private static String id(Delivery delivery) {
    return String.join("\n", lines(delivery)).replaceAll("(?s).*webhook-id: (\\S+).*", "$1");
  }

  @Test
  void encodesMetadataAndOmitsHeadersThatHttpCannotCarry() {
    Message message =
        Message.builder("ü")
            .key("%1")
            .header("note", "a ~\177\r\nb")
            .header("no name", "x")
            .header("content-type", "a\nb")
            .header("content-encoding", "c\nd")
            .build();
    var delivery = new Delivery("t/ä", 0, 0, 1, message);
    assertThat(lines(delivery))
        .containsExactly(
            "POST / HTTP/1.1",
            "Host: a.example",
            "Connection: close",
            "Content-Length: 2",
            "User-Agent: BlipMQ",
            "Content-Type: application/octet-stream",
            "webhook-id: " + id(delivery),
            "webhook-timestamp: 77",
            "Blipmq-Topic: t/%C3%A4",
            "Blipmq-Key: %251",
            "Blipmq-Header-note: a ~%7F%0D%0Ab",
            "Blipmq-Header-content-encoding: c%0Ad",
            "",
            "ü");
  }

  @Test
  void signsWithEachKey() {
    SigningKey old = SigningKey.of(SigningKey.generate());
    SigningKey next = SigningKey.of(SigningKey.generate());
    var delivery = new Delivery("t", 0, 0, 1, Message.of("x"));
    String first = old.sign(id(delivery), 77, delivery.payload());
    String second = next.sign(id(delivery), 77, delivery.payload());
    assertThat(lines(delivery, old, next)).contains("webhook-signature: " + first + " " + second);
  }

  @Test
  void theIdDiffersBetweenMessagesButNotBetweenAttempts() {
    Message message = Message.builder("x").createdMillis(1).build();
    List<String> ids =
        List.of(
            id(new Delivery("t", 0, 0, 1, message)),
            id(new Delivery("u", 0, 0, 1, message)),
            id(new Delivery("t", 1, 0, 1, message)),
            id(new Delivery("t", 0, 1, 1, message)),
            id(new Delivery("t", 0, 0, 1, Message.builder("x").createdMillis(2).build())));
    assertThat(ids).doesNotHaveDuplicates().allMatch(id -> id.matches("msg_[0-9a-f]{32}"));
    assertThat(id(new Delivery("t", 0, 0, 2, message))).isEqualTo(ids.getFirst());
  }
}

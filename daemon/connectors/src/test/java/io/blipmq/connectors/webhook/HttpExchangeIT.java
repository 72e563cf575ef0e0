package io.blipmq.connectors.webhook;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.blipmq.connectors.tls.PemTls;
import java.io.IOException;
import java.io.InputStream;
import java.net.Socket;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class HttpExchangeIT {
  private final HttpPeer peer = new HttpPeer();

  HttpExchangeIT() throws IOException {}

  @AfterEach
  void close() throws IOException {
    peer.close();
  }

  private Future<Answer> send(byte[] request, Duration timeout) throws IOException {
    Endpoint endpoint = peer.endpoint().withTimeout(timeout);
    var exchange = new HttpExchange(endpoint, PemTls.renewing(endpoint.tls()));
    var answer = new FutureTask<>(() -> exchange.send(request));
    Thread.startVirtualThread(answer);
    return answer;
  }

  private Answer answer(String response) throws Exception {
    Future<Answer> answer = send(new byte[1], HttpPeer.LONG);
    try (Socket client = peer.accept()) {
      client.getInputStream().skipNBytes(1);
      client.getOutputStream().write(response.getBytes(UTF_8));
    }
    return answer.get();
  }

  @Test
  void readsTheFinalStatusAndItsFirstRetryAfter() throws Exception {
    String interim = "HTTP/1.1 199 X\r\nRetry-After: 1\r\n\r\n";
    String last = "HTTP/1.0 429\nRetry-After-Ms: 2\nRETRY-AFTER:34 \nRetry-After: 5\n\n";
    assertThat(answer(interim + last))
        .isEqualTo(new Answer(429, Optional.of(Duration.ofSeconds(34))));
  }

  @ParameterizedTest
  @ValueSource(strings = {"100", "-1", "many", "99999999999"})
  void aWrongContentLengthDoesNotSpoilTheStatus(String length) throws Exception {
    assertThat(answer("HTTP/1.1 200 OK\r\nContent-Length: " + length + "\r\n\r\nok").status())
        .isEqualTo(200);
  }

  @Test
  void aHeadMayHave16Kibibytes() throws Exception {
    String head = "HTTP/1.1 200 " + "x".repeat((16 << 10) - 17);
    assertThat(answer(head + "\r\n\r\n").status()).isEqualTo(200);
    assertThatThrownBy(() -> answer(head + "\0\r\n\r\n")).hasMessageEndingWith("is not HTTP");
  }

  @Test
  void explainsAMissingOrForeignResponse() {
    assertThatThrownBy(() -> answer("HTTP/1.1 200 OK\r\n"))
        .cause()
        .hasMessage("the server closed the connection without an answer");
    for (String head : List.of("HTTP/2 200", "HTTP/1.1 2000", "\0", "\0".repeat(16_385))) {
      assertThatThrownBy(() -> answer(head + "\n\n")).hasMessageEndingWith("is not HTTP");
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 20_000, 2 << 20})
  void aServerThatNeitherReadsNorAnswersGetsTheWholeTimeout(int bytes) throws IOException {
    long before = System.nanoTime();
    Future<Answer> answer = send(new byte[bytes], Duration.ofMillis(50));
    assertThatThrownBy(answer::get).cause().hasMessage("no answer within 50 ms");
    assertThat(System.nanoTime() - before).isGreaterThanOrEqualTo(49_000_000);
  }

  @Test
  void aLargeRequestArrivesUnchanged() throws Exception {
    byte[] request = new byte[300_001];
    new Random(1).nextBytes(request);
    Future<Answer> answer = send(request, HttpPeer.LONG);
    Socket client = peer.accept();
    assertThat(client.getInputStream().readNBytes(request.length)).isEqualTo(request);
    new HttpPeer.Request(client, "").answer(204);
    assertThat(answer.get().status()).isEqualTo(204);
    assertThat(client.getInputStream().read()).isEqualTo(-1);
  }

  @Test
  void aSlowUploadUsesNoneOfTheTimeoutAndEarnsItsDurationOnTop() throws IOException {
    byte[] request = new byte[4 << 20];
    // A busy machine may need a longer timeout to complete the upload.
    for (long millis = 200; ; millis *= 2) {
      long before = System.nanoTime();
      Future<Answer> answer = send(request, Duration.ofMillis(millis));
      InputStream in = peer.accept().getInputStream();
      int bytes = in.readNBytes(1).length;
      assertThat(answer).failsWithin(Duration.ofMillis(100));
      bytes += in.readAllBytes().length;
      assertThatThrownBy(answer::get).hasMessageContaining("no answer within");
      if (bytes == request.length) {
        assertThat(Duration.ofNanos(System.nanoTime() - before))
            .isGreaterThanOrEqualTo(Duration.ofMillis(millis + 2 * 100));
        return;
      }
    }
  }

  @Test
  @Tag("slow")
  void waitsASecondForTheRestOfABody() throws Exception {
    Future<Answer> answer = send(new byte[1], Duration.ofHours(1));
    Socket client = peer.accept();
    long before = System.nanoTime();
    client.getOutputStream().write("HTTP/1.1 200\r\nContent-Length: 2\r\n\r\nx".getBytes(UTF_8));
    assertThat(answer.get().status()).isEqualTo(200);
    assertThat(System.nanoTime() - before).isGreaterThanOrEqualTo(990_000_000);
  }
}

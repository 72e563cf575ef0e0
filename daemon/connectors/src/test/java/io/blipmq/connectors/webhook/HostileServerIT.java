package io.blipmq.connectors.webhook;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import javax.net.ssl.SSLSocketFactory;
import org.junit.jupiter.api.Test;

/** Servers whose answers have no end. */
final class HostileServerIT {
  /** What a server answers that begins so, and then says the other thing for ever. */
  private static Answer answer(String beginning, String rest) throws IOException {
    byte[] first = beginning.getBytes(StandardCharsets.US_ASCII);
    byte[] again = rest.getBytes(StandardCharsets.US_ASCII);
    try (ServerSocket server = new ServerSocket(0, 0, InetAddress.getLoopbackAddress())) {
      Thread.startVirtualThread(() -> {
        try (Socket client = server.accept()) {
          client.getOutputStream().write(first);
          while (true) {
            client.getOutputStream().write(again);
          }
        } catch (IOException e) {
          // The webhook has heard enough.
        }
      });
      Endpoint endpoint =
          Endpoint.of(
                  URI.create("http://127.0.0.1:" + server.getLocalPort()),
                  SigningKey.of(SigningKey.generate()))
              .withPrivateAddresses()
              .withTimeout(Duration.ofSeconds(1));
      return new HttpExchange(endpoint, () -> (SSLSocketFactory) SSLSocketFactory.getDefault())
          .send("POST / HTTP/1.1\r\n\r\n".getBytes(StandardCharsets.US_ASCII));
    }
  }

  @Test
  void endlessHeadersAreNoAnswer() {
    assertThatThrownBy(() -> answer("HTTP/1.1 200 OK\r\n", "a: b\r\n"))
        .hasMessage("the response is not HTTP");
  }

  @Test
  void interimAnswersAloneAreNone() {
    assertThatThrownBy(() -> answer("", "HTTP/1.1 102 Processing\r\n\r\n"))
        .hasMessageContaining("no answer within");
  }

  @Test
  void anEndlessBodyIsNotReadToItsEnd() throws IOException {
    assertThat(answer("HTTP/1.1 200 OK\r\n\r\n", "more ").status()).isEqualTo(200);
  }
}

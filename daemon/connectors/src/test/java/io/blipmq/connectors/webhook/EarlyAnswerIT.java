package io.blipmq.connectors.webhook;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.testkit.tls.CertificateFiles;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import javax.net.ServerSocketFactory;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Servers that answer before they have read the body of a large request. */
final class EarlyAnswerIT {
  private static final int REQUEST_BYTES = 2 << 20;

  private static SSLContext tls;

  /** What a server does after its answer. */
  private interface Afterwards {
    void run(Socket client) throws IOException;
  }

  @BeforeAll
  static void makeACertificate(@TempDir Path folder) throws Exception {
    var _ = CertificateFiles.make(folder, "hook.example", "EC");
    tls = HttpsIT.own(folder, "hook.example");
  }

  @ParameterizedTest
  @CsvSource({"http, 200", "http, 410", "http, 429", "https, 200", "https, 429"})
  void theAnswerCountsIfTheServerThenCloses(String scheme, int status) throws IOException {
    assertThat(answer(scheme, status, Socket::close).status()).isEqualTo(status);
  }

  @ParameterizedTest
  @ValueSource(strings = {"http", "https"})
  void aRefusalEndsAnUploadThatNobodyReads(String scheme) throws IOException {
    var over = new CompletableFuture<Boolean>();
    try {
      assertThat(answer(scheme, 429, _ -> over.join()))
          .isEqualTo(new Answer(429, Optional.of(Duration.ofMinutes(10))));
    } finally {
      over.complete(true);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"http", "https"})
  void aServerThatAcceptsFirstStillGetsTheWholeBody(String scheme) throws IOException {
    var rest = new CompletableFuture<Integer>();
    Afterwards read = client -> rest.complete(client.getInputStream().readAllBytes().length);

    assertThat(answer(scheme, 202, read).status()).isEqualTo(202);
    assertThat(rest).succeedsWithin(Duration.ofSeconds(30)).isEqualTo(REQUEST_BYTES - 1);
  }

  private static Answer answer(String scheme, int status, Afterwards afterwards)
      throws IOException {
    var sockets =
        scheme.equals("https") ? tls.getServerSocketFactory() : ServerSocketFactory.getDefault();
    String head = "HTTP/1.1 " + status + " X\r\nRetry-After: 600\r\nContent-Length: 0\r\n\r\n";
    try (ServerSocket server = sockets.createServerSocket(0, 0, InetAddress.getLoopbackAddress())) {
      Thread.startVirtualThread(() -> {
        try (Socket client = server.accept()) {
          client.setTcpNoDelay(true);
          client.getInputStream().skipNBytes(1);
          client.getOutputStream().write(head.getBytes(StandardCharsets.US_ASCII));
          afterwards.run(client);
        } catch (IOException e) {
          // The webhook has closed the connection.
        }
      });
      URI url = URI.create(scheme + "://127.0.0.1:" + server.getLocalPort());
      // Longer than the test may take, so that no timeout can end the upload.
      Endpoint endpoint =
          Endpoint.of(url, SigningKey.of(SigningKey.generate()))
              .withPrivateAddresses()
              .withTimeout(Duration.ofMinutes(5));
      return new HttpExchange(endpoint, tls::getSocketFactory).send(new byte[REQUEST_BYTES]);
    }
  }
}

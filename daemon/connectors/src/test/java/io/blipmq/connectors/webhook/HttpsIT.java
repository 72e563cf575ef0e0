package io.blipmq.connectors.webhook;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsServer;
import io.blipmq.api.BlipMQ;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.TlsOptions;
import io.blipmq.api.internal.PemFiles;
import io.blipmq.testkit.tls.CertificateFiles;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.util.Optional;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLHandshakeException;
import javax.net.ssl.SSLSocketFactory;
import javax.net.ssl.TrustManagerFactory;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Who a server is, is checked before it gets anything. */
final class HttpsIT {
  private static final char[] PASSWORD = "password".toCharArray();
  private static final byte[] REQUEST =
      "POST / HTTP/1.1\r\nHost: a\r\nConnection: close\r\nContent-Length: 0\r\n\r\n"
          .getBytes(StandardCharsets.US_ASCII);

  @TempDir private Path folder;

  @Test
  void onlyTheServerOfThatNameIsSpokenTo() throws Exception {
    CertificateFiles files = CertificateFiles.make(folder, "hook.example", "EC");
    SSLContext own = own(folder, "hook.example");
    SSLSocketFactory known = own.getSocketFactory();
    SSLSocketFactory usual = (SSLSocketFactory) SSLSocketFactory.getDefault();
    HttpsServer server =
        HttpsServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.setHttpsConfigurator(new HttpsConfigurator(own));
    server.createContext(
        "/",
        exchange -> {
          exchange.sendResponseHeaders(204, -1);
          exchange.close();
        });
    int port = server.getAddress().getPort();
    try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
      server.setExecutor(threads);
      server.start();
      assertThat(send("127.0.0.1", port, known).status()).isEqualTo(204);
      assertThatThrownBy(() -> send("localhost", port, known))
          .isInstanceOf(SSLHandshakeException.class)
          .hasMessageContaining("localhost");
      assertThatThrownBy(() -> send("127.0.0.1", port, usual))
          .isInstanceOf(SSLHandshakeException.class);
      TlsOptions trusting =
          new TlsOptions(Optional.of(files.certificate()), Optional.empty(), Optional.empty());
      Endpoint endpoint = endpoint("127.0.0.1", port).withTls(trusting);
      try (BlipMQ broker = BlipMQ.open();
          Webhook webhook = Webhook.start(broker, "t", SubscribeOptions.group("hook"), endpoint)) {
        broker.topic("t").publish("x");
        Awaitility.await().forever().until(() -> webhook.stats().delivered() == 1);

        // A file that is being replaced leaves the last certificates in force.
        byte[] right = Files.readAllBytes(files.certificate());
        Files.writeString(files.certificate(), "-----BEGIN CERTIFICATE-----");
        broker.topic("t").publish("y");
        Awaitility.await().forever().until(() -> webhook.stats().delivered() == 2);
        Path other = CertificateFiles.make(folder, "other.example", "EC").certificate();
        Files.move(other, files.certificate(), StandardCopyOption.REPLACE_EXISTING);
        broker.topic("t").publish("z");
        Awaitility.await().forever().until(() -> webhook.stats().failed() > 0);
        Files.write(files.certificate(), right);
        Awaitility.await().forever().until(() -> webhook.stats().delivered() == 3);
      }
      server.stop(0);
    }
  }

  private static Answer send(String host, int port, SSLSocketFactory tls) throws IOException {
    return new HttpExchange(endpoint(host, port), () -> tls).send(REQUEST);
  }

  private static Endpoint endpoint(String host, int port) {
    URI url = URI.create("https://" + host + ":" + port);
    return Endpoint.of(url, SigningKey.of(SigningKey.generate())).withPrivateAddresses();
  }

  /** Has a certificate for that name and 127.0.0.1, and trusts it. */
  static SSLContext own(Path folder, String name) throws IOException, GeneralSecurityException {
    var identity = PemFiles.identity(folder.resolve(name + ".pem"), folder.resolve(name + ".key"));
    KeyStore store = KeyStore.getInstance("PKCS12");
    store.load(null, null);
    store.setKeyEntry("a", identity.key(), PASSWORD, identity.chain().toArray(Certificate[]::new));
    KeyStore trusted = KeyStore.getInstance("PKCS12");
    trusted.load(null, null);
    trusted.setCertificateEntry("a", store.getCertificate("a"));
    KeyManagerFactory keys = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
    keys.init(store, PASSWORD);
    TrustManagerFactory trust =
        TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
    trust.init(trusted);
    SSLContext context = SSLContext.getInstance("TLS");
    context.init(keys.getKeyManagers(), trust.getTrustManagers(), null);
    return context;
  }
}

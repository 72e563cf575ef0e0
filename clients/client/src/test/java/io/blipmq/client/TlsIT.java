package io.blipmq.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.blipmq.api.BlipException;
import io.blipmq.api.BlipMQ;
import io.blipmq.api.ConnectOptions;
import io.blipmq.api.Consumer;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.TlsOptions;
import io.blipmq.api.TopicStats;
import io.blipmq.gateway.TlsConfig;
import io.blipmq.testkit.tls.CertificateFiles;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The client over TLS, with the real broker. */
final class TlsIT {
  @TempDir Path folder;

  private static ConnectOptions to(LoopbackBroker broker, String host, TlsOptions tls) {
    return ConnectOptions.to("blips://" + host + ":" + broker.port())
        .withConnectTimeout(Duration.ofSeconds(2))
        .withTls(tls);
  }

  private TlsConfig tls(String name, String algorithm) {
    CertificateFiles files = CertificateFiles.make(folder, name, algorithm);
    return new TlsConfig(List.of(files.certificate()), List.of(files.key()), Optional.empty());
  }

  @Test
  void publishesAndReceives() throws Exception {
    TlsConfig server = tls("a.example", "EC");
    TlsOptions tls = TlsOptions.defaults().withTrust(server.certificates().getFirst());
    try (LoopbackBroker broker = LoopbackBroker.withTls(server);
        BlipMQ client =
            BlipMQ.connect(
                to(broker, "127.0.0.1", tls).withConnectTimeout(Duration.ofSeconds(20)));
        Consumer consumer = client.subscribe("t", SubscribeOptions.unnamed())) {
      String large = "x".repeat(500_000);
      client.topic("t").publish(large);
      assertThat(consumer.receive(Duration.ofSeconds(20)))
          .get()
          .satisfies(delivery -> assertThat(delivery.message().text()).isEqualTo(large));
    }
  }

  @Test
  void showsACertificateWhereTheBrokerWantsOne() {
    TlsConfig server = tls("a.example", "RSA");
    TlsConfig own = tls("client", "EC");
    TlsConfig strict =
        new TlsConfig(
            server.certificates(), server.keys(), Optional.of(own.certificates().getFirst()));
    TlsOptions without = TlsOptions.defaults().withTrust(server.certificates().getFirst());
    TlsOptions with = without.withCertificate(own.certificates().getFirst(), own.keys().getFirst());
    try (LoopbackBroker broker = LoopbackBroker.withTls(strict)) {
      assertThatThrownBy(() -> BlipMQ.connect(to(broker, "127.0.0.1", without)))
          .isInstanceOf(BlipException.Disconnected.class);
      BlipMQ.connect(to(broker, "127.0.0.1", with).withConnectTimeout(Duration.ofSeconds(20)))
          .close();
    }
  }

  @Test
  void reconnectsWithRenewedFiles() throws Exception {
    TlsConfig old = mutual(tls("old.example", "EC"));
    TlsConfig renewed = mutual(tls("renewed.example", "EC"));
    Path certificate = Files.copy(old.certificates().getFirst(), folder.resolve("own.pem"));
    Path key = Files.copy(old.keys().getFirst(), folder.resolve("own.key"));
    TlsOptions tls = TlsOptions.defaults().withTrust(certificate).withCertificate(certificate, key);
    try (LoopbackBroker before = LoopbackBroker.withTls(old);
        LoopbackBroker after = LoopbackBroker.withTls(renewed);
        CuttingProxy proxy = new CuttingProxy(before.port())) {
      ConnectOptions options =
          ConnectOptions.to("blips://" + proxy.address())
              .withConnectTimeout(Duration.ofSeconds(20))
              .withTls(tls);
      BrokerHttp http = BrokerHttp.to(options);
      try (BlipMQ client = BlipMQ.connect(options)) {
        // The new certificate does not match the old key, so the old pair stays in use.
        Files.write(certificate, Files.readAllBytes(renewed.certificates().getFirst()));
        assertThat(http.send("GET", "/api/v1/topics", Optional.empty()).getResponseCode())
            .isEqualTo(200);

        Files.write(key, Files.readAllBytes(renewed.keys().getFirst()));
        proxy.target(after.port());
        proxy.cut();
        client.topic("t").publish("renewed");
        assertThat(client.topics().list()).extracting(TopicStats::name).contains("t");
        assertThat(http.send("GET", "/api/v1/topics/t", Optional.empty()).getResponseCode())
            .isEqualTo(200);
      }
    }
  }

  /** Accepts only clients that have the broker's own certificate. */
  private static TlsConfig mutual(TlsConfig tls) {
    return new TlsConfig(
        tls.certificates(), tls.keys(), Optional.of(tls.certificates().getFirst()));
  }

  @Test
  void readsFilesAsWindowsSavesThem() throws Exception {
    TlsConfig both = tls("a.example", "EC");
    Path certificate = both.certificates().getFirst();
    String pem = Files.readString(both.keys().getFirst()) + Files.readString(certificate);
    Path saved =
        Files.writeString(
            folder.resolve("saved.pem"), pem.replace("\n", "\r\n"), StandardCharsets.UTF_16);
    TlsOptions tls = TlsOptions.defaults().withTrust(saved).withCertificate(saved, saved);
    try (LoopbackBroker broker =
            LoopbackBroker.withTls(
                new TlsConfig(both.certificates(), both.keys(), Optional.of(certificate)));
        BlipMQ client =
            BlipMQ.connect(
                to(broker, "127.0.0.1", tls).withConnectTimeout(Duration.ofSeconds(20)))) {
      assertThat(client.stats().topics()).isZero();
    }
  }

  @Test
  void refusesWhomItDoesNotTrustAndOtherNames() {
    TlsConfig server = tls("a.example", "EC");
    TlsOptions tls = TlsOptions.defaults().withTrust(server.certificates().getFirst());
    try (LoopbackBroker broker = LoopbackBroker.withTls(server)) {
      assertThatThrownBy(() -> BlipMQ.connect(to(broker, "127.0.0.1", TlsOptions.defaults())))
          .isInstanceOf(BlipException.Disconnected.class)
          .hasMessageContaining("the TLS handshake with 127.0.0.1");
      assertThatThrownBy(() -> BlipMQ.connect(to(broker, "localhost", tls)))
          .isInstanceOf(BlipException.Disconnected.class)
          .hasMessageContaining("localhost");
    }
  }

  @Test
  void saysWhyThereIsNoTlsWithABrokerWithoutIt() {
    try (LoopbackBroker broker = LoopbackBroker.inMemory()) {
      assertThatThrownBy(() -> BlipMQ.connect(to(broker, "127.0.0.1", TlsOptions.defaults())))
          .isInstanceOf(BlipException.Disconnected.class)
          .hasMessageContaining("the TLS handshake with 127.0.0.1")
          .hasMessageNotContaining("null"); // the last attempt may have run out of time instead
    }
  }

  @Test
  void saysWhatIsWrongWithAFile() throws Exception {
    Path text = Files.writeString(folder.resolve("text"), "nothing");
    for (Path file : new Path[] {text, folder.resolve("missing")}) {
      TlsOptions tls = TlsOptions.defaults().withTrust(file);
      assertThatThrownBy(() -> BlipMQ.connect(ConnectOptions.to("127.0.0.1:1").withTls(tls)))
          .isInstanceOf(BlipException.InvalidRequest.class)
          .hasMessageContaining("PEM");
    }
  }
}

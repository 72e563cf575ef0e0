package io.blipmq.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.blipmq.api.BlipException;
import io.blipmq.api.BlipMQ;
import io.blipmq.api.Message;
import io.blipmq.api.TokenSource;
import io.blipmq.gateway.TlsConfig;
import io.blipmq.gateway.connection.auth.Authenticator;
import io.blipmq.gateway.connection.auth.Principal;
import io.blipmq.testkit.daemon.Ports;
import io.blipmq.testkit.tls.CertificateFiles;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.autoconfigure.ssl.SslAutoConfiguration;
import org.springframework.boot.health.contributor.Health;
import org.springframework.boot.health.contributor.Status;
import org.springframework.boot.test.context.FilteredClassLoader;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;

/** How an application reaches its broker: late, with a key, with TLS. */
final class ConnectionIT {
  private static final Duration LONG = Duration.ofSeconds(30);

  private final CapturedLog log = new CapturedLog();
  private final BlockingQueue<String> got = new LinkedBlockingQueue<>();

  @AfterEach
  void stop() {
    log.close();
  }

  class Worker {
    @BlipListener(topic = "jobs", group = "workers", ackDeadline = "1m")
    void work(String job) {
      got.add(job);
    }
  }

  private static Health health(ApplicationContext context) {
    return context.getBean(BlipHealth.class).health();
  }

  private static void awaitHealth(ApplicationContext context, Status status) {
    await().atMost(LONG).until(() -> health(context).getStatus().equals(status));
  }

  private void assertWorks(ApplicationContextRunner application) {
    application
        .withBean(Worker.class, Worker::new)
        .run(context -> {
          assertThat(health(context).getStatus()).isEqualTo(Status.UP);
          context.getBean(BlipMQ.class).topic("jobs").publish("job");
          assertThat(got.take()).isEqualTo("job");
        });
  }

  @Test
  void startsWithoutTheBrokerAndListensWheneverItComes() {
    int port = Ports.reserve();
    QuickRetryBroker.applicationFor(port)
        .withBean(Worker.class, Worker::new)
        .run(context -> {
          assertThat(health(context).getStatus()).isEqualTo(Status.DOWN);
          assertThat(log.lines())
              .singleElement()
              .asString()
              .contains("nothing listens on 127.0.0.1:" + port, "blipmq.url")
              .doesNotContain("--addr");
          var early = context.getBean(BlipMQ.class).topic("jobs").publishAsync(Message.of("early"));
          try (QuickRetryBroker _ = new QuickRetryBroker(port)) {
            assertThat(got.take()).isEqualTo("early");
            early.join();
            awaitHealth(context, Status.UP);
          }
          awaitHealth(context, Status.DOWN);
          try (QuickRetryBroker again = new QuickRetryBroker(port);
              BlipMQ client = again.connect()) {
            client.topic("jobs").publish("late");
            assertThat(got.take()).isEqualTo("late");
          }
        });
  }

  @Test
  void stopsWithoutEverHavingHadABrokerAndWithoutActuator() {
    QuickRetryBroker.applicationFor(Ports.reserve())
        .withClassLoader(new FilteredClassLoader("org.springframework.boot.health"))
        .withBean(Worker.class, Worker::new)
        .run(context -> assertThat(context).hasNotFailed().doesNotHaveBean(BlipHealth.class));
    assertThat(log.lines()).singleElement().asString().startsWith("event=broker_unreachable");
  }

  static class WrongFilter {
    @BlipListener(topic = "jobs", filter = "nonsense")
    void work(String job) {}
  }

  @Test
  @Tag("slow")
  void aRefusedListenerStopsTheStartOrElseMakesTheApplicationUnhealthy() {
    int port = Ports.reserve();
    ApplicationContextRunner application =
        QuickRetryBroker.applicationFor(port).withBean(WrongFilter.class);
    application.run(late -> {
      try (QuickRetryBroker _ = new QuickRetryBroker(port)) {
        await()
            .atMost(LONG)
            .until(() -> health(late).getDetails().toString().contains("WrongFilter.work"));
        assertThat(health(late).getStatus()).isEqualTo(Status.DOWN);
        assertThat(log.lines()).anyMatch(line -> line.startsWith("event=listener_not_subscribed"));
        application.run(context ->
            assertThat(context).getFailure().hasStackTraceContaining("WrongFilter.work"));
      }
    });
  }

  private record Details(String url, String apiKey) implements BlipConnectionDetails {}

  @Test
  void connectionDetailsReplaceThePropertiesAndAWrongKeyStopsTheStart(@TempDir Path folder)
      throws Exception {
    Authenticator keys =
        new Authenticator() {
          @Override
          public boolean required() {
            return true;
          }

          @Override
          public Optional<Principal> authenticate(String apiKey) {
            return Optional.of(Principal.ANYONE).filter(anyone -> apiKey.equals("right"));
          }
        };
    try (QuickRetryBroker broker = new QuickRetryBroker(QuickRetryBroker.on(0), keys)) {
      assertWorks(broker.application().withPropertyValues("blipmq.api-key=right"));
      Path file = Files.writeString(folder.resolve("token"), "right\r\n");
      assertWorks(
          broker
              .application()
              .withPropertyValues("blipmq.api-key=wrong", "blipmq.token-file=" + file));
      assertWorks(
          broker
              .application()
              .withPropertyValues("blipmq.token-file=missing")
              .withBean(TokenSource.class, () -> () -> "right"));
      assertWorks(
          QuickRetryBroker.applicationFor(Ports.reserve())
              .withBean(Details.class, () -> new Details("127.0.0.1:" + broker.port(), "right")));
      broker
          .application()
          .withPropertyValues("blipmq.api-key=wrong")
          .run(context ->
              assertThat(context)
                  .getFailure()
                  .hasRootCauseInstanceOf(BlipException.Unauthenticated.class));
    }
  }

  @Test
  void usesAPrivateAuthorityAndAClientCertificateFromFilesOrABundle(@TempDir Path folder)
      throws Exception {
    CertificateFiles server = CertificateFiles.make(folder, "server", "EC");
    CertificateFiles own = CertificateFiles.make(folder, "client", "EC");
    TlsConfig tls =
        new TlsConfig(
            List.of(server.certificate()), List.of(server.key()), Optional.of(own.certificate()));
    try (var broker =
        new QuickRetryBroker(QuickRetryBroker.on(0).withTls(tls), Authenticator.OPEN)) {
      assertWorks(
          broker
              .application()
              .withConfiguration(AutoConfigurations.of(SslAutoConfiguration.class))
              .withPropertyValues(
                  "blipmq.ssl.bundle=own",
                  "spring.ssl.bundle.pem.own.truststore.certificate=" + server.certificate(),
                  "spring.ssl.bundle.pem.own.keystore.certificate=" + own.certificate(),
                  "spring.ssl.bundle.pem.own.keystore.private-key=" + own.key()));

      Path trusted = Files.copy(own.certificate(), folder.resolve("trusted.pem"));
      broker
          .application()
          .withPropertyValues(
              "blipmq.ssl.trust-certificate=" + trusted,
              "blipmq.ssl.certificate=" + own.certificate(),
              "blipmq.ssl.certificate-private-key=" + own.key())
          .run(context -> {
            assertThat(health(context).getDetails().toString()).contains("the TLS handshake with");
            // The next attempt reads the files again.
            Files.copy(server.certificate(), trusted, StandardCopyOption.REPLACE_EXISTING);
            awaitHealth(context, Status.UP);
          });
    }
  }

  @Test
  void wrongTlsPropertiesStopTheStart() {
    for (String property :
        List.of(
            "blipmq.ssl.trust=ca.pem",
            "blipmq.ssl.certificate=without-key.pem",
            "blipmq.ssl.bundle=unknown",
            "blipmq.ssl.trust-certificate=missing.pem")) {
      String[] parts = property.split("=", 2);
      QuickRetryBroker.applicationFor(Ports.reserve())
          .withPropertyValues(property)
          .run(context ->
              assertThat(context)
                  .getFailure()
                  .hasStackTraceContaining(parts[1].equals("missing.pem") ? parts[1] : parts[0]));
    }
  }
}

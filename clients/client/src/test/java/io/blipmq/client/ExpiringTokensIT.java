package io.blipmq.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.blipmq.api.BlipException;
import io.blipmq.api.BlipMQ;
import io.blipmq.api.ConnectOptions;
import io.blipmq.api.ConnectionEvent;
import io.blipmq.api.Consumer;
import io.blipmq.api.Delivery;
import io.blipmq.api.Message;
import io.blipmq.api.Settlement;
import io.blipmq.api.TlsOptions;
import io.blipmq.gateway.TlsConfig;
import io.blipmq.gateway.connection.auth.Authenticator;
import io.blipmq.gateway.connection.auth.JwtLogins;
import io.blipmq.gateway.connection.auth.Permissions;
import io.blipmq.gateway.connection.auth.Principal;
import io.blipmq.testkit.tls.CertificateFiles;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * A client with a token source against the real broker. Here, a token is the time of its expiry.
 */
final class ExpiringTokensIT {
  private static final Duration LONG = Duration.ofSeconds(30);

  private final Logins logins = new Logins();
  private final List<ConnectionEvent> events = new CopyOnWriteArrayList<>();

  private static final class Logins implements Authenticator, JwtLogins {
    final AtomicInteger accepted = new AtomicInteger();
    final AtomicInteger expired = new AtomicInteger();

    @Override
    public boolean required() {
      return true;
    }

    @Override
    public Optional<Principal> authenticate(String apiKey) {
      return Optional.empty();
    }

    @Override
    public JwtLogins jwts() {
      return this;
    }

    @Override
    public boolean isFor(String credential) {
      return true;
    }

    @Override
    public CompletableFuture<Principal> verify(String token) {
      long expiresMillis = Long.parseLong(token);
      if (expiresMillis <= System.currentTimeMillis()) {
        expired.incrementAndGet();
        return CompletableFuture.failedFuture(
            new BlipException.Unauthenticated("the token has expired"));
      }
      accepted.incrementAndGet();
      return CompletableFuture.completedFuture(
          new Principal("jwt:app", Permissions.ALL, true, true, expiresMillis));
    }

    @Override
    public Optional<Principal> absent(String name) {
      return Optional.empty();
    }
  }

  private static String lasting(Duration life) {
    return Long.toString(System.currentTimeMillis() + life.toMillis());
  }

  private ConnectOptions to(LoopbackBroker broker) {
    return ConnectOptions.to("127.0.0.1:" + broker.port()).withListener(events::add);
  }

  @Test
  void aHeldDeliveryStaysInFlightThroughARenewal() throws InterruptedException {
    try (LoopbackBroker broker = LoopbackBroker.with(logins)) {
      holdADeliveryThroughARenewal(to(broker));
    }
  }

  @Test
  void aTokenLogsInAndIsRenewedOverTls(@TempDir Path folder) throws InterruptedException {
    CertificateFiles files = CertificateFiles.make(folder, "a.example", "EC");
    var tls = new TlsConfig(List.of(files.certificate()), List.of(files.key()), Optional.empty());
    try (LoopbackBroker broker = LoopbackBroker.withTls(tls, logins)) {
      holdADeliveryThroughARenewal(
          ConnectOptions.to("blips://127.0.0.1:" + broker.port())
              .withListener(events::add)
              .withTls(TlsOptions.defaults().withTrust(files.certificate())));
    }
  }

  private void holdADeliveryThroughARenewal(ConnectOptions options) throws InterruptedException {
    ManualTiming timing = new ManualTiming();
    try (BlipMQ client =
            RemoteBroker.connect(
                options.withToken(() -> lasting(LONG)),
                ClientConfig.defaults().withTiming(timing));
        Consumer consumer = client.topic("orders").subscribe("billing")) {
      client.topic("orders").publish(Message.of("one"));
      Delivery held = consumer.receive(LONG).orElseThrow();

      timing.advance(LONG.dividedBy(2));
      await().until(() -> logins.accepted.get() == 2);

      consumer.settle(new Settlement.Accept(List.of(held))).join();
      assertThat(events).hasSize(1);
    }
  }

  @Test
  void aTokenThatExpiresAmidPublishesLosesNothing() throws InterruptedException {
    var token = new AtomicReference<>(lasting(Duration.ofHours(1)));
    try (LoopbackBroker broker = LoopbackBroker.with(logins);
        BlipMQ reader = BlipMQ.connect(to(broker).withApiKey(token.get()));
        Consumer consumer = reader.topic("orders").subscribe("billing");
        BlipMQ client =
            BlipMQ.connect(
                to(broker)
                    .withToken(() ->
                        logins.accepted.get() == 1
                            ? token.updateAndGet(_ -> lasting(Duration.ofSeconds(1)))
                            : logins.expired.get() < 2 ? token.get() : lasting(LONG)))) {
      List<CompletableFuture<?>> confirms = new ArrayList<>();
      await()
          .atMost(LONG)
          .pollInSameThread()
          .pollInterval(Duration.ofMillis(1))
          .until(() -> {
            confirms.add(client.topic("orders").publishAsync(Message.of("" + confirms.size())));
            return logins.expired.get() >= 2;
          });

      for (int i = 0; i < confirms.size(); i++) {
        confirms.get(i).join();
        Delivery delivery = consumer.receive(LONG).orElseThrow();
        assertThat(delivery.text()).isEqualTo("" + i);
        consumer.ack(delivery);
      }
    }
  }
}

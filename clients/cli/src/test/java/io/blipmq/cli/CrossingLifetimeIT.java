package io.blipmq.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.blipmq.api.BlipMQ;
import io.blipmq.api.ConnectOptions;
import io.blipmq.api.Consumer;
import io.blipmq.api.Message;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.core.Broker;
import io.blipmq.core.BrokerConfig;
import io.blipmq.core.port.Environment;
import io.blipmq.gateway.Gateway;
import io.blipmq.gateway.GatewayConfig;
import io.blipmq.gateway.connection.auth.Authenticator;
import io.blipmq.server.BlipServer;
import io.blipmq.server.config.ServerConfig;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** An incoming message keeps the time that is left at its source, whatever the clocks say. */
final class CrossingLifetimeIT {
  private static final Duration LONG = Duration.ofSeconds(60);
  private static final long HOUR = Duration.ofHours(1).toMillis();
  private static final long SLACK = Duration.ofMinutes(5).toMillis();

  @TempDir Path folder;

  /** A broker whose clock starts at a given time, and can skip ahead. */
  private static final class Source implements AutoCloseable {
    private final long startNanos = System.nanoTime();
    private final AtomicLong skippedNanos = new AtomicLong();
    private final Broker broker;
    final Gateway gateway;

    Source(Instant start) throws IOException {
      var clocks =
          new Environment(this::nanos, () -> start.plusNanos(nanos()), new Random(1), false, true);
      broker = Broker.open(BrokerConfig.defaults(64 << 20), Optional.empty(), clocks);
      var address = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
      gateway =
          Gateway.start(GatewayConfig.on(address).withEventLoops(1), broker, Authenticator.OPEN);
    }

    private long nanos() {
      return System.nanoTime() - startNanos + skippedNanos.get();
    }

    void skip(Duration time) {
      skippedNanos.addAndGet(time.toNanos());
    }

    @Override
    public void close() {
      gateway.close();
      broker.close();
    }
  }

  private BlipServer edge(Source source, boolean mirror) throws Exception {
    String toml =
        """
        [[connectors.bridge]]
        name = "edge"
        url = "blip://127.0.0.1:%d"
        mirror = %s
        in = ["commands/#"]
        """
            .formatted(source.gateway.port(), mirror);
    Path file = Files.writeString(folder.resolve("edge.toml"), toml);
    String journal = folder.resolve("edge").toString();
    var options = Map.of("server.port", "0", "metrics.enabled", "false", "wal.path", journal);
    return BlipServer.start(ServerConfig.load(Optional.of(file), Map.of(), options));
  }

  private static BlipMQ client(int port) {
    return BlipMQ.connect(ConnectOptions.to("127.0.0.1:" + port));
  }

  /** Returns a message for three hours, from a publisher whose clock is two hours slow. */
  private static Message.Builder command() {
    return Message.builder("open")
        .ttlMillis(3 * HOUR)
        .createdMillis(System.currentTimeMillis() - 2 * HOUR);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aSlowPublisherShortensNoTtl(boolean mirror) throws Exception {
    try (Source source = new Source(Instant.now());
        BlipServer edge = edge(source, mirror);
        BlipMQ publisher = client(source.gateway.port());
        BlipMQ reader = client(edge.port());
        Consumer commands = reader.subscribe("commands/door", SubscribeOptions.unnamed())) {
      // The bridge starts at the latest message.
      var first =
          await()
              .atMost(LONG)
              .until(
                  () -> {
                    publisher.publish("commands/door", command().build());
                    return commands.receive(Duration.ofMillis(100));
                  },
                  Optional::isPresent);
      assertThat(first.orElseThrow().message().ttlMillis()).isBetween(3 * HOUR - SLACK, 3 * HOUR);
    }
  }

  @Test
  void theWaitAtASourceWithAWrongClockIsTakenOff() throws Exception {
    try (Source source = new Source(Instant.now().plus(Duration.ofDays(1)))) {
      try (BlipMQ publisher = client(source.gateway.port())) {
        publisher.subscribe("commands/door", SubscribeOptions.group("late")).close();
        publisher.publish("commands/door", command().retained().build());
      }
      source.skip(Duration.ofMillis(HOUR));
      try (BlipServer edge = edge(source, true);
          BlipMQ reader = client(edge.port());
          Consumer values =
              reader.subscribe("commands/door", SubscribeOptions.unnamed().withRetained());
          BlipMQ direct = client(source.gateway.port());
          Consumer late = direct.subscribe("commands/door", SubscribeOptions.group("late"))) {
        assertThat(values.receive(LONG).orElseThrow().message().ttlMillis())
            .isBetween(2 * HOUR - SLACK, 2 * HOUR);
        long received = late.receive(LONG).orElseThrow().message().receivedMillis();
        assertThat(System.currentTimeMillis() - received).isBetween(HOUR, HOUR + SLACK);
      }
    }
  }
}

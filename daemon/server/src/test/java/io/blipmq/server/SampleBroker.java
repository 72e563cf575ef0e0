package io.blipmq.server;

import io.blipmq.api.FsyncPolicy;
import io.blipmq.core.Broker;
import io.blipmq.core.BrokerConfig;
import io.blipmq.core.port.Environment;
import io.blipmq.gateway.Gateway;
import io.blipmq.gateway.GatewayConfig;
import io.blipmq.gateway.connection.auth.Authenticator;
import io.blipmq.gateway.connection.auth.Permissions;
import io.blipmq.gateway.connection.auth.Principal;
import io.blipmq.gateway.connection.config.MqttConfig;
import io.blipmq.journal.Journal;
import io.blipmq.journal.JournalConfig;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;

/** A journaled broker with its listener and clients, whose clock starts at a given time. */
final class SampleBroker implements AutoCloseable {
  /** A key that may publish and read everything, but not manage. */
  static final String APP_KEY = "app";

  private final long startNanos = System.nanoTime();
  private final AtomicLong skippedNanos = new AtomicLong();
  private final AtomicLong jumpedNanos = new AtomicLong();
  private final Instant start;

  final Broker broker;
  final Gateway gateway;
  final ApiClient http;

  SampleBroker(Path folder, Instant start, MqttConfig mqtt) throws IOException {
    this.start = start;
    broker =
        Broker.open(
            BrokerConfig.defaults(64 << 20),
            Optional.of(Journal.open(JournalConfig.of(folder, FsyncPolicy.parse("none")))),
            new Environment(this::nanos, this::now, new Random(1), false, true));
    var address = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
    GatewayConfig config = GatewayConfig.on(address).withEventLoops(1).withMqtt(mqtt);
    gateway = Gateway.start(config, broker, new AppKey().withoutKey(Principal.ANYONE));
    http = new ApiClient(gateway.port(), "");
  }

  private static final class AppKey implements Authenticator {
    @Override
    public boolean required() {
      return true;
    }

    @Override
    public Optional<Principal> authenticate(String key) {
      Permissions permissions = Permissions.of(List.of("#"), List.of("#"), false);
      return Optional.of(new Principal(key, permissions)).filter(_ -> key.equals(APP_KEY));
    }
  }

  private long nanos() {
    return System.nanoTime() - startNanos + skippedNanos.get();
  }

  Instant now() {
    return start.plusNanos(nanos() + jumpedNanos.get());
  }

  /** Lets time pass on both clocks. */
  void skip(Duration time) {
    skippedNanos.addAndGet(time.toNanos());
  }

  /** Sets the wall clock forward or back. */
  void jump(Duration by) {
    jumpedNanos.addAndGet(by.toNanos());
  }

  /** Sends Redis commands on a new connection; returns the last reply, with arrays flattened. */
  String redis(String... commands) throws IOException {
    try (RawClient client = new RawClient(gateway.port())) {
      String reply = "";
      for (String command : commands) {
        String[] words = command.split(" ", -1);
        StringBuilder request = new StringBuilder("*" + words.length + "\r\n");
        for (String word : words) {
          request.append('$').append(word.length()).append("\r\n").append(word).append("\r\n");
        }
        client.write(request.toString());
        reply = reply(client);
      }
      return reply;
    }
  }

  private static String reply(RawClient client) throws IOException {
    String type = client.readText(1);
    String rest = line(client);
    if (type.equals("*")) {
      List<String> items = new ArrayList<>();
      for (int left = Integer.parseInt(rest); left > 0; left--) {
        items.add(reply(client));
      }
      return String.join(" ", items);
    }
    return type.equals("$") && !rest.equals("-1") ? line(client) : rest;
  }

  private static String line(RawClient client) throws IOException {
    StringBuilder line = new StringBuilder();
    for (String next = client.readText(1); !next.equals("\n"); next = client.readText(1)) {
      if (next.isEmpty()) {
        throw new IOException("the broker closed the connection after: " + line);
      }
      line.append(next);
    }
    return line.toString().stripTrailing();
  }

  /** Copies a journal's segments. The copy of a running broker's is what a kill would leave. */
  static void copySegments(Path from, Path to) throws IOException {
    Files.createDirectories(to);
    try (Stream<Path> files = Files.list(from)) {
      for (Path file : files.filter(one -> one.toString().endsWith(".wal")).toList()) {
        Files.copy(file, to.resolve(file.getFileName()));
      }
    }
  }

  @Override
  public void close() {
    gateway.close();
    broker.close();
  }
}

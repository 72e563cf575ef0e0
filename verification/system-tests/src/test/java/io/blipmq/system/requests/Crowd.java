package io.blipmq.system.requests;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

/** Clients that log in, send a row, and then neither read nor leave. One thread. */
final class Crowd implements AutoCloseable {
  /** Large messages per fixture: more than a socket's buffers hold. */
  private static final int MESSAGES = 8;

  private static final int PROBES = 5;

  private final SmallBroker broker;
  private final Dialect dialect;
  private final Map<Target, Fixture> fixtures = new EnumMap<>(Target.class);
  private final List<Peer> peers = new ArrayList<>();

  /** A write blocks once the broker stops reading, until the socket is closed. */
  private final ExecutorService writers = Executors.newVirtualThreadPerTaskExecutor();

  Crowd(SmallBroker broker, Dialect dialect) {
    this.broker = broker;
    this.dialect = dialect;
  }

  /** Returns the fixture that all rows with this target share. */
  Fixture fixture(Target target) throws IOException {
    Fixture fixture = fixtures.get(target);
    if (fixture == null) {
      fixture = Fixture.create(broker, target, Key.ADMIN);
      fixtures.put(target, fixture);
    }
    return fixture;
  }

  void publishToAll(String payload) throws IOException {
    for (Fixture fixture : fixtures.values()) {
      for (int count = 0; count < MESSAGES; count++) {
        fixture.publish(payload);
      }
    }
  }

  /** Adds clients that repeat the row's requests, and hold back the last bytes. */
  void join(Row row, int clients, int repeats, int heldBackBytes) throws IOException {
    var all = new StringBuilder();
    Fixture fixture = fixture(row.targets().getFirst());
    Conversation.encode(dialect, row, fixture, Key.ADMIN)
        .forEach(step -> step.forEach(all::append));
    byte[] bytes =
        all.toString()
            .repeat(repeats)
            .substring(0, all.length() * repeats - heldBackBytes)
            .getBytes(ISO_8859_1);
    // On a slow machine, the logins outlast the time limit for an idle connection.
    broker.disconnect();
    for (int count = 0; count < clients; count++) {
      Peer peer = Peer.connect(broker.port(dialect), true);
      peers.add(peer);
      dialect.logIn(peer, Key.ADMIN, row.text());
      var _ =
          writers.submit(() -> {
            peer.send(bytes);
            return null;
          });
    }
  }

  /** A new client publishes large messages and reads them back. */
  void assertOthersAreServed() throws IOException {
    broker.disconnect();
    String topic = "/topics/probe-" + broker.nextFixture();
    for (int offset = 0; offset < PROBES; offset++) {
      String payload = Integer.toString(offset).repeat(100_000);
      broker.require("POST", topic + "/messages", payload);
      var received = broker.require("POST", topic + "/receive?group=probe&max=1&wait=20s");
      assertThat(payload.equals(received.at("/messages/0/payload").asString("")))
          .as("another client got its message: %.200s", received)
          .isTrue();
    }
    broker.require("DELETE", topic);
  }

  @Override
  public void close() throws IOException {
    for (Peer peer : peers) {
      peer.close();
    }
    writers.close();
    for (Fixture fixture : fixtures.values()) {
      fixture.close();
    }
  }
}

package io.blipmq.gateway;

import static io.blipmq.gateway.MqttPeer.text;
import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.BlipException;
import io.blipmq.api.Durability;
import io.blipmq.gateway.connection.auth.Permissions;
import io.blipmq.gateway.connection.auth.Principal;
import io.blipmq.gateway.connection.auth.Users;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.LinkedBlockingQueue;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Everything that a client has sent is handled, whether or not it waits for the answers. */
final class MqttSentAheadIT {
  private static final Principal SENSOR = new Principal("sensor", Permissions.ALL);

  /** The checks of passwords that have begun; a test decides when they end. */
  private final BlockingQueue<CompletableFuture<Optional<Principal>>> checks =
      new LinkedBlockingQueue<>();

  private final ExecutorService journal = Executors.newSingleThreadExecutor();
  private final RunningGateway gateway =
      RunningGateway.withLog(new LaterLog(), new KeyRing().withUsers(new SlowUsers()));
  private final int port = gateway.port();
  private final MqttPeer reader =
      MqttPeer.keyed(port, 4, "all", "reader", true).subscribe("sleep/#", "00");

  /** Answers on a thread of its own, as a journal does. */
  private final class LaterLog extends ScriptedLog {
    @Override
    void published(AppendListener listener) {
      changed(listener);
    }

    @Override
    void changed(AppendListener listener) {
      journal.execute(() -> listener.appended(Durability.LOG));
    }
  }

  private final class SlowUsers implements Users {
    @Override
    public boolean has(String userName) {
      return userName.equals("sensor");
    }

    @Override
    public CompletableFuture<Optional<Principal>> check(String user, String password, String id) {
      CompletableFuture<Optional<Principal>> check = new CompletableFuture<>();
      checks.add(check);
      return check;
    }

    @Override
    public Optional<Principal> named(String principalName, String clientId) {
      return Optional.of(SENSOR).filter(one -> has(principalName));
    }
  }

  @AfterEach
  void close() {
    gateway.close();
    journal.close();
  }

  private static String packet(int first, String body) {
    return "%02x%02x%s".formatted(first, body.length() / 2, body);
  }

  /** With a will, and a session that lasts. */
  private static String connect(String user, String password) {
    String will = text("sleep/will") + text("lost");
    return packet(0x10, text("MQTT") + "04c4003c" + text("s") + will + text(user) + text(password));
  }

  private static String values(int round, int qos, int count) {
    StringBuilder all = new StringBuilder();
    for (int i = 1; i <= count; i++) {
      String id = qos == 0 ? "" : "%04x".formatted(round * count + i);
      all.append(packet(0x30 | qos << 1, text("sleep/" + round) + id + "31"));
    }
    return all.toString();
  }

  /** The sensor is back before the broker is done with its last connection. */
  @ParameterizedTest(name = "QoS {0}, {1} values, waits for CONNACK: {2}")
  @CsvSource({"0, 5, false", "1, 5, false", "2, 5, false", "0, 5, true", "1, 300, true"})
  void aSensorThatSleepsAtOnceLosesNothing(int qos, int count, boolean waits) {
    int rounds = 20;
    for (int round = 0; round < rounds; round++) {
      try (MqttPeer sensor = MqttPeer.silent(port)) {
        String rest = values(round, qos, count) + "e000";
        if (waits) {
          sensor.raw(connect("u", "all")).next();
          sensor.raw(rest);
        } else {
          sensor.raw(connect("u", "all") + rest);
        }
      }
    }
    List<String> topics = new ArrayList<>();
    for (int i = 0; i < rounds * count; i++) {
      topics.add(reader.receive().topic());
    }
    assertThat(topics).doesNotContain("sleep/will");
    Awaitility.await().until(() -> gateway.gateway().stats().connections() == 1);
    reader.nothing();
  }

  @Test
  void pipelinedPacketsWaitForThePasswordCheckButOtherClientsDoNot() throws InterruptedException {
    MqttPeer.silent(port).raw(connect("sensor", "right") + values(0, 0, 2) + "e000").close();
    CompletableFuture<Optional<Principal>> check = checks.take();
    reader.nothing();
    MqttPeer.keyed(port, 4, "all", "other", true).disconnect();
    check.complete(Optional.of(SENSOR));
    reader.message(0x30, "sleep/0", 0, "1").message(0x30, "sleep/0", 0, "1").nothing();
  }

  @Test
  void nothingBehindAWrongPasswordIsHandled() throws InterruptedException {
    MqttPeer sensor = MqttPeer.silent(port).raw(connect("sensor", "wrong") + values(0, 0, 2));
    checks.take().complete(Optional.empty());
    sensor.expect(0x20, "0004").closed();
    reader.nothing();
  }

  @Test
  void aClientIsToldWhenTooManyPasswordsWait() throws InterruptedException {
    MqttPeer sensor =
        MqttPeer.silent(port)
            .send("10", MqttPeer.connect("s", 0xc2, "") + text("sensor") + text("x"));
    checks.take().completeExceptionally(new BlipException.QueueFull("too many"));
    sensor.expect(0x20, "008900").closed();
  }
}

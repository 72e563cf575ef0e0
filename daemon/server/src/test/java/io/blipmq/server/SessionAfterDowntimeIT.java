package io.blipmq.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.blipmq.core.runtime.Timeout;
import io.blipmq.gateway.connection.config.MqttConfig;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** An MQTT session that lasts a day, in a broker whose clock starts ten days later. */
final class SessionAfterDowntimeIT {
  private static final Instant START = Instant.parse("2027-01-01T00:00:00Z");
  private static final Duration AHEAD = Duration.ofDays(10);

  /** MQTT 5, no clean start, a session expiry of 86,400 seconds, and the client id "d". */
  private static final String CONNECT = "1013 00044D515454 05 00 0000 05 1100015180 000164";

  @TempDir private Path folder;

  @BeforeEach
  void leaveASession() throws Exception {
    try (var sample = new SampleBroker(folder, START, MqttConfig.defaults())) {
      try (var socket = new Socket(InetAddress.getLoopbackAddress(), sample.gateway.port())) {
        socket.getOutputStream().write(HexFormat.of().parseHex(CONNECT.replace(" ", "")));
        assertThat(socket.getInputStream().read()).as("CONNACK").isEqualTo(0x20);
      }
      sample.http.call(200, "POST", "topics/t/messages", "the newest message");
    }
  }

  private SampleBroker startAhead() throws IOException {
    return new SampleBroker(folder, START.plus(AHEAD), MqttConfig.defaults());
  }

  private static List<String> sessions(SampleBroker sample) throws Exception {
    return sample.http.get("sessions").findValuesAsString("client");
  }

  /** Moves the clocks, and waits until the timers of that time have run. */
  private static void pass(SampleBroker sample, Duration time) {
    AtomicBoolean fired = new AtomicBoolean();
    sample.skip(time);
    sample.broker.schedule(
        new Timeout() {
          @Override
          protected void fire() {
            fired.set(true);
          }
        },
        Duration.ofMillis(50));
    await().untilTrue(fired);
  }

  @Test
  void staysIfTheClockIsCorrectedInThePause() throws Exception {
    try (SampleBroker sample = startAhead()) {
      pass(sample, Duration.ofMinutes(4));
      sample.jump(AHEAD.negated());
      pass(sample, Duration.ofHours(1));
      assertThat(sessions(sample)).containsExactly("d");

      pass(sample, Duration.ofDays(1));
      await().until(() -> sessions(sample).isEmpty());
    }
  }

  @Test
  void endsAfterThePauseIfTheDowntimeWasReal() throws Exception {
    try (SampleBroker sample = startAhead()) {
      pass(sample, Duration.ofMinutes(3));
      assertThat(sessions(sample)).containsExactly("d");

      pass(sample, Duration.ofMinutes(2));
      await().until(() -> sessions(sample).isEmpty());
    }
  }
}

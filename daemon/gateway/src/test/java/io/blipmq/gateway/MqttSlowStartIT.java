package io.blipmq.gateway;

import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A session that resumes with many unacknowledged messages, as on a link that keeps breaking. */
final class MqttSlowStartIT {
  private static final int BACKLOG = 60;

  private final RunningGateway gateway = RunningGateway.withLog(new KeptLog());

  @AfterEach
  void close() {
    gateway.close();
  }

  private MqttPeer device() {
    return MqttPeer.three(gateway.port(), "device", false);
  }

  private static String id(int message) {
    return "%04x".formatted(message);
  }

  private void publish(int qos, int from, int to) {
    try (MqttPeer publisher = MqttPeer.five(gateway.port(), "publisher")) {
      for (int i = from; i <= to; i++) {
        publisher.publish(qos << 1, "t", i, "", "m" + i).next();
        if (qos == 2) {
          publisher.send("62", id(i)).next();
        }
      }
    }
  }

  private static MqttPeer expect(MqttPeer device, int first, int from, int to) {
    for (int i = from; i <= to; i++) {
      device.message(first, "t", i, "m" + i);
    }
    return device;
  }

  /** Leaves the whole backlog unacknowledged, and resumes the session. */
  private MqttPeer resumed(int qos) {
    MqttPeer before = device().subscribe("t", "0" + qos);
    publish(qos, 1, BACKLOG);
    expect(before, 0x30 | qos << 1, 1, BACKLOG).disconnect();
    return device();
  }

  @Test
  void aReleaseDoesNotWaitBehindTheWholeWindow() {
    MqttPeer device = expect(resumed(2), 0x3c, 1, 20);
    device.send("50", id(1)).expect(0x62, id(1)).send("70", id(1));
    expect(device, 0x3c, 21, 22).nothing();
  }

  @Test
  void eachAcknowledgementAllowsTwoMoreMessages() {
    MqttPeer device = expect(resumed(1), 0x3a, 1, 20).nothing();
    for (int i = 1; i <= 20; i++) {
      expect(device.send("40", id(i)), 0x3a, 19 + 2 * i, 20 + 2 * i).nothing();
    }
  }

  @ParameterizedTest(name = "QoS {0}")
  @ValueSource(ints = {1, 2})
  void aClientThatCollectsABatchGetsTheWholeWindowAfterASecond(int qos) {
    MqttPeer device = expect(resumed(qos), 0x38 | qos << 1, 1, 20).nothing();
    publish(qos, BACKLOG + 1, BACKLOG + 1);
    gateway.advance(Duration.ofSeconds(1));
    expect(device, 0x38 | qos << 1, 21, BACKLOG);
    expect(device, 0x30 | qos << 1, BACKLOG + 1, BACKLOG + 1).nothing();
  }
}

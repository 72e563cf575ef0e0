package io.blipmq.gateway;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.Durability;
import io.blipmq.core.port.LogRecord;
import io.blipmq.core.topic.table.Table;
import java.time.Duration;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A single broker starts on the journal of a cluster that had an MQTT client. */
final class LoneStartIT {
  private KeptLog log = new KeptLog();

  @BeforeEach
  void leaveAJournal() {
    try (RunningGateway leader = RunningGateway.withLog(log);
        MqttPeer device = device(leader)) {
      device.subscribe("orders", "01").subscribe("news", "00");
      log = log.copy();
    }
    log.append(new LogRecord.Applied(1, 1, 0), Durability.MEMORY, Table.NOBODY);
  }

  private static MqttPeer device(RunningGateway gateway) {
    return MqttPeer.five(gateway.port(), "device", false, "11ffffffff");
  }

  @Test
  void writesNothingWithoutClients() {
    int records = log.size();
    try (RunningGateway alone = RunningGateway.withLog(log)) {
      for (int i = 0; i < 10; i++) {
        alone.advance(Duration.ofHours(1));
      }
    }
    assertThat(log.size()).isEqualTo(records);
  }

  @Test
  void storesWhatClientsChange() {
    try (RunningGateway alone = RunningGateway.withLog(log);
        MqttPeer publisher = MqttPeer.five(alone.port(), "publisher")) {
      publisher.publish(2, "news", 1, "", "missed").next();
      publisher.publish(2, "orders", 2, "", "kept").expect(0x40, "0002");
      log = log.copy();
    }
    try (RunningGateway restarted = RunningGateway.withLog(log);
        MqttPeer device = device(restarted)) {
      device.message(0x32, "orders", 1, "kept").nothing();
    }
  }
}

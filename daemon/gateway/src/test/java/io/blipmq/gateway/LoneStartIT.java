package io.blipmq.gateway;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.Durability;
import io.blipmq.core.port.LogRecord;
import io.blipmq.core.topic.table.Table;
import java.time.Duration;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A single broker starts on the journal of a cluster that had clients. */
final class LoneStartIT {
  private KeptLog log = new KeptLog();

  @BeforeEach
  void leaveAJournal() {
    try (RunningGateway leader = RunningGateway.withLog(log);
        MqttPeer device = device(leader);
        RedisPeer redis = new RedisPeer(leader.port())) {
      device.subscribe("orders", "01").subscribe("news", "00");
      redis.is("RPUSH jobs a", ":1").is("XGROUP CREATE events g 0 MKSTREAM", "+OK");
      redis.call("XADD events * f v");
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
  void writesNothingForARemovalThatFindsNothing() {
    int records = log.size();
    try (RunningGateway alone = RunningGateway.withLog(log);
        RedisPeer redis = new RedisPeer(alone.port())) {
      redis.is("PERSIST jobs", ":0").is("DEL missing", ":0").is("LTRIM jobs 0 9", "+OK");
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

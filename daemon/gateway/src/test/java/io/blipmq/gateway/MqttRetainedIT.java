package io.blipmq.gateway;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.BlipException;
import io.blipmq.api.Durability;
import io.blipmq.api.Message;
import io.blipmq.core.embedded.EmbeddedBroker;
import io.blipmq.core.port.LogRecord;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;

/** What a topic retains when it does not store a message. */
final class MqttRetainedIT {
  /** Takes messages until it is full. */
  private static final class FillingLog extends ScriptedLog {
    private volatile boolean full;

    @Override
    void published(AppendListener listener) {
      if (full) {
        listener.failed(new BlipException.StorageFull("the disk is full; make room"));
      } else {
        listener.appended(Durability.LOG);
      }
    }
  }

  @Test
  void aRefusedPublishLeavesTheRetainedMessageUnchanged() {
    FillingLog log = new FillingLog();
    try (RunningGateway gateway = RunningGateway.withLog(log)) {
      MqttPeer writer = MqttPeer.five(gateway.port(), "w");
      writer.publish(3, "t", 1, "", "old").next();
      String will = MqttPeer.connect("willed", 0x2e, "") + "00" + MqttPeer.text("t") + "0001 37";
      MqttPeer willed = MqttPeer.silent(gateway.port()).send("10", will);
      assertThat(willed.next().body()).startsWith("0000");
      log.full = true;
      // Together: each of them comes before the one ahead of it is refused.
      writer
          .publish(3, "t", 2, "", "new")
          .publish(5, "t", 3, "", "newer")
          .publish(3, "t", 4, "", "");
      for (int id = 2; id <= 4; id++) {
        assertThat(writer.next().body()).startsWith("%04x97".formatted(id));
      }
      // A malformed packet: the will is published, and refused.
      willed.raw("3600").expect(0xe0, "81").closed();
      MqttPeer.five(gateway.port(), "willed").disconnect();
      MqttPeer.five(gateway.port(), "r")
          .subscribe("t", "00")
          .message(0x31, "t", 0, "old")
          .nothing();
    }
  }

  @Test
  void aDuplicateWritesNoValueThatACrashCouldBringBack() {
    List<String> values = new CopyOnWriteArrayList<>();
    var log =
        new ScriptedLog() {
          @Override
          public void append(LogRecord record, Durability atLeast, AppendListener listener) {
            if (record instanceof LogRecord.TablePut put && put.key().equals("t")) {
              values.add(put.value().text());
            }
            super.append(record, atLeast, listener);
          }
        };
    try (RunningGateway gateway = RunningGateway.withLog(log)) {
      MqttPeer writer = MqttPeer.five(gateway.port(), "w");
      String id = "26" + MqttPeer.text("blip-dedup-id") + MqttPeer.text("first");
      writer.publish(3, "t", 1, id, "old").next();
      writer.publish(3, "t", 2, "", "new").next();
      writer.publish(3, "t", 3, id, "old").next();
      assertThat(values).containsExactly("old", "new");
    }
  }

  @Test
  void aValueThatWasCreatedLongBeforeItsReceiptKeepsItsExpiryInterval() throws Exception {
    try (RunningGateway gateway = RunningGateway.withLog(new FillingLog())) {
      Message value =
          Message.builder("on")
              .retained()
              .ttlFromReceipt()
              .createdMillis(1)
              .ttlMillis(0xffff * 1_000L)
              .build();
      new EmbeddedBroker(gateway.broker()).topic("t").publish(value);
      assertThat(MqttPeer.five(gateway.port(), "r").subscribe("t", "00").next().body())
          .contains("020000ff");
    }
  }
}

package io.blipmq.gateway;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.blipmq.api.BlipException;
import io.blipmq.api.Durability;
import io.blipmq.api.ErrorCode;
import io.blipmq.api.Message;
import io.blipmq.api.Routing;
import io.blipmq.core.port.LogRecord;
import io.blipmq.wire.PublishEncoder;
import io.blipmq.wire.PublishHeader;
import io.blipmq.wire.ServerFrame;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** The publishes of one write share a journal record, and each still gets its own answer. */
final class BatchedPublishesIT {
  private final LimitedLog log = new LimitedLog();
  private final RunningGateway gateway = RunningGateway.withLog(log);

  @AfterEach
  void close() {
    gateway.close();
  }

  @Test
  void mqttPublishesShareARecord() {
    MqttPeer.five(gateway.port(), "w")
        .raw(mqttPublishes(3))
        .expect(0x40, "000110")
        .expect(0x40, "000210")
        .expect(0x40, "000310");

    assertThat(log.records).containsExactly(3);
  }

  @Test
  void aNearlyFullJournalTakesTheMqttPublishesThatFit() {
    log.room = 2;
    MqttPeer writer = MqttPeer.five(gateway.port(), "w").raw(mqttPublishes(3));

    writer.expect(0x40, "000110").expect(0x40, "000210");
    assertThat(writer.next().body()).startsWith("000397");
    assertThat(gateway.broker().topic("a").endOffset(0)).isEqualTo(2);
  }

  @Test
  void mqtt3StoresNothingAfterTheRefusalThatEndsTheConnection() {
    try (RunningGateway small = RunningGateway.withMaxMessageBytes(4)) {
      MqttPeer.three(small.port(), "w", true)
          .raw("3206 000161 0001 31" + "320a 000161 0002 3132333435" + "3206 000161 0003 33")
          .expect(0x40, "0001")
          .closed();

      assertThat(small.broker().topic("a").endOffset(0)).isEqualTo(1);
    }
  }

  @Test
  void publishesThatAreConfirmedAtOnceDoNotReachTheReceiveMaximum() {
    MqttPeer writer = MqttPeer.five(gateway.port(), "w").raw(mqttPublishes(220));

    for (int id = 1; id <= 220; id++) {
      writer.expect(0x40, "%04x10".formatted(id));
    }
  }

  @Test
  void aBurstBeyondTheReceiveMaximumWaitsForASlowJournal() {
    HeldLog slow = new HeldLog();
    try (RunningGateway held = RunningGateway.withLog(slow)) {
      MqttPeer writer = MqttPeer.five(held.port(), "w").raw(mqttPublishes(1_000));
      var confirmed =
          CompletableFuture.runAsync(() -> {
            for (int id = 1; id <= 1_000; id++) {
              writer.expect(0x40, "%04x10".formatted(id));
            }
          });

      await()
          .until(() -> {
            slow.store();
            return confirmed.isDone();
          });

      confirmed.join();
      assertThat(held.broker().topic("a").endOffset(0)).isEqualTo(1_000);
    }
  }

  @Test
  void nativePublishesShareARecordAndGetTheirOwnOffsets() {
    log.room = 5;
    try (Peer peer = Peer.pushed(gateway.port())) {
      publishThree(peer);
      for (int id = 1; id <= 3; id++) {
        assertThat(Push.confirm(peer, id)).containsExactly(stored(id - 1));
      }
      publishThree(peer);
      assertThat(Push.confirm(peer, 1)).containsExactly(stored(3));
      assertThat(Push.confirm(peer, 2)).containsExactly(stored(4));
      peer.expectNack(3, ErrorCode.STORAGE_FULL.number(), "no room");
    }
    assertThat(log.records).containsExactly(3, 1, 1);
  }

  @Test
  void aNearlyFullJournalTakesTheRedisCommandsThatFit() throws IOException {
    log.room = 6;
    try (RedisPeer peer = new RedisPeer(gateway.port())) {
      peer.send("RPUSH a 1", "RPUSH a 2 3").expect(":1", ":3");
      peer.send("RPUSH a 4", "RPUSH a 5 6 7", "LPUSH a 0").expect(":4");
      assertThat(peer.next()).contains("no room");
      peer.expect(":5").is("LPOP a", "0").is("RPOP a", "4");
    }
    assertThat(log.records).containsExactly(3, 1, 1);
  }

  private static String mqttPublishes(int count) {
    return IntStream.rangeClosed(1, count)
        .mapToObj("3207 000161 %04x 00 31"::formatted)
        .collect(Collectors.joining());
  }

  private static void publishThree(Peer peer) {
    var header = new PublishHeader(false, Durability.MEMORY, 0, 0, 0, true, Routing.byKey());
    peer.send(out -> {
      for (int id = 1; id <= 3; id++) {
        int start = PublishEncoder.begin(out, id, header, new byte[] {'a'});
        PublishEncoder.append(out, Message.of("x"));
        PublishEncoder.end(out, start, 1);
      }
    });
  }

  private static ServerFrame.Run stored(long offset) {
    return new ServerFrame.Run(0, 0, offset, 1, Durability.LOG);
  }

  /** Has room for a number of messages, and refuses a record that exceeds it, as a journal does. */
  private static final class LimitedLog extends ScriptedLog {
    /** The number of messages in each stored record. */
    final List<Integer> records = new CopyOnWriteArrayList<>();

    volatile int room = Integer.MAX_VALUE;

    @Override
    public void append(LogRecord record, Durability atLeast, AppendListener listener) {
      if (record instanceof LogRecord.Publish publish) {
        int count = publish.messages().size();
        if (count > room - records.stream().mapToInt(Integer::intValue).sum()) {
          listener.failed(new BlipException.StorageFull("no room"));
          return;
        }
        records.add(count);
      }
      listener.appended(Durability.LOG);
    }
  }
}

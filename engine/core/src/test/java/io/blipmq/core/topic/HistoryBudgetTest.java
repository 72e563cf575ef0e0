package io.blipmq.core.topic;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.BlipException;
import io.blipmq.api.Message;
import io.blipmq.api.QoS;
import io.blipmq.api.Retention;
import io.blipmq.api.StartPosition;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.TopicOptions;
import io.blipmq.core.BrokerConfig;
import io.blipmq.core.Engine;
import io.blipmq.core.MemoryLog;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** All topics share the memory for history, and nothing but history is lost to it. */
final class HistoryBudgetTest {
  private static final int TOPICS = 50;
  private static final int HISTORY_BYTES = 1 << 20;
  private static final int MESSAGE_BYTES = 500;
  private static final BrokerConfig CONFIG =
      BrokerConfig.defaults(64 * HISTORY_BYTES).withHistoryBytes(HISTORY_BYTES);
  private static final SubscribeOptions LATE =
      SubscribeOptions.group("late").from(StartPosition.earliest());

  private Engine engine = Engine.on(CONFIG, new MemoryLog());

  @AfterEach
  void theBudgetCountsExactlyWhatThePartitionsHave() {
    engine.broker.checkInvariants();
  }

  private void publish(String topic, int count, QoS qos) {
    byte[] payload = new byte[MESSAGE_BYTES - Message.of("").memoryBytes()];
    for (int i = 0; i < count; i++) {
      engine.publish(topic, Message.builder(payload).qos(qos).build()).confirmed();
    }
  }

  private void flood(String prefix, int each, QoS qos) {
    for (int i = 0; i < each; i++) {
      IntStream.range(0, TOPICS).forEach(topic -> publish(prefix + topic, 1, qos));
    }
  }

  private long inMemory(String topic) {
    Partition partition = engine.topics().require(topic).partitions().getFirst();
    return partition.visible() - partition.firstInMemory();
  }

  private List<Long> inMemoryOfAll(String prefix) {
    return IntStream.range(0, TOPICS).mapToObj(topic -> inMemory(prefix + topic)).toList();
  }

  private long bytesOfAll(String prefix) {
    return inMemoryOfAll(prefix).stream().mapToLong(count -> count * MESSAGE_BYTES).sum();
  }

  private static List<Long> offsets(Engine.Reader reader) {
    List<Long> all = new ArrayList<>();
    for (var got = reader.poll(); !got.isEmpty(); got = reader.poll()) {
      got.forEach(one -> all.add(one.offset()));
      reader.ackAll(got);
      reader.consumer.addCredit(got.size(), 0);
    }
    return all;
  }

  private static List<Long> upTo(long end) {
    return LongStream.range(0, end).boxed().toList();
  }

  @Test
  void theDefaultIsAnEighthOfTheMemoryLimit() {
    engine = Engine.on(BrokerConfig.defaults(512 << 20), new MemoryLog());

    assertThat(engine.broker.historyBudget().limitBytes()).isEqualTo(64 << 20);
  }

  @ParameterizedTest
  @EnumSource(QoS.class)
  void busyTopicsShareTheLimitEvenly(QoS qos) {
    flood("t/", 200, qos);
    long share = HISTORY_BYTES / TOPICS / MESSAGE_BYTES;

    for (int i = 0; i < 100; i++) {
      flood("t/", 1, qos);
      assertThat(bytesOfAll("t/")).isLessThan(HISTORY_BYTES);
      assertThat(inMemoryOfAll("t/"))
          .allSatisfy(count -> assertThat(count).isGreaterThan(share / 3));
    }
  }

  @Test
  void aFloodLeavesAQuietTopicItsHistory() {
    publish("quiet", 30, QoS.AT_MOST_ONCE);

    for (int i = 0; i < 5; i++) {
      flood("t/", 100, QoS.AT_MOST_ONCE);
      engine.advance(Duration.ofSeconds(1));
    }

    assertThat(offsets(engine.reader("quiet", LATE))).isEqualTo(upTo(30));
  }

  @Test
  void oneBusyTopicKeepsItsCapacityBesideManyQuietOnes() {
    flood("t/", 2, QoS.AT_MOST_ONCE);
    engine.advance(Duration.ofSeconds(1));

    publish("busy", 5_000, QoS.AT_MOST_ONCE);

    assertThat(inMemory("busy")).isGreaterThanOrEqualTo(1_024);
    assertThat(inMemoryOfAll("t/")).containsOnly(2L);
  }

  @Test
  void idleTopicsMakeRoomForBusyOnesButKeepTheirShare() {
    flood("old/", 200, QoS.AT_MOST_ONCE);

    for (int i = 0; i < 4; i++) {
      flood("new/", 50, QoS.AT_MOST_ONCE);
      engine.advance(Duration.ofSeconds(1));
    }

    assertThat(bytesOfAll("old/") + bytesOfAll("new/")).isLessThan(HISTORY_BYTES * 11 / 10);
    assertThat(inMemoryOfAll("new/")).allSatisfy(count -> assertThat(count).isGreaterThan(5));
    assertThat(bytesOfAll("old/")).isGreaterThan(HISTORY_BYTES / 4);
  }

  @Test
  void topicsThatNeverBeginASecondChunkAreLimitedToo() {
    for (int topic = 0; topic < 500; topic++) {
      publish("t/" + topic, 10, QoS.AT_MOST_ONCE);
    }

    engine.advance(Duration.ofSeconds(1));
    engine.advance(Duration.ofSeconds(1));

    long kept = IntStream.range(0, 500).mapToLong(topic -> inMemory("t/" + topic)).sum();
    assertThat(kept * MESSAGE_BYTES).isBetween(HISTORY_BYTES * 9L / 10, (long) HISTORY_BYTES);
  }

  @Test
  void aStalledReaderKeepsItsBacklog() {
    var group = engine.reader("t/0", LATE);
    var subscriber = engine.reader("t/1", SubscribeOptions.unnamed());

    flood("t/", 400, QoS.AT_MOST_ONCE);
    engine.advance(Duration.ofSeconds(1));

    assertThat(inMemory("t/0")).isLessThan(100);
    assertThat(offsets(group)).isEqualTo(upTo(400));
    assertThat(offsets(subscriber)).isEqualTo(upTo(400));
  }

  @Test
  void theJournalStillHasTheHistoryOfQos1() {
    flood("t/", 400, QoS.AT_LEAST_ONCE);

    assertThat(inMemory("t/0")).isLessThan(100);
    assertThat(offsets(engine.reader("t/0", LATE))).isEqualTo(upTo(400));
  }

  @Test
  void aTopicsOwnRetentionIsNotShortened() {
    engine
        .broker
        .admin()
        .create("t/0", TopicOptions.defaults().withRetention(Retention.ofMessages(500)));

    flood("t/", 400, QoS.AT_MOST_ONCE);
    engine.advance(Duration.ofSeconds(1));

    assertThat(offsets(engine.reader("t/0", LATE))).isEqualTo(upTo(400));
  }

  @Test
  void resultsThatWaitForAFullJournalStayReadable() {
    var log = new MemoryLog();
    engine = Engine.on(CONFIG, log);
    flood("t/", 200, QoS.AT_MOST_ONCE);
    engine.publish("results/r", Engine.keyed("first", "stored")).confirmed();
    var full = new BlipException.StorageFull("full");
    log.failWith(full);
    assertThat(engine.publish("results/r", Engine.keyed("0", "refused")).refusal).isNotNull();
    log.refuseAtOnce(full);

    for (int job = 0; job < 200; job++) {
      var result = Message.builder(new byte[MESSAGE_BYTES]).key("" + job).qos(QoS.AT_MOST_ONCE);
      engine.publish("results/r", result.build()).confirmed();
    }

    assertThat(inMemory("results/r")).isGreaterThanOrEqualTo(200);
  }

  @Test
  void withoutAJournalNoFloodTakesAnUnreadJob() {
    engine = Engine.inMemory(CONFIG);
    publish("jobs", 1_000, QoS.AT_LEAST_ONCE);
    var reader = engine.reader("t/+", SubscribeOptions.unnamed());

    for (int i = 0; i < 200; i++) {
      flood("t/", 1, QoS.AT_LEAST_ONCE);
      assertThat(offsets(reader)).hasSize(TOPICS);
    }
    engine.advance(Duration.ofSeconds(1));
    engine.advance(Duration.ofSeconds(1));

    assertThat(inMemory("t/0")).isLessThan(100);
    assertThat(offsets(engine.reader("jobs", LATE))).isEqualTo(upTo(1_000));
  }
}

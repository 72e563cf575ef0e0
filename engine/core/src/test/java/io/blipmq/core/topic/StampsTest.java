package io.blipmq.core.topic;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.BlipException;
import io.blipmq.api.Durability;
import io.blipmq.api.ErrorCode;
import io.blipmq.api.Message;
import io.blipmq.api.Routing;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.TopicOptions;
import io.blipmq.api.TopicSettings;
import io.blipmq.core.Engine;
import io.blipmq.core.MemoryLog;
import io.blipmq.core.port.LogRecord;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

/** Topics that stamp their messages with times that never go back. */
class StampsTest {
  private MemoryLog log = new MemoryLog();
  private Engine engine = Engine.on(log);
  private final long start = now();

  private long now() {
    return engine.time.wall().toEpochMilli();
  }

  private Partition stamp() {
    Partition partition = engine.broker.topic("t").stampMessages().partitions().getFirst();
    engine.settle();
    return partition;
  }

  private Partition partition() {
    return engine.broker.topic("t").partitions().getFirst();
  }

  /** The new broker's clock is back at the start. */
  private void reopen(MemoryLog next) {
    log = next;
    engine = Engine.on(next);
  }

  private static Message createdAt(long millis) {
    return Message.builder("x").createdMillis(millis).build();
  }

  private List<Long> times() {
    return engine.reader("t", SubscribeOptions.group("g")).poll().stream()
        .map(got -> got.message().createdMillis())
        .toList();
  }

  private List<String> told(Publication publication) {
    List<String> told = new ArrayList<>();
    PublishListener listener =
        new PublishListener() {
          @Override
          public void stamped(long millis) {
            told.add("stamp " + millis);
          }

          @Override
          public void confirmed(int partition, long offset, int count, Durability durability) {
            told.add("offset " + offset);
          }

          @Override
          public void refused(ErrorCode code, String message) {
            told.add(code.name());
          }
        };
    engine.broker.topic("t").publish(publication, listener);
    engine.settle();
    return told;
  }

  @Test
  void stampsNeverGoBackAndEarlierMessagesKeepTheirTimes() {
    engine.publish("t", createdAt(Long.MAX_VALUE / 2));
    assertThat(partition().stampedFrom()).isEqualTo(Long.MAX_VALUE);
    assertThat(stamp().stampedFrom()).isEqualTo(1);
    engine.publish("t", createdAt(5));
    engine.time.jumpWall(Duration.ofHours(-1));
    engine.publish("t", Engine.qos0("x"));
    engine.time.jumpWall(Duration.ofHours(1).plusMillis(7));
    engine.publish("t", createdAt(5), createdAt(6));

    assertThat(stamp().stampedFrom()).isEqualTo(1);
    assertThat(times()).containsExactly(Long.MAX_VALUE / 2, start, start, start + 7, start + 7);
  }

  @Test
  void thePublisherIsToldTheStamp() {
    assertThat(told(Publication.of(List.of(createdAt(5))))).containsExactly("offset 0");
    stamp();
    var once = List.of(Message.builder("x").dedupId("a").build());
    assertThat(told(new Publication(once, Durability.MEMORY, 0, 7, 1, Routing.byKey())))
        .containsExactly("stamp " + start, "offset 1");
    engine.advance(Duration.ofMillis(3));
    assertThat(told(Publication.of(List.of(Engine.qos0("x")))))
        .containsExactly("stamp " + (start + 3), "offset 2");
  }

  @Test
  void noMessageGetsPastWithoutAStamp() {
    BrokerTopic topic = stamp().topic();
    assertThat(topic.publishAtOnce(partition(), Engine.qos0("x"))).isNegative();
    assertThat(topic.publishAtOnce(partition(), List.of(Engine.qos0("x")))).isFalse();
    engine.publish("t", Message.builder("later").createdMillis(5).delayMillis(5_000).build());
    engine.advance(Duration.ofSeconds(6));

    assertThat(times()).containsExactly(start + 6_000);
  }

  @Test
  void aRestartWithAnEarlierClockGoesOnFromTheLastStamp() {
    engine.publish("t", createdAt(5));
    stamp();
    engine.advance(Duration.ofSeconds(9));
    engine.publish("t", "x");
    reopen(log.crash(0));
    engine.publish("t", "y");

    assertThat(partition().stampedFrom()).isEqualTo(1);
    assertThat(times()).containsExactly(5L, start + 9_000, start + 9_000);
  }

  @Test
  void aCheckpointKeepsTheLastStamp() {
    engine.publish("t", createdAt(5));
    stamp();
    engine.advance(Duration.ofSeconds(9));
    engine.publish("t", "x");
    log.checkpointDue(true);
    engine.advance(Duration.ofSeconds(2));
    log.checkpointDue(false);
    for (int i = 0; i < 5; i++) {
      engine.advance(Duration.ofMillis(100));
    }
    reopen(log.crashAfterCheckpoint());

    assertThat(partition().stampedFrom()).isEqualTo(1);
    assertThat(told(Publication.of(List.of(createdAt(5)))))
        .containsExactly("stamp " + (start + 9_000), "offset 2");
  }

  @Test
  void aFollowerThatTakesOverGoesOnFromTheLastStamp() {
    stamp();
    engine.advance(Duration.ofSeconds(9));
    engine.publish("t", "x");
    List<LogRecord> replicated = log.records();
    reopen(MemoryLog.following(reader -> replicated.forEach(one -> reader.read(one, 64))));

    assertThat(told(Publication.of(List.of(createdAt(5)))))
        .containsExactly("stamp " + (start + 9_000), "offset 1");
  }

  @Test
  void aRefusedRecordIsWrittenBeforeTheNextMessage() {
    engine.publish("t", createdAt(5));
    log.failWith(new BlipException.StorageFull("full"));
    stamp();
    assertThat(told(Publication.of(List.of(createdAt(5))))).containsExactly("STORAGE_FULL");
    log.failWith(null);
    long offset = engine.publish("t", "x").confirmed().offset();
    reopen(log.crash(0));

    assertThat(partition().stampedFrom()).isEqualTo(offset);
    assertThat(times()).containsExactly(5L, start);
  }

  @Test
  void offsetsThatAreUsedAgainAfterARestartAreStamped() {
    engine.publish("t", Engine.qos0("x"));
    stamp();
    reopen(log.crash(0));
    long offset = engine.publish("t", "x").confirmed().offset();
    reopen(log.crash(0));

    assertThat(partition().stampedFrom()).isEqualTo(offset);
  }

  @Test
  void aWatchIsWokenByAnAppendAndByTheDeletion() {
    var wakes = new AtomicInteger();
    var watch = new AppendWatch(wakes::incrementAndGet);
    assertThat(stamp().await(watch, 0)).isFalse();
    engine.publish("t", "x");
    engine.publish("t", "y");
    assertThat(wakes).hasValue(1);
    assertThat(partition().await(watch, 2)).isFalse();
    partition().topic().delete();
    assertThat(wakes).hasValue(2);
  }

  @Test
  void onlyWhatNobodyHasReadCountsAsDroppedAndOnlyOnce() {
    Partition partition = stamp();
    for (int i = 0; i < 10; i++) {
      engine.publish("t", "x");
    }
    partition.markRead(1, 4);
    partition.dropUnread(8);
    partition.dropUnread(8);

    assertThat(partition.topic().tally().drops().unread()).isEqualTo(5);
  }

  @Test
  void theSettingSurvivesOtherChangesAndARestartBeforeTheFirstMessage() {
    engine.broker.admin().create("t", TopicOptions.defaults());
    engine.broker.admin().alterTopic("t", TopicSettings.unchanged().withBrokerTimestamps());
    engine.broker.admin().alter("t", TopicOptions.defaults().withCapacity(5));
    engine.settle();
    reopen(log.crash(0));
    engine.publish("t", createdAt(5));

    assertThat(engine.broker.admin().topicSettings("t").brokerTimestamps()).isTrue();
    assertThat(times()).containsExactly(start);
  }

  @Test
  void theTopicDoesNotGoByItself() {
    BrokerTopic topic = stamp().topic();
    for (int i = 0; i < 10; i++) {
      engine.advance(Duration.ofDays(10));
    }
    assertThat(topic.deleted()).isFalse();
    reopen(log.crash(0));
    assertThat(partition().topic().origin()).isEqualTo(LogRecord.TopicOrigin.DECLARED);
  }
}

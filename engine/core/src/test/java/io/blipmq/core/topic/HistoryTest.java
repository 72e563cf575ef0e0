package io.blipmq.core.topic;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.BlipException;
import io.blipmq.api.Message;
import io.blipmq.api.Retention;
import io.blipmq.api.StartPosition;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.TopicOptions;
import io.blipmq.core.BacklogFixture;
import io.blipmq.core.Engine;
import io.blipmq.core.Engine.Got;
import io.blipmq.core.Engine.Reader;
import io.blipmq.core.MemoryLog;
import io.blipmq.core.port.LogNeeds;
import io.blipmq.core.port.LogRecord;
import io.blipmq.core.topic.memory.MemoryPressure;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** What a journal keeps for groups that come later. */
@Timeout(30)
class HistoryTest extends BacklogFixture {
  private static final int JOBS = 5_000;
  private static final SubscribeOptions WORKER = GROUP.from(new StartPosition.Earliest());
  private static final SubscribeOptions AUDIT = SubscribeOptions.group("audit").withPrefetch(50);

  private void checkpoint() {
    log().checkpointDue(true);
    engine.advance(Duration.ofSeconds(2));
    log().checkpointDue(false);
    for (int i = 0; i < 5; i++) {
      engine.advance(Duration.ofMillis(100));
    }
  }

  /** So many; a poll at the end of a page asks for the next one. */
  private static List<Got> first(Reader reader, int many) {
    List<Got> got = new ArrayList<>();
    while (got.size() < many) {
      got.addAll(reader.poll(many - got.size()));
    }
    return got;
  }

  private long unread(String topic) {
    return engine.broker.admin().describe(topic).drops().unread();
  }

  private List<LogRecord.History> evictions() {
    return log().records().stream()
        .filter(LogRecord.History.class::isInstance)
        .map(LogRecord.History.class::cast)
        .toList();
  }

  @Test
  void theFirstWorkerGetsWhatWasPublishedBeforeIt() {
    publish("jobs", 0, JOBS);
    same(drain(engine.reader("jobs", WORKER)), range(0, JOBS));
  }

  @Test
  void theFirstWorkerGetsAllAfterARestart() {
    publish("jobs", 0, JOBS);
    engine = Engine.on(small(), log().crash(0));
    same(drain(engine.reader("jobs", WORKER)), range(0, JOBS));
  }

  @Test
  void theFirstWorkerGetsAllAfterAStartFromACheckpoint() {
    publish("jobs", 0, JOBS);
    checkpoint();
    engine = Engine.on(small(), log().crashAfterCheckpoint());
    publish("jobs", JOBS, JOBS + 10);
    same(drain(engine.reader("jobs", WORKER)), range(0, JOBS + 10));
  }

  @Test
  void theFirstWorkerGetsAllThatAnAuditorHasRead() {
    Reader audit = engine.reader("#", AUDIT);
    publish("jobs", 0, JOBS);
    assertThat(drain(audit)).hasSize(JOBS);
    checkpoint();
    engine = Engine.on(small(), log().crashAfterCheckpoint());
    same(drain(engine.reader("jobs", WORKER)), range(0, JOBS));
    assertThat(drain(engine.reader("#", AUDIT))).isEmpty();
  }

  @Test
  void aRetentionOfItsOwnWins() {
    engine
        .broker
        .admin()
        .create("jobs", TopicOptions.defaults().withRetention(Retention.ofMessages(100)));
    publish("jobs", 0, JOBS);
    same(drain(engine.reader("jobs", WORKER)), range(JOBS - 100, JOBS));
  }

  @Test
  void ofQos0ThereAreTheLastMessagesInMemory() {
    engine = Engine.journaled();
    for (int i = 0; i < JOBS; i++) {
      engine.publish("values", Engine.qos0(String.valueOf(i)));
    }
    Reader late = engine.reader("values", WORKER.withPrefetch(JOBS));
    List<String> last = IntStream.range(JOBS - 1_024, JOBS).mapToObj(String::valueOf).toList();
    assertThat(late.texts()).isEqualTo(last);
    assertThat(stats("values").dropped()).isZero();
  }

  @Test
  void oldMessagesAreRemovedAndCountedIfUnread() {
    Reader audit = engine.reader("read", AUDIT);
    for (int day = 0; day < 10; day++) {
      for (int i = 0; i < 300; i++) {
        long created = engine.time.wall().toEpochMilli();
        Message message = Message.builder(text(300 * day + i)).createdMillis(created).build();
        engine.publish("read", message);
        engine.publish("unread", message);
      }
      drain(audit);
      engine.advance(Duration.ofDays(1));
    }
    for (String topic : List.of("read", "unread")) {
      List<Integer> left = drain(engine.reader(topic, WORKER));
      assertThat(left.size()).as(topic).isBetween(7 * 300, 8 * 300);
      same(left, range(3_000 - left.size(), 3_000));
      assertThat(unread(topic)).isEqualTo(topic.equals("read") ? 0 : 3_000 - left.size());
    }
    assertThat(evictions()).hasSizeBetween(4, 2 * 64);
  }

  /** A copy of the log, or a restart, comes to the same without a clock. */
  @Test
  void itsLeavingIsInTheLog() {
    publish("jobs", 0, JOBS);
    LogNeeds needs = engine.needs();
    assertThat(needs.need(1, 0, 0, 1_999)).isEqualTo(LogNeeds.Need.UNREAD_HISTORY);

    log().automatic(false);
    needs.evict(1, 0, 1_999);
    assertThat(needs.need(1, 0, 0, 1_999)).isEqualTo(LogNeeds.Need.UNREAD_HISTORY);
    log().automatic(true);
    engine.settle();

    assertThat(needs.need(1, 0, 0, 1_999)).isEqualTo(LogNeeds.Need.NONE);
    assertThat(needs.need(1, 0, 0, 2_000)).isEqualTo(LogNeeds.Need.UNREAD_HISTORY);
    assertThat(unread("jobs")).isEqualTo(2_000);
    assertThat(evictions()).containsExactly(new LogRecord.History(1, 0, 2_000, List.of()));
    checkpoint();
    for (MemoryLog left : List.of(log().crash(0), log().crashAfterCheckpoint())) {
      engine = Engine.on(small(), left);
      same(drain(engine.reader("jobs", WORKER)), range(2_000, JOBS));
    }
  }

  @Test
  void aCheckpointBehindTheRecordOfItsLeavingDoesNotBringItBack() {
    publish("jobs", 0, JOBS);
    log().automatic(false);
    engine.needs().evict(1, 0, 1_999);
    assertThat(firstInCheckpoint()).isEqualTo(2_000);

    log().failWith(new BlipException.StorageFull("no space"));
    assertThat(log().answer()).isTrue();
    assertThat(firstInCheckpoint()).isZero();
  }

  private long firstInCheckpoint() {
    List<LogRecord> records = new ArrayList<>();
    engine.topics().partition(1, 0).orElseThrow().recovery().checkpoint(records::add);
    return ((LogRecord.PartitionState) records.getFirst()).firstKept();
  }

  /** The log may have scattered messages before its history; nobody who comes late gets them. */
  @Test
  void memoryOnlyMessagesAreReadableUntilTheyLeaveMemory() {
    publish("quiet", 0, 10);
    engine.needs().evict(1, 0, 4);
    engine.settle();
    Reader early = engine.reader("quiet", AUDIT.from(new StartPosition.Earliest()));
    assertThat(drain(early)).isEqualTo(range(0, 10));
    engine.topics().require("quiet").maintain(MemoryPressure.OUT);
    assertThat(drain(engine.reader("quiet", WORKER))).isEqualTo(range(5, 10));
  }

  @Test
  void aLogThatDoesNotTakeItsLeavingKeepsIt() {
    publish("jobs", 0, JOBS);
    log().failWith(new BlipException.StorageFull("no space"));
    engine.needs().evict(1, 0, 1_999);
    engine.settle();
    log().failWith(null);
    same(drain(engine.reader("jobs", WORKER)), range(0, JOBS));
  }

  @Test
  void aGroupThatIsBehindIsOwedWhatHasLeft() {
    Reader behind = engine.reader("jobs", GROUP);
    publish("jobs", 0, JOBS);
    List<Got> first = first(behind, 10);
    engine.needs().evict(1, 0, 1_999);
    engine.settle();
    assertThat(engine.needs().need(1, 0, 0, 5)).isEqualTo(LogNeeds.Need.REQUIRED);
    first.forEach(behind::ack);
    behind.consumer.addCredit(10, 0);
    same(drain(behind), range(10, JOBS));
    assertThat(unread("jobs")).isZero();
    assertThat(drain(engine.reader("jobs", AUDIT.from(new StartPosition.Earliest()))))
        .hasSize(JOBS - 2_000);
  }

  /** What the log may have let go of is settled; what the group has not settled is there. */
  @Test
  void aGroupThatGoesBackBeyondTheHistoryGetsWhatItHasNotSettled() {
    Reader reader = engine.reader("jobs", GROUP.withPrefetch(200));
    publish("jobs", 0, JOBS);
    List<Got> got = first(reader, 200);
    for (int i = 0; i < 200; i++) {
      if (i % 50 != 0) {
        reader.ack(got.get(i));
      }
    }
    engine.needs().evict(1, 0, 149);
    engine.settle();
    reader.consumer.seek(new StartPosition.Offset(20));
    engine.settle();
    engine = Engine.on(small(), log().crash(0));
    List<Integer> again = drain(engine.reader("jobs", GROUP));
    assertThat(again.subList(0, 3)).containsExactly(50, 100, 150);
    same(again.subList(2, again.size()), range(150, JOBS));
  }

  /** Each asked the other, under its own lock, what it still needs. */
  @Test
  void groupsThatSeekAtTheSameTimeDoNotWaitForEachOther() throws Exception {
    publish("jobs", 0, 100);
    CountDownLatch done = new CountDownLatch(2);
    for (int i = 0; i < 2; i++) {
      Reader reader = engine.reader("jobs", SubscribeOptions.group("g" + i));
      Thread.ofPlatform()
          .daemon()
          .start(() -> {
            for (int offset = 0; offset < 20_000; offset++) {
              reader.consumer.seek(new StartPosition.Offset(offset % 100));
            }
            done.countDown();
          });
    }
    assertThat(done.await(20, TimeUnit.SECONDS)).isTrue();
  }
}

package io.blipmq.core.access;

import static io.blipmq.api.SubscribeOptions.unnamed;
import static io.blipmq.core.Engine.qos0;
import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.Message;
import io.blipmq.api.Retention;
import io.blipmq.api.StartPosition;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.TopicOptions;
import io.blipmq.api.WhenFull;
import io.blipmq.core.BacklogFixture;
import io.blipmq.core.Engine;
import io.blipmq.core.MemoryLog;
import io.blipmq.core.port.LogRecord;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The last loss that is no gap, and the first loss that is one. */
final class GapBoundariesTest extends BacklogFixture {
  private static final SubscribeOptions REPLAY = unnamed().from(StartPosition.earliest());

  private static String read(Page page) {
    return String.join(" ", page.read());
  }

  private Message brief(String text) {
    return Message.builder(text).ttlMillis(1_000).createdMillis(engine.services().millis()).build();
  }

  private void purge(String topic, long before) {
    engine.broker.admin().purge(topic, List.of(before));
  }

  private void leaveMemory(String topic) {
    assertThat(engine.broker.topic(topic).partitions().getFirst().memoryEviction().evictIdle())
        .isPositive();
  }

  /** Restarts as if release 1.1.0 had stored the publications with these numbers. */
  private void upgrade(long... numbers) {
    List<LogRecord> records = new ArrayList<>();
    int index = 0;
    for (LogRecord record : log().records()) {
      records.add(
          record instanceof LogRecord.Publish one
              ? new LogRecord.Publish(
                  one.topic(),
                  one.partition(),
                  one.firstOffset(),
                  0,
                  0,
                  one.messages(),
                  0,
                  numbers[index++])
              : record);
    }
    engine = Engine.on(small(), new MemoryLog(records), engine.time);
  }

  @ParameterizedTest
  @CsvSource({"t, 0, 2 3", "t, 1, GAP 2 3", "t, 2, 2 3", "+, 1, 2 3"})
  void aRemovedStartIsAGapOnlyForAPositiveOffsetOfOneTopic(
      String pattern, int start, String events) {
    publish("t", 0, 4);
    purge("t", 2);
    assertThat(
            read(
                new Page(unnamed().from(new StartPosition.Offset(start)), pattern).connect(engine)))
        .isEqualTo(events);
  }

  @ParameterizedTest(name = "by time: {0}, purged before {1}")
  @CsvSource({
    "false, 1, 2 3",
    "false, 2, 2 3",
    "false, 3, GAP 3",
    "true, 1, 2 3",
    "true, 3, GAP 3"
  })
  void aPurgeIsAGapOnlyAfterTheStartOfAReplay(boolean byTime, int purged, String events) {
    for (int i = 0; i < 4; i++) {
      engine.publish("t", Message.builder("" + i).createdMillis(1_000 + i).build());
    }
    StartPosition start =
        byTime ? new StartPosition.Time(Instant.ofEpochMilli(1_002)) : new StartPosition.Offset(2);
    Page page = new Page(unnamed().from(start), "t").connect(engine);
    page.cut();
    purge("t", purged);

    assertThat(read(page.connect(engine))).isEqualTo(events);
  }

  @ParameterizedTest
  @CsvSource({"1, 3 4 5 6 7 8 9", "2, 3 4 5 6 7 8 9", "4, GAP? 4 5 6 7 8 9"})
  void aRemovalInTheLogIsNoGapIfAFinishedMessageFollowsIt(int purged, String events) {
    publish("t", 0, 3);
    Page page = new Page(unnamed(), "t").connect(engine);
    page.cut();
    publish("t", 3, 10);
    leaveMemory("t");
    purge("t", purged);

    assertThat(read(page.connect(engine))).isEqualTo(events);
  }

  @Test
  void aSeekKeepsAGapThatTheLogHasYetToDecide() {
    publish("t", 0, 3);
    Page page = new Page(unnamed(), "t").connect(engine);
    page.cut();
    publish("t", 3, 10);
    leaveMemory("t");
    purge("t", 4);
    page.connect(engine).subscriber.consumer().seek(StartPosition.earliest());

    assertThat(read(page)).isEqualTo("GAP? 4 5 6 7 8 9");
  }

  @Test
  void aResumeKeepsAStartTimeThatNoMessageHasReached() {
    engine.publish("t", Message.builder("old").createdMillis(1_000).build());
    Page page = new Page(unnamed().from(new StartPosition.Time(Instant.ofEpochMilli(3_000))), "t");
    page.connect(engine).reconnect();
    engine.publish("t", Message.builder("early").createdMillis(2_999).build());
    engine.publish("t", Message.builder("due").createdMillis(3_000).build());

    assertThat(read(page)).isEqualTo("due");
  }

  @Test
  void aResumeInTheLogKeepsAStartOffsetBeyondTheEnd() {
    publish("t", 0, 3);
    Page page = new Page(unnamed().from(new StartPosition.Offset(9)), "t").connect(engine);
    page.cut();
    publish("t", 3, 5);
    leaveMemory("t");

    assertThat(read(page.connect(engine))).isEqualTo("3 4");
  }

  @ParameterizedTest
  @CsvSource({"999, GAP", "1000, ''"})
  void aReplayMissesAMessageThatHadNotExpiredAtItsStart(long ageMillis, String events) {
    engine.publish("t", brief("m"));
    engine.advance(Duration.ofMillis(ageMillis));
    Page page = new Page(REPLAY, "t").connect(engine);
    engine.advance(Duration.ofSeconds(2));

    assertThat(read(page)).isEqualTo(events);
  }

  @Test
  void aReplayMissesAMessageWithoutATimeToLiveThatRetentionRemoves() {
    engine
        .broker
        .admin()
        .create(
            "t",
            TopicOptions.defaults().withRetention(Retention.ofMessages(1), WhenFull.EVICT_OLDEST));
    engine.publish("t", Message.builder("0").createdMillis(1_000).build());
    Page page = new Page(REPLAY, "t").connect(engine);
    publish("t", 1, 2);

    assertThat(read(page)).isEqualTo("GAP 1");
  }

  @ParameterizedTest
  @CsvSource({"o/a, GAP?", "+/a, GAP?", "p/a, ''", "p/#, ''"})
  void aMirrorsLossReachesTheSubscribersThatOverlapIt(String lost, String events) {
    Page connected = new Page(unnamed(), "o/#").connect(engine);
    Page away = new Page(unnamed(), "o/#").connect(engine);
    assertThat(connected.read()).isEmpty();
    away.cut();
    engine.broker.admin().reportLoss("other", lost);

    assertThat(read(connected)).isEqualTo(events);
    assertThat(read(away.connect(engine))).isEqualTo(events);
  }

  @ParameterizedTest
  @CsvSource({"false, GAP", "true, GAP?"})
  void aCertainGapReplacesPossibleOnesUnlessAFilterMayHaveRejectedIt(
      boolean filtered, String events) {
    Page page =
        new Page(filtered ? unnamed().withFilter("key == 'k'") : unnamed(), "t").connect(engine);
    engine.broker.admin().reportLoss("t");
    engine.publish("t", Engine.keyed("k", "m"));
    purge("t", 1);
    engine.broker.admin().reportLoss("t");

    assertThat(read(page)).isEqualTo(events);
  }

  @ParameterizedTest(name = "{0} were read")
  @CsvSource({"1, GAP", "2, ''"})
  void withPrioritiesAPurgeOfUnreadMessagesIsACertainGap(int read, String events) {
    Page page = new Page(unnamed().withPriority("o/a"), "o/#").connect(engine);
    publish("o/a", 0, 2);
    page.read(read);
    page.heartbeat();
    page.cut();
    purge("o/a", 2);

    assertThat(read(page.connect(engine))).isEqualTo(events);
    assertThat(page.reconnect().read()).isEmpty();
  }

  @ParameterizedTest(name = "{0} were read")
  @CsvSource({"1, GAP 2 GAP", "3, GAP", "4, ''"})
  void aHoleInTheLogIsToldInItsPlaceEvenAtTheEnd(int read, String events) {
    Page page = new Page(unnamed(), "t").connect(engine);
    List.of(Message.of("0"), qos0("1"), Message.of("2"), qos0("3"))
        .forEach(one -> engine.publish("t", one));
    page.read(read);
    page.cut();
    leaveMemory("t");

    assertThat(read(page.connect(engine)).replace("?", "")).isEqualTo(events);
  }

  @ParameterizedTest(name = "{0} before {1}")
  @CsvSource({"o/a, 2, 3 4 5", "o/b, 1, 3 4 5", "o/b, 2, GAP 4 5", "o/c, 1, GAP 3 5"})
  void amongOldMessagesOnlyAPurgeOfUnreadOnesIsAGap(String topic, int purged, String events) {
    publish("o/a", 0, 2);
    publish("o/b", 2, 4);
    publish("o/c", 4, 6);
    upgrade(0, 0, 0, 0, 0, 0);
    Page page = new Page(REPLAY, "o/#").connect(engine);
    assertThat(page.read(3)).containsExactly("0", "1", "2");
    page.cut();
    purge(topic, purged);

    assertThat(read(page.connect(engine))).isEqualTo(events);
  }

  @ParameterizedTest(name = "{0} were read")
  @CsvSource({"2, GAP 3 4 5", "4, 4 5"})
  void anOldMessageThatExpiresIsAGapOnlyIfItWasUnread(int read, String events) {
    for (int i = 0; i < 6; i++) {
      engine.publish("o/" + i % 2, i == 2 ? brief("2") : Message.of("" + i));
    }
    upgrade(0, 1, 2, 3, 4, 5);
    Page page = new Page(REPLAY, "o/#").connect(engine);
    page.read(read);
    page.cut();
    engine.advance(Duration.ofSeconds(2));

    assertThat(read(page.connect(engine))).isEqualTo(events);
  }

  @Test
  void withPrioritiesAPurgeBeforeAReplayIsNoCertainGap() {
    publish("o/a", 0, 2);
    purge("o/a", 1);
    Page page = new Page(REPLAY.withPriority("o/a"), "o/#").connect(engine);

    assertThat(read(page.reconnect())).isEqualTo("GAP?");
  }

  @Test
  void aHeartbeatDoesNotPassAHoleInTheLog() {
    Page page = new Page(unnamed(), "t").connect(engine);
    publish("t", 0, 1);
    page.read();
    page.cut();
    engine.publish("t", qos0("lost"));
    leaveMemory("t");
    page.connect(engine);
    engine.advance(Duration.ofSeconds(2));
    page.heartbeat();

    assertThat(read(page.reconnect())).isEqualTo("GAP");
  }

  @Test
  void aHoleBeforeTheBookmarkIsNoGapAlthoughALaterHoleIsOne() {
    Page page = new Page(unnamed(), "t").connect(engine);
    List.of(qos0("0"), Message.of("1"), Message.of("2"), qos0("3"))
        .forEach(one -> engine.publish("t", one));
    page.read(2);
    page.cut();
    leaveMemory("t");
    page.connect(engine).heartbeat();

    assertThat(read(page)).isEqualTo("2 GAP");
  }

  @Test
  void anOldQos0MessageInAStoredBatchIsNotSkipped() {
    engine.publish("t", Message.of("0"), qos0("1"), Message.of("2")).confirmed();
    upgrade(0);
    Page page = new Page(REPLAY, "t").connect(engine);

    assertThat(page.read(1)).containsExactly("0");
    assertThat(read(page.reconnect())).isEqualTo("1 2");
  }

  @ParameterizedTest(name = "{0} were read")
  @ValueSource(ints = {1, 2, 3, 4, 5})
  void oldMessagesWithFallingNumbersComeOnce(int read) {
    for (int i = 0; i < 6; i++) {
      publish("o/" + i % 2, i, i + 1);
    }
    upgrade(1, 2, 0, 4, 5, 0);
    Page page = new Page(REPLAY, "o/#").connect(engine);
    List<String> got = new ArrayList<>(page.read(read));
    got.addAll(page.reconnect().read());

    assertThat(got).containsExactly("0", "2", "1", "3", "5", "4");
  }
}

package io.blipmq.core.access;

import static io.blipmq.api.SubscribeOptions.unnamed;
import static io.blipmq.core.Engine.qos0;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.blipmq.api.BlipException;
import io.blipmq.api.Message;
import io.blipmq.api.StartPosition;
import io.blipmq.api.TopicOptions;
import io.blipmq.core.BacklogFixture;
import io.blipmq.core.BrokerConfig;
import io.blipmq.core.Engine;
import io.blipmq.core.MemoryLog;
import io.blipmq.core.delivery.Bookmark;
import io.blipmq.core.delivery.Bookmark.Mark;
import io.blipmq.core.port.LogRecord;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A subscriber that echoes its last bookmark gets every message once, and in order. */
final class ResumeTest extends BacklogFixture {
  private static List<String> texts(int from, int to) {
    return range(from, to).stream().map(String::valueOf).toList();
  }

  private void publishEach(String... texts) {
    for (String text : texts) {
      engine.publish("o/" + text.charAt(0), text);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"o/a", "o/#"})
  void resumesBeforeTheFirstMessage(String pattern) {
    Page page = new Page(unnamed(), pattern).connect(engine);
    page.cut();
    publishEach("a1", "a2");
    assertThat(page.connect(engine).read()).containsExactly("a1", "a2");
    assertThat(page.reconnect().read()).isEmpty();
    assertThat(page.bookmark.orElseThrow()).matches("b[A-Za-z0-9_-]{20,40}");
  }

  @Test
  void resumesInsideABatchAndFindsNewTopics() {
    publishEach("a0", "b0");
    Page page = new Page(unnamed(), "o/#").connect(engine);
    engine.publish("o/a", Message.of("1"), Message.of("2"), Message.of("3"));
    assertThat(page.read(2)).containsExactly("1", "2");
    page.cut();
    publishEach("c4", "b5", "a6");
    assertThat(page.connect(engine).read()).containsExactly("3", "c4", "b5", "a6");
  }

  @Test
  void overlappingPatternsDeliverOnce() {
    publishEach("a1");
    Page page = new Page(unnamed().from(StartPosition.earliest()), "o/a", "o/#").connect(engine);
    publishEach("b2");
    assertThat(page.read()).containsExactly("a1", "b2");
    page.cut();
    publishEach("a3", "c4");
    assertThat(page.connect(engine).read()).containsExactly("a3", "c4");
  }

  @Test
  void chosenPartitionsStayChosen() {
    engine.broker.admin().create("t", TopicOptions.defaults().withPartitions(2));
    Page page = new Page(unnamed().withPartitions(1), "t").connect(engine);
    page.cut();
    List<String> expected = new ArrayList<>();
    for (String text : texts(0, 20)) {
      if (engine.publish("t", Engine.keyed(text, text)).confirmed().partition() == 1) {
        expected.add(text);
      }
    }
    assertThat(page.connect(engine).read()).isNotEmpty().isEqualTo(expected);
  }

  @Test
  void aMemoryOnlyMessageOvertakesAnUnconfirmedOneAndComesOnce() {
    publishEach("a0", "b0");
    Page page = new Page(unnamed(), "o/#").connect(engine);
    engine.send("o/a", Message.of("slow"));
    engine.send("o/b", qos0("fast1"), qos0("fast2"));
    engine.send("o/b", Message.of("slower"));
    assertThat(page.readAtOnce()).containsExactly("fast1", "fast2");
    page.heartbeat();
    page.cut();
    engine.settle();
    assertThat(page.connect(engine).read(1)).containsExactly("slow");
    assertThat(page.reconnect().read()).containsExactly("slower");
  }

  @Test
  void aCleanStopIsAGapOnlyForThoseWhoLackAnOvertakingMessage() {
    publishEach("a0", "b0");
    Page complete = new Page(unnamed(), "o/#").connect(engine);
    Page lacking = new Page(unnamed(), "o/#").connect(engine);
    engine.send("o/a", Message.of("slow"));
    engine.send("o/b", qos0("fast1"));
    assertThat(lacking.readAtOnce()).containsExactly("fast1");
    lacking.cut();
    engine.send("o/b", qos0("fast2"));
    assertThat(complete.readAtOnce()).containsExactly("fast1", "fast2");
    complete.cut();
    engine.broker.close();
    engine = engine.restart();

    assertThat(complete.connect(engine).read()).containsExactly("slow");
    assertThat(lacking.connect(engine).read()).containsExactly("GAP", "slow");
  }

  @ParameterizedTest(name = "replays: {0}")
  @ValueSource(booleans = {false, true})
  void aCleanStopThatEmptiesATopicIsNoCertainGapForThoseWhoGotItsMessages(boolean replays) {
    engine.broker.admin().create("o/b", TopicOptions.defaults());
    engine.reader("o/b", unnamed());
    var options = replays ? unnamed().from(new StartPosition.Earliest()) : unnamed();
    Page complete = new Page(options, "o/#").connect(engine);
    Page lacking = new Page(options, "o/#").connect(engine);
    lacking.cut();
    engine.send("o/a", Message.of("slow"));
    engine.send("o/b", qos0("fast"));
    assertThat(complete.readAtOnce()).containsExactly("fast");
    complete.cut();
    engine.broker.close();
    engine = engine.restart();

    assertThat(complete.connect(engine).read()).containsExactly("GAP?", "slow");
    assertThat(lacking.connect(engine).read()).containsExactly("GAP", "slow");
  }

  @Test
  void aMemoryOnlyMessageBehindAnUnconfirmedOneIsNotSkipped() {
    publishEach("a0", "b0");
    Page page = new Page(unnamed(), "o/#").connect(engine);
    engine.send("o/a", Message.of("slow"));
    engine.send("o/a", qos0("behind"));
    engine.send("o/b", qos0("fast"));
    assertThat(page.readAtOnce()).containsExactly("fast");
    page.cut();
    engine.settle();
    assertThat(page.connect(engine).read()).startsWith("slow", "behind");
  }

  @Test
  void theFirstBookmarkIsBeforeAnUnconfirmedMessage() {
    publishEach("a0", "b0");
    engine.send("o/a", Message.of("slow"));
    engine.send("o/b", qos0("earlier"));
    Page page = new Page(unnamed(), "o/#").connect(engine);
    page.heartbeat();
    page.cut();
    engine.settle();
    assertThat(page.connect(engine).read()).containsExactly("slow");
  }

  @ParameterizedTest(name = "{0} topics")
  @ValueSource(ints = {1, 7})
  void aReplayFromTheJournalSurvivesCuts(int topics) {
    Random random = new Random(topics);
    for (int i = 0; i < 3_000; i++) {
      publish("o/" + random.nextInt(topics), i, i + 1);
    }
    Page page = new Page(unnamed().from(StartPosition.earliest()), "o/#").connect(engine);
    List<String> got = new ArrayList<>();
    for (int cuts = 0; cuts < 30; cuts++) {
      got.addAll(page.reconnect().read(1 + random.nextInt(150)));
      page.heartbeat();
    }
    got.addAll(page.read());
    assertThat(got).isEqualTo(texts(0, 3_000));
    assertThat(log().reads()).isPositive();
  }

  @Test
  void aReplayOfMoreTopicsThanMayReadAtOnce() {
    for (int i = 0; i < 4_000; i++) {
      publish("o/" + i % 9, i, i + 1);
    }
    Page page = new Page(unnamed().from(StartPosition.earliest()), "o/#").connect(engine);
    assertThat(page.read()).isEqualTo(texts(0, 4_000));
  }

  @Test
  void manyThatResumeInTheJournalLeaveRoomForPublishersAndForEachOther() {
    int limit = 16 << 20;
    engine = Engine.on(BrokerConfig.defaults(limit), new MemoryLog());
    Page away = new Page(unnamed(), "o/#").connect(engine);
    away.cut();
    for (int i = 0; i < 150; i++) {
      engine.publish("o/" + i % 3, i + " " + "x".repeat(100_000)).confirmed();
      engine.advance(Duration.ofSeconds(1));
    }
    List<Page> pages = new ArrayList<>();
    for (int i = 0; i < 100; i++) {
      pages.add(new Page(unnamed(), "o/#"));
      pages.getLast().bookmark = away.bookmark;
      pages.getLast().connect(engine);
    }
    engine.publish("other", "there is room").confirmed();
    // Only the last one reads; the others hold whatever they were given.
    List<String> got = new ArrayList<>();
    for (int step = 0; step < 2_000 && got.size() < 150; step++) {
      assertThat(engine.services().pages().usedBytes()).isLessThan(limit / 3L);
      got.addAll(pages.getLast().read());
      engine.advance(Duration.ofMillis(50));
    }
    assertThat(got).isEqualTo(texts(0, 150));
  }

  @Test
  void aReplayOfMessagesWithoutNumbersSurvivesCuts() {
    for (int i = 0; i < 30; i++) {
      publish("o/" + i % 3, i, i + 1);
    }
    engine = Engine.on(new MemoryLog(log().records().stream().map(this::unnumbered).toList()));
    publish("o/1", 30, 31);
    Page page = new Page(unnamed().from(StartPosition.earliest()), "o/#").connect(engine);
    List<String> got = new ArrayList<>();
    for (int cuts = 0; cuts < 12; cuts++) {
      got.addAll(page.reconnect().read(3));
    }
    assertThat(got).containsExactlyInAnyOrderElementsOf(texts(0, 31));
  }

  private LogRecord unnumbered(LogRecord record) {
    return record instanceof LogRecord.Publish one
        ? new LogRecord.Publish(
            one.topic(), one.partition(), one.firstOffset(), 0, 0, one.messages(), 0, 0)
        : record;
  }

  @Test
  void aReplayFromAnOffsetKeepsItsStartInEachPartition() {
    publishEach("a0", "a1", "a2", "a3", "b0");
    Page page = new Page(unnamed().from(new StartPosition.Offset(2)), "o/#").connect(engine);
    page.cut();
    publishEach("b1", "c0");
    assertThat(page.connect(engine).read(1)).containsExactly("a2");
    assertThat(page.reconnect().read()).containsExactly("a3", "b1", "c0");
  }

  @Test
  void aReplayFromATimeKeepsItsStart() {
    engine.publish("o/a", Message.builder("old").createdMillis(1_000).build());
    engine.publish("o/b", Message.builder("new").createdMillis(3_000).build());
    engine.publish("o/a", Message.builder("newer").createdMillis(4_000).build());
    var start = new StartPosition.Time(Instant.ofEpochMilli(2_000));
    Page page = new Page(unnamed().from(start), "o/#").connect(engine);
    assertThat(page.reconnect().read(1)).containsExactly("new");
    assertThat(page.reconnect().read()).containsExactly("newer");
  }

  @Test
  void aSeekMovesTheBookmark() {
    publishEach("a1", "b2", "a3");
    Page page = new Page(unnamed(), "o/#").connect(engine);
    page.subscriber.consumer().seek(StartPosition.earliest());
    assertThat(page.read(1)).containsExactly("a1");
    assertThat(page.reconnect().read()).containsExactly("b2", "a3");
  }

  @Test
  void aHeartbeatMovesTheBookmarkOverFilteredMessages() {
    Page page = new Page(unnamed().withFilter("key == 'k'"), "t").connect(engine);
    engine.publish("t", "other");
    assertThat(page.read()).isEmpty();
    page.heartbeat();
    page.cut();
    engine.broker.admin().purge("t");
    engine.publish("t", Engine.keyed("k", "wanted"));
    assertThat(page.connect(engine).read()).containsExactly("wanted");
  }

  @Test
  void afterACrashItGetsANoticeAndEverythingStored() {
    Page page = new Page(unnamed(), "o/#").connect(engine);
    publishEach("a1", "b2", "a3");
    assertThat(page.read(1)).containsExactly("a1");
    engine = engine.restart();
    publishEach("c4");
    page.connect(engine);
    assertThat(page.subscriber.bookmark()).as("before the notice").isEmpty();
    assertThat(page.reconnect().read()).containsExactly("GAP?", "b2", "a3", "c4");
    assertThat(page.reconnect().read()).isEmpty();
  }

  @Test
  void withPrioritiesItOnlyGetsANotice() {
    publishEach("a0", "b0");
    Page page = new Page(unnamed().withPriority("o/b"), "o/#").connect(engine);
    publishEach("a1", "b2");
    assertThat(page.read()).containsExactly("b2", "a1");
    page.heartbeat();
    assertThat(page.reconnect().read()).isEmpty();
    page.cut();
    publishEach("a3");
    assertThat(page.connect(engine).read()).containsExactly("GAP?");
  }

  @Test
  void aDamagedBookmarkIsRefused() {
    Page page = new Page(unnamed(), "t").connect(engine);
    String good = page.bookmark.orElseThrow();
    page.cut();
    List<String> bad = new ArrayList<>(List.of("", "b", "17", good + "A", "b" + "A".repeat(200)));
    for (int i = 1; i < good.length(); i++) {
      bad.add(good.substring(0, i));
      bad.add(good.substring(0, i) + (good.charAt(i) == 'A' ? 'B' : 'A') + good.substring(i + 1));
    }
    for (String text : bad) {
      page.bookmark = Optional.of(text);
      assertThatThrownBy(() -> page.connect(engine), text)
          .isInstanceOf(BlipException.InvalidRequest.class)
          .hasMessageContaining("bookmark is malformed");
    }
    assertThat(engine.subscriptions().size()).isZero();
  }

  @Test
  void aBookmarkFromTheFutureGivesANoticeAndHidesNoNewMessage() {
    Page page = new Page(unnamed(), "t").connect(engine);
    Bookmark real = Bookmark.parse(page.bookmark.orElseThrow());
    Mark future = Mark.through(Long.MAX_VALUE - 1);
    for (Bookmark forged :
        List.of(
            new Bookmark(real.epoch(), future, future, null, false),
            new Bookmark(real.epoch() + 1, future, future, null, false),
            new Bookmark(real.epoch(), real.finished(), future, null, false))) {
      page.bookmark = Optional.of(forged.text());
      assertThat(page.reconnect().read()).startsWith("GAP?");
      engine.advance(Duration.ofMillis(1));
      engine.publish("t", qos0("new"));
      assertThat(page.read()).containsExactly("new");
    }
  }
}

package io.blipmq.core;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import io.blipmq.api.BlipException;
import io.blipmq.api.Message;
import io.blipmq.api.StartPosition;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.TopicOptions;
import io.blipmq.core.Engine.Got;
import io.blipmq.core.topic.table.Table;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntConsumer;
import org.junit.jupiter.api.Test;

/** What counts towards the memory limit beside messages. */
class MemoryTest {
  private static final int LIMIT = 4 << 20;
  private static final String LONG = "x".repeat(1_000);

  private final Engine engine = Engine.on(BrokerConfig.defaults(LIMIT), new MemoryLog());

  private long used() {
    return engine.broker.stats().memoryBytes();
  }

  /** Does something until it is refused for want of memory; how often it was not. */
  private int untilFull(IntConsumer what) {
    for (int i = 0; i < LIMIT / 100; i++) {
      try {
        what.accept(i);
        engine.settle();
      } catch (BlipException.QueueFull e) {
        assertThat(e).hasMessageContaining("no memory for").hasMessageContaining("memory_limit");
        return i;
      }
    }
    throw new AssertionError("never refused; in use are " + used() + " bytes");
  }

  /** Creates a topic that does not go by itself. */
  private void declare(String topic) {
    engine.broker.admin().create(topic, TopicOptions.defaults());
  }

  private void group(String pattern, String name, String filter) {
    engine.reader(pattern, SubscribeOptions.group(name).withFilter(filter)).close();
  }

  @Test
  void namesOfTopicsCount() {
    int topics = untilFull(i -> declare(LONG + i));
    assertThat(topics * 2_000L).isBetween((long) LIMIT / 4, (long) LIMIT / 2);
  }

  @Test
  void filtersOfGroupsCount() {
    assertThat(untilFull(i -> group("t", "g" + i, "key == '" + LONG + "'")) * 2_000L)
        .isLessThan(LIMIT / 2);
  }

  @Test
  void filtersOfSetsCount() {
    var set = engine.setReader("client");
    assertThat(untilFull(i -> engine.broker.addFilter(set.consumer, LONG + i)) * 1_000L)
        .isLessThan(LIMIT / 2);
  }

  @Test
  void aGroupsStateIsCountedForEachTopicOfItsPattern() {
    for (int i = 0; i < 500; i++) {
      declare("t/" + i);
    }
    assertThat(untilFull(i -> group("t/+", "g" + i, ""))).isLessThan(LIMIT / 2 / 500 / 200);
  }

  @Test
  void aTopicThatManyGroupsReadCountsForEachOfThem() {
    for (int i = 0; i < 100; i++) {
      group("#", "g" + i, "");
    }
    assertThat(untilFull(i -> declare("t" + i))).isLessThan(LIMIT / 2 / 100 / 200);
  }

  @Test
  void deletionReleasesMemory() {
    long before = used();
    engine.broker.admin().create("t/a", TopicOptions.defaults().withPartitions(3));
    group("t/a", "g", "key == 'a'");
    group("t/+", "g", "");
    engine.reader("t/+", SubscribeOptions.unnamed()).close();
    var set = engine.setReader("client", "t/#", "t/a", "u");
    engine.broker.topic("t/b");
    engine.broker.removeFilter(set.consumer, "t/a");
    set.close();
    engine.broker.table("x").put("key", Message.of("value"), Table.NOBODY);
    assertThat(used()).isGreaterThan(before + 10_000);

    engine.broker.table("x").remove("key", Table.NOBODY);
    engine.broker.deleteGroup("", "client");
    engine.broker.admin().delete("t/a");
    engine.broker.admin().deleteGroup("t/+", "g");
    engine.broker.admin().delete("t/b");
    assertThat(used()).isEqualTo(before);
  }

  @Test
  void delayedMessagesCountUntilTheyAreDue() {
    engine.broker.topic("t");
    long before = used();
    Message later = Message.builder("").delay(Duration.ofMinutes(1)).build();
    for (int i = 0; i < 100; i++) {
      assertThat(engine.publish("t", later).refusal).isNull();
    }
    assertThat(used()).as("100 positions and their lane").isEqualTo(before + 100 * 120 + 240);
    engine.advance(Duration.ofMinutes(2));
    assertThat(used()).isEqualTo(before + 100L * later.memoryBytes());
  }

  @Test
  void messagesFindRoomBesideEverythingElse() {
    declare("t");
    untilFull(i -> declare(LONG + i));
    untilFull(i -> group("t", "g" + i, ""));
    assertThat(engine.publish("t", LONG.repeat(100)).refusal).isNull();
  }

  @Test
  void aFullBrokerStartsAgainAndCanBeDrained() {
    var reader = engine.reader("t", SubscribeOptions.group("g"));
    List<String> sent = new ArrayList<>();
    for (int i = 0; i < 100; i++) {
      assertThat(engine.publish("t", i + LONG).refusal).isNull();
      sent.add(i + LONG);
    }
    reader.close();
    untilFull(i -> declare(LONG + i));
    untilFull(i -> group("t", "g" + i, ""));

    Engine again = engine.restart();
    assertThat(again.broker.stats().topics()).isEqualTo(engine.broker.stats().topics());
    assertThat(again.reader("t", SubscribeOptions.group("g")).texts()).isEqualTo(sent);
  }

  /** What it has not settled may be what fills the memory. */
  @Test
  void aGroupWithoutConsumersMayAlwaysHaveOne() {
    SubscribeOptions group = SubscribeOptions.group("g");
    var left = engine.reader("t", group);
    engine.setReader("client").close();
    engine.publish("t", "unsettled");
    assertThat(left.texts()).containsExactly("unsettled");
    left.close();
    engine.broker.budget().take(2 * LIMIT);

    assertThat(engine.reader("t", group).texts()).containsExactly("unsettled");
    engine.setReader("client");
    for (SubscribeOptions more : List.of(group, SubscribeOptions.group("new"))) {
      assertThatExceptionOfType(BlipException.QueueFull.class)
          .isThrownBy(() -> engine.reader("t", more))
          .withMessageContaining("no memory for another consumer");
    }
  }

  @Test
  void memoryLimitsAConsumerThatSettlesNothing() {
    SubscribeOptions all =
        SubscribeOptions.group("g").from(new StartPosition.Earliest()).withPrefetch(1 << 20);
    engine.reader("t", all).close();
    int messages = 3 * LIMIT / 10_000;
    for (int i = 0; i < messages; i++) {
      assertThat(engine.publish("t", i + LONG.repeat(10)).refusal).isNull();
    }
    var reader = engine.reader("t", all);
    List<Got> unsettled = drain(reader);
    assertThat(unsettled).hasSizeBetween(10, messages / 4);
    assertThat(used()).isLessThan(LIMIT);
    assertThat(engine.publish("other", LONG).refusal).isNull();

    int got = 0;
    while (!unsettled.isEmpty()) {
      got += unsettled.size();
      int signals = reader.signals;
      reader.ackAll(unsettled);
      assertThat(got == messages || reader.signals > signals).isTrue();
      unsettled = drain(reader);
    }
    assertThat(got).isEqualTo(messages);
  }

  @Test
  void messagesReadFromTheLogCountWithTheirSizeInMemory() {
    SubscribeOptions group = SubscribeOptions.group("g").from(new StartPosition.Earliest());
    engine.reader("t", group).close();
    String large = LONG.repeat(200);
    for (int i = 0; i < 40; i++) {
      assertThat(engine.publish("t", large).refusal).isNull();
    }
    long before = used();
    var reader = engine.reader("t", group);
    assertThat(reader.poll(1)).isEmpty();
    assertThat(used() - before).isGreaterThan(large.length());
    assertThat(drain(reader)).isNotEmpty();
  }

  private static List<Got> drain(Engine.Reader reader) {
    List<Got> all = new ArrayList<>();
    while (true) {
      int signals = reader.signals;
      List<Got> got = reader.poll(50);
      if (got.isEmpty() && reader.signals == signals) {
        return all;
      }
      all.addAll(got);
    }
  }

  @Test
  void textsThatNeedTwoBytesForACharacterCountTwice() {
    String cyrillic = "ж".repeat(1_000);
    assertThat(Message.builder("").key(cyrillic).header("h", cyrillic).build().memoryBytes())
        .isBetween(4_000, 4_300);
    assertThat(Message.builder("").key(LONG).header("h", LONG).build().memoryBytes())
        .isBetween(2_000, 2_300);
  }

  @Test
  void aFilterThatIsTooLongIsRefusedWithTheLimit() {
    String tooLong = "key == '" + "x".repeat(SubscribeOptions.MAX_FILTER_LENGTH) + "'";
    assertThatExceptionOfType(BlipException.InvalidRequest.class)
        .isThrownBy(() -> SubscribeOptions.unnamed().withFilter(tooLong))
        .withMessageContaining(tooLong.length() + " characters")
        .withMessageContaining("at most 4096");
  }
}

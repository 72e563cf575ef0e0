package io.blipmq.core.delivery;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.BlipException;
import io.blipmq.api.ErrorCode;
import io.blipmq.api.Gap;
import io.blipmq.api.Message;
import io.blipmq.api.OverflowPolicy;
import io.blipmq.api.Retention;
import io.blipmq.api.StartPosition;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.TopicOptions;
import io.blipmq.api.WhenFull;
import io.blipmq.core.BrokerConfig;
import io.blipmq.core.Engine;
import io.blipmq.core.Engine.Answer;
import io.blipmq.core.Engine.Got;
import io.blipmq.core.Engine.Reader;
import io.blipmq.core.MemoryLog;
import io.blipmq.core.port.LogNeeds.Need;
import io.blipmq.core.port.LogRecord;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Readers of some names of a pattern topic. */
final class NameFilterTest {
  private static final String ALL = "ev/#";

  private final MemoryLog log = new MemoryLog();
  private Engine engine = Engine.on(BrokerConfig.defaults(8 << 20), log);

  @BeforeEach
  void declare() {
    engine.broker.admin().create(ALL, TopicOptions.defaults());
    engine.settle();
  }

  private void flood(int count, Message message) {
    for (int i = 0; i < count; i++) {
      engine.publish("ev/other/" + i, message).confirmed();
    }
  }

  private Need need(long first, long last) {
    return engine.needs().need(engine.topics().require(ALL).id(), 0, first, last);
  }

  @Test
  void wakesOnlyTheReadersOfAName() {
    List<Reader> readers =
        List.of(
            engine.reader("ev/a", SubscribeOptions.unnamed()),
            engine.reader("+/a", SubscribeOptions.group("g")),
            engine.setReader("session", "ev/a/#", "plain"));
    engine.publish("plain", "makes the session merge two cursors");
    readers.forEach(reader -> reader.ackAll(reader.poll()));
    readers.forEach(reader -> reader.signals = 0);
    int records = log.records().size();

    flood(100, Message.of("x"));
    engine.advance(Duration.ofSeconds(2));

    assertThat(readers).allMatch(one -> one.signals == 0 && one.consumer.subscription().lag() == 0);
    assertThat(log.records().subList(records, log.records().size()))
        .noneMatch(LogRecord.Settle.class::isInstance);
    engine.publish("ev/a", "own");
    assertThat(readers).allMatch(one -> one.signals == 1 && one.texts().equals(List.of("own")));
  }

  @Test
  void theMessagesOfOthersDoNotFillItsCapacity() {
    Reader reader = engine.reader("ev/a", SubscribeOptions.unnamed().withCapacity(3));
    for (int i = 0; i < 3; i++) {
      engine.publish("ev/a", Engine.qos0("" + i));
      flood(1_000, Engine.qos0("x"));
    }
    engine.advance(Duration.ofSeconds(2));
    assertThat(reader.consumer.subscription().lag()).isEqualTo(3);
    assertThat(reader.texts()).containsExactly("0", "1", "2");

    for (int i = 0; i < 5; i++) {
      engine.publish("ev/a", Engine.qos0("" + i));
      flood(10, Engine.qos0("x"));
    }
    assertThat(reader.texts()).containsExactly("2", "3", "4");
    assertThat(engine.broker.stats().dropped()).isEqualTo(2);
  }

  @Test
  void doesNotHoldBackThePublishersOfOtherNames() {
    engine.reader(
        "ev/a", SubscribeOptions.group("g").withCapacity(1).withOverflow(OverflowPolicy.FAIL));
    engine.publish("ev/a", "unread");

    flood(10, Message.of("x"));
  }

  private void limitToFive() {
    var retention = new Retention(5, 2_000, Duration.ZERO);
    engine
        .broker
        .admin()
        .alter(ALL, TopicOptions.defaults().withRetention(retention, WhenFull.FAIL));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void anIdleReaderDoesNotFillATopicThatFails(boolean othersReadAll) {
    limitToFive();
    Reader reader = engine.setReader("session", "ev/a");
    Reader others = engine.reader(othersReadAll ? ALL : "ev/other/#", SubscribeOptions.group("g"));

    for (int i = 0; i < 100; i++) {
      flood(1, Message.of("x"));
      others.ackAll(others.poll());
    }
    engine.publish("ev/a", "own");
    flood(4, Message.of("x"));
    others.ackAll(others.poll());

    assertThat(engine.publish("ev/b", "x").refusal).isEqualTo(ErrorCode.QUEUE_FULL);
    assertThat(reader.texts()).containsExactly("own");
  }

  @Test
  void aTopicThatFailsKeepsTheNamesThatNobodyReadsYet() {
    limitToFive();
    Reader orders = engine.reader("ev/orders", SubscribeOptions.group("g"));
    engine.reader("ev/status", SubscribeOptions.unnamed()).close();
    engine.publish("ev/invoices", "unread");
    for (int i = 0; i < 4; i++) {
      engine.publish("ev/orders", "x").confirmed();
      orders.ackAll(orders.poll());
    }
    assertThat(engine.publish("ev/orders", "x").refusal).isEqualTo(ErrorCode.QUEUE_FULL);

    engine = engine.restart();
    assertThat(engine.publish("ev/orders", "x").refusal).isEqualTo(ErrorCode.QUEUE_FULL);
    assertThat(engine.reader("ev/invoices", SubscribeOptions.group("g")).texts())
        .containsExactly("unread");
    for (int i = 0; i < 5; i++) {
      engine.publish("ev/orders", "x").confirmed();
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void anAbsentSessionHoldsOnlyItsOwnMessages(boolean fromCheckpoint) {
    engine.setReader("session", "ev/a").close();
    long first = engine.publish("ev/a", "1").confirmed().offset();
    flood(2_000, Message.of(new byte[2_000]));
    flood(2_000, Engine.qos0("x"));
    long second = engine.publish("ev/a", "2").confirmed().offset();
    flood(2_000, Message.of(new byte[2_000]));
    engine.advance(Duration.ofSeconds(2));
    restart(fromCheckpoint);
    engine.advance(Duration.ofSeconds(2));

    assertThat(engine.broker.lag("", "session")).isEqualTo(2);
    assertThat(List.of(need(first, first), need(second, second))).containsOnly(Need.REQUIRED);
    assertThat(List.of(need(first + 1, second - 1), need(second + 1, second + 2_000)))
        .doesNotContain(Need.REQUIRED);
    Reader back = engine.setReader("session");
    List<String> texts = new ArrayList<>();
    for (int i = 0; i < 5; i++) {
      texts.addAll(back.texts());
    }
    assertThat(texts).containsExactly("1", "2");
    assertThat(engine.broker.stats().dropped()).isZero();
  }

  @ParameterizedTest
  @ValueSource(strings = {"ev/b", "#"})
  void aNewFilterOfASessionGetsNothingFromItsBacklog(String filter) {
    Reader session = engine.setReader("session", "ev/a");
    engine.publish("ev/a", "a1");
    engine.publish("ev/b", "before");
    engine.broker.addFilter(session.consumer, filter);
    engine.publish("ev/b", "after");
    assertThat(session.texts()).containsExactly("a1", "after");
    engine.advance(Duration.ofSeconds(2));

    engine.publish("ev/b", "unwanted");
    engine.broker.removeFilter(session.consumer, filter);
    engine.publish("ev/a", "a2");

    assertThat(session.texts()).containsExactly("a2");
  }

  private void restart(boolean fromCheckpoint) {
    if (fromCheckpoint) {
      engine.checkpoint().begin(true);
      while (engine.checkpoint().isUnderWay()) {
        engine.advance(Duration.ofMillis(5));
      }
    }
    engine = Engine.on(engine.config, fromCheckpoint ? log.crashAfterCheckpoint() : log.crash(0));
  }

  private static List<String> readAll(Reader reader) {
    return IntStream.range(0, 5).boxed().flatMap(_ -> reader.texts().stream()).toList();
  }

  @ParameterizedTest
  @CsvSource({"ev/b, false", "ev/b, true", "#, false", "#, true"})
  void aNewFilterGetsNothingOlderAfterARestart(String filter, boolean fromCheckpoint) {
    Reader session = engine.setReader("session", "ev/a");
    List<String> expected = new ArrayList<>(Collections.nCopies(40, "a"));
    for (String text : expected) {
      engine.publish("ev/a", text);
      engine.publish("ev/b", "before");
    }
    engine.broker.addFilter(session.consumer, filter);
    engine.publish("ev/b", "after");
    expected.add("after");

    restart(fromCheckpoint);

    assertThat(readAll(engine.setReader("session"))).isEqualTo(expected);
  }

  @ParameterizedTest
  @ValueSource(strings = {"running", "replay", "checkpoint"})
  void aNameKeepsItsBacklogWhenAnotherFilterTakesOver(String state) {
    Reader session = engine.setReader("session", "ev/a/+");
    List.of("ev/a/1", "ev/a/2", "ev/b/1").forEach(name -> engine.publish(name, name));
    engine.broker.addFilter(session.consumer, "ev/+/1");
    engine.broker.removeFilter(session.consumer, "ev/a/+");
    engine.publish("ev/b/1", "new");

    if (!state.equals("running")) {
      restart(state.equals("checkpoint"));
      session = engine.setReader("session");
    }

    assertThat(readAll(session)).containsExactly("ev/a/1", "new");
  }

  @Test
  void aCoveringFilterDoesNotBringBackAMessageOfARemovedOne() {
    Reader session = engine.setReader("session", "ev/a", "ev/b");
    engine.publish("ev/b", "unacknowledged");
    assertThat(session.texts()).containsExactly("unacknowledged");
    engine.broker.removeFilter(session.consumer, "ev/b");
    engine.broker.addFilter(session.consumer, "#");
    engine.publish("ev/b", "new");

    restart(true);

    assertThat(readAll(engine.setReader("session"))).containsExactly("new");
  }

  @Test
  @Tag("expects:messages_lost")
  void everyReplayIsToldOfDamageAtItsStart() {
    engine.publish("ev/a", "lost");
    engine.publish("ev/a", "kept");
    restart(true);
    Objects.requireNonNull(engine.log).damage(0);

    for (String pattern : List.of("ev/a", ALL, ALL)) {
      var start = new StartPosition.Earliest();
      Reader reader = engine.reader(pattern, SubscribeOptions.unnamed().from(start));
      var options = SubscribeOptions.unnamed();
      SubscriberState state = SubscriberState.of(reader.consumer, options, true);
      state.begin(start, engine.services().arrivals().next());
      List<Gap> gaps = new ArrayList<>();
      for (int i = 0; i < 3; i++) {
        state.poll((_, _, _, _, _) -> true, gaps::add, 10, false);
        engine.settle();
      }
      assertThat(gaps).as(pattern).isNotEmpty();
    }
  }

  @Test
  void aSeekOfASessionGoesBackBeforeItsFilters() {
    Reader session = engine.setReader("session", "ev/a");
    engine.publish("ev/b", "before");
    engine.broker.addFilter(session.consumer, "ev/b");

    session.consumer.seek(new StartPosition.Earliest());

    assertThat(readAll(session)).containsExactly("before");
  }

  @Test
  void theLimitOfASessionKeepsItsNewestMessages() {
    engine.setReader("session", "ev/a").close();
    for (int i = 0; i < 5; i++) {
      engine.publish("ev/a", "" + i);
      flood(10, Message.of("x"));
    }

    assertThat(engine.broker.protocolState().trimQueue("", "session", 3)).isEqualTo(2);

    assertThat(engine.setReader("session").texts()).containsExactly("2", "3", "4");
  }

  @Test
  void aSeekFindsItsMessagesAgain() {
    Reader group = engine.reader("ev/a", SubscribeOptions.group("g"));
    engine.publish("ev/a", "1");
    flood(5, Message.of("x"));
    engine.publish("ev/a", "2");
    group.ackAll(group.poll());

    group.consumer.seek(new StartPosition.Earliest());

    assertThat(group.texts()).containsExactly("1", "2");
  }

  /** The readers poll only when they are signalled, so a lost wake-up loses a message. */
  @ParameterizedTest
  @ValueSource(ints = {1, 2, 3, 4, 5, 6, 7, 8})
  void everyReaderGetsItsNamesInOrderWhateverTheLogDoes(int seed) {
    var random = new Random(seed);
    List<Reader> readers =
        List.of(
            engine.reader("ev/0", SubscribeOptions.group("g")),
            engine.setReader("session", "ev/0", "+/0", "plain"),
            engine.setReader("", "ev/0", "plain"));
    List<List<String>> got = List.of(new ArrayList<>(), new ArrayList<>(), new ArrayList<>());
    List<Answer> answers = new ArrayList<>();
    engine.publish("plain", "");
    readers.forEach(reader -> reader.ackAll(reader.poll()));
    log.automatic(false);
    for (int step = 0; step < 6_000; step++) {
      int name = random.nextInt(seed % 2 == 0 ? 3 : 40);
      switch (step < 5_000 ? random.nextInt(12) : 6 + random.nextInt(6)) {
        case 0, 1, 2, 3, 4, 5 -> {
          var message =
              Message.builder(new byte[random.nextInt(4_000)])
                  .header("n", "" + answers.size())
                  .build();
          Answer answer =
              engine.send(
                  "ev/" + name, name > 0 && random.nextBoolean() ? Engine.qos0("x") : message);
          if (name == 0) {
            answers.add(answer);
          }
        }
        case 6, 7, 8 -> {
          log.failWith(
              random.nextInt(20) == 0 && step < 5_000
                  ? new BlipException.StorageFull("full")
                  : null);
          for (int i = 0; i < 3; i++) {
            var _ = log.answer();
          }
        }
        case 9 -> engine.advance(Duration.ofMillis(50));
        default -> {
          int index = random.nextInt(readers.size());
          Reader reader = readers.get(index);
          if (reader.signals > 0 && (step / 1_500 != index || seed < 5)) {
            reader.signals = 0;
            for (Got one : reader.poll()) {
              got.get(index).add(one.message().headers().get("n").orElseThrow());
              reader.ack(one);
            }
          }
        }
      }
    }

    List<String> confirmed =
        IntStream.range(0, answers.size())
            .filter(i -> answers.get(i).confirmation != null)
            .mapToObj(i -> "" + i)
            .toList();
    assertThat(got).allSatisfy(own -> assertThat(own).isNotEmpty().isEqualTo(confirmed));
  }
}

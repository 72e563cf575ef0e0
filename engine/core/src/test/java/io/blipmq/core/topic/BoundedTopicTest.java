package io.blipmq.core.topic;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.ErrorCode;
import io.blipmq.api.Message;
import io.blipmq.api.OverflowPolicy;
import io.blipmq.api.QoS;
import io.blipmq.api.Retention;
import io.blipmq.api.StartPosition;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.TopicOptions;
import io.blipmq.api.WhenFull;
import io.blipmq.core.BrokerConfig;
import io.blipmq.core.Engine;
import io.blipmq.core.Engine.Answer;
import io.blipmq.core.Engine.Reader;
import io.blipmq.core.MemoryLog;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

class BoundedTopicTest {
  private static final SubscribeOptions EARLIEST =
      SubscribeOptions.unnamed().from(new StartPosition.Earliest());

  private final Engine engine = Engine.inMemory();

  private static TopicOptions most(int messages, WhenFull whenFull) {
    return TopicOptions.defaults().withRetention(Retention.ofMessages(messages), whenFull);
  }

  private void create(String name, TopicOptions options) {
    engine.broker.admin().create(name, options);
  }

  private Answer publish(int number) {
    return engine.publish("t", "m" + number);
  }

  private static List<String> texts(int from, int to) {
    return IntStream.range(from, to).mapToObj(i -> "m" + i).toList();
  }

  @Test
  void evictionMakesRoomWhateverIsUnread() {
    create("t", most(3, WhenFull.EVICT_OLDEST));
    Reader reader = engine.reader("t", SubscribeOptions.group("g"));
    for (int i = 0; i < 10; i++) {
      assertThat(publish(i).refusal).isNull();
    }
    assertThat(reader.texts()).isEqualTo(texts(7, 10));
  }

  @Test
  void refusesPublishersUntilSomeoneHasRead() {
    create("t", most(3, WhenFull.FAIL));
    for (int i = 0; i < 3; i++) {
      publish(i).confirmed();
    }
    assertThat(publish(3).refusal).isEqualTo(ErrorCode.QUEUE_FULL);
    Reader reader = engine.reader("t", EARLIEST);
    assertThat(publish(3).text).contains("topic t is full of unread messages");
    assertThat(reader.poll(2)).hasSize(2);
    publish(3).confirmed();
    publish(4).confirmed();
    assertThat(publish(5).refusal).isEqualTo(ErrorCode.QUEUE_FULL);
    assertThat(reader.texts()).isEqualTo(texts(2, 5));
  }

  @Test
  void countsTheUnreadMessagesThatALateSubscriberLetsGo() {
    create("t", most(3, WhenFull.FAIL));
    IntStream.range(0, 3).forEach(i -> publish(i).confirmed());
    Reader late = engine.reader("t", SubscribeOptions.unnamed());
    for (int from = 3; from < 9; from += 3) {
      IntStream.range(from, from + 3).forEach(i -> publish(i).confirmed());
      assertThat(late.texts()).isEqualTo(texts(from, from + 3));
      engine.advance(Duration.ofSeconds(2));
      assertThat(engine.broker.stats().drops().unread()).isEqualTo(3);
    }
  }

  @Test
  void takesSeveralAtOnceOrNone() {
    create("t", most(3, WhenFull.FAIL));
    BrokerTopic topic = engine.broker.topic("t");
    Partition partition = topic.partitions().getFirst();
    long before = engine.broker.stats().memoryBytes();
    List<Message> four = texts(0, 4).stream().map(Message::of).toList();
    assertThat(topic.publishAtOnce(partition, four)).isFalse();
    assertThat(engine.broker.stats().memoryBytes()).isEqualTo(before);
    assertThat(topic.publishAtOnce(partition, four.subList(0, 3))).isTrue();
    assertThat(engine.reader("t", EARLIEST).texts()).isEqualTo(texts(0, 3));
  }

  @Test
  void severalAtOnceRespectTheCapacityOfAReaderThatHasReadEverything() {
    engine.reader(
        "t", SubscribeOptions.group("g").withOverflow(OverflowPolicy.FAIL).withCapacity(3));
    BrokerTopic topic = engine.broker.topic("t");
    Partition partition = topic.partitions().getFirst();
    List<Message> four = texts(0, 4).stream().map(Message::of).toList();
    assertThat(topic.publishAtOnce(partition, four)).isFalse();
    assertThat(topic.publishAtOnce(partition, four.subList(0, 3))).isTrue();
  }

  @Test
  void countsForTheSlowestOfSeveral() {
    create("t", most(2, WhenFull.FAIL));
    Reader slow = engine.reader("t", SubscribeOptions.group("slow"));
    Reader quick = engine.reader("t", SubscribeOptions.group("quick"));
    publish(0).confirmed();
    publish(1).confirmed();
    assertThat(quick.texts()).hasSize(2);
    assertThat(publish(2).refusal).isEqualTo(ErrorCode.QUEUE_FULL);
    engine.broker.admin().deleteGroup("t", "slow");
    publish(2).confirmed();
    assertThat(quick.texts()).containsExactly("m2");
    assertThat(slow.consumer.ended()).isPresent();
  }

  @Test
  void messagesThatTheLastSubscriptionHasReadDoNotCount() {
    create("t", most(2, WhenFull.FAIL));
    Reader reader = engine.reader("t", EARLIEST);
    publish(0).confirmed();
    publish(1).confirmed();
    assertThat(reader.poll(1)).hasSize(1);
    reader.close();
    publish(2).confirmed();
    assertThat(publish(3).refusal).isEqualTo(ErrorCode.QUEUE_FULL);
    assertThat(engine.reader("t", EARLIEST).texts()).isEqualTo(texts(1, 3));
  }

  @Test
  void makesPublishersWaitInOrder() {
    create("t", most(2, WhenFull.BLOCK));
    Reader reader = engine.reader("t", SubscribeOptions.group("g"));
    publish(0).confirmed();
    publish(1).confirmed();
    Answer third = publish(2);
    Answer fourth = publish(3);
    assertThat(third.isOpen()).isTrue();
    assertThat(reader.poll(1)).hasSize(1);
    assertThat(third.confirmed().offset()).isEqualTo(2);
    assertThat(fourth.isOpen()).isTrue();
    engine.advance(Duration.ofSeconds(31));
    assertThat(fourth.refusal).isEqualTo(ErrorCode.QUEUE_FULL);
    assertThat(reader.texts()).isEqualTo(texts(1, 3));
  }

  @Test
  void ageMakesRoomForThoseThatWait() {
    var retention = new Retention(2, 0, Duration.ofSeconds(10));
    create("t", TopicOptions.defaults().withRetention(retention, WhenFull.BLOCK));
    engine.reader("t", SubscribeOptions.group("g"));
    Message.Builder now = Message.builder("m").createdMillis(engine.time.wall().toEpochMilli());
    engine.publish("t", now.build()).confirmed();
    engine.publish("t", now.build()).confirmed();
    Answer waiting = publish(2);
    assertThat(waiting.isOpen()).isTrue();
    engine.advance(Duration.ofSeconds(12));
    assertThat(waiting.confirmed().offset()).isEqualTo(2);
  }

  @Test
  void bytesAreABoundToo() {
    int each = Message.of("m0").memoryBytes();
    var retention = new Retention(0, 3L * each, Duration.ZERO);
    create("t", TopicOptions.defaults().withRetention(retention, WhenFull.FAIL));
    for (int i = 0; i < 3; i++) {
      publish(i).confirmed();
    }
    assertThat(publish(3).refusal).isEqualTo(ErrorCode.QUEUE_FULL);
    Reader reader = engine.reader("t", EARLIEST);
    assertThat(reader.poll(1)).hasSize(1);
    publish(3).confirmed();
    assertThat(publish(4).refusal).isEqualTo(ErrorCode.QUEUE_FULL);
    assertThat(engine.publish("t", "x".repeat(3 * each)).refusal).isEqualTo(ErrorCode.TOO_LARGE);
  }

  @Test
  void aBatchThatNeverFitsIsTooLarge() {
    create("t", most(2, WhenFull.BLOCK));
    Answer answer = engine.publish("t", Message.of("a"), Message.of("b"), Message.of("c"));
    assertThat(answer.refusal).isEqualTo(ErrorCode.TOO_LARGE);
    engine.publish("t", Message.of("a"), Message.of("b")).confirmed();
  }

  @Test
  void aDelayedMessageWaitsForRoomAndLosesNothing() {
    create("t", most(1, WhenFull.FAIL));
    Reader reader = engine.reader("t", SubscribeOptions.group("g"));
    engine.publish("t", Message.builder("later").delay(Duration.ofSeconds(1)).build()).confirmed();
    publish(0).confirmed();
    engine.advance(Duration.ofSeconds(3));
    assertThat(reader.texts()).containsExactly("m0");
    engine.advance(Duration.ofSeconds(2));
    assertThat(reader.texts()).containsExactly("later");
  }

  @Test
  void alteringLetsThemGo() {
    create("t", most(1, WhenFull.BLOCK));
    publish(0).confirmed();
    Answer waiting = publish(1);
    assertThat(waiting.isOpen()).isTrue();
    engine.broker.admin().alter("t", most(2, WhenFull.FAIL));
    waiting.confirmed();
    assertThat(publish(2).refusal).isEqualTo(ErrorCode.QUEUE_FULL);
    engine.broker.admin().alter("t", most(2, WhenFull.EVICT_OLDEST));
    publish(2).confirmed();
  }

  @Test
  void deletionTellsThoseThatWait() {
    create("t", most(1, WhenFull.BLOCK));
    publish(0).confirmed();
    Answer waiting = publish(1);
    engine.broker.admin().delete("t");
    assertThat(waiting.refusal).isEqualTo(ErrorCode.TOPIC_NOT_FOUND);
  }

  private static SubscribeOptions fromLatest(String group) {
    return SubscribeOptions.group(group).from(new StartPosition.Latest());
  }

  @Test
  void subscriptionsTakeTheTopicsCapacityAndPolicy() {
    create("t", TopicOptions.defaults().withCapacity(2).withOverflow(OverflowPolicy.FAIL));
    engine.reader("t", SubscribeOptions.group("g"));
    publish(0).confirmed();
    publish(1).confirmed();
    assertThat(publish(2).refusal).isEqualTo(ErrorCode.QUEUE_FULL);
    engine.broker.admin().deleteGroup("t", "g");
    Reader own = engine.reader("t", fromLatest("g").withCapacity(3));
    for (int i = 2; i < 5; i++) {
      publish(i).confirmed();
    }
    assertThat(publish(5).refusal).isEqualTo(ErrorCode.QUEUE_FULL);
    assertThat(own.texts()).isEqualTo(texts(2, 5));
  }

  @Test
  void optionsAndWhatIsUnreadSurviveARestart() {
    TopicOptions options =
        most(3, WhenFull.FAIL)
            .withCapacity(7)
            .withOverflow(OverflowPolicy.DROP_NEW)
            .withDefaultTtl(Duration.ofHours(1));
    Engine before = Engine.journaled();
    before.broker.admin().create("t", most(2, WhenFull.BLOCK));
    before.broker.admin().alter("t", options);
    before.reader("t", SubscribeOptions.group("g"));
    for (int i = 0; i < 3; i++) {
      before.publish("t", "m" + i).confirmed();
    }
    Engine after = before.restart();
    assertThat(after.topics().require("t").options()).isEqualTo(options);
    assertThat(after.publish("t", "m3").refusal).isEqualTo(ErrorCode.QUEUE_FULL);
    Reader reader = after.reader("t", SubscribeOptions.group("g"));
    assertThat(reader.poll(1)).extracting(Engine.Got::text).containsExactly("m0");
    after.publish("t", "m3").confirmed();
    assertThat(reader.texts()).isEqualTo(texts(1, 4));
  }

  /** Nothing that was accepted is lost to anyone, whoever reads and comes late. */
  @Test
  void losesNothingOfWhatItAccepts() {
    long seeds = Boolean.getBoolean("blipmq.campaign") ? 5_000 : 60;
    for (long seed = 0; seed < seeds; seed++) {
      var random = new SplittableRandom(seed);
      Engine fresh = random.nextBoolean() ? Engine.inMemory() : Engine.journaled();
      int most = 1 + random.nextInt(random.nextInt(10) == 0 ? 400 : 8);
      fresh.broker.admin().create("t", most(most, WhenFull.FAIL));
      List<Reader> readers = new ArrayList<>();
      List<Long> next = new ArrayList<>();
      readers.add(fresh.reader("t", SubscribeOptions.group("g0").withPrefetch(100_000)));
      next.add(0L);
      long published = 0;
      long fewest = Long.MAX_VALUE;
      for (int step = 0; step < 1_000; step++) {
        int one = random.nextInt(readers.size());
        switch (random.nextInt(8)) {
          case 0 -> {
            if (readers.size() < 4) {
              readers.add(
                  fresh.reader("t", fromLatest("g" + readers.size()).withPrefetch(100_000)));
              next.add(published);
            }
          }
          case 1, 2, 3 -> {
            for (Engine.Got got : readers.get(one).poll(1 + random.nextInt(5))) {
              assertThat(got.offset()).as("seed " + seed).isEqualTo(next.get(one));
              next.set(one, got.offset() + 1);
              readers.get(one).ack(got);
            }
          }
          default -> {
            boolean accepted = fresh.publish("t", "m" + published).refusal == null;
            fewest = next.stream().mapToLong(Long::longValue).min().orElseThrow();
            assertThat(accepted).as("seed " + seed).isEqualTo(published - fewest < most);
            published += accepted ? 1 : 0;
          }
        }
      }
      assertThat(fewest).as("seed " + seed).isPositive();
    }
  }

  @ParameterizedTest
  @EnumSource(names = {"BLOCK", "FAIL"})
  void unreadMessagesThatMustStayInMemoryLeaveRoomForOtherTopics(WhenFull policy) {
    Engine small = Engine.on(BrokerConfig.defaults(8 << 20), new MemoryLog());
    small.broker.admin().create("t", most(10_000, policy));
    small.reader("t", SubscribeOptions.group("g")).close();
    small.reader("other", SubscribeOptions.group("g")).close();
    Answer last;
    do {
      last = small.publish("t", Engine.qos0("x".repeat(20_000)));
      small.advance(Duration.ofMillis(5));
    } while (last.confirmation != null);

    for (int i = 0; i < 50; i++) {
      small.publish("other", Message.of(new byte[200_000])).confirmed();
    }
    assertThat(last.isOpen()).isEqualTo(policy == WhenFull.BLOCK);
    Reader reader = small.reader("t", SubscribeOptions.group("g"));
    for (int i = 0; i < 400; i++) {
      reader.poll();
      small.advance(Duration.ofMillis(5));
    }
    (policy == WhenFull.BLOCK ? last : small.publish("t", Engine.qos0("x"))).confirmed();
  }

  @ParameterizedTest
  @ValueSource(strings = {"read", "expired", "expired among the others"})
  void aQos0MessageThatNobodyAwaitsKeepsNoBacklogInMemory(String state) {
    Engine small = Engine.on(BrokerConfig.defaults(8 << 20), new MemoryLog());
    small.broker.admin().create("t", most(10_000, WhenFull.FAIL));
    Reader reader = small.reader("t", SubscribeOptions.group("g"));
    Message brief = Message.builder("ping").qos(QoS.AT_MOST_ONCE).ttlMillis(10).build();
    if (state.equals("read")) {
      small.publish("t", Engine.qos0("ping")).confirmed();
      assertThat(reader.poll()).hasSize(1);
    } else {
      small.publish("t", brief).confirmed();
    }
    reader.close();
    for (int i = 0; i < 400; i++) {
      small.publish("t", Message.of(new byte[50_000])).confirmed();
      if (state.endsWith("others") && i % 50 == 0) {
        small.publish("t", brief).confirmed();
      }
      small.advance(Duration.ofMillis(5));
    }

    reader = small.reader("t", SubscribeOptions.group("g"));
    int received = 0;
    for (int i = 0; i < 1_000; i++) {
      List<Engine.Got> some = reader.poll(100);
      received += some.size();
      reader.ackAll(some);
      small.advance(Duration.ofMillis(5));
    }
    assertThat(received).isEqualTo(400);
  }

  /** With journaled messages first, the group is reading the journal when the others arrive. */
  @ParameterizedTest
  @ValueSource(ints = {0, 1_000})
  void shortMemoryRefusesMessagesInsteadOfDroppingUnreadOnes(int journaledFirst) {
    Engine small = Engine.on(BrokerConfig.defaults(8 << 20), new MemoryLog());
    small.broker.admin().create("t", most(10_000, WhenFull.FAIL));
    small.reader("t", SubscribeOptions.group("g")).close();
    String text = "x".repeat(4_000);
    int accepted = 0;
    for (int i = 0; i < journaledFirst + 3_000; i++) {
      Answer answer = small.publish("t", i < journaledFirst ? Message.of(text) : Engine.qos0(text));
      accepted += answer.refusal == null ? 1 : 0;
      small.advance(Duration.ofMillis(5));
    }
    small.publish("other", "fits").confirmed();

    Reader reader = small.reader("t", SubscribeOptions.group("g"));
    reader.consumer.addCredit(accepted, 0);
    int received = 0;
    for (int i = 0; i < 2_000; i++) {
      List<Engine.Got> some = reader.poll(100);
      received += some.size();
      reader.ackAll(some);
      small.advance(Duration.ofMillis(5));
    }
    assertThat(received).isEqualTo(accepted).isGreaterThan(journaledFirst + 1_500);
    small.publish("t", Engine.qos0(text)).confirmed();
  }
}

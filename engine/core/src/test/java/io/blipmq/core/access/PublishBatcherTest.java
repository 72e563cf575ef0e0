package io.blipmq.core.access;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.BlipException;
import io.blipmq.api.Durability;
import io.blipmq.api.Message;
import io.blipmq.api.OverflowPolicy;
import io.blipmq.api.Retention;
import io.blipmq.api.Routing;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.TopicOptions;
import io.blipmq.api.WhenFull;
import io.blipmq.api.internal.BrokerTables;
import io.blipmq.core.BrokerConfig;
import io.blipmq.core.Engine;
import io.blipmq.core.MemoryLog;
import io.blipmq.core.port.LogRecord;
import io.blipmq.core.topic.BrokerTopic;
import io.blipmq.core.topic.PublishListener;
import io.blipmq.testkit.Configs;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** A batched publish has the outcome that it would have had alone. */
class PublishBatcherTest implements PublishBatcher.Owner {
  private final MemoryLog log = new MemoryLog();

  private final List<Engine.Answer> answers = new ArrayList<>();
  private Engine engine = Engine.on(BrokerConfig.defaults(1 << 20), log);
  private final PublishBatcher batcher = new PublishBatcher(this);
  private Runnable published = () -> {};

  @Override
  public PublishListener listenerFor(String topic, Message message) {
    return answer();
  }

  @Override
  public void published() {
    published.run();
  }

  @Test
  void storesABatchInOneRecordAndGivesEachPublishItsOffset() {
    add("a", "b");
    batcher.addAll(topic(), texts("c", "d"), answer(), false);
    add("e");

    assertThat(outcomes()).containsExactly("0", "1", "2", "4");
    assertThat(answers.get(2).confirmed().count()).isEqualTo(2);
    assertThat(recordSizes()).containsExactly(5);
  }

  @Test
  void keepsTheOrderAcrossTopicsAndQos() {
    Engine.Reader reader = engine.setReader("", "#");
    add("a", "b");
    batcher.add(topic(), Engine.qos0("c"), null);
    batcher.add(topic(), Engine.qos0("d"), answer());
    add("e");
    batcher.add(engine.broker.topic("other"), Message.of("f"), answer());
    add("g");

    assertThat(outcomes()).containsExactly("0", "1", "3", "4", "0", "5");
    assertThat(recordSizes()).containsExactly(2, 1, 1, 1);
    assertThat(reader.texts()).containsExactly("a", "b", "c", "d", "e", "f", "g");
  }

  @Test
  void boundsARecord() {
    for (int i = 0; i < 300; i++) {
      add("x");
    }
    batcher.flush();
    for (int i = 0; i < 7; i++) {
      add(Message.of(new byte[20_000]));
    }

    assertThat(outcomes()).hasSize(307).endsWith("306");
    assertThat(recordSizes()).containsExactly(256, 44, 3, 3, 1);
  }

  @Test
  void acceptsThePublishesThatFitInMemory() {
    var budget = engine.broker.budget();
    topic();
    Message large = Message.of(new byte[10_000]);
    long room = budget.limitBytes() + budget.reserveBytes() - budget.usedBytes();
    budget.take(room - large.memoryBytes() - 1_000);
    add(large);
    add(Message.of(new byte[10_000]));
    add("small");

    assertThat(outcomes()).containsExactly("0", "QUEUE_FULL", "1");
  }

  @Test
  void acceptsThePublishesThatFitInAFullTopic() {
    engine
        .broker
        .admin()
        .create("t", TopicOptions.defaults().withRetention(Retention.ofMessages(2), WhenFull.FAIL));
    add("a", "b", "c");

    assertThat(outcomes()).containsExactly("0", "1", "QUEUE_FULL");
  }

  @Test
  void letsOnlyThePublishesBeyondACapacityWait() {
    Engine.Reader reader =
        engine.reader(
            "t", SubscribeOptions.unnamed().withCapacity(2).withOverflow(OverflowPolicy.BLOCK));
    add("a", "b", "c");

    assertThat(outcomes()).containsExactly("0", "1", "waits");
    assertThat(reader.texts()).containsExactly("a", "b");
    assertThat(outcomes()).containsExactly("0", "1", "2");
  }

  @Test
  void reportsOnlyTheUnconfirmedMessagesThatAreRefused() {
    Engine.Reader reader =
        engine.reader(
            "t", SubscribeOptions.unnamed().withCapacity(2).withOverflow(OverflowPolicy.FAIL));
    Stream.of("a", "b", "c").forEach(text -> batcher.add(topic(), Engine.qos0(text), null));

    assertThat(outcomes()).containsExactly("QUEUE_FULL");
    assertThat(reader.texts()).containsExactly("a", "b");
  }

  @Test
  void refusesOnlyTheMessageThatIsTooLarge() {
    engine = Engine.inMemory(Configs.with(Engine.defaults(), "maxMessageBytes", 100));
    add("a", "x".repeat(101), "b");

    assertThat(outcomes()).containsExactly("0", "TOO_LARGE", "1");
  }

  @Test
  void deduplicatesAndDelaysEachMessageByItself() {
    add("a");
    add(Message.builder("b").header(Message.DEDUP_ID, "id").build());
    add(Message.builder("b again").header(Message.DEDUP_ID, "id").build());
    add(Message.builder("later").delay(Duration.ofMinutes(1)).build());
    add("c");
    Engine.Reader reader = engine.reader("t", SubscribeOptions.unnamed());

    assertThat(outcomes()).containsExactly("0", "1", "-1", "-1", "2");
    assertThat(reader.texts()).containsExactly("a", "b", "c");
  }

  @Test
  void refusesEachPublishToADeletedTopic() {
    add("a", "b");
    engine.broker.admin().delete("t");

    assertThat(outcomes()).containsExactly("TOPIC_NOT_FOUND", "TOPIC_NOT_FOUND");
  }

  @Test
  void aDeletionDoesNotRefuseWhatWaitedForOtherTopics() {
    add("a", "b");
    batcher.add(engine.broker.topic("other"), Message.of("c"), answer());
    engine.broker.admin().delete("t");
    add("d");

    assertThat(outcomes()).containsExactly("0", "1", "0", "2");
  }

  @Test
  void publishesAUnitBeforeALaterCommandCanDeleteItsTopic() {
    batcher.addAll(topic(), texts("a"), answer(), false);
    batcher.addAll(engine.broker.topic("other"), texts("b"), answer(), false);
    // A push to a key that is due to expire deletes its topic first.
    engine.broker.admin().delete("t");
    batcher.addAll(topic(), texts("c"), answer(), false);

    assertThat(outcomes()).containsExactly("0", "0", "0");
  }

  @Test
  void triesEachPublishThatTheLogRefusesInABatch() {
    topic();
    Engine.Answer earlier = engine.send("t", Message.of("earlier"));
    add("a", "b", "c");
    log.refuseAtOnce(new BlipException.StorageFull("full"));
    published = () -> log.refuseAtOnce(null);

    // The refused batch takes no offsets; the publish that is refused alone takes one.
    assertThat(outcomes()).containsExactly("STORAGE_FULL", "2", "3");
    assertThat(earlier.confirmed().offset()).isZero();
  }

  @Test
  void refusesEveryPublishOfARecordThatFailsOnDisk() {
    topic();
    engine.settle();
    long used = engine.broker.budget().usedBytes();
    add("a", "b");
    log.failWith(new BlipException.StorageFailed("broken"));

    assertThat(outcomes()).containsExactly("STORAGE_FAILED", "STORAGE_FAILED");
    assertThat(engine.broker.budget().usedBytes()).isEqualTo(used);
  }

  @Test
  void refusesATransactionAsAWhole() {
    engine
        .broker
        .admin()
        .create("t", TopicOptions.defaults().withRetention(Retention.ofMessages(2), WhenFull.FAIL));
    add("a");
    batcher.addAll(topic(), texts("b"), answer(), true);
    batcher.addAll(topic(), texts("c"), answer(), true);
    add("d");

    assertThat(outcomes()).containsExactly("0", "QUEUE_FULL", "QUEUE_FULL", "1");
  }

  @Test
  void publishesNothingAfterTheOwnerHasStopped() {
    engine = Engine.inMemory(Configs.with(Engine.defaults(), "maxMessageBytes", 100));
    add("x".repeat(101), "a");
    published = batcher::stop;
    batcher.flush();
    add("b", "c");

    assertThat(outcomes()).containsExactly("TOO_LARGE", "waits", "waits", "waits");
    assertThat(topic().publishedSinceStart()).isZero();
  }

  @Test
  void storesTheRetainedValuesOfSeveralNamesInOneRecord() {
    engine.broker.admin().create("p/#", TopicOptions.defaults());
    retain("p/1=a", "p/2=b", "p/1=c", "p/3=d", "p/3=");

    assertThat(outcomes()).containsExactly("0", "1", "2", "3", "4");
    assertThat(recordSizes()).containsExactly(5);
    assertThat(values()).containsExactly("p/1=c", "p/2=b");
    assertThat(engine.broker.retained().value("p/1").offset()).isEqualTo(2);
  }

  @Test
  void keepsOnlyTheRetainedValuesThatFit() {
    var options = TopicOptions.defaults().withRetention(Retention.ofMessages(4), WhenFull.FAIL);
    engine.broker.admin().create("p/#", options);
    retain("p/1=a", "p/2=b", "p/3=c", "p/1=d");

    assertThat(outcomes()).containsExactly("0", "1", "QUEUE_FULL", "QUEUE_FULL");
    assertThat(values()).containsExactly("p/1=a", "p/2=b");
  }

  @Test
  void restoresTheValuesOfABatchThatExceedsTheQuota() {
    var options = TopicOptions.defaults().withRetention(Retention.ofMessages(4), WhenFull.FAIL);
    engine.broker.admin().create("p/#", options);
    retain("p/1=a", "p/2=b", "p/3=c");
    published = batcher::stop;

    assertThat(outcomes()).containsExactly("0", "waits", "waits");
    assertThat(values()).containsExactly("p/1=a");
  }

  @Test
  void retainsNothingAfterTheOwnerHasStopped() {
    engine
        .broker
        .admin()
        .create("t", TopicOptions.defaults().withRetention(Retention.ofMessages(1), WhenFull.FAIL));
    retain("t=a", "t=b", "t=c");
    published = batcher::stop;

    assertThat(outcomes()).containsExactly("0", "waits", "waits");
    assertThat(values()).containsExactly("t=a");
    assertThat(engine.broker.retained().value("t").changing()).isFalse();
  }

  @Test
  void restoresTheValuesOfARecordThatFailsOnDisk() {
    engine.broker.admin().create("p/#", TopicOptions.defaults());
    retain("p/1=a");
    assertThat(outcomes()).containsExactly("0");
    retain("p/1=b", "p/2=c", "p/1=d");
    log.failWith(new BlipException.StorageFailed("broken"));

    assertThat(outcomes()).endsWith("STORAGE_FAILED", "STORAGE_FAILED", "STORAGE_FAILED");
    assertThat(values()).containsExactly("p/1=a");
  }

  /** Adds retained messages, each given as {@code name=text}. */
  private void retain(String... changes) {
    for (String change : changes) {
      String[] parts = change.split("=", -1);
      BrokerTopic topic = engine.broker.topic(parts[0]);
      Message value = Message.builder(parts[1]).header(BrokerTables.WAS_RETAINED, "1").build();
      batcher.addRetained(topic, topic.label(parts[0], value), answer());
    }
  }

  private List<String> values() {
    return engine
        .broker
        .retained()
        .matching("#", "")
        .map(one -> one.getKey() + "=" + one.getValue().text())
        .toList();
  }

  @Test
  void routesEachMessage() {
    engine.broker.admin().create("t", TopicOptions.defaults().withPartitions(2));
    add("a", "b", "c");
    batcher.options(Durability.MEMORY, 0, Routing.toPartition(1));
    add("d", "e");

    assertThat(outcomes()).containsExactly("0", "0", "1", "1", "2");
    assertThat(answers)
        .extracting(one -> one.confirmed().partition())
        .containsExactly(0, 1, 0, 1, 1);
  }

  @Test
  void keepsTheOrderOfRunsInManyTopics() {
    Engine.Reader reader = engine.setReader("", "#");
    List<String> sent = new ArrayList<>();
    for (int i = 0; i < 200; i++) {
      sent.add("m" + i);
      batcher.add(engine.broker.topic("t" + i / 2 % 70), Engine.qos0("m" + i), null);
    }

    assertThat(outcomes()).isEmpty();
    assertThat(reader.texts()).isEqualTo(sent);
  }

  @Test
  void givesEachRunItsOwnRecordOffsetsAndRefusals() {
    engine
        .broker
        .admin()
        .create("t", TopicOptions.defaults().withRetention(Retention.ofMessages(3), WhenFull.FAIL));
    BrokerTopic other = engine.broker.topic("other");
    add("a", "b");
    batcher.addAll(other, texts("c", "d"), answer(), false);
    batcher.add(other, Message.of("e"), answer());
    add("f", "g");
    batcher.add(other, Message.of("h"), answer());

    assertThat(outcomes()).containsExactly("0", "1", "0", "2", "2", "QUEUE_FULL", "3");
    assertThat(recordSizes()).containsExactly(2, 3, 1, 1);
  }

  @Test
  void publishesNoLaterRunAfterTheOwnerHasStopped() {
    BrokerTopic other = engine.broker.topic("other");
    add("a");
    batcher.add(other, Message.of("b"), answer());
    published = batcher::stop;

    assertThat(outcomes()).containsExactly("0", "waits");
    assertThat(other.publishedSinceStart()).isZero();
  }

  @Test
  void admitsTheEarliestNewTopicsWhenMemoryForTopicsRunsOut() {
    List<List<String>> results = new ArrayList<>();
    for (boolean alone : new boolean[] {true, false}) {
      engine = Engine.inMemory(BrokerConfig.defaults(1 << 20));
      answers.clear();
      for (int i = 0; i < 1_000; i++) {
        Engine.Answer answer = answer();
        try {
          batcher.add(engine.broker.topic("t" + i), Message.of("m"), answer);
        } catch (BlipException e) {
          batcher.flush();
          answer.refused(e.code(), "");
        }
        if (alone) {
          batcher.flush();
        }
      }
      results.add(outcomes());
    }

    assertThat(results.get(1)).isEqualTo(results.get(0)).startsWith("0").endsWith("QUEUE_FULL");
  }

  private BrokerTopic topic() {
    return engine.broker.topic("t");
  }

  private Engine.Answer answer() {
    answers.add(new Engine.Answer());
    return answers.getLast();
  }

  private static List<Message> texts(String... texts) {
    return Stream.of(texts).map(Message::of).toList();
  }

  private void add(String... texts) {
    texts(texts).forEach(this::add);
  }

  private void add(Message message) {
    batcher.add(topic(), message, answer());
  }

  /** Flushes, and returns the offset or error of each publish. */
  private List<String> outcomes() {
    batcher.flush();
    engine.settle();
    return answers.stream().map(PublishBatcherTest::outcome).toList();
  }

  private static String outcome(Engine.Answer answer) {
    if (answer.isOpen()) {
      return "waits";
    }
    return answer.refusal == null ? "" + answer.confirmed().offset() : answer.refusal.name();
  }

  private List<Integer> recordSizes() {
    return log.records().stream()
        .filter(LogRecord.Publish.class::isInstance)
        .map(record -> ((LogRecord.Publish) record).messages().size())
        .toList();
  }
}

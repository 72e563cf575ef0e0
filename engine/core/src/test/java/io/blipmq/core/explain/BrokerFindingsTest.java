package io.blipmq.core.explain;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.BlipException;
import io.blipmq.api.Message;
import io.blipmq.api.OverflowPolicy;
import io.blipmq.api.Retention;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.TopicOptions;
import io.blipmq.api.WhenFull;
import io.blipmq.core.BrokerConfig;
import io.blipmq.core.Engine;
import io.blipmq.core.MemoryLog;
import io.blipmq.core.delivery.Disposition;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * What is found to be wrong with a broker, by real states of one, and nothing where all is well.
 */
final class BrokerFindingsTest {
  private static final SubscribeOptions BILLING = SubscribeOptions.group("billing");

  private static List<Finding> findings(Engine engine) {
    return engine.broker.explainer().broker().findings();
  }

  private static Finding only(Engine engine) {
    List<Finding> found = findings(engine);
    assertThat(found).hasSize(1);
    return found.getFirst();
  }

  @Test
  void nothingIsWrongWithAGroupThatKeepsUp() {
    Engine engine = Engine.journaled();
    var reader = engine.reader("orders", BILLING.withPrefetch(10));
    assertThat(findings(engine)).isEmpty();
    for (int second = 0; second < 300; second++) {
      for (int i = 0; i < 30; i++) {
        engine.publish("orders", "m");
      }
      // It is always behind, and what it has is up to 5 s old.
      var got = reader.poll();
      engine.advance(Duration.ofSeconds(5));
      reader.ackAll(got);
      reader.consumer.addCredit(got.size(), 0);
      assertThat(findings(engine)).isEmpty();
    }
  }

  @Test
  void aConsumerThatAcknowledgesNothingIsStuck() {
    Engine engine = Engine.journaled();
    var reader = engine.reader("orders", BILLING.withAckDeadline(Duration.ofSeconds(30)));
    engine.publish("orders", "a");
    engine.publish("orders", "b");
    var got = reader.poll();
    engine.advance(Duration.ofSeconds(29));
    assertThat(findings(engine)).isEmpty();
    engine.advance(Duration.ofSeconds(31));
    Finding stuck = only(engine);
    assertThat(stuck.code()).isEqualTo("group-stuck");
    assertThat(stuck.severity()).isEqualTo(Severity.ERROR);
    assertThat(stuck.topic()).isEqualTo("orders");
    assertThat(stuck.group()).isEqualTo("billing");
    assertThat(stuck.why()).contains("2 messages are waiting").contains("for 1 minute");
    reader.ack(got.getFirst());
    assertThat(findings(engine)).isEmpty();
  }

  @Test
  void aConsumerWhoseDeliveriesAreNeverTakenBackIsStuckAfterAMinute() {
    Engine engine = Engine.journaled();
    var forever = BILLING.withAckDeadline(Duration.ofDays(3_650)).withPrefetch(1);
    var reader = engine.reader("orders", forever);
    engine.publish("orders", "a");
    var got = reader.poll();
    engine.advance(Duration.ofMinutes(5));
    // It has all there is, and may take its time.
    assertThat(findings(engine)).isEmpty();
    engine.publish("orders", "b");
    assertThat(only(engine).code()).isEqualTo("group-stuck");
    reader.ackAll(got);
    reader.consumer.addCredit(1, 0);
    reader.poll();
    assertThat(findings(engine)).isEmpty();
  }

  @Test
  void aGroupWithoutConsumersIsLeftAlone() {
    Engine engine = Engine.journaled();
    engine.reader("orders", BILLING).close();
    engine.advance(Duration.ofMinutes(2));
    assertThat(findings(engine)).isEmpty();
    engine.publish("orders", "a");
    Finding left = only(engine);
    assertThat(left.code()).isEqualTo("group-without-consumers");
    assertThat(left.why()).contains("1 message is waiting").contains("2 minutes");
    assertThat(left.remedy()).startsWith("Start its consumers");
    assertThat(left.actions())
        .containsExactly(
            new Action.ReadMessages("orders"), new Action.DeleteGroup("orders", "billing"));
    var reader = engine.reader("orders", BILLING);
    assertThat(findings(engine)).isEmpty();
    reader.close();
    assertThat(findings(engine)).isEmpty();
  }

  @Test
  void theGroupOfOpenChordsNeedsNoConsumer() {
    Engine engine = Engine.journaled();
    String chords = "results/celery/apps/shop/chords/+";
    engine.reader(chords, SubscribeOptions.group("open-chords")).close();
    engine.publish("results/celery/apps/shop/chords/7", "a part");
    engine.advance(Duration.ofMinutes(2));
    assertThat(findings(engine)).isEmpty();
    Finding own = engine.broker.explainer().group(chords, "open-chords").findings().getFirst();
    assertThat(own.code()).isEqualTo("group-keeps-messages");
    assertThat(own.actions()).isEmpty();

    engine.reader("guitars", SubscribeOptions.group("open-chords")).close();
    engine.publish("guitars", "E minor");
    engine.advance(Duration.ofMinutes(2));
    assertThat(only(engine).code()).isEqualTo("group-without-consumers");
  }

  @Test
  void anMqttSessionMayWaitForItsClient() {
    Engine engine = Engine.journaled();
    engine.setReader("kitchen", "a/#").close();
    engine.publish("a/b", "m");
    engine.advance(Duration.ofHours(1));
    assertThat(findings(engine)).isEmpty();
  }

  @Test
  void publishersAreHeldBackByAFullGroup() {
    for (OverflowPolicy policy : List.of(OverflowPolicy.BLOCK, OverflowPolicy.FAIL)) {
      Engine engine = Engine.inMemory();
      var reader = engine.reader("orders", BILLING.withCapacity(2).withOverflow(policy));
      engine.publish("orders", "a");
      engine.publish("orders", "b");
      engine.publish("orders", "c");
      assertThat(findings(engine)).isEmpty();
      engine.advance(Duration.ofSeconds(6));
      Finding held = only(engine);
      assertThat(held.code()).isEqualTo("publishers-held-back");
      assertThat(held.group()).isEqualTo("billing");
      reader.ackAll(reader.poll());
      assertThat(findings(engine)).isEmpty();
    }
  }

  @Test
  void publishersAreHeldBackByAFullTopic() {
    Engine engine = Engine.inMemory();
    TopicOptions two =
        TopicOptions.defaults().withRetention(Retention.ofMessages(2), WhenFull.FAIL);
    engine.broker.admin().create("orders", two);
    for (int i = 0; i < 3; i++) {
      engine.publish("orders", "m");
    }
    engine.advance(Duration.ofSeconds(6));
    Finding held = only(engine);
    assertThat(held.code()).isEqualTo("publishers-held-back");
    assertThat(held.group()).isEmpty();
  }

  @Test
  void messagesAreMissedByWhoIsTooFarBehind() {
    Engine engine = Engine.inMemory();
    var options = SubscribeOptions.unnamed().withCapacity(2);
    var reader = engine.reader("orders", options.withOverflow(OverflowPolicy.DROP_OLDEST));
    for (int i = 0; i < 5; i++) {
      engine.publish("orders", "m");
    }
    var got = reader.poll();
    assertThat(got).hasSize(2);
    reader.ackAll(got);
    Finding missed = only(engine);
    assertThat(missed.code()).isEqualTo("messages-missed");
    assertThat(missed.why()).contains("3 messages because their backlog reached its capacity");
    engine.advance(Duration.ofMinutes(6));
    assertThat(findings(engine)).isEmpty();
  }

  @Test
  void expiredMessagesAreNotReportedAsMissed() {
    Engine engine = Engine.inMemory();
    var reader = engine.reader("orders", BILLING);
    engine.publish("orders", Message.builder("m").ttl(Duration.ofSeconds(1)).build());
    engine.advance(Duration.ofSeconds(2));
    assertThat(reader.poll()).isEmpty();
    assertThat(findings(engine)).isEmpty();
  }

  @Test
  void deadLettersAreThereUntilSomebodySettlesThem() {
    Engine engine = Engine.inMemory();
    var reader = engine.reader("a/orders", BILLING);
    engine.publish("a/orders", "a");
    engine.publish("a/orders", "b");
    reader
        .poll()
        .forEach(got ->
            reader.consumer.settle(1, got.offset(), got.offset(), new Disposition.Reject("")));
    engine.settle();
    Finding letters = only(engine);
    assertThat(letters.code()).isEqualTo("dead-letters");
    assertThat(letters.topic()).isEqualTo("a/orders");
    assertThat(letters.group()).isEqualTo("billing");
    assertThat(letters.why()).contains("2 dead letters are in $dlq/a/orders/billing");
    assertThat(engine.broker.admin().resendDeadLetters("a/orders", "billing")).isEqualTo(2);
    engine.settle();
    reader.ackAll(reader.poll());
    assertThat(findings(engine)).isEmpty();
  }

  @Test
  void deadLettersSayWhyTheyAreDeadWithoutTheWorkersText() {
    MemoryLog log = new MemoryLog();
    Engine engine = Engine.on(log);
    var reader = engine.reader("orders", BILLING.withMaxRetries(0));
    List.of("a", "b", "c").forEach(text -> engine.publish("orders", text));
    assertThat(reader.poll()).hasSize(3);
    reader.consumer.settle(1, 0, 0, Disposition.retry(0, "card 4111 is invalid"));
    engine.advance(Duration.ofMinutes(1));
    engine.checkpoint().begin(true);
    while (engine.checkpoint().isUnderWay()) {
      engine.advance(Duration.ofMillis(5));
    }

    for (Engine one : List.of(engine, Engine.on(log.crashAfterCheckpoint()))) {
      assertThat(only(one).why())
          .isEqualTo(
              "3 dead letters are in $dlq/orders/billing. The last attempt was not acknowledged"
                  + " before its deadline (2 letters), or failed in the consumer (1 letter).");
      assertThat(only(one).remedy()).contains("extend the deadline");
    }
  }

  @Test
  void memoryIsShortBeforeItIsFull() {
    Engine engine = Engine.inMemory(BrokerConfig.defaults(1 << 20));
    engine.reader("orders", BILLING.withCapacity(1_000_000));
    Message message = Message.builder("x".repeat(10_000)).build();
    boolean warned = false;
    while (engine.publish("orders", message).refusal == null) {
      warned |= findings(engine).stream().anyMatch(one -> one.code().equals("memory-short"));
    }
    assertThat(warned).isTrue();
    assertThat(only(engine).code()).isEqualTo("memory-full");
  }

  @Test
  void aJournalThatRefusesMessagesSaysWhy() {
    MemoryLog log = new MemoryLog();
    Engine engine = Engine.on(log);
    log.failWith(new BlipException.StorageFull("the disk is full; make space there"));
    Finding refuses = only(engine);
    assertThat(refuses.code()).isEqualTo("journal-refuses");
    assertThat(refuses.why()).isEqualTo("The disk is full.");
    assertThat(refuses.remedy()).isEqualTo("Make space there.");
  }

  @Test
  void aListInParenthesesIsNotMistakenForTheRemedy() {
    MemoryLog log = new MemoryLog();
    Engine engine = Engine.on(log);
    log.failWith(new BlipException.StorageFailed("damage (lost: a; b); restore (or accept) it"));
    assertThat(only(engine).why()).isEqualTo("Damage (lost: a; b).");
    assertThat(only(engine).remedy()).isEqualTo("Restore (or accept) it.");
  }

  private static void publishReadings(Engine engine, int count) {
    Message[] readings =
        Stream.generate(() -> Message.of("m")).limit(count).toArray(Message[]::new);
    engine.publish("fleet/1", readings).confirmed();
  }

  @Test
  void aSessionIsNamedOnceItHasBeenAbsentForAMinuteWithTenThousandMessages() {
    Engine engine = Engine.journaled();
    engine.setReader("recorder", "fleet/#").close();
    publishReadings(engine, 9_999);
    engine.advance(Duration.ofMinutes(1));
    assertThat(findings(engine)).isEmpty();

    publishReadings(engine, 1);
    Finding found = only(engine);
    assertThat(found.code()).isEqualTo("session-backlog");
    assertThat(found.severity()).isEqualTo(Severity.WARNING);
    assertThat(found.title()).isEqualTo("MQTT session recorder is offline with a large backlog");
    assertThat(found.why()).contains("1 minute", "10,000 messages");

    var returned = engine.setReader("recorder");
    assertThat(findings(engine)).isEmpty();
    returned.close();
    engine.advance(Duration.ofSeconds(59));
    assertThat(findings(engine)).isEmpty();
  }

  @Test
  void onlyTheTenAbsentSessionsWithMostMessagesAreNamed() {
    Engine engine = Engine.journaled();
    for (int i = 0; i < 12; i++) {
      engine.setReader("s" + i, "fleet/#", "own/" + i).close();
      for (int n = 0; n < i; n++) {
        engine.publish("own/" + i, "m");
      }
    }
    publishReadings(engine, 10_000);
    engine.advance(Duration.ofMinutes(1));

    assertThat(findings(engine))
        .map(one -> one.title().split(" ", -1)[2])
        .containsExactly("s11", "s10", "s9", "s8", "s7", "s6", "s5", "s4", "s3", "s2");
  }
}

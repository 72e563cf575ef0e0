package io.blipmq.core.delivery;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;

import io.blipmq.api.BlipMQ;
import io.blipmq.api.BrokerSettings;
import io.blipmq.api.Consumer;
import io.blipmq.api.EmbeddedOptions;
import io.blipmq.api.GroupSettings;
import io.blipmq.api.Headers;
import io.blipmq.api.Message;
import io.blipmq.api.StartPosition;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.core.Engine;
import io.blipmq.core.MemoryLog;
import io.blipmq.core.delivery.attempt.AttemptStore;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;

/** What a group remembers about its jobs and its settings, and whom it blames for a lost worker. */
final class JobsTest {
  private static final SubscribeOptions GROUP = SubscribeOptions.group("g");

  private Engine engine = Engine.journaled();

  /** Kills the broker and starts it again; the clocks go on. */
  private void restart() {
    engine.settle();
    engine = Engine.on(engine.config, Objects.requireNonNull(engine.log).crash(0), engine.time);
  }

  private List<Headers> deadLetters(String topic) {
    Engine.Reader reader =
        engine.reader(
            "$dlq/" + topic + "/g", SubscribeOptions.unnamed().from(new StartPosition.Earliest()));
    List<Headers> all = reader.poll().stream().map(got -> got.message().headers()).toList();
    reader.close();
    return all;
  }

  private Engine.Reader worker(String topic, Worker process) {
    Engine.Reader reader = engine.reader(topic, GROUP);
    reader.consumer.join(process);
    return reader;
  }

  @Test
  void attemptsAndTheRetryTimeSurviveARestart() {
    Engine.Reader reader = engine.reader("t", GROUP.withMaxRetries(2));
    engine.publish("t", Engine.keyed("k", "first"), Engine.keyed("k", "second"));
    reader.nack(reader.poll().getFirst(), 0);
    reader.nack(reader.poll().getFirst(), 60_000);
    engine.advance(Duration.ofSeconds(20));
    restart();
    reader = engine.reader("t", GROUP);
    assertThat(reader.poll()).isEmpty();
    engine.advance(Duration.ofSeconds(39));
    assertThat(reader.poll()).isEmpty();
    engine.advance(Duration.ofSeconds(1));
    List<Engine.Got> again = reader.poll();
    assertThat(again).extracting(Engine.Got::text).containsExactly("first", "second");
    assertThat(again.getFirst().attempt()).isEqualTo(3);
    reader.nack(again.getFirst(), 0);
    assertThat(deadLetters("t"))
        .singleElement()
        .satisfies(headers -> assertThat(headers.get(DeadLetters.ATTEMPTS)).contains("3"));
    assertThat(engine.broker.table(AttemptStore.TABLE).entries()).isEmpty();
  }

  @Test
  void aKillDuringTheLastNackNeverGivesTheJobItsAttemptsAgain() {
    Engine.Reader reader = engine.reader("t", GROUP.withMaxRetries(2));
    engine.publish("t", "job");
    reader.nack(reader.poll().getFirst(), 0);
    reader.nack(reader.poll().getFirst(), 0);
    Engine.Got last = reader.poll().getFirst();
    MemoryLog log = Objects.requireNonNull(engine.log);
    reader.consumer.settle(last.cursor(), last.offset(), last.offset(), Disposition.retry(0, ""));
    int kills = 0;
    do {
      Engine killed = Engine.on(log.crash(0));
      assertThat(killed.reader("t", GROUP).poll())
          .as("killed after %d records", kills++)
          .allSatisfy(got -> assertThat(got.attempt()).isEqualTo(3));
    } while (log.answer());
    assertThat(kills).isGreaterThan(3);
  }

  @Test
  void aSeekAndADeletionForgetTheAttempts() {
    Engine.Reader reader = engine.reader("t", GROUP);
    engine.publish("t", "a");
    reader.nack(reader.poll().getFirst(), 60_000);
    reader.consumer.seek(new StartPosition.Earliest());
    assertThat(engine.broker.table(AttemptStore.TABLE).entries()).isEmpty();
    reader.nack(reader.poll().getFirst(), 60_000);
    engine.broker.admin().deleteGroup("t", "g");
    assertThat(engine.broker.table(AttemptStore.TABLE).entries()).isEmpty();
  }

  @Test
  void settingsSurviveARestartAndACheckpoint() {
    engine.reader("t", GROUP.withAckDeadline(Duration.ofMinutes(5))).close();
    engine.broker.admin().alterGroup("t", "g", GroupSettings.unchanged().withMaxRetries(9));
    GroupSettings before = engine.broker.admin().groupSettings("t", "g");
    assertThat(before.ackDeadline()).contains(Duration.ofMinutes(5));
    assertThat(before.maxRetries()).contains(9);
    restart();
    engine.reader("t", GROUP);
    assertThat(engine.broker.admin().groupSettings("t", "g")).isEqualTo(before);
    engine.checkpoint().begin(true);
    while (engine.checkpoint().isUnderWay()) {
      engine.advance(Duration.ofMillis(5));
    }
    engine = Engine.on(Objects.requireNonNull(engine.log).crashAfterCheckpoint());
    assertThat(engine.broker.admin().groupSettings("t", "g")).isEqualTo(before);
  }

  @Test
  void aNewDeadlineAppliesWhileAnOldConsumerIsAttached() {
    Engine.Reader old = engine.reader("t", GROUP);
    engine.publish("t", "a");
    old.poll();
    Engine.Reader deployed = engine.reader("t", GROUP.withAckDeadline(Duration.ofMinutes(2)));
    engine.advance(Duration.ofSeconds(119));
    assertThat(old.consumer.unsettled()).isOne();
    engine.advance(Duration.ofSeconds(1));
    engine.advance(Duration.ofSeconds(1));
    assertThat(deployed.texts()).containsExactly("a");
  }

  @Test
  void anExtensionKeepsOneMessageAndNotTheOthers() {
    Engine.Reader reader = engine.reader("t", GROUP.withMaxRetries(0));
    engine.publish("t", Message.of("extended"), Message.of("forgotten"));
    Engine.Got got = reader.poll().getFirst();
    assertThat(
            reader.consumer.settle(got.cursor(), 0, 0, Disposition.extend(Duration.ofSeconds(100))))
        .isZero();
    engine.advance(Duration.ofSeconds(99));
    assertThat(reader.consumer.unsettled()).isOne();
    engine.advance(Duration.ofSeconds(1));
    assertThat(deadLetters("t"))
        .extracting(
            headers -> headers.get(DeadLetters.OFFSET).orElseThrow(),
            headers -> headers.get(DeadLetters.CAUSE).orElseThrow())
        .containsExactly(tuple("1", "deadline"), tuple("0", "deadline"));
  }

  @Test
  void aStartThatIsReportedAfterAShortDeadlineStillCounts() {
    Engine.Reader reader =
        engine.reader("t", GROUP.withAckDeadline(Duration.ofMillis(5)).withMaxRetries(0));
    reader.consumer.expectReports();
    engine.publish("t", "hangs");
    Engine.Got got = reader.poll().getFirst();
    engine.advance(Duration.ofMillis(20));
    assertThat(reader.consumer.settle(got.cursor(), 0, 0, Disposition.START)).isZero();
    engine.advance(Duration.ofMillis(6));
    assertThat(deadLetters("t")).hasSize(1);
  }

  @Test
  void aListenerThatFallsSilentBeforeReportingAStartDoesNotGetTheJobBack() {
    Engine.Reader listener = engine.reader("t", GROUP.withAckDeadline(Duration.ofSeconds(4)));
    listener.consumer.expectReports();
    engine.publish("t", "a");
    assertThat(listener.texts()).containsExactly("a");
    listener.consumer.alive();
    listener.consumer.extendUpTo(Duration.ofHours(1));
    engine.advance(Duration.ofSeconds(4));
    engine.advance(Duration.ofSeconds(3));
    assertThat(listener.poll()).isEmpty();
    listener.consumer.alive();
    assertThat(listener.texts()).containsExactly("a");
  }

  @Test
  void aSilentListenerGetsJobsAgainOnceItsLateAnswersArrive() {
    Engine.Reader listener = engine.reader("t", GROUP.withAckDeadline(Duration.ofSeconds(4)));
    listener.consumer.expectReports();
    listener.consumer.extendUpTo(Duration.ofHours(1));
    engine.publish("t", "a");
    Engine.Got got = listener.poll().getFirst();
    listener.consumer.alive();
    engine.advance(Duration.ofSeconds(7));
    engine.publish("t", "b");
    assertThat(listener.poll()).isEmpty();
    // It now holds nothing, and so sends no more heartbeats.
    listener.ack(got);
    assertThat(listener.texts()).contains("b");
  }

  @Test
  void aLateAcknowledgementSettlesWhatNobodyElseHas() {
    Engine.Reader slow = engine.reader("t", GROUP);
    engine.publish("t", "a");
    Engine.Got got = slow.poll().getFirst();
    engine.advance(Duration.ofSeconds(30));
    engine.advance(Duration.ofSeconds(1));
    Engine.Reader other = engine.reader("t", GROUP);
    assertThat(other.poll()).hasSize(1);
    assertThat(slow.ack(got)).isOne();
    other.close();
    assertThat(slow.ack(got)).isZero();
    assertThat(engine.broker.lag("t", "g")).isZero();
  }

  @Test
  void aJobThatKillsItsWorkersIsBuriedAndItsNeighboursAreNot() {
    engine.reader("t", GROUP.withMaxRetries(0)).close();
    engine.publish("t", Message.of("deadly"), Message.of("behind"));
    engine.publish("other", "long");
    int deaths = 0;
    while (engine.broker.lag("t", "g") > 1) {
      Worker process = Worker.remote();
      Engine.Reader jobs = worker("t", process);
      Engine.Reader others = worker("other", process);
      assertThat(jobs.texts()).startsWith("deadly");
      others.poll();
      process.lose();
      jobs.close();
      others.close();
      deaths++;
    }
    assertThat(deaths).isEqualTo(5);
    assertThat(deadLetters("t"))
        .singleElement()
        .satisfies(headers -> {
          assertThat(headers.get(DeadLetters.REASON)).contains("worker-lost");
          assertThat(headers.get(DeadLetters.DETAIL))
              .contains("5 workers died while holding this message, 3 of them while it ran alone");
        });
    assertThat(worker("t", Worker.remote()).texts()).containsExactly("behind");
    assertThat(worker("other", Worker.remote()).texts()).containsExactly("long");
  }

  private void makeSuspects(String pattern) {
    for (int i = 0; i < 2; i++) {
      Worker process = Worker.remote();
      Engine.Reader reader = worker(pattern, process);
      reader.poll();
      process.lose();
      reader.close();
    }
  }

  @Test
  void aConsumerThatAnswersInBatchesIsNotStarvedBySuspects() {
    engine.publish("t", Message.of("a"), Message.of("b"), Message.of("c"));
    makeSuspects("t");
    Engine.Reader reader = worker("t", Worker.remote());
    assertThat(reader.texts()).containsExactly("a");
    engine.advance(Duration.ofSeconds(30));
    engine.advance(Duration.ofSeconds(1));
    assertThat(reader.texts()).containsExactly("a", "b", "c");
  }

  @Test
  void aConsumerThatStoppedAtASuspectIsSignalledWhenAnotherTakesIt() {
    engine.publish("t", "long");
    Engine.Reader busy = worker("t", Worker.remote());
    busy.poll();
    engine.publish("t", "suspect");
    makeSuspects("t");
    engine.publish("t", "normal");
    assertThat(busy.poll()).isEmpty();
    int before = busy.signals;
    assertThat(worker("t", Worker.remote()).texts()).containsExactly("suspect");
    assertThat(busy.signals).isGreaterThan(before);
    assertThat(busy.texts()).containsExactly("normal");
  }

  @Test
  void anUrgentSuspectIsNotOvertakenByLessUrgentMessages() {
    engine.publish("t/normal", "running");
    Engine.Reader busy = engine.reader("t/+", GROUP.withPriority("t/urgent"));
    busy.consumer.join(Worker.remote());
    List<Engine.Got> running = busy.poll();
    engine.publish("t/urgent", "suspect");
    makeSuspects("t/+");
    engine.publish("t/normal", "later");
    assertThat(busy.poll()).isEmpty();
    busy.ackAll(running);
    assertThat(busy.texts()).containsExactly("suspect");
  }

  @Test
  void anOrderlyCloseAndAGroupThatDoesNotCountNeverBury() {
    engine.publish("t", "a");
    for (int i = 0; i < 20; i++) {
      Worker process = Worker.remote();
      Engine.Reader reader = worker("t", process);
      assertThat(reader.texts()).containsExactly("a");
      if (i >= 10) {
        engine.broker.admin().alterGroup("t", "g", GroupSettings.unchanged().withMaxLostWorkers(0));
        process.lose();
      }
      reader.close();
    }
    assertThat(deadLetters("t")).isEmpty();
  }

  @Test
  void aJobThatKillsAProgramWithItsBrokerIsBuried() {
    engine.publish("t", Message.of("before"), Message.of("deadly"), Message.of("behind"));
    List<String> done = new ArrayList<>();
    int deaths = 0;
    while (!done.contains("behind")) {
      Engine.Reader reader = worker("t", Worker.embedded());
      for (List<Engine.Got> one = reader.poll(1);
          !one.isEmpty() || reader.consumer.unsettled() == 0;
          one = reader.poll(1)) {
        if (one.isEmpty() && engine.broker.lag("t", "g") == 0) {
          break;
        } else if (!one.isEmpty() && one.getFirst().text().equals("deadly")) {
          deaths++;
          break;
        }
        one.forEach(got -> done.add(got.text()));
        reader.ackAll(one);
      }
      restart();
      assertThat(deaths).isLessThan(10);
    }
    assertThat(deaths).isEqualTo(6);
    assertThat(done).containsExactly("before", "behind");
    assertThat(deadLetters("t"))
        .singleElement()
        .satisfies(headers -> assertThat(headers.get(DeadLetters.CAUSE)).contains("worker-lost"));
  }

  @Test
  void aGroupThatIsNamedByATopicOfItsPatternIsPointedOut() {
    engine.publish("t/a", "a");
    engine.reader("t/+", GROUP);
    assertThatThrownBy(() -> engine.broker.admin().groupSettings("t/a", "g"))
        .hasMessageContaining("that group reads the pattern t/+");
    assertThatThrownBy(() -> engine.broker.admin().resendDeadLetters("t/#", "g"))
        .hasMessageContaining("there is no group g of t/#");
  }

  @Test
  void aDaemonsRestartIsNoLostWorker() {
    engine.publish("t", "a");
    for (int i = 0; i < 10; i++) {
      assertThat(worker("t", Worker.remote()).poll())
          .singleElement()
          .extracting(Engine.Got::attempt)
          .isEqualTo(1);
      restart();
    }
  }

  @Test
  void aPacedConsumerHoldsOneSlowMessageAndManyQuickOnes() {
    Engine.Reader reader = engine.reader("t", GROUP);
    reader.consumer.pace(false);
    engine.publish("t", Message.of("a"), Message.of("b"), Message.of("c"));
    for (int i = 0; i < 3; i++) {
      List<Engine.Got> got = reader.poll();
      assertThat(got).hasSize(1);
      engine.advance(Duration.ofSeconds(5));
      reader.ackAll(got);
    }
    for (int i = 0; i < 300; i++) {
      engine.publish("t", "quick");
    }
    int most = 0;
    for (List<Engine.Got> got = reader.poll(); !got.isEmpty(); got = reader.poll()) {
      most = Math.max(most, got.size());
      reader.ackAll(got);
    }
    assertThat(most).isEqualTo(128);
  }

  @Test
  void newGroupsStartAtLatestWhereTheBrokerSaysSo() throws InterruptedException {
    var settings =
        BrokerSettings.defaults()
            .withNewGroupsAtLatest(true)
            .withGroups(GroupSettings.unchanged().withMaxRetries(7));
    try (BlipMQ broker = BlipMQ.open(EmbeddedOptions.inMemory(), settings)) {
      broker.topic("t").publish("old");
      Consumer consumer = broker.topic("t").subscribe("g");
      broker.topic("t").publish("new");
      assertThat(consumer.receive().text()).isEqualTo("new");
      assertThat(broker.topics().groupSettings("t", "g").maxRetries()).contains(7);
    }
  }
}

package io.blipmq.core.registry;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.DeadLetterSelection;
import io.blipmq.api.DeadLetterSummary;
import io.blipmq.api.Explanation;
import io.blipmq.api.JobStatus;
import io.blipmq.api.Message;
import io.blipmq.api.StartPosition;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.core.BrokerConfig;
import io.blipmq.core.Engine;
import io.blipmq.core.Engine.Got;
import io.blipmq.core.MemoryLog;
import io.blipmq.core.admin.Administration;
import io.blipmq.core.delivery.Disposition;
import io.blipmq.core.port.LogNeeds.Need;
import io.blipmq.core.topic.NumberedTopic;
import io.blipmq.core.topic.TopicRow;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Dead letters on a topic each. The memory holds 2,000 awake topics, and 128 are too many. */
class RestingDeadLettersTest {
  private static final String ALL = "orders/#";
  private static final String GROUP = "billing";
  private static final String FIRST = "$dlq/orders/0/billing";
  private static final int ORDERS = 400;
  private static final Disposition REJECT = new Disposition.Reject("no stock");

  private Engine engine = Engine.on(BrokerConfig.defaults(4 << 20), new MemoryLog());
  private int orders;

  @BeforeEach
  void createGroup() {
    engine.reader(ALL, SubscribeOptions.group(GROUP)).close();
  }

  private MemoryLog log() {
    return Objects.requireNonNull(engine.log);
  }

  private void fail(int count) {
    for (int i = 0; i < count; i++) {
      Message order = Message.builder("" + orders).header("half", "" + orders % 2).build();
      engine.publish("orders/" + orders++, order).confirmed();
    }
    assertThat(work(ALL, GROUP, REJECT)).hasSize(count);
  }

  /** Settles all that a group has, and then lets the topics rest. */
  private List<String> work(String pattern, String group, Disposition how) {
    List<String> texts = new ArrayList<>();
    Engine.Reader worker =
        engine.reader(pattern, SubscribeOptions.group(group).from(new StartPosition.Earliest()));
    for (int quiet = 0; quiet < 3; ) {
      List<Got> all = worker.poll(50);
      for (Got got : all) {
        texts.add(got.text());
        assertThat(worker.consumer.settle(got.cursor(), got.offset(), got.offset(), how)).isZero();
      }
      worker.consumer.addCredit(all.size(), 0);
      engine.advance(Duration.ofMillis(60));
      quiet = all.isEmpty() ? quiet + 1 : 0;
    }
    worker.close();
    idle();
    return texts;
  }

  private void idle() {
    for (int i = 0; i < 5; i++) {
      engine.advance(Duration.ofSeconds(6));
    }
  }

  private <T> T admin(Function<Administration, T> call) {
    var answer = CompletableFuture.supplyAsync(() -> call.apply(engine.broker.admin()));
    while (!answer.isDone()) {
      engine.settle();
      LockSupport.parkNanos(50_000);
    }
    return answer.join();
  }

  private long resend() {
    return admin(admin -> admin.resendDeadLetters(ALL, GROUP));
  }

  private void restart(boolean fromCheckpoint) {
    if (fromCheckpoint) {
      engine.checkpoint().begin(true);
      while (engine.checkpoint().isUnderWay()) {
        engine.advance(Duration.ofMillis(5));
      }
    }
    engine =
        Engine.on(engine.config, fromCheckpoint ? log().crashAfterCheckpoint() : log().crash(0));
    idle();
  }

  /** Checks every way to count, and that the topics rest before and afterward. */
  private void assertPending(int letters) {
    assertThat(engine.topics().all()).hasSizeLessThan(130);
    assertThat(engine.broker.pendingDeadLetters())
        .containsExactly(new PendingDeadLetters.Count(ALL, GROUP, letters));
    assertThat(count(DeadLetterSelection.all())).isEqualTo(letters);
    assertThat(count(DeadLetterSelection.all().withFilter("header.half != 'x'")))
        .isEqualTo(letters);
    List<DeadLetterSummary> listed = admin(admin -> admin.deadLetters("", 1_000));
    assertThat(listed)
        .hasSize(letters)
        .allMatch(one -> one.count() == 1 && one.oldest().isPresent());
    assertThat(engine.topics().all()).hasSizeLessThan(130);
  }

  private long count(DeadLetterSelection selection) {
    return admin(admin -> admin.countDeadLetters(ALL, GROUP, selection));
  }

  /** Returns a dead-letter topic that rests. */
  private TopicRow row() {
    return (TopicRow)
        engine
            .topics()
            .entries("$dlq/", "")
            .filter(TopicRow.class::isInstance)
            .findFirst()
            .orElseThrow();
  }

  private static String reasons(Explanation explanation) {
    return explanation.findings().stream().map(Explanation.Finding::why).toList().toString();
  }

  private Need need(NumberedTopic letters) {
    return engine.needs().need(letters.id(), 0, 0, 0);
  }

  @Test
  @Tag("slow")
  void moreThanFitAwakeAreKeptAndResentOnce() {
    for (int i = 0; i < 5; i++) {
      fail(500);
    }
    assertThat(engine.broker.budget().state().isShort()).isFalse();

    assertThat(resend()).isEqualTo(2_500);

    assertThat(engine.broker.stats().topics()).isEqualTo(5_000);
    assertThat(resend()).isZero();
    assertThat(work(ALL, GROUP, Disposition.ACCEPT)).hasSize(2_500).doesNotHaveDuplicates();
  }

  @Test
  void whatIsPendingSurvivesRestsAndRestarts() {
    fail(ORDERS);
    assertPending(ORDERS);
    var half = DeadLetterSelection.all().withFilter("header.half == '0'");
    long discarded = admin(admin -> admin.discardDeadLetters(ALL, GROUP, half));
    assertThat(discarded).isEqualTo(ORDERS / 2);
    idle();
    assertPending(ORDERS / 2);

    for (boolean fromCheckpoint : List.of(false, true, true)) {
      restart(fromCheckpoint);
      assertPending(ORDERS / 2);
      assertThat(resend()).isEqualTo(ORDERS / 2);
      assertThat(work(ALL, GROUP, REJECT)).hasSize(ORDERS / 2).doesNotHaveDuplicates();
      assertPending(ORDERS / 2);
    }
  }

  @Test
  void statusesAndFindingsKnowThem() {
    fail(ORDERS);
    String topic = row().name().replaceAll("^\\$dlq/|/billing$", "");

    assertThat(reasons(admin(Administration::explain)))
        .contains("400 dead letters", "400 topics", "rejected by the consumer");
    assertThat(reasons(admin(admin -> admin.explainMessage(topic, 0, 0))))
        .contains("Its dead letter is 0:0");
    idle();
    JobStatus status = admin(admin -> admin.jobStatus(topic, "0-0", GROUP));
    assertThat(status.state()).isEqualTo(JobStatus.State.DEAD);
    assertThat(status.detail()).contains("no stock");
  }

  @Test
  void aReplayWithoutAGroupAcknowledgesNone() {
    for (int i = 0; i < 3; i++) {
      orders = 0;
      fail(ORDERS);
    }
    Engine.Reader viewer =
        engine.reader("$dlq/#", SubscribeOptions.unnamed().from(new StartPosition.Earliest()));

    int seen = 0;
    for (int round = 0; round < 1_000 && seen < 3 * ORDERS; round++) {
      List<Got> all = viewer.poll(50);
      viewer.ackAll(all);
      viewer.consumer.addCredit(all.size(), 0);
      seen += all.size();
      engine.advance(Duration.ofMillis(60));
    }
    viewer.close();
    idle();

    assertThat(seen).isEqualTo(3 * ORDERS);
    assertThat(engine.topics().entries("$dlq/", "").map(one -> need((NumberedTopic) one)))
        .containsOnly(Need.REQUIRED);
  }

  @Test
  void aPurgeEndsThem() {
    fail(ORDERS);
    String letters = row().name();

    admin(admin -> admin.purge(letters, List.of(1L)));
    idle();

    assertPending(ORDERS - 1);
  }

  @Test
  void onlyThoseThatAreDealtWithExpire() {
    fail(ORDERS);
    assertThat(need(row())).isEqualTo(Need.REQUIRED);
    var half = DeadLetterSelection.all().withFilter("header.half == '1'");
    admin(admin -> admin.discardDeadLetters(ALL, GROUP, half));
    restart(true);

    engine.advance(Duration.ofDays(100));
    idle();
    engine.advance(Duration.ofDays(100));
    idle();

    assertThat(engine.topics().entries("$dlq/", "")).hasSize(ORDERS / 2);
    assertThat(engine.broker.hasTopic(FIRST)).isTrue();
    assertPending(ORDERS / 2);
  }

  @Test
  void theJournalMayTakeAcknowledgedOnesUnlessAResendIsRecent() {
    fail(ORDERS);
    assertThat(work("$dlq/#", "alerts", Disposition.ACCEPT)).hasSize(ORDERS);
    restart(true);
    assertPending(ORDERS);
    assertThat(need(row())).isEqualTo(Need.UNREAD_HISTORY);

    var none = DeadLetterSelection.all().withFilter("header.half == 'x'");
    admin(admin -> admin.resendDeadLetters(ALL, GROUP, none));
    assertThat(need(row())).isEqualTo(Need.REQUIRED);
    engine.advance(Duration.ofHours(2));
    assertThat(need(row())).isEqualTo(Need.UNREAD_HISTORY);

    assertThat(resend()).isEqualTo(ORDERS);
    assertThat(work("$dlq/#", "alerts", Disposition.ACCEPT)).isEmpty();
    assertThat(need(row())).isEqualTo(Need.NONE);
  }
}

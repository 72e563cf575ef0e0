package io.blipmq.core.registry;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.blipmq.api.BlipException;
import io.blipmq.api.StartPosition;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.TopicOptions;
import io.blipmq.core.BacklogFixture;
import io.blipmq.core.Engine;
import io.blipmq.core.Engine.Got;
import io.blipmq.core.Engine.Reader;
import io.blipmq.core.MemoryLog;
import io.blipmq.core.delivery.Disposition;
import io.blipmq.core.port.LogNeeds.Need;
import io.blipmq.testkit.Configs;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** How long dead letters stay. */
@Timeout(30)
class KeptDeadLettersTest extends BacklogFixture {
  private static final String LETTERS = "$dlq/t/g";
  private static final int MANY = 3_000;

  /** Publishes, and has the group give up on everything. */
  private void die(int many) {
    Reader reader = engine.reader("t", GROUP);
    for (int i = 0; i < many; i += 50) {
      publish("t", i, i + 50);
      for (Got got : reader.poll(50)) {
        reader.consumer.settle(
            got.cursor(), got.offset(), got.offset(), new Disposition.Reject(""));
      }
      engine.settle();
      reader.consumer.addCredit(50, 0);
    }
  }

  private void restartFromACheckpoint() {
    log().checkpointDue(true);
    engine.advance(Duration.ofSeconds(2));
    log().checkpointDue(false);
    for (int i = 0; i < 5; i++) {
      engine.advance(Duration.ofMillis(100));
    }
    engine = Engine.on(engine.config, log().crashAfterCheckpoint());
  }

  private Need need(int first, int last) {
    return engine.needs().need(2, 0, first, last);
  }

  private long unread() {
    return engine.broker.admin().describe(LETTERS).drops().unread();
  }

  private List<Integer> look() {
    SubscribeOptions earliest = SubscribeOptions.unnamed().from(new StartPosition.Earliest());
    Reader reader = engine.reader(LETTERS, earliest.withPrefetch(50));
    List<Integer> all = drain(reader);
    reader.close();
    return all;
  }

  @Test
  void theyStayWhileNobodyHasDealtWithThem() {
    die(MANY);
    same(look(), range(0, MANY));
    restartFromACheckpoint();
    engine.advance(Duration.ofDays(100));
    assertThat(need(0, 99)).as("looked at by a consumer without a group").isEqualTo(Need.REQUIRED);
    assertThat(unread()).isZero();
    same(look(), range(0, MANY));
  }

  @Test
  void theyBecomeHistoryWhenAGroupHasSettledThem() {
    die(500);
    Reader clerk = engine.reader(LETTERS, SubscribeOptions.group("clerk").withPrefetch(50));
    drain(clerk);
    assertThat(need(0, 499)).isEqualTo(Need.UNREAD_HISTORY);
    restartFromACheckpoint();
    assertThat(need(0, 499)).isEqualTo(Need.UNREAD_HISTORY);
    engine.broker.admin().deleteGroup(LETTERS, "clerk");
    assertThat(need(0, 499)).isEqualTo(Need.UNREAD_HISTORY);
    die(50);
    assertThat(need(500, 549)).isEqualTo(Need.REQUIRED);
  }

  @Test
  void aGroupThatCameLaterHasNotDealtWithThoseBeforeIt() {
    die(500);
    Reader late =
        engine.reader(LETTERS, SubscribeOptions.group("late").from(new StartPosition.Latest()));
    die(50);
    late.ackAll(late.poll());
    assertThat(need(0, 499)).isEqualTo(Need.REQUIRED);
    assertThat(need(500, 549)).isEqualTo(Need.UNREAD_HISTORY);
    engine = Engine.on(small(), log().crash(0));
    assertThat(need(0, 499)).isEqualTo(Need.REQUIRED);
    assertThat(need(500, 549)).isEqualTo(Need.UNREAD_HISTORY);
  }

  @Test
  void thoseThatAGroupIsMovedOverCountAsSettledBeforeAndAfterARestart() {
    die(500);
    Reader clerk = engine.reader(LETTERS, SubscribeOptions.group("clerk"));
    clerk.consumer.seek(new StartPosition.Offset(400));
    engine.settle();
    for (int start = 0; start < 2; start++) {
      assertThat(need(0, 399)).isEqualTo(Need.UNREAD_HISTORY);
      assertThat(need(400, 400)).isEqualTo(Need.REQUIRED);
      engine = Engine.on(small(), log().crash(0));
    }
  }

  @Test
  void thoseThatAreSettledDuringACheckpointBecomeHistory() {
    die(50);
    Reader clerk = engine.reader(LETTERS, SubscribeOptions.group("clerk").withPrefetch(50));
    List<Got> letters = clerk.poll(50);
    assertThat(letters).hasSize(50);
    log().checkpointDue(true);
    engine.advance(Duration.ofSeconds(1));
    log().checkpointDue(false);
    for (Got letter : letters) {
      clerk.ack(letter);
      engine.advance(Duration.ofMillis(1));
    }
    assertThat(engine.checkpoint().isUnderWay()).isFalse();
    engine = Engine.on(engine.config, log().crashAfterCheckpoint());
    assertThat(need(0, 49)).isEqualTo(Need.UNREAD_HISTORY);
  }

  @Test
  void sendingThemBackNeedsNoneWhenItIsDone() {
    die(50);
    assertThat(resend()).isEqualTo(50);
    drain(engine.reader("t", GROUP));
    die(50);
    assertThat(need(50, 99)).as("nobody has settled them").isEqualTo(Need.REQUIRED);
    drain(engine.reader(LETTERS, SubscribeOptions.group("clerk")));
    assertThat(need(0, 49)).isEqualTo(Need.NONE);
    assertThat(need(50, 99)).as("a resend was less than an hour ago").isEqualTo(Need.REQUIRED);
    engine.advance(Duration.ofHours(2));
    assertThat(need(50, 99)).isEqualTo(Need.UNREAD_HISTORY);
  }

  private long resend() {
    CompletableFuture<Long> sent =
        CompletableFuture.supplyAsync(() -> engine.broker.admin().resendDeadLetters("t", "g"));
    while (!sent.isDone()) {
      engine.settle();
      Thread.onSpinWait();
    }
    return sent.join();
  }

  @Test
  void withoutAJournalAResendStopsAtTheCapacityOfTheGroup() {
    engine = Engine.inMemory();
    engine.broker.admin().create("t", TopicOptions.defaults().withCapacity(60));
    die(150);
    assertThatThrownBy(() -> engine.broker.admin().resendDeadLetters("t", "g"))
        .isInstanceOf(BlipException.QueueFull.class)
        .hasMessageStartingWith("the resend stopped after 60 dead letters, and 90 are still");
    same(drain(engine.reader("t", GROUP)), range(0, 60));
  }

  @Test
  void beyondTheLimitTheOldestLeaveAndAreCounted() {
    engine = Engine.on(Configs.with(small(), "maxDeadLetters", 100), new MemoryLog());
    die(500);
    engine.advance(Duration.ofSeconds(2));
    same(look(), range(400, 500));
    assertThat(unread()).isEqualTo(400);
  }

  @Test
  void withoutAJournalMemoryIsTheLimit() {
    engine = Engine.inMemory(small());
    die(500);
    engine.advance(Duration.ofSeconds(2));
    List<Integer> left = look();
    assertThat(left).hasSizeBetween(30, 100);
    assertThat(unread()).isEqualTo(500 - left.size());
  }

  @Test
  void allAreSentBackWhereverTheyAre() {
    die(MANY);
    engine = Engine.on(small(), log().crash(0));
    engine.reader("t", GROUP).close();
    assertThat(resend()).isEqualTo(MANY);
    assertThat(need(0, MANY - 1)).isEqualTo(Need.NONE);
    assertThat(drain(engine.reader("t", GROUP))).hasSize(MANY);
  }
}

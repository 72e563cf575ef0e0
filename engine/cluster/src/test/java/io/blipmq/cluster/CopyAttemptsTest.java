package io.blipmq.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.BlipException;
import io.blipmq.cluster.JournalReceiver.Terms;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Node b copies from a or c: which source it takes, on which terms, and when it tries again. */
@Tag("expects:cluster_journal_damaged")
final class CopyAttemptsTest {
  private static final LogPosition STORED = new LogPosition(1, 7);

  private final OtherNodes others =
      new OtherNodes(
          Stream.of("a", "b", "c").map(name -> new Member(name, "127.0.0.1:1")).toList());
  private final SteppedThreads threads = new SteppedThreads();
  private final CopySources sources = new CopySources();
  private final OwnJournal journal = new OwnJournal(sources, threads, Map::of);
  private final List<String> asked = new ArrayList<>();
  private final List<Terms> terms = new ArrayList<>();
  private boolean arrivesWhole = true;
  private CompletableFuture<ByteBuffer> answer =
      CompletableFuture.completedFuture(ByteBuffer.allocate(Long.BYTES));
  private final Copier copier =
      new Copier(
          "b",
          threads,
          journal,
          sources,
          (_, given, _) -> terms.add(given) && arrivesWhole,
          new NodeCounters());

  CopyAttemptsTest() {
    others.snapshots =
        (node, question) -> {
          if (question instanceof Question.Begin) {
            asked.add(node);
          }
          return question instanceof Question.End
              ? CompletableFuture.completedFuture(ByteBuffer.allocate(0))
              : answer;
        };
  }

  private CompletableFuture<LogPosition> copy(String leader) {
    CompletableFuture<LogPosition> done = copier.order(leader);
    copier.copyIfDue(others, 0);
    return done;
  }

  private void repair() {
    journal.unusable("is damaged");
    copier.copyIfDue(others, 0);
  }

  private int secondsUntilRepair() {
    journal.unusable("is damaged");
    int seconds = 0;
    for (; !copier.isRepairDue(); seconds++) {
      threads.advance(Duration.ofSeconds(1));
    }
    return seconds;
  }

  @Test
  void anOrderIsCompleteOnceTheLeadersJournalHasBeenRead() {
    CompletableFuture<LogPosition> done = copy("c");
    assertThat(done).isNotDone();
    assertThat(copier.isOrdered()).isTrue();
    assertThat(copier.isUnread()).isTrue();

    copier.read(STORED);
    assertThat(done).isCompletedWithValue(STORED);
    assertThat(copier.isOrdered()).isFalse();
    assertThat(copier.isUnread()).isFalse();
    assertThat(threads.elapsed()).isZero();

    threads.advance(Duration.ofMinutes(1));
    copier.copyIfDue(others, 0);
    assertThat(asked).containsExactly("c");
    assertThat(terms).containsExactly(new Terms(false, false));
  }

  @Test
  void aSourceMustHaveTheCommittedEntriesOrForARepairThePurgedOnes() {
    others.committed = 5;
    others.theirs.putAll(Map.of("a", 4L, "c", 5L));
    journal.unusable("is damaged");
    copier.copyIfDue(others, 4);
    assertThat(journal.isUnusable()).isFalse();
    assertThat(copy("a")).isNotDone();
    assertThat(asked).containsExactly("a", "c");
  }

  @Test
  void takesDamageOnlyIfEveryOtherNodeSaysThatItIsDamaged() {
    others.conditions.putAll(Map.of("a", JournalCondition.UNUSABLE, "c", JournalCondition.DAMAGED));
    others.theirs.remove("a");
    assertThat(copy("c").exceptionNow()).hasMessageContaining("no node that answers");
    assertThat(copier.isOrdered()).isFalse();
    assertThat(threads.elapsed()).isEqualTo(Duration.ofSeconds(3 + 1));

    others.theirs.put("a", 0L);
    repair();
    copier.read(STORED);
    assertThat(copy("a")).isNotDone();
    assertThat(asked).containsExactly("c", "c");
    assertThat(terms).containsOnly(new Terms(true, true));
  }

  @Test
  void aSourceGetsThreeAttemptsAndASuccessForgetsThem() {
    arrivesWhole = false;
    for (int i = 0; i < 3; i++) {
      assertThat(copy("c").exceptionNow()).hasMessageContaining("damaged record");
    }
    arrivesWhole = true;
    assertThat(copy("c")).isNotDone();
    assertThat(copy("c")).isNotDone();
    assertThat(asked).containsExactly("c", "c", "c", "a", "c");
  }

  @Test
  void thePauseBetweenRepairsDoublesUpToAMinuteUntilOneHelps() {
    for (int seconds : new int[] {0, 1, 2, 4, 8, 16, 32, 60, 60}) {
      assertThat(secondsUntilRepair()).isEqualTo(seconds);
      repair();
    }
    copier.read(STORED);
    threads.advance(Duration.ofMinutes(1));
    repair();
    assertThat(secondsUntilRepair()).isOne();
  }

  @Test
  void aRepairWaitsTenSecondsForTheRaftLog() {
    others.theirs.put("a", 1L);
    repair();
    assertThat(threads.elapsed()).isEqualTo(Duration.ofSeconds(10));
    assertThat(terms).isEmpty();
  }

  @Test
  void stoppingEndsTheWaitForTheRaftLog() {
    others.theirs.put("a", 1L);
    threads.duringWait = copier::stop;
    repair();
    assertThat(threads.elapsed()).isZero();
    assertThat(terms).isEmpty();
  }

  @Test
  void stoppingFailsAnOrder() {
    CompletableFuture<LogPosition> done = copier.order("a");
    copier.stop();
    assertThat(done.exceptionNow()).isInstanceOf(BlipException.ShuttingDown.class);
    assertThat(copier.isOrdered()).isFalse();
  }

  @Test
  void aNewOrderCancelsTheRunningCopyAndRemains() {
    answer = new CompletableFuture<>();
    threads.duringWait = () -> assertThat(copier.order("c")).isNotDone();
    assertThat(copy("a").exceptionNow()).hasMessageContaining("no longer needed");
    assertThat(copier.isOrdered()).isTrue();
    assertThat(threads.elapsed()).isZero();
  }

  @Test
  void waitsAMinuteForAnAnswerAndPausesASecondAfterAFailure() {
    answer = new CompletableFuture<>();
    assertThat(copy("a").exceptionNow()).hasMessage("a stopped sending its journal: timed out");
    assertThat(threads.elapsed()).isEqualTo(Duration.ofSeconds(61));

    threads.duringWait = () -> answer.completeExceptionally(new IOException("reset"));
    assertThat(copy("a").exceptionNow()).hasMessage("a stopped sending its journal: reset");
    assertThat(threads.elapsed()).isEqualTo(Duration.ofSeconds(62));
  }
}

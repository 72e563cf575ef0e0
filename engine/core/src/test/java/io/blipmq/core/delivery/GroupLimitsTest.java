package io.blipmq.core.delivery;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.Explanation;
import io.blipmq.api.GroupSettings;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.core.Engine;
import io.blipmq.core.access.Fetch;
import io.blipmq.core.access.Receipts;
import io.blipmq.core.admin.LocalCaller;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.function.IntSupplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** How the workers of a limited group share its jobs. */
final class GroupLimitsTest {
  private static final int JOBS = 300;
  private static final int WORKERS = 6;

  private final Engine engine = Engine.inMemory();
  private final List<Worker> workers = new ArrayList<>();
  private final Queue<Runnable> acknowledgements = new ArrayDeque<>();

  /** Polls only when it is signalled. */
  private final class Worker {
    final Engine.Reader reader = engine.reader("t", SubscribeOptions.group("g").withPrefetch(JOBS));
    int seenSignals = -1;
    int jobs;

    boolean pollIfSignalled() {
      if (seenSignals == reader.signals) {
        return false;
      }
      seenSignals = reader.signals;
      for (Engine.Got got : reader.poll()) {
        jobs++;
        acknowledgements.add(() -> reader.ack(got));
      }
      return true;
    }
  }

  private void start(GroupSettings limits) {
    for (int i = 0; i < WORKERS; i++) {
      workers.add(new Worker());
    }
    engine.broker.admin().alterGroup("t", "g", limits);
    for (int i = 0; i < JOBS; i++) {
      engine.publish("t", "job");
    }
  }

  /** Lets the signalled workers poll. An earlier worker is always faster than a later one. */
  private void race() {
    while (workers.stream().anyMatch(Worker::pollIfSignalled)) {}
  }

  private void assertSharedFairly() {
    assertThat(workers.stream().mapToInt(worker -> worker.jobs).sum()).isEqualTo(JOBS);
    assertThat(workers)
        .allSatisfy(worker -> assertThat(worker.jobs).isGreaterThan(JOBS / WORKERS / 2));
  }

  @Test
  void theFastestWorkerDoesNotTakeAllJobsUnderARateLimit() {
    start(GroupSettings.unchanged().withRateLimit(20, Duration.ofSeconds(1)));
    for (int i = 0; i < JOBS; i++) {
      race();
      engine.advance(Duration.ofMillis(50));
    }
    race();
    assertSharedFairly();
  }

  @ParameterizedTest
  @ValueSource(ints = {10, 1_000})
  void aSlowJournalDoesNotReleaseABurstUnderARateLimit(int rate) {
    Engine journaled = Engine.journaled();
    var receipts = new Receipts(10_000);
    IntSupplier receive =
        () -> {
          Fetch fetch =
              journaled
                  .broker
                  .access(LocalCaller.BROKER)
                  .fetch(receipts, "t", SubscribeOptions.group("g"), "", () -> {});
          int taken = fetch.take(rate, lease -> true);
          fetch.end(true);
          return taken;
        };
    assertThat(receive.getAsInt()).isZero();
    GroupSettings limit = GroupSettings.unchanged().withRateLimit(rate, Duration.ofSeconds(1));
    journaled.broker.admin().alterGroup("t", "g", limit.withKeepLeases(true));
    for (int i = 0; i < 2 * rate; i++) {
      journaled.publish("t", "job");
    }

    // The journal records nothing for half a second, so all these jobs start within 900 ms.
    int started = 0;
    for (int millis = 0; millis < 1_400; millis++) {
      started += receive.getAsInt();
      journaled.time.advance(Duration.ofMillis(1));
      journaled.broker.runTimers();
      if (millis >= 500) {
        journaled.settle();
      }
    }
    assertThat(started).isBetween(rate * 9 / 10, rate);
  }

  private List<String> findings() {
    return engine.broker.admin().explain("t", "g").findings().stream()
        .map(Explanation.Finding::code)
        .filter(code -> code.startsWith("group-"))
        .toList();
  }

  @Test
  void explainNamesALimitOnlyIfAJobCouldStartWithoutIt() {
    Engine.Reader reader = new Worker().reader;
    GroupSettings limit = GroupSettings.unchanged().withMaxRunning(1);
    engine.broker.admin().alterGroup("t", "g", limit.withAckDeadline(Duration.ofHours(1)));
    engine.publish("t", Engine.keyed("ann", "first"));
    assertThat(reader.texts()).containsExactly("first");
    assertThat(findings()).containsExactly("group-moving");

    engine.publish("t", Engine.keyed("ann", "second"));
    assertThat(findings()).containsExactly("group-waiting-for-keys");

    engine.publish("t", Engine.keyed("bob", "third"));
    assertThat(findings()).containsExactly("group-running-limit");

    engine.advance(Duration.ofMinutes(2));
    assertThat(findings()).containsExactly("group-busy", "group-running-limit");
  }

  @Test
  void explainNamesTheRateLimitOnlyOnceARetryIsDue() {
    Engine.Reader reader = new Worker().reader;
    GroupSettings limit = GroupSettings.unchanged().withRateLimit(1, Duration.ofHours(1));
    engine.broker.admin().alterGroup("t", "g", limit);
    engine.publish("t", "job");
    reader.nack(reader.poll().getFirst(), 60_000);
    assertThat(findings()).containsExactly("group-retrying");

    engine.advance(Duration.ofMinutes(2));
    assertThat(findings()).containsExactly("group-rate-limit");
  }

  @Test
  void explainGivesTheExactPeriodOfARate() {
    start(GroupSettings.unchanged().withRateLimit(1, Duration.ofMillis(1_100)));
    race();
    assertThat(engine.broker.admin().explain("t", "g").findings().getFirst().why())
        .contains("rate_limit is 1 in 1100ms.");
  }

  @Test
  void explainBlamesNoConsumerForAKeyThatWaitsForItsRetry() {
    Engine.Reader reader = new Worker().reader;
    engine.publish("t", Engine.keyed("k", "a"), Engine.keyed("k", "b"));
    reader.nack(reader.poll().getFirst(), 60_000);
    assertThat(engine.broker.admin().explainMessage("t", 0, 1).findings().getFirst().remedy())
        .isEqualTo("Look up the last error of offset 0, or cancel that job.");
  }

  @Test
  void theFastestWorkerDoesNotKeepTheOnlySlot() {
    start(GroupSettings.unchanged().withMaxRunning(1));
    for (race(); !acknowledgements.isEmpty(); race()) {
      assertThat(acknowledgements).hasSize(1);
      acknowledgements.remove().run();
    }
    assertSharedFairly();
  }

  @Test
  void aFreeSlotWakesOneWorkerAndThenOthersIfThatOneDoesNotPoll() {
    start(GroupSettings.unchanged().withMaxRunning(1));
    race();
    acknowledgements.remove().run();
    List<Worker> signalled =
        workers.stream().filter(one -> one.seenSignals != one.reader.signals).toList();
    assertThat(signalled).hasSize(1);

    workers.removeAll(signalled);
    engine.advance(Duration.ofMillis(5));
    race();
    assertThat(acknowledgements).hasSize(1);
  }
}

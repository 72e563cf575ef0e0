package io.blipmq.core.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.internal.Supervisor;
import io.blipmq.testkit.Fault;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

@Tag("expects:task_failed")
@Tag("expects:thread_failed")
final class SupervisorTest {
  private final List<Supervisor.Failure> watched = new CopyOnWriteArrayList<>();
  private final Runnable unwatch = Supervisor.watch(watched::add);

  @AfterEach
  void stop() {
    unwatch.run();
  }

  @ParameterizedTest
  @EnumSource
  void countsEveryFailureOfATaskButLogsOnlyTheFirstOfAMinute(Fault fault) {
    var supervisor = new Supervisor();
    long before = Supervisor.taskFailures();
    var printed = new ByteArrayOutputStream();
    PrintStream err = System.err;
    System.setErr(new PrintStream(printed, true, StandardCharsets.UTF_8));
    try {
      for (int i = 0; i < 100; i++) {
        assertThat(supervisor.attempt("sweep", fault::raise)).isFalse();
      }
      assertThat(supervisor.attempt("other", fault::raise)).isFalse();
      assertThat(supervisor.attempt("sweep", () -> {})).isTrue();
    } finally {
      System.setErr(err);
    }
    assertThat(Supervisor.taskFailures() - before).isEqualTo(101);
    assertThat(printed.toString(StandardCharsets.UTF_8))
        .containsOnlyOnce("event=task_failed task=sweep")
        .containsOnlyOnce("event=task_failed task=other")
        .contains(Fault.TEXT);
  }

  @ParameterizedTest
  @EnumSource
  void aDutyBeginsAgainAfterAPause(Fault fault) {
    List<Long> starts = new ArrayList<>();
    Supervisor.duty(
            "watch",
            () -> {
              starts.add(System.nanoTime());
              if (starts.size() == 1) {
                Thread.currentThread().interrupt();
                fault.raise();
              }
            })
        .run();
    assertThat(Thread.interrupted()).isTrue();
    assertThat(starts).hasSize(2);
    assertThat(Duration.ofNanos(starts.get(1) - starts.get(0)))
        .isGreaterThanOrEqualTo(Duration.ofSeconds(1));
    assertThat(watched).isEmpty();
  }

  @ParameterizedTest
  @EnumSource
  void theFailureOfAShortThreadCountsOnlyAsATask(Fault fault) throws InterruptedException {
    long before = Supervisor.taskFailures();
    Supervisor.startTask("lookup", fault::raise).join();
    Supervisor.startPlatformTask("lookup", fault::raise).join();
    assertThat(Supervisor.taskFailures() - before).isEqualTo(2);
    assertThat(watched).isEmpty();
  }

  @ParameterizedTest
  @EnumSource
  void theEndOfAThreadIsReported(Fault fault) throws InterruptedException {
    Supervisor.start("minor", fault::raise).join();
    List<Supervisor.Failure> owned = new ArrayList<>();
    Thread essential = Supervisor.essential("major", fault::raise, owned::add);
    essential.start();
    essential.join();

    assertThat(watched).extracting(Supervisor.Failure::thread).containsExactly("minor", "major");
    assertThat(watched).extracting(Supervisor.Failure::essential).containsExactly(false, true);
    assertThat(owned).containsExactly(watched.getLast());
    assertThat(owned.getFirst().describe()).contains("major", Fault.TEXT);
  }

  @Test
  void anOwnerThatRunsOutOfMemoryIsToldAgain() {
    var told = new AtomicInteger();
    Supervisor.essential(
            Fault.ERROR::raise,
            failure -> {
              if (told.incrementAndGet() == 1) {
                throw new OutOfMemoryError(Fault.TEXT);
              }
            })
        .run();
    assertThat(told).hasValue(2);
  }
}

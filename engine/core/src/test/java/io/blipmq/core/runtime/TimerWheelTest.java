package io.blipmq.core.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.testkit.Fault;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

final class TimerWheelTest {
  private static final long MILLI = 1_000_000;
  private static final long SECOND = 1_000 * MILLI;

  private final AtomicInteger wakes = new AtomicInteger();
  private final TimerWheel wheel = new TimerWheel(0, wakes::incrementAndGet);
  private final List<Integer> fired = new ArrayList<>();

  private static Timeout running(Runnable task) {
    return new Timeout() {
      @Override
      protected void fire() {
        task.run();
      }
    };
  }

  private Timeout noting(int number) {
    return running(() -> fired.add(number));
  }

  @Test
  void firesNeverEarlyAndOnlyOnce() {
    wheel.schedule(noting(1), 5 * SECOND + 1);
    for (long now = 0; now <= 5 * SECOND; now += 100 * MILLI) {
      wheel.advance(now);
    }
    assertThat(fired).isEmpty();
    wheel.advance(5 * SECOND + MILLI);
    wheel.advance(10 * SECOND);
    assertThat(fired).containsExactly(1);
  }

  @Test
  void firesByTimeAndThenInTheOrderOfSchedulingAlsoAfterALongPause() {
    long[] times = new Random(1).longs(2_000, 1, 300).map(one -> one * 32 * MILLI).toArray();
    for (int i = 0; i < times.length; i++) {
      wheel.schedule(noting(i), times[i]);
    }
    wheel.advance(SECOND);
    wheel.advance(60 * SECOND);
    assertThat(fired)
        .isEqualTo(
            IntStream.range(0, times.length)
                .boxed()
                .sorted(Comparator.comparingLong(i -> times[i]))
                .toList());
  }

  @Test
  void movesAndCancelsATimeout() {
    Timeout moved = noting(1);
    Timeout canceled = noting(2);
    wheel.schedule(moved, MILLI);
    wheel.schedule(canceled, MILLI);
    wheel.schedule(moved, SECOND);
    assertThat(wheel.cancel(canceled)).isTrue();
    wheel.advance(SECOND - MILLI);
    assertThat(fired).isEmpty();
    wheel.advance(SECOND);
    assertThat(fired).containsExactly(1);
    assertThat(wheel.cancel(moved)).isFalse();
  }

  @Test
  void wakesAThreadThatFoundTheWheelEmpty() {
    Timeout first = noting(1);
    wheel.schedule(first, MILLI);
    wheel.cancel(first);
    assertThat(wheel.nextNanos()).isEqualTo(Long.MAX_VALUE);
    wheel.schedule(noting(2), SECOND);
    assertThat(wakes).hasValue(2);
  }

  @ParameterizedTest
  @EnumSource
  @Tag("expects:timer_failed")
  void aTimeoutThatFailsFiresAgainAfterASecondAndDelaysNoOther(Fault fault) {
    wheel.schedule(
        running(() -> {
          fired.add(1);
          if (fired.size() < 4) {
            fault.raise();
          }
        }),
        MILLI);
    wheel.schedule(noting(2), MILLI);
    wheel.advance(MILLI);
    wheel.advance(SECOND);
    assertThat(fired).containsExactly(1, 2);
    for (int second = 1; second < 5; second++) {
      wheel.advance(second * SECOND + MILLI);
    }
    assertThat(fired).containsExactly(1, 2, 1, 1);
  }

  @Test
  void theHeartbeatShowsEachTimeout() {
    List<Long> steps = new ArrayList<>();
    wheel.schedule(running(() -> steps.add(wheel.heartbeat.step())), MILLI);
    wheel.schedule(running(() -> steps.add(wheel.heartbeat.step())), MILLI);
    wheel.advance(MILLI);
    assertThat(steps).containsExactly(1L, 2L);
    assertThat(wheel.heartbeat.step()).isZero();
  }

  @Test
  void survivesAThreadThatMovesTimeoutsWhileTheyBecomeDue() throws InterruptedException {
    Timeout[] all = new Timeout[3_000];
    Arrays.setAll(all, ignored -> running(() -> {}));
    var round = new AtomicInteger();
    var done = new AtomicBoolean();
    Thread mover =
        Thread.ofPlatform()
            .start(() -> {
              Random random = new Random(1);
              while (!done.get()) {
                long ticks = 50L * round.get() + random.nextInt(100);
                wheel.schedule(all[random.nextInt(all.length)], ticks * MILLI);
              }
            });
    try {
      Random random = new Random(2);
      while (round.get() < 300) {
        for (Timeout one : all) {
          wheel.schedule(one, (50L * round.get() + random.nextInt(50)) * MILLI);
        }
        wheel.advance(50L * round.incrementAndGet() * MILLI);
      }
    } finally {
      done.set(true);
      mover.join();
    }
    wheel.advance(3_600 * SECOND);
    assertThat(all).noneMatch(wheel::isScheduled);
  }
}

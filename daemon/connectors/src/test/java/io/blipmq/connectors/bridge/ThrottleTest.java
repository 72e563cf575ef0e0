package io.blipmq.connectors.bridge;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayDeque;
import java.util.function.LongPredicate;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A backlog against the usual kinds of rate limit, with time moved by hand. */
final class ThrottleTest {
  private static final long MILLI = 1_000_000;
  private static final long SECOND = 1_000 * MILLI;
  private static final int BACKLOG = 5_000;

  private record Answer(long dueNanos, boolean accepted) {}

  private record Run(double seconds, int refusals) {}

  /** Sends as {@link MqttPublisher} does. */
  private static Run run(double maxRate, long roundTripMillis, LongPredicate broker) {
    Throttle throttle = new Throttle(maxRate, 0);
    ArrayDeque<Answer> inFlight = new ArrayDeque<>();
    int confirmed = 0;
    int refusals = 0;
    boolean draining = false;
    long now = 0;
    for (; confirmed < BACKLOG && now < 600 * SECOND; now += MILLI) {
      while (!inFlight.isEmpty() && inFlight.element().dueNanos() <= now) {
        if (inFlight.remove().accepted()) {
          confirmed++;
          throttle.confirmed(now, inFlight.size() + 1);
        } else {
          refusals++;
          draining = true;
        }
      }
      if (draining && inFlight.isEmpty()) {
        draining = false;
        throttle.slowDown(now);
      }
      while (!draining
          && confirmed + inFlight.size() < BACKLOG
          && inFlight.size() < throttle.window()
          && throttle.delayNanos(now) <= 0) {
        throttle.sent(now);
        inFlight.add(new Answer(now + roundTripMillis * MILLI, broker.test(now)));
      }
    }
    return new Run((double) now / SECOND, refusals);
  }

  @ParameterizedTest
  @CsvSource({"100, 1", "100, 50", "100, 200", "10, 1", "10, 50", "2, 1", "2, 20"})
  void followsATokenBucketOfAHundredASecond(int burst, long roundTripMillis) {
    Run run = run(Double.POSITIVE_INFINITY, roundTripMillis, new TokenBucket(100, burst, 0));
    assertThat(run.seconds()).isLessThan(70);
    assertThat(run.refusals()).isLessThan(BACKLOG / 20);
  }

  @ParameterizedTest
  @CsvSource({"1", "50"})
  void followsALimitForEachSecondOfTheClock(long roundTripMillis) {
    int[] taken = new int[600];
    Run run =
        run(Double.POSITIVE_INFINITY, roundTripMillis, now -> ++taken[(int) (now / SECOND)] <= 100);
    assertThat(run.seconds()).isLessThan(70);
    assertThat(run.refusals()).isLessThan(BACKLOG / 20);
  }

  @Test
  void speedsUpAgainWhenTheLimitIsGone() {
    Run run = run(Double.POSITIVE_INFINITY, 1, now -> now > 20 * SECOND);
    assertThat(run.seconds()).isLessThan(45);
    assertThat(run.refusals()).isLessThan(20);
  }

  @Test
  void aConfiguredRateIsNeverExceeded() {
    Run run = run(100, 20, new TokenBucket(100, 3, 0));
    assertThat(run.seconds()).isBetween(49.0, 52.0);
    assertThat(run.refusals()).isZero();
  }
}

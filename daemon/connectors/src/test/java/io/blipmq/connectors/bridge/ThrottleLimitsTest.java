package io.blipmq.connectors.bridge;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** How single events change the window and the rate. */
final class ThrottleLimitsTest {
  private static final long MILLI = 1_000_000;

  private long now = 77_300 * MILLI;
  private Throttle throttle = new Throttle(Double.POSITIVE_INFINITY, now);

  private void confirm(int count, int inFlight) {
    for (int i = 0; i < count; i++) {
      throttle.confirmed(now, inFlight);
    }
  }

  private void assertRate(double perSecond) {
    long due = now + throttle.delayNanos(now);
    throttle.sent(due);
    assertThat(1e9 / throttle.delayNanos(due)).isCloseTo(perSecond, within(0.001));
  }

  @Test
  void theWindowGrowsOnlyWhileMoreThanHalfOfItIsUsed() {
    confirm(100, 2);
    confirm(7, 3);
    assertThat(throttle.window()).isEqualTo(4);
    confirm(1, 3);
    assertThat(throttle.window()).isEqualTo(5);
    throttle.closeWindow();
    assertThat(throttle.window()).isOne();
  }

  @Test
  void refusalsInARowDoubleThePauseButLowerTheLimitsOnce() {
    confirm(100, 1);
    for (long millis : new long[] {50, 100, 200, 400, 800, 1_600, 3_200, 5_000, 5_000}) {
      throttle.slowDown(now);
      assertThat(throttle.delayNanos(now)).isEqualTo(millis * MILLI);
      assertThat(throttle.window()).isOne();
    }
    confirm(1, 1);
    assertThat(throttle.window()).isEqualTo(3);
    assertRate(90);
  }

  @ParameterizedTest
  @CsvSource({"999, 108", "1000, 90", "1999, 90", "2000, 18"})
  void slowsToJustBelowTheBetterOfTheLastTwoSeconds(long millis, double rate) {
    now += 3_000 * MILLI;
    confirm(100, 1);
    now += millis * MILLI;
    confirm(20, 1);
    throttle.slowDown(now);
    assertRate(rate);
  }

  @Test
  void oldConfirmationsCountAfterSilenceButNotAfterARefusal() {
    confirm(100, 1);
    now += 10_000 * MILLI;
    throttle.slowDownAfterSilence(now);
    assertRate(90);

    confirm(100, 1);
    now += 10_000 * MILLI;
    throttle.slowDown(now);
    assertRate(5);
  }

  @ParameterizedTest
  @CsvSource({"0, 5", "2, 5.4", "5, 7.5", "10, 15", "60, 15"})
  void theRateRecoversFasterAsTimePasses(long seconds, double rate) {
    throttle.slowDown(now);
    now += seconds * 1_000 * MILLI;
    confirm(10, 1);
    assertRate(rate);
  }

  @ParameterizedTest
  @CsvSource({"0, 100", "1, 99", "2, 98", "500, 98"})
  void aLateSenderMakesUpAtMostTwoMilliseconds(long lateMillis, long delayMillis) {
    throttle = new Throttle(10, now);
    now += lateMillis * MILLI;
    throttle.sent(now);
    assertThat(throttle.delayNanos(now)).isEqualTo(delayMillis * MILLI);
  }
}

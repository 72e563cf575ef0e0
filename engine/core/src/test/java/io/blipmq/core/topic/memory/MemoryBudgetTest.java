package io.blipmq.core.topic.memory;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.Message;
import io.blipmq.core.Threshold;
import java.util.function.LongPredicate;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The marks and shares of the memory limit, to the byte. */
final class MemoryBudgetTest {
  private static final long LIMIT = 6_400_000;
  private static final long THREE_QUARTERS = 4_800_000;

  private final MemoryBudget budget = new MemoryBudget(LIMIT, 0);

  private void assertTakesUpTo(long bytes, LongPredicate take) {
    assertThat(take.test(bytes + 1)).isFalse();
    assertThat(budget.usedBytes()).isZero();
    assertThat(take.test(bytes)).isTrue();
    assertThat(budget.usedBytes()).isEqualTo(bytes);
    budget.release(bytes);
  }

  @Test
  void messagesStopAtTheLimitAndUrgentWorkAQuarterAboveIt() {
    assertTakesUpTo(LIMIT, budget::tryTake);
    assertTakesUpTo(8_000_000, budget::tryTakeMargin);
    budget.take(LIMIT);
    assertThat(Threshold.of(bytes -> !budget.fitsMargin(bytes))).isEqualTo(1_600_001);
  }

  @ParameterizedTest
  @CsvSource({"0, 4800000", "5000000, 5000000", "9000000, 6400000"})
  void publishersBeginToHelpBetweenThreeQuartersAndTheLimit(long wanted, long mark) {
    assertTakesUpTo(THREE_QUARTERS, budget::tryTakeWithoutRelief);
    budget.relieveAbove(wanted);
    assertTakesUpTo(mark, budget::tryTakeWithoutRelief);
  }

  @Test
  void recoveredStateRaisesTheMarksButNotTheConfiguredLimit() {
    budget.leaveRoomAbove(7_200_000);
    assertTakesUpTo(8_000_000, budget::tryTake);
    assertTakesUpTo(6_000_000, budget::tryTakeWithoutRelief);
    assertThat(budget.limitBytes()).isEqualTo(LIMIT);
  }

  @Test
  void memoryIsShortAboveThreeQuarters() {
    budget.take(800_000);
    assertThat(budget.bytesUntilShort()).isEqualTo(4_000_000);
    assertThat(Threshold.of(budget::take, () -> budget.pressure() == MemoryPressure.HIGH))
        .isEqualTo(4_000_001);
  }

  @Test
  void aRefusalCountsForAMinuteWhileMemoryStaysShort() {
    budget.take(THREE_QUARTERS + 1);
    assertThat(budget.refusesMessages(500)).isFalse();
    budget.messageRefused(500);
    assertThat(budget.messageRefusals()).isOne();
    assertThat(budget.refusesMessages(60_000_000_499L)).isTrue();
    assertThat(budget.refusesMessages(60_000_000_500L)).isFalse();
    budget.release(1);
    assertThat(budget.refusesMessages(500)).isFalse();
  }

  @Test
  void releasedMessagesRefillTheReserve() {
    budget.take(LIMIT);
    assertThat(budget.reserve().tryTake(100_000, 0)).isTrue();
    budget.releaseMessages(30_000);
    assertThat(budget.usedBytes()).isEqualTo(LIMIT + 70_000);
    assertThat(budget.reserve().tryTake(30_001, 0)).isFalse();
    assertThat(budget.reserve().tryTake(30_000, 0)).isTrue();
  }

  @ParameterizedTest
  @CsvSource({"1, 512", "64, 4096", "4096, 65536"})
  void aBacklogGetsASixteenthWithinBounds(long limitMebibytes, long shareKibibytes) {
    assertThat(new MemoryBudget(limitMebibytes << 20, 0).backlogShareBytes())
        .isEqualTo(shareKibibytes << 10);
  }

  @ParameterizedTest
  @CsvSource({"16383, 3", "16384, 1"})
  void aLargeMessageIsChargedOnceUntilItsLastHolderReleasesIt(int bytes, long charges) {
    Message message = Message.of(new byte[bytes - Message.of("").memoryBytes()]);
    assertThat(MemoryBudget.isChargedOnce(message)).isEqualTo(charges == 1);
    for (int i = 0; i < 3; i++) {
      budget.hold(message);
    }
    assertThat(budget.usedBytes()).isEqualTo(charges * bytes);
    budget.release(message);
    budget.release(message);
    assertThat(budget.usedBytes()).isEqualTo(bytes);
    budget.release(message);
    assertThat(budget.usedBytes()).isZero();
  }

  @Test
  void unsettledMessagesAreLimitedOnlyWhileMemoryIsShort() {
    assertThat(budget.takeShared(THREE_QUARTERS, THREE_QUARTERS)).isTrue();
    assertThat(budget.mayHoldUnsettled(THREE_QUARTERS)).isTrue();
    assertThat(budget.takeShared(1, THREE_QUARTERS + 1)).isFalse();
    assertThat(budget.usedBytes()).isEqualTo(THREE_QUARTERS + 1);
  }

  @ParameterizedTest
  @CsvSource({"6000000, 500000, 100000", "6400000, 400000, 25000", "9000000, 1, 25000"})
  void aSubscriptionMayHoldAQuarterOfWhatIsLeft(long used, long share, long journaledShare) {
    budget.take(used);
    assertThat(Threshold.of(held -> !budget.isWithinShare(held))).isEqualTo(share);
    assertThat(Threshold.of(held -> !budget.mayHoldUnsettled(held))).isEqualTo(journaledShare);
  }

  @Test
  void outcomesGetAnEighth() {
    assertThat(budget.takeForOutcomes(900_000)).isEqualTo(-100_000);
    assertThat(budget.takeForOutcomes(-600_000)).isEqualTo(500_000);
    assertThat(budget.usedBytes()).isEqualTo(300_000);
  }

  @Test
  void aStringCountsTwoBytesForEachCharacter() {
    assertThat(MemoryBudget.textBytes("orders")).isEqualTo(48 + 12);
  }
}

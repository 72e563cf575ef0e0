package io.blipmq.core.topic.memory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.blipmq.api.BlipException;
import io.blipmq.core.Threshold;
import java.util.function.LongConsumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** How much state is admitted, and which refusals count. */
final class StateBudgetTest {
  private static final long LIMIT = 6_400_000;
  private static final long SHARE = 3_200_000;
  private static final long RESERVE = 100_000;
  private static final long SESSION = 8_192;

  private final MemoryBudget memory = new MemoryBudget(LIMIT, 50_000);
  private final StateBudget state = memory.state();

  private void session(long bytes) {
    state.check(bytes, "a session");
  }

  private void topic(long bytes) {
    state.checkContent(bytes, "a topic");
  }

  private void borrow(long bytes) {
    state.take(bytes, true);
  }

  private static void assertRoom(LongConsumer check, long bytes) {
    check.accept(bytes);
    assertRefused(() -> check.accept(bytes + 1));
  }

  private static void assertRefused(Runnable action) {
    assertThatThrownBy(action::run).isInstanceOf(BlipException.QueueFull.class);
  }

  private String add(long bytes) {
    session(bytes);
    return "added";
  }

  @Test
  void stateGetsHalfOfTheLimitAndTopicsLeaveRoomForSessions() {
    state.take(1_000_000, false);
    assertRoom(this::session, 2_200_000);
    assertRoom(this::topic, 2_200_000 - RESERVE / 4);
    assertThat(state.refusals()).isEqualTo(2);
    assertThat(state.finalRefusals()).isEqualTo(2);
    assertThat(state.usedBytes()).isEqualTo(1_000_000).isEqualTo(memory.usedBytes());
  }

  @Test
  void stateAndConsumersMayExceedALimitThatMessagesHaveFilled() {
    memory.take(LIMIT);
    assertRoom(this::topic, LIMIT / 8 - RESERVE - RESERVE / 4);
    assertRoom(this::session, LIMIT / 8);
    assertRoom(state::checkConsumer, LIMIT / 4);
    assertThat(state.refusals()).isZero();
    assertThat(state.finalRefusals()).isEqualTo(3);
  }

  @ParameterizedTest
  @CsvSource({"30000, 3200000", "80000, 3170000"})
  void retainedMessagesTakeFromTheShareOnlyBeyondTheirAllowance(long retained, long room) {
    state.takeRetained(retained);
    assertThat(state.retainedBytes()).isEqualTo(retained);
    assertRoom(this::session, room);
  }

  @Test
  void borrowedStateKeepsOutOnlyOtherBorrowers() {
    borrow(1_000_000);
    assertThat(state.fixedBytes()).isZero();
    assertRoom(this::session, SHARE);
    assertRoom(this::topic, SHARE - RESERVE / 4);
    assertRoom(bytes -> state.check(bytes, "a visitor", true), 2_200_000);
  }

  @Test
  void borrowedStateTakesRoomFromMessagesOnlyBeyondASixteenth() {
    borrow(100_000);
    assertThat(memory.ceilingBytes()).isEqualTo(LIMIT + 100_000);
    borrow(300_001);
    assertThat(memory.ceilingBytes()).isEqualTo(LIMIT + 400_000);
    assertThat(state.hasLentTooMuch()).isFalse();
    memory.take(LIMIT);
    assertThat(state.hasLentTooMuch()).isTrue();
    borrow(-1);
    assertThat(state.hasLentTooMuch()).isFalse();
  }

  @Test
  void stateIsOverdrawnOnlyIfSomeIsBorrowed() {
    assertThat(Threshold.of(this::borrow, state::isOverdrawn)).isEqualTo(3_600_001);
    state.take(LIMIT);
    assertThat(state.isOverdrawn()).isFalse();
  }

  @Test
  void anOverdraftEndsWithItsAction() {
    assertThat(state.overdraw(() -> add(3_600_000))).isEqualTo("added");
    assertRefused(() -> state.overdraw(() -> add(3_600_001)));
    assertRoom(this::session, SHARE);
  }

  @Test
  void growingStateIsShortBeforeItIsFullAndSessionsFitLongest() {
    assertThat(Threshold.of(state::take, state::isShort)).isEqualTo(2_800_001);
    assertThat(Threshold.of(state::take, state::isInReserve)).isEqualTo(3_100_001);
    assertThat(Threshold.of(state::take, state::isFull)).isEqualTo(3_159_001);
    assertThat(Threshold.of(state::take, () -> !state.hasRoomForSession()))
        .isEqualTo(SHARE - SESSION + 1);
  }

  @Test
  void onlyReservesAreLeftOnceMemoryIsWellAboveTheLimit() {
    assertThat(Threshold.of(memory::take, state::isInReserve)).isEqualTo(LIMIT + 2 * RESERVE + 1);
  }

  @Test
  void aRefusalIsReportedUntilThereHasBeenRoom() {
    state.take(3_084_001);
    assertThat(state.isRefusing()).isFalse();
    assertRefused(() -> add(SHARE));
    assertThat(state.isRefusing()).isTrue();
    state.take(-1);
    assertThat(state.isRefusing()).isFalse();
    state.take(1);
    assertThat(state.isRefusing()).isFalse();
  }

  @Test
  void aRefusalThatARetryOvercomesIsNotFinal() {
    String result =
        state.withRetries(() -> {
          assertRefused(() -> state.withRetries(() -> add(LIMIT)));
          assertRefused(() -> add(LIMIT));
          return add(1);
        });
    assertThat(result).isEqualTo("added");
    assertThat(state.refusals()).isEqualTo(2);
    assertThat(state.finalRefusals()).isZero();
  }

  @Test
  void aRefusalThatRetriesPassOnCountsOnce() {
    assertRefused(() -> state.withRetries(() -> add(LIMIT)));
    assertThat(state.finalRefusals()).isOne();
    memory.take(2 * LIMIT);
    assertRefused(() -> state.withRetries(() -> add(1)));
    assertThat(state.finalRefusals()).isEqualTo(2);
  }

  @Test
  void theRoomAboveOversizedRecoveredStateShrinksWithIt() {
    state.take(10_000_000);
    state.recovered();
    assertThat(state.isRefusing()).isTrue();
    assertThat(state.hasRoomForSession()).isTrue();
    assertRefused(() -> topic(1));
    state.take(50_000);
    assertRoom(this::session, 150_000);
    assertThat(memory.ceilingBytes()).isEqualTo(10_800_000);

    state.take(-2_050_000);
    assertRoom(this::session, 200_000);
    assertThat(memory.ceilingBytes()).isEqualTo(8_800_000);

    state.take(SHARE - 8_000_000);
    assertRoom(this::session, 0);
    assertThat(memory.ceilingBytes()).isEqualTo(LIMIT);
  }
}

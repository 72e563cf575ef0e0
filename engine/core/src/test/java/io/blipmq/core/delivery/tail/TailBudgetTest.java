package io.blipmq.core.delivery.tail;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.core.BrokerConfig;
import io.blipmq.core.Engine;
import io.blipmq.core.port.TailLimits;
import io.blipmq.core.runtime.Timeout;
import io.blipmq.core.topic.memory.MemoryBudget;
import io.blipmq.core.topic.memory.StateBudget;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class TailBudgetTest {
  private static final long LIMIT = 6_400_000;
  private static final int CURSOR = 200;
  private static final long ALLOWANCE = LIMIT / 16 / CURSOR;
  private static final int MAX_PAIRS = 1_000;
  private static final Tail.Key KEY = new Tail.Key("f/#", 10, false);

  private final Engine engine =
      Engine.withTails(new TailLimits(0, MAX_PAIRS), BrokerConfig.defaults(LIMIT), null);
  private final MemoryBudget memory = engine.broker.budget();
  private final StateBudget state = memory.state();
  private final TailBudget budget = new TailBudget(engine.services(), CURSOR);
  private final List<Turn> called = new ArrayList<>();

  private final class Turn extends Timeout {
    @Override
    protected void fire() {
      called.add(this);
    }
  }

  private List<Turn> nextCalled() {
    called.clear();
    engine.advance(Duration.ofMillis(1));
    return called;
  }

  @ParameterizedTest
  @CsvSource({"false, 620", "true, 0"})
  void partitionsAndPairsAreStateThatAPassiveTailOnlyBorrows(boolean passive, long fixed) {
    long before = state.usedBytes();

    budget.count(new Tail.Key("f/#", 10, passive), 3, 10);

    assertThat(state.usedBytes() - before).isEqualTo(620).isEqualTo(budget.bytes(3, 10));
    assertThat(state.fixedBytes() - before).isEqualTo(fixed);
  }

  @Test
  void entriesAreChargedAndReleasedInWholeGroups() {
    long before = memory.usedBytes();
    for (int step = 1; step <= 400; step++) {
      synchronized (engine.services().arrivals().indexLock()) {
        budget.countEntries(step <= 200 ? 1 : -1);
      }

      long entries = Math.min(step, 400 - step);
      assertThat(memory.usedBytes() - before).isEqualTo((entries - entries % 64) * TailEntry.BYTES);
    }
  }

  @ParameterizedTest
  @CsvSource({"0, false", "1, true"})
  void isCrowdedIfTheMissingCursorsWouldNotFitInPlaceOfTheTails(int excess, boolean crowded) {
    state.take(state.limitBytes() - state.usedBytes() - 70 * CURSOR + excess);
    budget.count(KEY, 10, 100);
    budget.countCursors(30);

    assertThat(budget.isCrowded()).isEqualTo(crowded);
  }

  @ParameterizedTest
  @CsvSource({"0, 0, false", "1, 0, true", "0, 1, true"})
  void isCrowdedBeyondTheMostPairsOrHalfTheMargin(int pairs, int bytes, boolean crowded) {
    budget.count(KEY, 1, MAX_PAIRS + pairs);
    memory.take(LIMIT + LIMIT / 8 + bytes - memory.usedBytes());

    assertThat(budget.isCrowded()).isEqualTo(crowded);
  }

  @ParameterizedTest
  @CsvSource({"1, 1, 1, true", "0, 1, 1, false", "1, 0, 1, false", "1, 1, 0, false"})
  void isExhaustedIfTheWindowsOfACrowdTakeAQuarterOfTheReserve(
      int pairs, int used, int windows, boolean exhausted) {
    long quarter = memory.reserveBytes() / 4;
    budget.count(KEY, 1, MAX_PAIRS + pairs);
    budget.countWindows(quarter + windows);
    memory.take(LIMIT + quarter + used - memory.usedBytes());

    assertThat(budget.isExhausted()).isEqualTo(exhausted);
  }

  @Test
  void stateIsSpareWhileMoreThanAnEighthOfTheLimitIsLeft() {
    state.take(state.limitBytes() - state.usedBytes() - LIMIT / 8 - 1);
    assertThat(budget.hasSpareState()).isTrue();
    state.take(1);
    assertThat(budget.hasSpareState()).isFalse();
  }

  @Test
  void windowsShareASixteenthOfTheLimit() {
    budget.countWindows(LIMIT / 16);
    assertThat(budget.areWindowsFull()).isFalse();
    budget.countWindows(1);
    assertThat(budget.areWindowsFull()).isTrue();
  }

  @Test
  void turnsBeginUntilTheAllowanceIsUsedUp() {
    assertThat(budget.beginTurn(new Turn(), ALLOWANCE - 1, false)).isTrue();
    assertThat(budget.beginTurn(new Turn(), 1, false)).isTrue();
    assertThat(budget.isTurnAwaited()).isFalse();

    assertThat(budget.beginTurn(new Turn(), 1, false)).isFalse();
    assertThat(budget.isTurnAwaited()).isTrue();
  }

  @Test
  void waitingTurnsAreCalledOneByOneInTheirOrder() {
    List<Turn> turns = List.of(new Turn(), new Turn(), new Turn());
    budget.lend(ALLOWANCE + 1);
    turns.forEach(turn -> budget.beginTurn(turn, 1, false));

    budget.lend(-1);
    assertThat(nextCalled()).isEmpty();
    budget.lend(-10);
    assertThat(nextCalled()).containsExactly(turns.get(0));
    assertThat(budget.beginTurn(turns.get(2), 1, false)).isFalse();
    assertThat(budget.beginTurn(turns.get(0), 1, false)).isTrue();
    assertThat(nextCalled()).containsExactly(turns.get(1));
    budget.withdraw(turns.get(1));
    assertThat(nextCalled()).containsExactly(turns.get(2));
  }

  @Test
  void aTurnGrowsUntilTheOthersHaveTwiceTheAllowance() {
    budget.lend(2 * ALLOWANCE + 50);

    assertThat(budget.mayGrow(51)).isTrue();
    assertThat(budget.mayGrow(50)).isFalse();
  }

  @Test
  void smallRequestsOfPromptConsumersOvertakeTheOldestByOneAllowance() {
    List<Turn> turns = List.of(new Turn(), new Turn(), new Turn(), new Turn());
    long[] wanted = {1, ALLOWANCE, ALLOWANCE - 2, 2};
    budget.lend(ALLOWANCE);
    for (int i = 0; i < wanted.length; i++) {
      budget.beginTurn(turns.get(i), wanted[i], i == 0);
      assertThat(budget.isTurnAwaitedByPrompt()).isEqualTo(i > 0);
    }
    budget.lend(-ALLOWANCE);

    for (int next : new int[] {3, 2, 0, 1}) {
      assertThat(nextCalled()).containsExactly(turns.get(next));
      assertThat(budget.beginTurn(turns.get(next), wanted[next], next == 0)).isTrue();
      budget.lend(-wanted[next]);
    }
  }

  @Test
  void smallTurnsRunBesideALargeOneUpToAnEighthOfIt() {
    budget.beginTurn(new Turn(), ALLOWANCE, false);

    assertThat(budget.beginTurn(new Turn(), 1, true)).isFalse();
    assertThat(budget.beginTurn(new Turn(), ALLOWANCE / 8, false)).isTrue();
    assertThat(budget.beginTurn(new Turn(), 1, false)).isFalse();
  }
}

package io.blipmq.gateway.connection.balance;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

final class FewestLoopsTest {
  private static final int LOOPS = 4;
  private static final int ALL = LoopBalance.ALL;

  private final FewestLoops balance = new FewestLoops(LOOPS);
  private long nanos = 1;

  private LoopBalance.Move works(int loop, double load, int connections) {
    return works(loop, load, connections, true);
  }

  private LoopBalance.Move works(int loop, double load, int connections, boolean processorIdle) {
    return balance.measured(new LoopBalance.Work(loop, load, connections, processorIdle, nanos));
  }

  private static LoopBalance.Move to(int loop, int connections) {
    return new LoopBalance.Move(loop, connections);
  }

  @Test
  void placesNewConnectionsOnTheFirstLoopThatIsNotBusy() {
    assertThat(balance.place(nanos)).isZero();
    works(0, 0.7, 5);
    assertThat(balance.place(nanos)).isZero();
    works(0, 0.9, 1);
    assertThat(balance.place(nanos)).isEqualTo(1);
    works(1, 1, 1);
    works(2, 0.9, 1);
    works(3, 0.95, 1);
    assertThat(balance.place(nanos)).as("the least busy of all").isZero();
  }

  @Test
  void handsHalfOfTheConnectionsOfABusyLoopOver() {
    assertThat(works(0, 1, 8)).isEqualTo(to(1, 4));
    assertThat(works(0, 1, 4)).as("what is on its way counts").isEqualTo(to(2, 2));
    assertThat(works(1, 0.5, 4)).isEqualTo(to(1, 0));
  }

  @Test
  void leavesWhatASecondThreadDoesNotHelp() {
    assertThat(works(0, 1, 1)).as("one connection").isEqualTo(to(0, 0));
    assertThat(works(0, 1, 8, false)).as("no processor for it").isEqualTo(to(0, 0));
    assertThat(works(0, 0.7, 8)).as("not busy").isEqualTo(to(0, 0));
  }

  @Test
  void bringsConnectionsBackThatHaveLittleToDo() {
    works(0, 0.3, 4);
    assertThat(works(1, 0.3, 4)).as("too much for one").isEqualTo(to(1, 0));
    assertThat(works(2, 0.1, 4)).isEqualTo(to(0, ALL));
    assertThat(works(3, 0.15, 4)).as("the first is filled up").isEqualTo(to(1, ALL));
  }

  @Test
  void takesALoopThatIsNotLookedAtForAsleep() {
    works(0, 0.7, 1);
    nanos += 6 * FewestLoops.WINDOW_NANOS;
    assertThat(works(1, 0.2, 4)).isEqualTo(to(0, ALL));
  }

  @Test
  void takesABusyLoopForAsleepOnlyAfterALongTime() {
    works(0, 1, 1);
    nanos += 6 * FewestLoops.WINDOW_NANOS;
    assertThat(balance.place(nanos)).as("in the middle of something").isEqualTo(1);
    assertThat(works(1, 0.2, 4)).isEqualTo(to(1, 0));
    nanos += 50 * FewestLoops.WINDOW_NANOS;
    assertThat(balance.place(nanos)).isZero();
  }
}

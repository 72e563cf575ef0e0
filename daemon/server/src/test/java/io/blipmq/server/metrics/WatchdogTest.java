package io.blipmq.server.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.core.explain.Finding;
import io.blipmq.core.explain.Severity;
import io.blipmq.core.port.Heartbeat;
import io.blipmq.server.metrics.Watchdog.Part;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("expects:stalled")
final class WatchdogTest {
  private final Heartbeat first = new Heartbeat();
  private final Heartbeat second = new Heartbeat();
  private final Watchdog watchdog =
      new Watchdog(part -> part == Part.EVENT_LOOP ? List.of(first, second) : List.of());

  /** Runs checks while the first loop is busy and makes progress. */
  private Map<Part, Long> stallsAfter(int checks) {
    for (int i = 0; i < checks; i++) {
      first.working();
      watchdog.check();
    }
    return watchdog.stalls();
  }

  @Test
  void neitherABusyNorAnIdleLoopIsStalled() {
    assertThat(stallsAfter(100)).isEmpty();
  }

  @Test
  void oneLoopIsStalledFromTenChecksInOneStepUntilItsNextStep() {
    second.working();
    assertThat(stallsAfter(10)).isEmpty();
    assertThat(stallsAfter(1)).isEqualTo(Map.of(Part.EVENT_LOOP, 10L));
    assertThat(stallsAfter(5)).isEqualTo(Map.of(Part.EVENT_LOOP, 15L));

    second.idle();
    second.working();
    assertThat(stallsAfter(1)).isEmpty();
  }

  @Test
  void explainWarnsOfEachStalledPart() {
    var both = new Watchdog(part -> List.of(part == Part.JOURNAL ? first : second));
    first.working();
    second.working();
    List<Finding> found = new ArrayList<>();
    for (int i = 0; i <= 10; i++) {
      both.check();
      new StallCheck(both, new FailedThreads()).run(found::add);
    }
    assertThat(found)
        .extracting(Finding::code)
        .containsExactly("stalled", "stalled", "stalled", "stalled");
    assertThat(found).extracting(Finding::severity).containsOnly(Severity.WARNING);
    assertThat(found.get(1).why()).startsWith("The journal has made no progress for 10 seconds");
    assertThat(found.get(2).why()).startsWith("The journal's reader has made no progress");
    assertThat(found.get(3).why()).startsWith("The timer has made no progress");
    assertThat(found.get(1).remedy()).isEqualTo("Check the disk and the limit on open files.");
  }
}

package io.blipmq.api.internal.subscriber;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.Gap;
import io.blipmq.api.GapListener;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.internal.NonBlocking;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import org.junit.jupiter.api.Test;

final class GapReporterTest {
  private final List<String> warnings = new ArrayList<>();
  private final Queue<Runnable> minuteEnds = new ArrayDeque<>();

  private GapReporter reporter(SubscribeOptions options) {
    return new GapReporter("a/#", options, minuteEnds::add, warnings::add);
  }

  @Test
  void warnsOnceAMinuteAndCountsTheGapsInBetween() {
    GapReporter reporter = reporter(SubscribeOptions.unnamed());
    reporter.report(Gap.certain("purged"));
    for (int i = 0; i < 3; i++) {
      reporter.report(Gap.possible("restarted"));
    }
    assertThat(warnings).hasSize(1);
    minuteEnds.remove().run();

    assertThat(warnings).hasSize(2);
    assertThat(warnings.get(0)).contains("topic=a/# certain=true earlier_gaps=0", "purged");
    assertThat(warnings.get(1)).contains("certain=false earlier_gaps=2", "restarted");
  }

  @Test
  void aCertainGapDoesNotHideBehindPossibleOnes() {
    GapReporter reporter = reporter(SubscribeOptions.unnamed());
    reporter.report(Gap.possible("restarted"));
    reporter.report(Gap.certain("purged"));
    assertThat(warnings).hasSize(2).last().asString().contains("certain=true", "purged");

    reporter.report(Gap.certain("expired"));
    reporter.report(Gap.possible("restarted"));
    minuteEnds.remove().run();
    assertThat(warnings).hasSize(3).last().asString().contains("true earlier_gaps=1", "expired");
  }

  @Test
  void warnsAtOnceAfterAMinuteWithoutGaps() {
    GapReporter reporter = reporter(SubscribeOptions.unnamed());
    reporter.report(Gap.certain("purged"));
    minuteEnds.remove().run();
    assertThat(minuteEnds).isEmpty();

    reporter.report(Gap.possible("restarted"));
    assertThat(warnings).hasSize(2).last().asString().contains("certain=false earlier_gaps=0");
  }

  @Test
  void advisesAGroupUnlessTheRetainedValuesComeAgain() {
    reporter(SubscribeOptions.unnamed()).report(Gap.certain("purged"));
    reporter(SubscribeOptions.unnamed().withRetained()).report(Gap.certain("purged"));

    assertThat(warnings).hasSize(2).allMatch(line -> line.startsWith("event=subscriber_gap "));
    assertThat(warnings.get(0))
        .contains("use a group on a broker with a journal", "withOverflow(OverflowPolicy.BLOCK)");
    assertThat(warnings.get(1))
        .contains("the current retained values are delivered again", "withGapListener")
        .doesNotContain("group");
  }

  @Test
  void aListenerGetsEveryGapInsteadOfTheLog() {
    List<Gap> told = new ArrayList<>();
    GapReporter reporter = reporter(SubscribeOptions.unnamed().withGapListener(told::add));
    reporter.report(Gap.certain("one"));
    reporter.report(Gap.certain("two"));

    assertThat(told).containsExactly(Gap.certain("one"), Gap.certain("two"));
    assertThat(warnings).isEmpty();
  }

  @Test
  void aDelayedWarningDescribesTheLastGapAndBeginsAnotherMinute() {
    GapReporter reporter = reporter(SubscribeOptions.unnamed());
    List.of("one", "two", "three").forEach(reason -> reporter.report(Gap.possible(reason)));
    minuteEnds.remove().run();
    reporter.report(Gap.possible("four"));
    assertThat(warnings).hasSize(2).last().asString().contains("three");

    minuteEnds.remove().run();
    assertThat(warnings).hasSize(3).last().asString().contains("four");
  }

  @Test
  void aListenersExceptionGoesToTheThreadsHandler() throws InterruptedException {
    var failure = new IllegalStateException("broken");
    GapReporter reporter =
        reporter(
            SubscribeOptions.unnamed()
                .withGapListener(_ -> {
                  throw failure;
                }));
    List<Throwable> handled = new ArrayList<>();
    Thread.ofPlatform()
        .uncaughtExceptionHandler((_, thrown) -> handled.add(thrown))
        .start(() -> List.of(Gap.certain("one"), Gap.certain("two")).forEach(reporter::report))
        .join();

    assertThat(handled).containsExactly(failure, failure);
  }

  @Test
  void mayBlockUnlessTheListenerIsTheLibrarysOwn() {
    SubscribeOptions options = SubscribeOptions.unnamed();
    GapListener own = (GapListener & NonBlocking) _ -> {};

    assertThat(reporter(options).mayBlock()).isTrue();
    assertThat(reporter(options.withGapListener(_ -> {})).mayBlock()).isTrue();
    assertThat(reporter(options.withGapListener(own)).mayBlock()).isFalse();
  }
}

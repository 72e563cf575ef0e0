package io.blipmq.connectors.bridge;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.Message;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class SuspectsTest {
  private static final long MILLI = 1_000_000;

  private final Suspects suspects = new Suspects();
  private final Incoming one = message(0);

  private static Incoming message(int id) {
    return new Incoming("t", Message.of(""), id, () -> {}, _ -> {});
  }

  @Test
  void givesUpAtTenPointsAcrossRedeliveries() {
    assertThat(suspects.blame(message(0), 9)).isFalse();
    assertThat(suspects.contains(one)).isTrue();
    assertThat(suspects.contains(message(1))).isFalse();
    assertThat(suspects.blame(message(0), 1)).isTrue();
    assertThat(suspects.contains(one)).isFalse();
  }

  @Test
  void remembersALimitedNumberOfSuspects() {
    IntStream.rangeClosed(0, 2_000).forEach(id -> suspects.blame(message(id), 1));
    assertThat(suspects.contains(one)).isTrue();
    suspects.blame(message(2_001), 1);
    assertThat(suspects.contains(one)).isFalse();
    assertThat(suspects.contains(message(2_001))).isTrue();
  }

  @Test
  void aLargeSuspectGoesInStepsThatStartLaterAfterEachClose() {
    assertThat(suspects.steps(one, 2_049, MILLI)).isEqualTo(Outgoing.Steps.NONE);
    suspects.blame(one, 0);
    assertThat(suspects.steps(one, 2_048, MILLI)).isEqualTo(Outgoing.Steps.NONE);
    for (int closes = 0; closes < 5; closes++) {
      assertThat(suspects.steps(one, 2_049, 25 * MILLI))
          .isEqualTo(new Outgoing.Steps(600 * MILLI * closes, 600 * MILLI));
      suspects.blame(one, Suspects.CLOSED_BLAME);
    }
  }

  /** The message has four points before the close. A megabyte takes at most 33 minutes. */
  @ParameterizedTest
  @CsvSource({
    "2048, written, 6, 6",
    "2048, begun, 0, 4",
    "2049, queued, 0, 0",
    "2049, begun, 0, 6",
    "2049, begun, 6, 0",
    "1000000, written, 0, 6",
    "1000000, written, 30, 0",
    "1000000, written, 34, 6",
    "1000000, begun, 34, 0"
  })
  void aCloseCountsOnlyIfItAnswersTheMessage(int size, String state, int minutes, int points) {
    var steps = new Outgoing.Steps(0, TimeUnit.MINUTES.toNanos(5));
    var packet = new Outgoing(Outgoing.Kind.ANSWERED, size, steps);
    if (!state.equals("queued")) {
      new Transit().begin(packet, size);
    }
    packet.written = state.equals("written");
    packet.stepNanos = System.nanoTime() - TimeUnit.MINUTES.toNanos(minutes);
    suspects.blame(one, 4);

    assertThat(suspects.blameForClose(one, packet)).isFalse();
    assertThat(suspects.contains(one)).isTrue();
    assertThat(suspects.blame(one, 9 - points)).isFalse();
    assertThat(suspects.blame(one, 1)).isTrue();

    suspects.blame(one, 8);
    assertThat(suspects.blameForClose(one, packet)).isEqualTo(points == 6);
  }
}

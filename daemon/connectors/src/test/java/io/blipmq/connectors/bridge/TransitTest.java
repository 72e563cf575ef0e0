package io.blipmq.connectors.bridge;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;

final class TransitTest {
  private final Transit transit = new Transit();

  private Outgoing begin(int bytes) {
    Outgoing packet = new Outgoing(Outgoing.Kind.ANSWERED, bytes, Outgoing.Steps.NONE);
    transit.begin(packet, bytes);
    return packet;
  }

  /** Returns the silence that counts if nothing moves for that long, in whole seconds. */
  private long silenceAfter(int seconds) {
    long nanos = System.nanoTime() + Duration.ofSeconds(seconds).toNanos();
    transit.listening(true);
    return Math.round(transit.silentNanos(nanos) / 1e9);
  }

  @Test
  void anAnswerThatComesBeforeTheWriteReturnsIsNoSilence() {
    transit.answered(begin(1 << 20));
    assertThat(silenceAfter(0)).isNotPositive();
  }

  @Test
  void onlyTheFirstUnansweredPacketEarnsAnAllowanceAndItIsLimited() {
    Outgoing first = begin(40 << 10);
    transit.wrote(first, first.size);
    Outgoing second = begin(10 << 20);
    transit.wrote(second, second.size);
    assertThat(silenceAfter(100)).isBetween(85L, 90L);
    transit.answered(first);
    assertThat(silenceAfter(100)).isBetween(65L, 70L);
  }
}

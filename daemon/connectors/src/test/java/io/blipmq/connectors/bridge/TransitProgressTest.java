package io.blipmq.connectors.bridge;

import static io.blipmq.connectors.bridge.BridgeParts.await;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class TransitProgressTest {
  private static final long SECOND = 1_000_000_000;

  private final Transit transit = new Transit();
  private final long later = System.nanoTime() + 1_000 * SECOND;

  private Outgoing write(Outgoing.Kind kind, int bytes) {
    Outgoing packet = new Outgoing(kind, bytes, Outgoing.Steps.NONE);
    transit.begin(packet, bytes);
    transit.wrote(packet, bytes);
    return packet;
  }

  private boolean isProgress(Runnable event) {
    long before = transit.silentNanos(later);
    long now = System.nanoTime();
    await().until(() -> System.nanoTime() != now);
    event.run();
    return transit.silentNanos(later) < before;
  }

  @Test
  void writingIsProgressOnlyUpToTheFirstUnansweredPacket() {
    transit.listening(true);
    assertThat(isProgress(() -> write(Outgoing.Kind.PLAIN, 9))).isTrue();
    assertThat(isProgress(() -> write(Outgoing.Kind.PING, 2))).isFalse();
    assertThat(isProgress(() -> write(Outgoing.Kind.PLAIN, 9))).isFalse();
    transit.ponged();
    assertThat(isProgress(() -> write(Outgoing.Kind.ANSWERED, 9))).isTrue();
    assertThat(isProgress(() -> write(Outgoing.Kind.ANSWERED, 9))).isFalse();
    assertThat(isProgress(() -> transit.listening(true))).isTrue();
  }

  @Test
  void silenceCountsFromTheLatestExcuseWhileTheReaderWaits() {
    transit.moved(later - 10 * SECOND);
    transit.moved(later - 20 * SECOND);
    assertThat(transit.silentNanos(later)).isZero();
    transit.listening(true);
    transit.answered(write(Outgoing.Kind.ANSWERED, 8 << 10));
    write(Outgoing.Kind.PLAIN, 12 << 10);
    assertThat(transit.silentNanos(later)).isEqualTo(7 * SECOND);
  }

  @Test
  void anAnswerProvesTheArrivalOfAllEarlierPackets() {
    var packets = Stream.generate(() -> write(Outgoing.Kind.ANSWERED, 9)).limit(3).toList();
    transit.answered(new Outgoing(Outgoing.Kind.ANSWERED, 9, Outgoing.Steps.NONE));
    transit.answered(packets.get(1));
    transit.answered(packets.get(0));
    assertThat(packets).extracting(transit::hasArrived).containsExactly(true, true, false);
  }

  @Test
  void keepsTheShortestRoundTrip() {
    transit.ponged();
    assertThat(transit.roundTripNanos()).isNegative();
    for (long seconds : new long[] {300, 100, 200}) {
      Outgoing ping = write(Outgoing.Kind.PING, 2);
      ping.stepNanos = System.nanoTime() - seconds * SECOND;
      transit.ponged();
    }
    assertThat(transit.roundTripNanos()).isBetween(100 * SECOND, 160 * SECOND);
  }
}

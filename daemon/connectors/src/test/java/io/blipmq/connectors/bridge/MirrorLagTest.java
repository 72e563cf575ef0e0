package io.blipmq.connectors.bridge;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.Delivery;
import io.blipmq.api.Message;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;

final class MirrorLagTest {
  private long seconds = 1_000;
  private final Warnings warnings = new Warnings("b");
  private final MirrorLag lag =
      new MirrorLag(() -> seconds * 1_000_000_000, () -> Instant.ofEpochSecond(seconds), warnings);

  private List<Delivery> batch(long ageSeconds, long delaySeconds) {
    var message = Message.builder("m").createdMillis((seconds - ageSeconds) * 1_000);
    return List.of(new Delivery("t", 0, 0, 1, message.delayMillis(delaySeconds * 1_000).build()));
  }

  @Test
  void warnsWhileTheNewestMessageIsHalfAMinuteOld() {
    seconds += 100;
    lag.written(batch(30, 0));
    lag.report(false);
    assertThat(warnings.current()).isEmpty();
    lag.report(true);
    assertThat(warnings.current().get("behind")).contains("30 seconds");
    lag.written(batch(29, 0));
    lag.report(true);
    assertThat(warnings.current()).isEmpty();
  }

  @Test
  void neitherADelayNorOneSlowClockCounts() {
    seconds += 100;
    lag.written(batch(62, 60));
    lag.written(batch(900, 0));
    assertThat(lag.current()).hasSeconds(2);
  }

  @Test
  void onlyAProbeThatMeetsNoMessageEndsTheLag() {
    seconds += 100;
    lag.probeSent();
    lag.received(batch(90, 0));
    lag.probeAnswered();
    lag.probeSent();
    lag.written(batch(90, 0));
    lag.probeAnswered();
    assertThat(lag.current()).hasSeconds(90);

    lag.probeSent();
    seconds++;
    lag.received(List.of());
    lag.probeAnswered();
    assertThat(lag.current()).hasSeconds(1);
  }
}

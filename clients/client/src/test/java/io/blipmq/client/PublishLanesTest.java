package io.blipmq.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import org.junit.jupiter.api.Test;

final class PublishLanesTest {
  private final PublishLanes lanes = new PublishLanes(name -> new PublishLane(null, name, 1));

  @Test
  void forgetsOldLanesThatNobodyUses() {
    PublishLane used = lanes.of("used");
    for (int i = 0; i < 3 * PublishLanes.MAX_UNUSED; i++) {
      lanes.of("devices/" + i);
    }
    await()
        .untilAsserted(() -> {
          System.gc();
          assertThat(lanes.all().size()).isEqualTo(PublishLanes.MAX_UNUSED + 1);
        });
    assertThat(lanes.of("used")).isSameAs(used);
    assertThat(lanes.of("devices/0").topic()).isEqualTo("devices/0");
  }
}

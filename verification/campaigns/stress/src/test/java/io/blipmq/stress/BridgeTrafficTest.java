package io.blipmq.stress;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The checker notices each way in which a bridge can fail. */
final class BridgeTrafficTest {
  private final BridgeTraffic traffic = new BridgeTraffic("out");

  @BeforeEach
  void publishNine() {
    traffic.bridged();
    for (int i = 0; i < 9; i++) {
      traffic.publish((_, _) -> CompletableFuture.completedFuture(null)).join();
    }
  }

  private void arrive(int... numbers) {
    IntStream.of(numbers).forEach(number -> traffic.arrived("out " + number));
  }

  @Test
  void noticesALoss() {
    arrive(1, 3, 4, 5, 6);
    assertThatThrownBy(traffic::check).hasMessageContaining("{2} were confirmed");
  }

  @Test
  void noticesAWrongOrder() {
    arrive(4, 1);
    assertThatThrownBy(traffic::check).hasMessageContaining("1 arrived after 4");
  }

  @Test
  void noticesAnEcho() {
    traffic.arrived("in 1");
    assertThatThrownBy(traffic::check).hasMessageContaining("came back");
  }

  @Test
  void noticesADuplicateWithoutAKill() {
    arrive(1, 1);
    assertThatThrownBy(traffic::check).hasMessageContaining("without a kill");
  }

  @Test
  void allowsADuplicateOnlySoonAfterItsArrival() {
    arrive(1, 2, 3);
    traffic.killed();
    arrive(1);
    traffic.check();
    IntStream.range(0, 4).forEach(_ -> traffic.killed());
    arrive(1);
    assertThatThrownBy(traffic::check).hasMessageContaining("long after");
  }
}

package io.blipmq.gateway.connection;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.blipmq.api.BlipException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

final class BridgeNamesTest {
  private long nanos;
  private final BridgeNames names = new BridgeNames(() -> nanos);

  private List<String> findings() {
    List<String> found = new ArrayList<>();
    names.run(finding -> found.add(finding.code()));
    return found;
  }

  @Test
  void aRestartedBridgeIsNoSecondOne() {
    assertThat(names.announce("shop", "a", true, "here")).isFalse();
    assertThat(names.announce("shop", "b", false, "here")).isFalse();
    assertThat(names.announce("shop", "b", true, "here")).isFalse();
    assertThat(findings()).isEmpty();
  }

  @Test
  void aSharedNameIsReportedUntilOneBridgeHasLeft() {
    names.announce("shop", "a", false, "here");
    names.announce("shop", "b", false, "there");
    for (int minute = 0; minute < 3; minute++) {
      assertThat(names.announce("shop", "a", true, "here")).isTrue();
      assertThat(findings()).containsExactly("bridge-name-shared");
      nanos += TimeUnit.MINUTES.toNanos(1);
    }
    assertThat(names.announce("shop", "a", true, "here")).isFalse();
    assertThat(findings()).isEmpty();
  }

  @Test
  void refusesAnInvalidName() {
    assertThatThrownBy(() -> names.announce("a\nb", "a", false, "here"))
        .isInstanceOf(BlipException.InvalidRequest.class);
  }
}

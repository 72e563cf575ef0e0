package io.blipmq.gateway;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class EpollReleaseTest {
  /** An upgrade of Netty must not take epoll from the standalone server unnoticed. */
  @Test
  void acceptsTheBundledRelease() {
    assertThat(EpollRelease.isSafe()).isTrue();
  }

  @ParameterizedTest
  @CsvSource({
    "4.2.3.Final, true",
    "4.2.21.Final, true",
    "4.2.22.Final, false",
    "4.2.100.Final, false",
    "4.3.0.Final, false",
    "unknown, false"
  })
  void acceptsOnlyReleasesThatKeepAResetConnectionOpen(String version, boolean safe) {
    assertThat(EpollRelease.isSafe(List.of(version))).isEqualTo(safe);
  }

  @Test
  void refusesAMergedJarWhoseReleaseIsUnclear() {
    assertThat(EpollRelease.isSafe(List.of())).isFalse();
    assertThat(EpollRelease.isSafe(List.of("4.2.21.Final", "4.2.22.Final"))).isFalse();
  }
}

package io.blipmq.server.config;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.BrokerSettings;
import io.blipmq.api.EmbeddedOptions;
import io.blipmq.journal.CheckPolicy;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The settings of the background check reach the journal. */
final class JournalCheckConfigTest {
  @TempDir private Path folder;

  private CheckPolicy policy(BrokerSettings settings) throws ConfigException {
    return EmbeddedConfig.load("0", EmbeddedOptions.journaled(folder), settings)
        .journal()
        .orElseThrow()
        .check();
  }

  @Test
  void isWeeklyUnlessChangedOrTurnedOff() throws ConfigException {
    BrokerSettings usual = BrokerSettings.defaults();
    assertThat(policy(usual)).isEqualTo(new CheckPolicy(Duration.ofDays(7), 4 << 20));
    assertThat(
            policy(
                usual
                    .withServerSetting("wal.check_interval_ms", "5000")
                    .withServerSetting("wal.check_bytes_per_second", "2048")))
        .isEqualTo(new CheckPolicy(Duration.ofSeconds(5), 2_048));
    assertThat(policy(usual.withJournalCheck(false).withListen("0")).interval()).isZero();
  }
}

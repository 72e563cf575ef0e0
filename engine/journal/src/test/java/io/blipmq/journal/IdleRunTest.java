package io.blipmq.journal;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.core.BrokerConfig;
import io.blipmq.journal.disk.SegmentFile;
import io.blipmq.journal.format.SegmentDescriptor;
import io.blipmq.journal.recovery.Damage;
import io.blipmq.journal.recovery.RecoveryPolicy;
import java.io.IOException;
import java.nio.ByteBuffer;
import org.junit.jupiter.api.Test;

/** Damage after a kill and a run without writes, which leave no sync mark behind the records. */
final class IdleRunTest {
  private static BrokerOnDisk startDamaged(RecoveryPolicy policy) throws IOException {
    var on =
        new BrokerOnDisk(
            LogOnDisk.config("none").withRecovery(policy), BrokerConfig.defaults(8 << 20));
    on.publish("t", "x".repeat(1_000));
    on.publish("t", "later");
    on.restart();
    on.broker().close();
    on.kill();
    try (SegmentFile file = on.disk().open(SegmentDescriptor.name(1))) {
      file.write(ByteBuffer.allocate(1), 600);
    }
    on.start();
    return on;
  }

  @Test
  void aCleanStopWithoutWritesKeepsDamageFromCountingAsAPowerCut() throws IOException {
    BrokerOnDisk on = startDamaged(RecoveryPolicy.SALVAGE);

    assertThat(on.journal().damages()).extracting(Damage::lostRecords).containsExactly(1L);
    assertThat(on.broker().topic("t").endOffset()).isEqualTo(2);
  }

  @Test
  void strictRecoveryStillStartsAndReportsTheLostEnd() throws IOException {
    BrokerOnDisk on = startDamaged(RecoveryPolicy.STRICT);

    assertThat(on.journal().health().reason()).contains("before a clean stop");
  }
}

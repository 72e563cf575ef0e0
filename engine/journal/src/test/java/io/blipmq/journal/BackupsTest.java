package io.blipmq.journal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.blipmq.api.BlipException;
import io.blipmq.core.admin.Backups;
import io.blipmq.core.port.LogSnapshot;
import io.blipmq.journal.format.SegmentDescriptor;
import io.blipmq.journal.recovery.RecoveryPolicy;
import java.util.Arrays;
import org.junit.jupiter.api.Test;

/** The backups that a broker serves from its journal. */
final class BackupsTest {
  private static final String FIRST = SegmentDescriptor.name(1);

  private final BrokerOnDisk at = DamagedJournal.broker(RecoveryPolicy.STRICT);
  private final Backups backups = at.broker().admin().backups();

  BackupsTest() {
    at.publish("orders", "one");
  }

  @Test
  void readsAFileFromAnyPositionWithinIt() {
    String id = backups.begin().id();
    int size = (int) backups.file(id, FIRST).bytes();
    for (int position : new int[] {0, 10, size}) {
      assertThat(backups.read(id, FIRST, position))
          .isEqualTo(Arrays.copyOfRange(at.disk().content(FIRST), position, size));
    }
    for (int position : new int[] {-1, size + 1}) {
      assertThatThrownBy(() -> backups.read(id, FIRST, position))
          .hasMessageEndingWith("use 0 to " + size);
    }
    assertThatThrownBy(() -> backups.read(id, "other", 0))
        .isInstanceOf(BlipException.InvalidRequest.class);
  }

  @Test
  void endingABackupLeavesTheOthers() {
    String first = backups.begin().id();
    String second = backups.begin().id();
    LogSnapshot ended = backups.require(second);
    backups.end(second);
    backups.end(second);

    assertThat(ended.isOpen()).isFalse();
    assertThatThrownBy(() -> backups.require(second)).isInstanceOf(BlipException.Closed.class);
    assertThat(backups.require(first).isOpen()).isTrue();
    at.journal().close();
    assertThatThrownBy(() -> backups.require(first)).isInstanceOf(BlipException.Closed.class);
  }

  @Test
  void onlyABackupWhoseLastClientIsLostMakesRoom() {
    Backups lost = backups.forClient(() -> true);
    String abandoned = lost.begin().id();
    LogSnapshot resumed = backups.require(lost.begin().id());
    for (int i = 0; i < 3; i++) {
      assertThat(backups.begin().files()).containsKey(FIRST);
    }

    assertThatThrownBy(backups::begin).isInstanceOf(BlipException.QueueFull.class);
    assertThatThrownBy(() -> backups.require(abandoned)).isInstanceOf(BlipException.Closed.class);
    assertThat(resumed.isOpen()).isTrue();
  }
}

package io.blipmq.ratis;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.cluster.StoredRaft.Admitted;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class RaftFolderTest {
  private static final Path SAMPLES = Path.of("src/test/resources/admitted-1");

  @TempDir Path folder;

  @Test
  void readsTheFirstVersionOfTheAdmission() {
    assertThat(new RaftFolder(SAMPLES.resolve("empty")).admitted()).isEqualTo(Admitted.EMPTY);
    assertThat(new RaftFolder(SAMPLES.resolve("records")).admitted()).isEqualTo(Admitted.RECORDS);
  }

  @Test
  void anAdmissionAloneMakesNoMember() {
    var raft = new RaftFolder(folder.resolve("raft"));
    assertThat(raft.admitted()).isEqualTo(Admitted.UNKNOWN);

    raft.admit(true);

    assertThat(raft.admitted()).isEqualTo(Admitted.RECORDS);
    assertThat(raft.hasJoined()).isFalse();
    assertThat(raft.base()).isEmpty();
  }
}

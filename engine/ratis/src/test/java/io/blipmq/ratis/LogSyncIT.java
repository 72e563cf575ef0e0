package io.blipmq.ratis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import jdk.jfr.Recording;
import jdk.jfr.consumer.RecordingFile;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** {@link LogRepair} relies on a power cut finding at most one entry unsynced. */
final class LogSyncIT {
  private static final int ENTRIES = 200;

  @Test
  void eachEntryOfABurstHasItsOwnSync(@TempDir Path folder) throws IOException {
    Path events = folder.resolve("syncs.jfr");
    try (var node = new TestNode("a", RatisReplicatorIT.members("a"), folder, Optional.empty());
        var recording = new Recording()) {
      node.start();
      await().until(() -> node.leads > 0);
      recording.enable("jdk.FileForce").withoutThreshold().withoutStackTrace();
      recording.start();
      for (int i = 0; i < ENTRIES; i++) {
        assertThat(node.propose("entry " + i)).isTrue();
      }
      await().until(() -> node.journal.size() == ENTRIES);
      recording.dump(events);
    }
    assertThat(
            RecordingFile.readAllEvents(events).stream()
                .filter(sync -> String.valueOf(sync.getString("path")).contains("log_inprogress"))
                .count())
        .isGreaterThanOrEqualTo(ENTRIES);
  }
}

package io.blipmq.journal;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.Backup;
import io.blipmq.api.internal.BackupDownload;
import io.blipmq.api.internal.IncomingJournal;
import io.blipmq.journal.format.SegmentDescriptor;
import io.blipmq.journal.recovery.RecoveryPolicy;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A backup survives a power cut only if each step is durable before the next depends on it. */
final class BackupSyncOrderTest {
  private static final String FIRST = SegmentDescriptor.name(1);

  private final WindowsFiles files = new WindowsFiles();

  @TempDir Path folder;

  BackupSyncOrderTest() {
    files.syncAsUnix();
  }

  private Backup backUpANewJournal() {
    BrokerOnDisk at = DamagedJournal.broker(RecoveryPolicy.STRICT);
    at.publish("orders", "message " + files.steps.size());
    files.steps.clear();
    return BackupDownload.copy(at.broker().admin().backups(), files.of(folder)).result(Backup::of);
  }

  private List<String> steps() {
    return files.steps.stream()
        .filter(step -> !step.endsWith(".reclaimed"))
        .map(step -> step.replace(folder.toString(), ".").replace('\\', '/'))
        .toList();
  }

  @Test
  void filesAreDurableBeforeTheSwitchAndTheSwitchBeforeBrokersAreLetIn() {
    backUpANewJournal();

    assertThat(steps())
        .containsExactly(
            "sync .",
            "sync ./incoming/" + FIRST,
            "sync ./incoming/SHA256SUMS.tmp",
            "sync ./incoming",
            "move to ./incoming/SHA256SUMS",
            "sync ./incoming",
            "move to ./" + FIRST,
            "move to ./SHA256SUMS",
            "delete ./incoming",
            "sync .",
            "delete ./incomplete",
            "sync .");
  }

  @Test
  void withoutHardLinksAKeptBackupIsCopiedAndDurableBeforeTheSwitch() throws IOException {
    backUpANewJournal();
    byte[] earlier = Files.readAllBytes(folder.resolve(FIRST));
    Path kept = backUpANewJournal().setAside().orElseThrow();

    assertThat(Files.readAllBytes(kept.resolve(FIRST))).isEqualTo(earlier);
    assertThat(steps())
        .containsSubsequence(
            "sync ./keeping/" + FIRST,
            "sync ./keeping/SHA256SUMS",
            "sync ./keeping",
            "move to ./" + kept.getFileName(),
            "sync .",
            "move to ./incoming/SHA256SUMS");
  }

  @Test
  void namesInLocalDigitsAreCorrectedDurablyAndOnce() throws IOException {
    Files.createFile(Path.of(URI.create(folder.toUri() + FIRST.replaceAll("\\d", "%D9%A$0"))));
    IncomingJournal.open(files.of(folder)).close();
    assertThat(steps()).containsExactly("move to ./" + FIRST, "sync .");
    IncomingJournal.open(files.of(folder)).close();
    assertThat(steps()).hasSize(2);
  }
}

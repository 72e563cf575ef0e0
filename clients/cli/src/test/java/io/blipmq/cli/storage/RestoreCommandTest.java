package io.blipmq.cli.storage;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.BlipMQ;
import io.blipmq.api.EmbeddedOptions;
import io.blipmq.api.internal.IncomingJournal;
import io.blipmq.cli.FakeBroker;
import io.blipmq.cli.Run;
import io.blipmq.cli.shell.ExitCode;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Whole {@code restore} commands on small backups. */
final class RestoreCommandTest {
  @TempDir Path temp;

  private Path backup() {
    return temp.resolve("backup");
  }

  private Path wal() {
    return temp.resolve("wal");
  }

  @BeforeEach
  void backUp() throws Exception {
    write(backup(), "saved");
    try (IncomingJournal journal = IncomingJournal.open(backup())) {
      Map<String, String> sums = new TreeMap<>();
      for (String name : journal.names()) {
        sums.put(name, IncomingJournal.sha256(journal.current(name)));
      }
      journal.complete(sums);
    }
  }

  private static void write(Path folder, String topic) throws InterruptedException {
    try (BlipMQ broker = BlipMQ.open(EmbeddedOptions.journaled(folder))) {
      broker.topic(topic).publish("x");
    }
  }

  private String topics() {
    try (BlipMQ broker = BlipMQ.open(EmbeddedOptions.journaled(wal()))) {
      return broker.topics().list().getFirst().name();
    }
  }

  private String run(int exitCode, String... more) {
    Run run = Run.with(new FakeBroker());
    String[] arguments = new String[more.length + 4];
    System.arraycopy(
        new String[] {"restore", backup().toString(), "--wal", wal().toString()},
        0,
        arguments,
        0,
        4);
    System.arraycopy(more, 0, arguments, 4, more.length);
    assertThat(run.exit(arguments)).as(run.errText()).isEqualTo(exitCode);
    return run.errText() + run.outText();
  }

  @Test
  void becomesTheJournal() {
    assertThat(run(ExitCode.OK, "--json")).contains("\"bytes\":");
    assertThat(topics()).isEqualTo("saved");
    assertThat(wal().resolve("SHA256SUMS")).doesNotExist();
  }

  @Test
  void warnsThatRevokedKeysReturn() {
    Run run = Run.with(new FakeBroker());

    assertThat(run.exit("restore", backup().toString(), "--wal", wal().toString(), "--json"))
        .isZero();

    assertThat(run.errText()).containsOnlyOnce("API keys").contains("revoke again");
    assertThat(run.outText()).matches("\\{\"folder\":\".*\",\"bytes\":\\d+}\\R");
  }

  @Test
  void replacesAJournalOnlyWhereThatIsWantedAndKeepsIt() throws Exception {
    write(wal(), "old");
    assertThat(run(ExitCode.FAILED)).contains("holds a journal", "--replace");
    assertThat(topics()).isEqualTo("old");
    run(ExitCode.OK, "--replace");
    assertThat(topics()).isEqualTo("saved");
    assertThat(wal().resolve("replaced")).isNotEmptyDirectory();
    assertThat(run(ExitCode.FAILED, "--replace")).contains("an earlier restore");
  }

  @Test
  void aDamagedBackupReplacesNothing() throws Exception {
    write(wal(), "old");
    Path segment = backup().resolve("00000000000000000001.wal");
    byte[] bytes = Files.readAllBytes(segment);
    bytes[60] ^= 1;
    Files.write(segment, bytes);
    assertThat(run(ExitCode.FAILED, "--replace")).contains("has changed since the backup");
    assertThat(topics()).isEqualTo("old");
  }

  @Test
  void aFolderThatIsNoBackupIsRefused() throws Exception {
    Files.delete(backup().resolve("SHA256SUMS"));
    assertThat(run(ExitCode.FAILED)).contains("not a complete backup");
    assertThat(wal()).doesNotExist();
  }
}

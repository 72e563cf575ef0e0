package io.blipmq.api.internal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

@EnabledOnOs(value = OS.LINUX, disabledReason = "uses /proc as a folder that cannot be synced")
final class FolderSyncTest {
  @Test
  void reportsAFileSystemThatCannotSyncFoldersAndContinues(@TempDir Path folder)
      throws IOException {
    var reports = new AtomicInteger();
    JournalFiles.syncFolder(folder, reports::incrementAndGet);
    assertThat(reports).hasValue(0);
    JournalFiles.syncFolder(Path.of("/proc"), reports::incrementAndGet);
    assertThat(reports).hasValue(1);
  }

  @Test
  void otherFailuresStillFail(@TempDir Path folder) {
    assertThat(JournalFiles.isUnsupported(new IOException("Input/output error"))).isFalse();
    assertThatThrownBy(() -> JournalFiles.syncFolder(folder.resolve("missing")))
        .isInstanceOf(NoSuchFileException.class);
    assertThatThrownBy(() -> JournalFiles.sync(Path.of("/proc/version")))
        .isInstanceOf(IOException.class);
  }
}

package io.blipmq.api.internal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Map;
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

  /** The messages are German only where the C library's translations are installed. */
  @Test
  void recognizesSuchAFileSystemInAnotherLanguage() throws IOException, InterruptedException {
    String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
    var builder =
        new ProcessBuilder(
            java, "-cp", System.getProperty("java.class.path"), SyncProc.class.getName());
    builder.environment().putAll(Map.of("LC_ALL", "C.UTF-8", "LANGUAGE", "de"));
    Process process = builder.redirectErrorStream(true).start();
    assertThat(process.inputReader().lines()).endsWith("unsupported");
    assertThat(process.waitFor()).isZero();
  }

  static final class SyncProc {
    private SyncProc() {}

    public static void main(String[] arguments) throws IOException {
      JournalFiles.syncFolder(Path.of("/proc"), () -> System.out.println("unsupported"));
    }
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

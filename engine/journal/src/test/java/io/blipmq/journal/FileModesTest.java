package io.blipmq.journal;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.BlipMQ;
import io.blipmq.api.EmbeddedOptions;
import io.blipmq.api.internal.PrivateFiles;
import io.blipmq.journal.format.SegmentDescriptor;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Only their owner can use the files of a journal or a backup. */
final class FileModesTest {
  @TempDir private Path temp;

  @Test
  void newFoldersAndFilesArePrivate() throws Exception {
    for (String journal : new String[] {"first", "second"}) {
      try (BlipMQ blip = BlipMQ.open(EmbeddedOptions.journaled(temp.resolve(journal)))) {
        for (int i = 0; i < 2; i++) {
          blip.topic("salaries").publish("private");
          blip.admin().backup(temp.resolve("backup"));
        }
      }
    }

    try (Stream<Path> all = Files.walk(temp)) {
      assertThat(all.toList())
          .anyMatch(path -> path.toString().contains("kept-"))
          .allSatisfy(path ->
              assertThat(mode(path))
                  .as("%s", path)
                  .isEqualTo(Files.isDirectory(path) ? "rwx------" : "rw-------"));
    }
  }

  @Test
  void anExistingFolderKeepsItsModeAndIsNamedIfItExposesMessages() throws Exception {
    setMode(temp, "rwxr-xr-x");
    try (BlipMQ blip = BlipMQ.open(EmbeddedOptions.journaled(temp))) {
      blip.topic("salaries").publish("private");
    }
    assertThat(mode(temp)).isEqualTo("rwxr-xr-x");
    assertThat(PrivateFiles.exposure(temp)).isEmpty();

    Path segment = temp.resolve(SegmentDescriptor.name(1));
    setMode(segment, "rw-r--r--");
    assertThat(PrivateFiles.exposure(temp).orElseThrow()).endsWith("run chmod 700 " + temp);
    assertThat(mode(PrivateFiles.copy(segment, temp.resolve("copy")))).isEqualTo("rw-------");

    setMode(temp, "rwx------");
    assertThat(PrivateFiles.exposure(temp)).isEmpty();
  }

  private static String mode(Path path) throws IOException {
    return PosixFilePermissions.toString(Files.getPosixFilePermissions(path));
  }

  private static void setMode(Path path, String mode) throws IOException {
    Files.setPosixFilePermissions(path, PosixFilePermissions.fromString(mode));
  }
}

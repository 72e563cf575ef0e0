package io.blipmq.api.internal;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class FileStampsTest {
  @Test
  void noticesAReplacementWithTheSameTimeAndSize(@TempDir Path folder) throws IOException {
    Path file = folder.resolve("cert.pem");
    FileStamps missing = FileStamps.of(Stream.of(file));
    Files.writeString(file, "old");
    FileStamps old = FileStamps.of(Stream.of(file));
    assertThat(old).isNotEqualTo(missing).isEqualTo(FileStamps.of(Stream.of(file)));

    Path renewed = Files.writeString(folder.resolve("next.pem"), "new");
    Files.setLastModifiedTime(renewed, Files.getLastModifiedTime(file));
    Files.move(renewed, file, StandardCopyOption.REPLACE_EXISTING);

    assertThat(FileStamps.of(Stream.of(file))).isNotEqualTo(old);
  }
}

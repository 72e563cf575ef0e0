package io.blipmq.api.internal;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Compares an earlier backup with a new one. Both are written as in {@link JournalSketch}. */
final class BackupContentTest {
  @TempDir Path temp;

  private BackupContent read(String sketch) throws IOException {
    Path folder = Files.createTempDirectory(temp, "backup");
    List<Path> files = new ArrayList<>();
    for (var file : JournalSketch.files(sketch).entrySet()) {
      files.add(Files.write(folder.resolve(file.getKey()), file.getValue()));
    }
    return BackupContent.read(files, new HashMap<>());
  }

  @ParameterizedTest
  @CsvSource({
    "id:1,     id:2 1:a",
    "1:a,      id:1 1:a",
    "1:a,      id:1 1:ab",
    "1:a 2:b,  id:1 1:a 3:c",
    "id:1 1:a, id:1 5:b",
    "1:ab,     1:Cxb 3:c",
    "1:ab 3:,  1:ab",
    "1:ab 3:,  1:Cab",
    "1:5a,     1:S5a",
    "1:5a,     1:6b",
    "1:a,      1:a_ 2:b",
    "1:a,      1:a_ reclaimed:2 3:c",
    "1:a!b,    1:a!b",
    "1:a!b,    1:a!bc",
    "1:Ga,     1:Gab",
    "1:Ga_,    1:Gab",
    "1:Gab,    1:CGxb 4:c"
  })
  void replacesABackupThatItContinues(String earlier, String now) throws IOException {
    assertThat(read(now).reasonToKeep(read(earlier))).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({
    "1:a,      id:1,         another journal",
    "id:1 1:a, id:2 1:a,     another journal",
    "id:1 1:a, 1:a,          another journal",
    "1:a,      id:1 5:b,     nothing shows",
    "1:a 2:b,  id:1 1:x 3:c, nothing shows",
    "1:ab,     1:a,          lacks the last",
    "1:ab,     1:ax,         lacks the last",
    "1:a 2:b,  1:ax,         lacks the last",
    "1:5a,     1:4a,         lacks the last",
    "1:5a,     1:6ab,        lacks the last",
    "1:5a,     id:1 1:6a,    lacks the last",
    "1:abc,    1:ab!c,       01.wal at 52",
    "1:a,      1:aGGd,       01.wal at 52",
    "1:a,      1:a_ 3:c,     01.wal at 52",
    "1:a,      1:_ 2:b,      01.wal at 32",
    "1:a!b,    1:a!b!,       01.wal at 71",
    "1:Ca!b,   1:Ca!b!,      01.wal at 71",
    "1:a!b,    1:a!,         01.wal at 52",
    "1:a!b,    1:CGb,        01.wal at 8",
    "1:aG,     1:Cab!,       01.wal at 8",
    "1:!a,     1:?a,         01.wal at 0",
    "1:Gab,    1:Ga 4:c,     01.wal at 72",
    "1:Ga,     1:GaG,        01.wal at 72"
  })
  void keepsABackupThatMayHoldMore(String earlier, String now, String reason) throws IOException {
    assertThat(read(now).reasonToKeep(read(earlier)).orElseThrow()).contains(reason);
  }

  @Test
  void zerosAreDamageOnlyInTheNewestSegment() throws IOException {
    assertThat(read("1:a_ 2:Gb").damage()).isEmpty();
    assertThat(read("1:a_ 2:b_").damage().orElseThrow()).endsWith("02.wal at 52");
    assertThat(read("1:a! 2:b_").damage().orElseThrow()).endsWith("01.wal at 32");
  }

  @ParameterizedTest
  @CsvSource({"id:1, 0", "1:a 2:bcS, 3", "1:Cab, 0"})
  void endsWithTheLastDataRecordOfAPlainSegment(String sketch, long id) throws IOException {
    assertThat(read(sketch).lastId()).isEqualTo(id);
  }
}

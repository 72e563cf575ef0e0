package io.blipmq.server.config;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.journal.format.SegmentDescriptor;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The Debian package and the container image find each other's journal. */
final class PackagedJournalTest {
  @TempDir Path data;

  @ParameterizedTest
  @CsvSource({
    // configured, folders with a journal, used, warning
    ".,       none,      .,       ''",
    "journal, none,      journal, ''",
    ".,       .,         .,       ''",
    "journal, journal,   journal, ''",
    ".,       journal,   journal, has no journal",
    "journal, .,         .,       has no journal",
    ".,       . journal, .,       is not read",
    "journal, . journal, journal, is not read",
    "second,  . journal, second,  ''",
  })
  void usesTheConfiguredFolderUnlessOnlyTheOtherHasAJournal(
      String configured, String journals, String used, String warning) throws IOException {
    Files.writeString(data.resolve("api-key"), "secret");
    for (String name : journals.split(" ", -1)) {
      Path folder = Files.createDirectories(data.resolve(name).normalize());
      Files.createFile(folder.resolve(SegmentDescriptor.name(1)));
    }
    List<String> warnings = new ArrayList<>();

    Path found = PackagedJournal.find(data, data.resolve(configured), warnings::add);

    assertThat(found.normalize()).isEqualTo(data.resolve(used).normalize());
    assertThat(warnings)
        .hasSize(warning.isEmpty() ? 0 : 1)
        .allMatch(each -> each.contains(warning));
  }
}

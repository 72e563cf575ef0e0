package io.blipmq.journal;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.Message;
import io.blipmq.api.StartPosition;
import io.blipmq.api.internal.JournalMarker;
import io.blipmq.journal.format.SegmentDescriptor;
import io.blipmq.journal.recovery.RecoveryPolicy;
import io.blipmq.journal.segment.DefinitionCopy;
import io.blipmq.journal.segment.Finding;
import io.blipmq.journal.segment.Markers;
import io.blipmq.journal.tool.MessageVisitor;
import io.blipmq.journal.tool.OfflineJournal;
import io.blipmq.journal.tool.Progress;
import java.io.IOException;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Zeros in the block that defines a topic and its group. {@code -Dblipmq.fixture=side-files} writes
 * the sample of a journal with its markers and its copy of the definitions.
 */
final class FirstBlockTest {
  private static final String FIRST = SegmentDescriptor.name(1);
  private static final Path FIXTURE = Path.of("src/test/resources/side-files-1.zip");

  private final BrokerOnDisk at = DamagedJournal.broker(RecoveryPolicy.SALVAGE);

  @TempDir private Path folder;

  @BeforeEach
  void publishFiveOrders() {
    at.subscribe("orders", DamagedJournal.GROUP).close();
    for (int i = 0; i < 5; i++) {
      at.publish("orders", "x".repeat(3_000));
    }
  }

  private void killAndZeroTheFirstBlock() {
    at.kill();
    byte[] bytes = at.disk().content(FIRST);
    Arrays.fill(bytes, 0, 4_096, (byte) 0);
    at.disk().put(FIRST, bytes);
  }

  private void assertOnlyTwoAreLost() {
    assertThat(at.journal().health().reason())
        .contains("(lost: orders partition 0 offsets 0 to 1)");
    // A new group would begin at the end.
    var group = DamagedJournal.GROUP.from(new StartPosition.Latest());
    assertThat(at.poll(at.subscribe("orders", group)))
        .extracting(BrokerOnDisk.Got::offset)
        .containsExactly(2L, 3L, 4L);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void onlyTheMessagesInTheBlockAreLost(boolean stopsCleanly) throws IOException {
    if (stopsCleanly) {
      at.journal().close();
    } else {
      at.advance(Duration.ofMinutes(1));
    }
    killAndZeroTheFirstBlock();
    assertThat(exported()).containsExactly("orders 2", "orders 3", "orders 4");

    at.start();
    at.publish("later", "changes the copy");
    at.advance(Duration.ofMinutes(1));
    at.restart();

    assertOnlyTwoAreLost();
  }

  @ParameterizedTest
  @ValueSource(strings = {"missing", "damaged", "foreign"})
  void withoutAUsableCopyAnExportNumbersTheTopic(String copy) throws IOException {
    at.journal().close();
    killAndZeroTheFirstBlock();
    switch (copy) {
      case "missing" -> at.disk().delete(DefinitionCopy.NAME);
      case "damaged" ->
          at.disk()
              .put(DefinitionCopy.NAME, Arrays.copyOf(at.disk().content(DefinitionCopy.NAME), 40));
      default -> Markers.set(at.disk(), JournalMarker.IDENTITY, 7);
    }
    assertThat(exported()).containsExactly("#1 2", "#1 3", "#1 4");
    at.start();
    assertThat(exported()).as("after salvage").containsExactly("#1 2", "#1 3", "#1 4");
  }

  @Test
  void aStartDropsTheCopiesOfRecordsThatWereCutOff() throws IOException {
    byte[] before = at.disk().content(FIRST);
    at.publish("cut-off", "gone");
    at.advance(Duration.ofMinutes(1));
    at.kill();
    assertThat(DefinitionCopy.read(at.disk()).toString()).contains("cut-off");
    at.disk().put(FIRST, before);

    at.start();

    assertThat(DefinitionCopy.read(at.disk()).toString())
        .contains("orders")
        .doesNotContain("cut-off");
  }

  @Test
  void theFilesOfVersionOneAreRead() throws IOException {
    at.journal().close();
    if ("side-files".equals(System.getProperty("blipmq.fixture"))) {
      try (var zip = FileSystems.newFileSystem(FIXTURE, Map.of("create", true))) {
        copyTo(zip.getPath("/"));
      }
    }
    for (String name : at.disk().names()) {
      at.disk().delete(name);
    }
    try (var zip = FileSystems.newFileSystem(FIXTURE);
        Stream<Path> files = Files.list(zip.getPath("/"))) {
      for (Path file : files.toList()) {
        at.disk().put(file.getFileName().toString(), Files.readAllBytes(file));
      }
    }
    assertThat(JournalMarker.CLEAN_END.find(at.disk().names())).hasValue(14);
    killAndZeroTheFirstBlock();

    at.start();

    assertOnlyTwoAreLost();
  }

  private void copyTo(Path target) throws IOException {
    for (String name : at.disk().names()) {
      Files.write(target.resolve(name), at.disk().content(name));
    }
  }

  private List<String> exported() throws IOException {
    copyTo(folder);
    List<String> messages = new ArrayList<>();
    try (OfflineJournal journal = OfflineJournal.open(folder)) {
      journal.export(
          Optional.empty(),
          new MessageVisitor() {
            @Override
            public boolean wants(String topic) {
              return true;
            }

            @Override
            public boolean message(String topic, int partition, long offset, Message message) {
              return messages.add(topic + " " + offset);
            }

            @Override
            public boolean delayed(String topic, long dueMillis, Message message) {
              return messages.add(topic + " delayed");
            }

            @Override
            public void damage(Finding finding) {}
          },
          Progress.NONE);
    }
    return messages;
  }
}

package io.blipmq.journal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.blipmq.api.BlipException;
import io.blipmq.api.Durability;
import io.blipmq.api.Message;
import io.blipmq.api.TopicOptions;
import io.blipmq.core.port.LogRecord;
import io.blipmq.journal.format.IndexDescriptor;
import io.blipmq.journal.format.SegmentDescriptor;
import io.blipmq.journal.recovery.RecoveryPolicy;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Segments before the last checkpoint that are not what they were: a start does not read them. */
@Tag("expects:journal_damaged")
@Tag("expects:journal_messages_lost")
final class LostSegmentTest {
  private static final JournalConfig SALVAGE = LogOnDisk.config("none");
  private static final JournalConfig STRICT = SALVAGE.withRecovery(RecoveryPolicy.STRICT);
  private static final String TEXT = "x".repeat(1_000);
  private static final int MESSAGES = 20;

  private final MemoryDisk disk = new MemoryDisk();
  private final Answers answers = new Answers();
  private Durability atLeast = Durability.SYNCED;

  /** Three messages a segment, and a checkpoint behind them. */
  @BeforeEach
  void fill() {
    fill(open(SALVAGE), Durability.SYNCED).close();
  }

  private Journal fill(Journal journal, Durability durability) {
    atLeast = durability;
    append(journal, new LogRecord.TopicCreated(1, "orders", TopicOptions.defaults()));
    for (int i = 0; i < MESSAGES; i++) {
      var messages = List.of(Message.of(i + TEXT));
      append(journal, new LogRecord.Publish(1, 0, i, 0, 0, messages));
    }
    checkpoint(journal, 1);
    return journal;
  }

  private Journal open(JournalConfig config) {
    return open(config, disk);
  }

  private static Journal open(JournalConfig config, MemoryDisk disk) {
    Journal journal = Journal.openStepped(config, disk);
    journal.replay((_, _) -> {});
    return journal;
  }

  private void append(Journal journal, LogRecord record) {
    int before = answers.all().size();
    journal.append(record, atLeast, answers.listener(before));
    while (journal.stepWriter()) {}
    assertThat(answers.all().getLast().stored()).isTrue();
  }

  private void checkpoint(Journal journal, int number) {
    append(journal, new LogRecord.CheckpointBegin(number, 1, 0, 0));
    append(journal, new LogRecord.TopicCreated(1, "orders", TopicOptions.defaults()));
    append(journal, new LogRecord.PartitionState(1, 0, MESSAGES, 0, 0, List.of()));
    append(journal, new LogRecord.CheckpointEnd(number));
  }

  private String segment(int index) throws IOException {
    return segmentOf(disk, index);
  }

  private static String segmentOf(MemoryDisk disk, int index) throws IOException {
    return disk.names().stream()
        .filter(name -> SegmentDescriptor.firstId(name).isPresent())
        .sorted()
        .toList()
        .get(index);
  }

  private List<String> files() throws IOException {
    List<String> files = new ArrayList<>();
    for (String name : disk.names()) {
      files.add(name + " " + Arrays.hashCode(disk.content(name)));
    }
    return files;
  }

  /** What every kind of loss has in common. */
  private void check(String strictReason, String lost) throws IOException {
    List<String> before = files();
    Journal strict = Journal.openStepped(STRICT, disk);
    assertThatThrownBy(() -> strict.replay((_, _) -> {}))
        .isInstanceOf(BlipException.StorageFailed.class)
        .hasMessageContaining(strictReason)
        .hasMessageContaining("lost");
    strict.close();
    assertThat(files()).isEqualTo(before);

    for (JournalConfig config : List.of(SALVAGE, STRICT)) {
      Journal journal = open(config);
      assertThat(journal.damages()).hasSize(1);
      assertThat(journal.health().healthy()).isTrue();
      assertThat(journal.health().reason()).contains(lost);
      journal.close();
    }

    String file =
        disk.names().stream().filter(name -> name.startsWith("damaged-")).findAny().orElseThrow();
    disk.delete(file);
    Journal journal = open(STRICT);
    assertThat(journal.health().reason()).as("the operator has seen it").isEmpty();
    checkpoint(journal, 2);
    journal.close();
    open(STRICT).close();
  }

  @Test
  void oneThatIsMissingIsReportedWithItsOffsets() throws Exception {
    disk.delete(segment(2));
    check("is missing", "orders partition 0 offsets 6 to 8");
  }

  @ParameterizedTest
  @CsvSource({"SALVAGE, true, 6", "SALVAGE, false, 8", "STRICT, true, 6", "STRICT, false, 8"})
  void soIsALossBeforeACleanStopThatLeftNoSyncMark(RecoveryPolicy policy, boolean whole, int first)
      throws Exception {
    var running = new MemoryDisk();
    fill(open(SALVAGE, running), Durability.MEMORY);
    MemoryDisk killed = running.afterProcessEnd();
    open(SALVAGE, killed).close();
    String name = segmentOf(killed, 2);
    if (whole) {
      killed.delete(name);
    } else {
      byte[] bytes = killed.content(name);
      bytes[bytes.length - 100] ^= 1;
      killed.put(name, bytes);
    }

    try (Journal journal = open(SALVAGE.withRecovery(policy), killed)) {
      assertThat(journal.health().reason()).containsPattern("orders partition 0 offsets? " + first);
    }
  }

  @Test
  void soIsOneThatIsMissingWithItsIndex() throws Exception {
    disk.delete(IndexDescriptor.name(SegmentDescriptor.firstId(segment(2)).orElseThrow()));
    disk.delete(segment(2));
    check("is missing", "orders partition 0 offsets 6 to 8");
  }

  @Test
  void soIsTheLastOneBeforeTheCheckpoint() throws Exception {
    disk.delete(segment(6));
    check("is missing", "orders partition 0 offsets 18 to 19");
  }

  @Test
  void oneThatIsShorterIsReportedWithTheOffsetsThatItLacks() throws Exception {
    byte[] bytes = disk.content(segment(2));
    disk.put(segment(2), Arrays.copyOf(bytes, bytes.length - 1_500));
    check("is damaged at offset 1", "orders partition 0 offsets 7 to 8");
  }

  @Test
  void oneThatIsEmptyIsLostAsAWhole() throws Exception {
    disk.put(segment(2), new byte[0]);
    check("is missing", "orders partition 0 offsets 6 to 8");
  }

  /** The system may have written the checkpoint before the end of the segment in front of it. */
  @Test
  void unsyncedDataLostInAPowerCutIsNotDamage() throws Exception {
    MemoryDisk running = new MemoryDisk();
    fill(open(SALVAGE, running), Durability.MEMORY);
    MemoryDisk left = running.afterProcessEnd();
    String name = segmentOf(left, 2);
    byte[] bytes = left.content(name);
    left.put(name, Arrays.copyOf(bytes, bytes.length - 1_500));
    for (int start = 0; start < 3; start++) {
      Journal journal = open(STRICT, left);
      assertThat(journal.health().reason()).isEmpty();
      journal.close();
    }
  }

  @Test
  void norAreUnsyncedBlocksThatItLeftZero() throws Exception {
    MemoryDisk running = new MemoryDisk();
    fill(open(SALVAGE, running), Durability.MEMORY);
    MemoryDisk left = running.afterProcessEnd();
    byte[] end = left.content(segmentOf(left, 2));
    Arrays.fill(end, end.length - 512, end.length, (byte) 0);
    left.put(segmentOf(left, 2), end);
    byte[] start = left.content(segmentOf(left, 4));
    Arrays.fill(start, 0, 512, (byte) 0);
    left.put(segmentOf(left, 4), start);

    for (int i = 0; i < 3; i++) {
      Journal journal = open(STRICT, left);
      assertThat(Pages.read(journal, 1, 0, 0, MESSAGES, 2_000))
          .hasSize(MESSAGES - 2)
          .doesNotContainKeys(8L, 12L);
      assertThat(journal.health().reason()).isEmpty();
      journal.close();
    }
  }

  /** A power cut can undo the truncation of a full segment's preallocated space. */
  @Test
  void zerosAfterItsLastRecordAreNoDamage() throws Exception {
    byte[] bytes = disk.content(segment(2));
    disk.put(segment(2), Arrays.copyOf(bytes, bytes.length + 900));

    Journal journal = open(STRICT);
    assertThat(Pages.read(journal, 1, 0, 0, MESSAGES, 2_000)).hasSize(MESSAGES);
    assertThat(journal.health().reason()).isEmpty();
    journal.close();
  }

  @Test
  void oneThatWasReplacedIsNotBelieved() throws Exception {
    disk.put(segment(2), disk.content(segment(3)));
    check("is damaged at offset 0", "orders partition 0 offsets 6 to 8");
  }

  @Test
  void oneFromAnotherJournalIsNotBelievedThoughItsIdsFit() throws Exception {
    String name = segment(2);
    MemoryDisk other = new MemoryDisk();
    try (Journal journal = Journal.openStepped(SALVAGE, other)) {
      journal.replay((_, _) -> {});
      append(journal, new LogRecord.TopicCreated(1, "orders", TopicOptions.defaults()));
      for (int i = 0; i < MESSAGES; i++) {
        var messages = List.of(Message.of(i + "y".repeat(1_000)));
        append(journal, new LogRecord.Publish(1, 0, i, 0, 0, messages));
      }
    }
    assertThat(other.content(name)).hasSameSizeAs(disk.content(name));
    disk.put(name, other.content(name));
    check("is damaged at offset 0", "orders partition 0 offsets 6 to 8");
  }
}

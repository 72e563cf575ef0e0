package io.blipmq.journal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.blipmq.journal.disk.FileDisk;
import io.blipmq.journal.format.SegmentDescriptor;
import io.blipmq.journal.recovery.RecoveryPolicy;
import io.blipmq.journal.segment.Finding;
import io.blipmq.journal.tool.Inspection;
import io.blipmq.journal.tool.Progress;
import io.blipmq.journal.tool.Repair;
import io.blipmq.journal.tool.RepairStep;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Starts, verifies and repairs the stored sample of a compacted journal. Its first segment has more
 * records than the whole log has ids.
 */
@Tag("expects:journal_damaged")
final class CompactedFolderTest {
  private static final List<Long> KEPT = LongStream.range(0, 30).map(i -> 10 * i).boxed().toList();
  private final Path folder;
  private final Path first;

  CompactedFolderTest(@TempDir Path folder) throws IOException {
    this.folder = folder;
    first = folder.resolve(SegmentDescriptor.name(1));
    try (Stream<Path> files = Files.list(SparseJournal.FIXTURE)) {
      for (Path file : files.toList()) {
        Files.copy(file, folder.resolve(file.getFileName()));
      }
    }
  }

  private Set<Long> offsets(RecoveryPolicy policy) throws IOException {
    var sparse =
        new SparseJournal(SparseJournal.CONFIG.withRecovery(policy), FileDisk.open(folder));
    try {
      return sparse.offsets();
    } finally {
      sparse.journal.close();
    }
  }

  /** Repairs the folder, checks that nothing is left to repair, and returns what was found. */
  private List<Finding.Kind> repair() throws IOException {
    try (Repair repair = Repair.open(folder)) {
      Inspection found = repair.inspect(Progress.NONE);
      for (RepairStep step : Repair.steps(found)) {
        repair.apply(step);
      }
      assertThat(Repair.steps(repair.inspect(Progress.NONE))).isEmpty();
      return found.findings().stream()
          .map(Finding::kind)
          .filter(kind -> kind != Finding.Kind.BAD_INDEX)
          .toList();
    }
  }

  private static void damage(Path file, int from, int to) throws IOException {
    byte[] bytes = Files.readAllBytes(file);
    for (int i = from; i < to; i++) {
      bytes[i] ^= 0x55;
    }
    Files.write(file, bytes);
  }

  @Test
  void anIntactFolderHasNoFindings() throws IOException {
    assertThat(repair()).isEmpty();
    assertThat(offsets(RecoveryPolicy.STRICT)).containsExactlyElementsOf(KEPT);
  }

  @Test
  void theLeftoversOfACrashedCompactionAreIgnoredAndThenDeleted(@TempDir Path other)
      throws IOException {
    Journal before = new SparseJournal(FileDisk.open(other)).fill(5, 10).journal;
    String replaced = before.segments().get(2).file();
    before.close();
    Files.copy(other.resolve(replaced), folder.resolve(replaced));
    Path unfinished = Files.writeString(folder.resolve(SegmentDescriptor.COMPACTING), "half");
    assertThat(repair()).isEmpty();
    assertThat(offsets(RecoveryPolicy.STRICT)).containsExactlyElementsOf(KEPT);
    assertThat(List.of(unfinished, folder.resolve(replaced))).noneMatch(Files::exists);
  }

  @Test
  void aDamagedRecordCostsOnlyItsOwnMessage() throws IOException {
    int at = (int) Files.size(first) - 150;
    damage(first, at, at + 1);
    assertThat(offsets(RecoveryPolicy.SALVAGE)).hasSize(29).doesNotContain(280L);
    assertThat(repair()).containsExactly(Finding.Kind.CHECKSUM);
    assertThat(offsets(RecoveryPolicy.STRICT)).hasSize(29);
  }

  @Test
  void aDamagedHeaderCostsNoMessage() throws IOException {
    damage(first, 0, SegmentDescriptor.HEADER_BYTES);
    assertThat(offsets(RecoveryPolicy.SALVAGE)).containsExactlyElementsOf(KEPT);
    assertThat(repair()).as("the start has repaired it").isEmpty();
    damage(first, 0, SegmentDescriptor.HEADER_BYTES);
    assertThat(repair()).containsExactly(Finding.Kind.HEADER);
    assertThat(offsets(RecoveryPolicy.STRICT)).containsExactlyElementsOf(KEPT);
  }

  @Test
  void aTruncatedFileIsReported() throws IOException {
    Files.write(first, Arrays.copyOf(Files.readAllBytes(first), (int) Files.size(first) - 150));
    assertThatThrownBy(() -> offsets(RecoveryPolicy.STRICT))
        .hasMessageContaining("records 29 to 30 are lost");
    assertThat(repair()).contains(Finding.Kind.LOST);
    assertThat(offsets(RecoveryPolicy.STRICT)).containsExactlyElementsOf(KEPT.subList(0, 28));
  }

  @Test
  void aMissingFileIsReported() throws IOException {
    Files.delete(first);
    assertThatThrownBy(() -> offsets(RecoveryPolicy.STRICT)).hasMessageContaining("is missing");
    assertThat(repair()).contains(Finding.Kind.LOST);
  }

  @Test
  void aStartWithoutAnIntactCheckpointKeepsTheLaterSegments() throws IOException {
    List<Path> later;
    try (Stream<Path> files = Files.list(folder)) {
      later =
          files.filter(file -> file.toString().endsWith(".wal") && !file.equals(first)).toList();
    }
    for (Path file : later) {
      damage(file, 52, 53);
    }
    assertThat(offsets(RecoveryPolicy.SALVAGE)).containsExactlyElementsOf(KEPT);
    assertThat(later).hasSize(2).allMatch(Files::exists);
  }
}

package io.blipmq.journal;

import static io.blipmq.journal.recovery.RecoveryPolicy.SALVAGE;
import static io.blipmq.journal.recovery.RecoveryPolicy.STRICT;
import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.BlipException;
import io.blipmq.api.internal.JournalMarker;
import io.blipmq.journal.DamagedSample.Harm;
import io.blipmq.journal.DamagedSample.Stop;
import io.blipmq.journal.format.SegmentDescriptor;
import io.blipmq.journal.recovery.Damage;
import io.blipmq.journal.recovery.JournalHealth;
import io.blipmq.journal.recovery.RecoveryPolicy;
import io.blipmq.journal.tool.Inspection;
import io.blipmq.journal.tool.OfflineJournal;
import io.blipmq.journal.tool.Progress;
import io.blipmq.journal.tool.Repair;
import io.blipmq.journal.tool.RepairStep;
import io.blipmq.testkit.Sizes;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * A start, {@code wal verify} and {@code wal repair} give one verdict on damage from the last
 * checkpoint on. A start does not read the segments before it.
 */
final class DamageVerdictTest {
  @TempDir private Path folder;

  /** The outcome of a start, and the files that it leaves. */
  private record Start(boolean refused, List<String> read, List<Damage> damages, MemoryDisk disk) {}

  static IntStream seeds() {
    return IntStream.rangeClosed(1, Sizes.count(150));
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void aStartVerifyAndRepairAgree(int seed) throws IOException {
    var sample = new DamagedSample(seed);
    String policy = sample.any(List.of("always", "every_n:7", "none"));
    Stop stop = sample.any(List.of(Stop.values()));
    // A power cut must leave no hole before a checkpoint either.
    boolean holes = stop == Stop.POWER_CUT && !policy.equals("always");
    sample.write(policy, holes ? 0 : sample.any(List.of(0, 1, 2)), stop);
    List<String> replayed = sample.replayed();
    for (int left = sample.any(List.of(1, 1, 2)); left > 0 && !replayed.isEmpty(); left--) {
      sample.damage(sample.any(replayed), sample.any(List.of(Harm.values())));
    }
    assertOneVerdict(sample);
  }

  @Test
  void aSyncMarkCountsBehindAHoleOfManyRecords() throws IOException {
    String[] texts = IntStream.range(0, 20).mapToObj(Integer::toString).toArray(String[]::new);
    var sample = new DamagedSample(0);
    sample.take(LogOnDisk.with(texts));
    sample.files.keySet().removeIf(JournalMarker.CLEAN_END::matches);
    int end = LogOnDisk.endOf(Arrays.copyOf(texts, 18));
    Arrays.fill(sample.files.get(SegmentDescriptor.name(1)), LogOnDisk.endOf("0"), end, (byte) 0);

    assertThat(start(sample.disk(), SALVAGE).read()).containsExactly("0", "18", "19");
    assertThat(start(sample.disk(), STRICT).refused()).isTrue();
    assertOneVerdict(sample);
  }

  @Test
  void aNewestSegmentThatRepeatsIdsIsDamage() throws IOException {
    var sample = new DamagedSample(0);
    sample.take(LogOnDisk.with("one", "two", "three"));
    sample.files.put(SegmentDescriptor.name(2), sample.files.get(SegmentDescriptor.name(1)));

    assertThat(start(sample.disk(), STRICT).refused()).isTrue();
    assertOneVerdict(sample);
  }

  @Test
  void aNewestSegmentWithoutRecordsIsNoDamageWhateverItsName() throws IOException {
    var sample = new DamagedSample(0);
    sample.take(LogOnDisk.with("one", "two", "three"));
    sample.files.put(SegmentDescriptor.name(2), new byte[SegmentDescriptor.HEADER_BYTES]);

    assertThat(start(sample.disk(), STRICT).refused()).isFalse();
    assertOneVerdict(sample);
  }

  private void assertOneVerdict(DamagedSample sample) throws IOException {
    String story = String.join("; ", sample.story);
    Start strict = start(sample.disk(), STRICT);
    Start salvage = start(sample.disk(), SALVAGE);
    sample.writeTo(folder);

    try (OfflineJournal journal = OfflineJournal.open(folder)) {
      assertThat(journal.inspect(Progress.NONE).isDamaged())
          .as("whether strict recovery refuses: %s", story)
          .isEqualTo(strict.refused());
      assertThat(lostIds(journal.inspectForSalvage(Progress.NONE)))
          .as("the lost records: %s", story)
          .isEqualTo(ids(salvage.damages().stream()));
    }

    try (Repair repair = Repair.open(folder)) {
      for (RepairStep step : Repair.steps(repair.inspect(Progress.NONE))) {
        repair.apply(step);
      }
    }
    Start repaired = start(DamagedSample.diskOf(folder), STRICT);
    Start salvaged = start(salvage.disk(), STRICT);
    assertThat(List.of(salvage, salvaged, repaired)).as(story).noneMatch(Start::refused);
    assertThat(repaired.read()).as("the remaining records: %s", story).isEqualTo(salvaged.read());
    assertThat(ids(repaired.damages().stream()))
        .as("the reported losses: %s", story)
        .isEqualTo(ids(salvaged.damages().stream()));
  }

  private static Start start(MemoryDisk disk, RecoveryPolicy policy) {
    var health = new JournalHealth(disk.place(), new RecordingLogger());
    List<String> read = new ArrayList<>();
    JournalConfig config = LogOnDisk.config("always").withRecovery(policy);
    try (Journal journal = Journal.openStepped(config, disk, health)) {
      journal.replay((record, _) -> read.add(LogOnDisk.text(record)));
      return new Start(false, read, health.damages(), disk.afterProcessEnd());
    } catch (BlipException.StorageFailed e) {
      assertThat(health.refusesDamage()).as("%s", e).isTrue();
      return new Start(true, read, health.damages(), disk);
    }
  }

  private static List<Long> lostIds(Inspection inspection) {
    return ids(inspection.findings().stream().filter(one -> one.kind().isLoss()).map(Damage::of));
  }

  private static List<Long> ids(Stream<Damage> damages) {
    return damages
        .flatMapToLong(
            one -> LongStream.range(one.firstLostId(), one.firstLostId() + one.lostRecords()))
        .distinct()
        .sorted()
        .boxed()
        .toList();
  }
}

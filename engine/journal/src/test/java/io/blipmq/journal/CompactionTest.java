package io.blipmq.journal;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.internal.IncomingJournal;
import io.blipmq.core.port.LogSnapshot;
import io.blipmq.core.port.LogStats;
import io.blipmq.core.port.ReadRequest;
import io.blipmq.journal.disk.DiskFullException;
import io.blipmq.journal.format.SegmentDescriptor;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Compaction of a journal alone: what it keeps, when it waits, and how it survives failures. */
final class CompactionTest {
  private static final String FIRST = SegmentDescriptor.name(1);
  private final MemoryDisk disk = new MemoryDisk();
  private final SparseJournal sparse = new SparseJournal(disk);
  private final List<Consumer<Boolean>> barriers = new ArrayList<>();

  @Test
  void keepsOnlyTheNeededMessagesOfABatchWithTheirArrivals() {
    sparse.fill(5, 10).reclaim();
    assertThat(sparse.offsets()).isEqualTo(sparse.needed);
    assertThat(sparse.journal.segments()).hasSize(3);
    assertThat(sparse.journal.stats().compactions().freedBytes()).isGreaterThan(12_000);
    assertThat(Pages.page(sparse.journal, new ReadRequest(1, 0, 130, 131, 0, 1)).arrival(0))
        .isEqualTo(3);
    assertThat(new SparseJournal(disk.afterProcessEnd()).offsets()).isEqualTo(sparse.needed);
  }

  @Test
  void leavesABacklogAndALittleGarbageAlone() {
    sparse.fill(5, 1).fill(1, 30).reclaim();
    assertThat(sparse.journal.stats().compactions()).isEqualTo(LogStats.Compactions.NONE);
  }

  @Test
  void keepsTheOrderAroundADenseSegment() {
    sparse.fill(4, 20).fill(1, 1).fill(4, 20).reclaim();
    assertThat(sparse.compactions()).isEqualTo(2);
    assertThat(sparse.offsets()).isEqualTo(sparse.needed);
  }

  @Test
  void mergesSmallFiles() {
    for (int i = 0; i < 40; i++) {
      sparse.fill(3, SparseJournal.BATCH).reclaim();
    }
    assertThat(sparse.journal.segments()).hasSizeLessThan(16);
    assertThat(new SparseJournal(disk.afterProcessEnd()).offsets()).isEqualTo(sparse.needed);
  }

  @Test
  void aReaderContinuesFromASegmentThatWasMerged() {
    sparse.fill(5, 10);
    long place = Pages.page(sparse.journal, new ReadRequest(1, 0, 130, 300, 0, 1)).place();
    sparse.reclaim();
    assertThat(Pages.page(sparse.journal, new ReadRequest(1, 0, 131, 300, place, 1)).offset(0))
        .isEqualTo(140);
  }

  @ParameterizedTest
  @ValueSource(ints = {10, 1_000})
  void removesNothingUnlessTheEngineHasStoredItsState(int every) {
    sparse.barrier = barriers::add;
    sparse.fill(5, every).reclaim();
    assertThat(sparse.offsets()).hasSize(300);
    barriers.getFirst().accept(false);
    sparse.pump();
    assertThat(sparse.offsets()).hasSize(300);
  }

  @ParameterizedTest
  @ValueSource(ints = {10, 1_000})
  void keepsAMessageThatASeekNeedsAgain(int every) throws IOException {
    sparse.barrier = barriers::add;
    sparse.fill(5, every).reclaim();
    sparse.needed.add(133L);
    barriers.getFirst().accept(true);
    sparse.pump();
    assertThat(sparse.offsets()).contains(133L);
    assertThat(disk.names()).doesNotContain(SegmentDescriptor.COMPACTING);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  @Tag("expects:journal_full")
  void onAFullDiskOnlyASingleBrokerDeletesForARefusedChange(boolean replicated) {
    sparse.replicated = replicated;
    sparse.barrier = barriers::add;
    sparse.fill(5, 1_000);
    disk.freeBytes(0);
    sparse.fill(1, 1_000).reclaim();
    assertThat(sparse.journal.health().healthy()).isFalse();
    assertThat(sparse.offsets()).hasSize(300);
    barriers.getFirst().accept(false);
    sparse.pump();
    assertThat(sparse.offsets()).hasSize(replicated ? 300 : SparseJournal.BATCH);
  }

  @Test
  void waitsForASnapshotThatWasTakenDuringTheCopy() {
    sparse.barrier = barriers::add;
    sparse.fill(5, 10).reclaim();
    try (LogSnapshot snapshot = sparse.journal.snapshot()) {
      barriers.getFirst().accept(true);
      sparse.reclaim();
      assertThat(new SparseJournal(SimulationDisk.of(new Random(1), snapshot)).offsets())
          .hasSize(300);
    }
    sparse.barrier = listener -> listener.accept(true);
    sparse.reclaim();
    try (LogSnapshot snapshot = sparse.journal.snapshot()) {
      assertThat(snapshot.files()).allMatch(file -> IncomingJournal.isName(file.name()));
      assertThat(new SparseJournal(SimulationDisk.of(new Random(1), snapshot)).offsets())
          .isEqualTo(sparse.needed);
    }
  }

  @Test
  void doesNotEndABackupOfANearlyFullJournal() {
    while (sparse.journal.stats().storedBytes() <= SparseJournal.CONFIG.maxBytes() * 0.9) {
      sparse.fill(1, 1).reclaim();
    }
    sparse.needed.removeIf(offset -> offset % 10 != 0);
    assertThat(sparse.journal.health().reason()).contains("max_bytes");
    try (LogSnapshot snapshot = sparse.journal.snapshot()) {
      sparse.reclaim();
      assertThat(snapshot.isOpen()).isTrue();
    }
    sparse.reclaim();
    assertThat(sparse.compactions()).isPositive();
  }

  @Test
  @Tag("expects:journal_damaged")
  void leavesADamagedSegmentAsItIsAndCompactsTheOthers() {
    var nanos = new AtomicLong();
    var timed = new SparseJournal(SparseJournal.CONFIG.withNanos(nanos::get), disk).fill(5, 20);
    byte[] bytes = disk.content(FIRST);
    bytes[500] ^= 1;
    disk.put(FIRST, bytes);
    timed.reclaim();
    nanos.addAndGet(1_000_000_000);
    timed.reclaim();
    assertThat(timed.compactions()).isOne();
    assertThat(disk.content(FIRST)).isEqualTo(bytes);
  }

  @Test
  @Tag("slow")
  @Tag("expects:journal_reclaim_failed")
  void survivesACrashAtEveryOperationAndAPowerCutAfterTheRestart() {
    boolean crashed = true;
    for (int operation = 0; crashed; operation++) {
      for (int seed = 0; seed < 8; seed++) {
        var failing = new SimulationDisk(new SplittableRandom(100L * operation + seed));
        var before = new SparseJournal(failing).fill(5, 10);
        failing.endAfter(operation);
        before.reclaim();
        crashed = failing.ended();
        SimulationDisk left = seed % 4 == 0 ? failing.afterProcessEnd() : failing.afterPowerCut();
        assertThat(new SparseJournal(left).offsets()).containsAll(before.needed);
        var after = new SparseJournal(left.afterPowerCut());
        after.needed.addAll(before.needed);
        after.reclaim();
        assertThat(after.offsets())
            .as("operation %d, seed %d", operation, seed)
            .isEqualTo(before.needed);
      }
    }
  }

  @Test
  @Tag("expects:journal_reclaim_failed")
  void losesNothingIfAnyOneCallFindsTheDiskFull() {
    int[] left = {-1};
    for (int call = 0; left[0] < 0; call++) {
      var failing = new MemoryDisk();
      var before = new SparseJournal(failing).fill(5, 10);
      left[0] = call;
      failing.onCall((_, _) -> {
        if (left[0]-- == 0) {
          throw new DiskFullException("injected");
        }
      });
      before.reclaim();
      failing.onCall((_, _) -> {});
      assertThat(before.offsets()).as("call %d", call).containsAll(before.needed);
      before.checkpoint();
      before.reclaim();
      assertThat(new SparseJournal(failing.afterProcessEnd()).offsets()).containsAll(before.needed);
    }
  }
}

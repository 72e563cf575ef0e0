package io.blipmq.journal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.blipmq.api.Backup;
import io.blipmq.api.FsyncPolicy;
import io.blipmq.api.internal.BackupDownload;
import io.blipmq.api.internal.BackupSource;
import io.blipmq.api.internal.IncomingJournal;
import io.blipmq.api.internal.JournalMarker;
import io.blipmq.core.port.LogRecord;
import io.blipmq.core.port.LogSnapshot;
import io.blipmq.journal.format.SegmentDescriptor;
import io.blipmq.journal.recovery.RecoveryPolicy;
import io.blipmq.journal.tool.OfflineJournal;
import io.blipmq.journal.tool.Progress;
import io.blipmq.journal.tool.Repair;
import io.blipmq.journal.tool.RepairStep;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** When an update of a backup sets the earlier one aside, and when it must not. */
final class BackupUpdateTest {
  private static final String FIRST = SegmentDescriptor.name(1);

  private final BrokerOnDisk at = DamagedJournal.broker(RecoveryPolicy.SALVAGE);

  @TempDir private Path folder;

  private record Source(LogSnapshot snapshot, boolean identified) implements BackupSource {
    @Override
    public BackupSource.Snapshot begin() {
      Map<String, Long> files = new TreeMap<>();
      snapshot.files().forEach(file -> files.put(file.name(), file.bytes()));
      files.keySet().removeIf(name -> !identified && JournalMarker.IDENTITY.matches(name));
      return new BackupSource.Snapshot("", files);
    }

    private LogSnapshot.StoredFile file(String name) {
      return new LogSnapshot.StoredFile(name, begin().files().get(name));
    }

    @Override
    public String sha256(String backup, String name) {
      return HexFormat.of().formatHex(snapshot.sha256(file(name)));
    }

    @Override
    public byte[] read(String backup, String name, long position) {
      ByteBuffer rest = ByteBuffer.allocate((int) (file(name).bytes() - position));
      snapshot.read(file(name), position, rest);
      return rest.array();
    }

    @Override
    public void end(String backup) {
      snapshot.close();
    }
  }

  /** Without the identity, the journal looks like one of release 1.2.0. */
  private Backup backUp(Journal journal, boolean identified) {
    return BackupDownload.copy(new Source(journal.snapshot(), identified), folder)
        .result(Backup::of);
  }

  private Backup backUp() {
    return backUp(at.journal(), true);
  }

  private static void publish(BrokerOnDisk at, String topic, int count) {
    for (int i = 0; i < count; i++) {
      at.publish(topic, "x".repeat(10_000));
    }
  }

  /** Returns the checksums of a backup, after comparing them with its files. */
  private static Map<String, String> verified(Path backup) throws IOException {
    Map<String, String> sums = IncomingJournal.sums(backup).orElseThrow();
    for (var sum : sums.entrySet()) {
      assertThat(IncomingJournal.sha256(backup.resolve(sum.getKey()))).isEqualTo(sum.getValue());
    }
    return sums;
  }

  private void assertSetsAsideOnce(Journal journal, String reason) throws IOException {
    Map<String, String> good = verified(folder);
    assertThatThrownBy(() ->
            new BackupDownload(_ -> {}, true)
                .run(new Source(journal.snapshot(), true), () -> BackupDownload.open(folder)))
        .isInstanceOf(BackupDownload.RefusedException.class)
        .hasMessageContaining(reason);
    assertThat(verified(folder)).isEqualTo(good);

    Backup update = backUp(journal, true);
    assertThat(update.warning().orElseThrow()).contains(reason);
    assertThat(backUp(journal, true).setAside()).isEmpty();
    assertThat(verified(update.setAside().orElseThrow())).isEqualTo(good);
    assertThat(verified(folder)).isNotEqualTo(good);
  }

  @ParameterizedTest
  @CsvSource({"true, 0, another", "true, 30, another", "false, 1, lacks", "false, 30, lacks"})
  void anotherJournal(boolean identified, int messages, String reason) throws IOException {
    publish(at, "orders", 10);
    backUp(at.journal(), identified);
    BrokerOnDisk other = DamagedJournal.broker(RecoveryPolicy.SALVAGE);
    other.seconds(1);
    publish(other, "other", messages);

    assertSetsAsideOnce(other.journal(), reason);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aDamagedSegment(boolean salvaged) throws IOException {
    publish(at, "orders", 10);
    backUp();
    at.restart();
    try (var file = at.disk().open(FIRST)) {
      file.write(ByteBuffer.allocate(1), 15_000);
    }
    if (salvaged) {
      at.restart();
    }

    assertSetsAsideOnce(at.journal(), "damaged in " + FIRST);
    assertThat(backUp().warning().isEmpty()).isEqualTo(salvaged);
  }

  @Test
  void newDamageBehindOldDamage() throws IOException {
    publish(at, "orders", 5);
    damage(15_000);
    backUp();
    damage(45_000);
    // The broker remembers a segment's checksum until the segment grows.
    publish(at, "orders", 5);

    assertSetsAsideOnce(at.journal(), "damaged in " + FIRST);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void newRecordsBehindOldDamageAreNoReason(boolean salvaged) throws IOException {
    publish(at, "orders", 3);
    damage(15_000);
    if (salvaged) {
      at.restart();
    }
    backUp();
    publish(at, "orders", 10);

    assertThat(backUp().setAside()).isEmpty();
  }

  private void damage(int position) throws IOException {
    try (var file = at.disk().open(FIRST)) {
      file.write(ByteBuffer.allocate(1), position);
      file.sync();
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 20})
  void aJournalThatWentBack(int messagesSince) throws IOException {
    publish(at, "orders", 1);
    byte[] earlier = at.disk().content(FIRST);
    publish(at, "orders", 2);
    backUp();
    at.kill();
    at.disk().put(FIRST, earlier);
    at.start();
    publish(at, "other", messagesSince);

    assertSetsAsideOnce(at.journal(), "lacks the last records");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  @Tag("slow")
  void deletionCompactionAndKillsAreNoReason(boolean identified) {
    at.subscribe("mail", DamagedJournal.GROUP).close();
    for (int messages : new int[] {3, 30, 300, 0, 100}) {
      var worker = at.subscribe("busy", DamagedJournal.GROUP);
      for (int i = 0; i < messages; i++) {
        publish(at, "busy", 1);
        at.publish("mail", "waits");
        at.poll(worker).forEach(BrokerOnDisk.Got::accept);
        at.advance(Duration.ofMillis(200));
      }
      assertThat(backUp(at.journal(), identified).warning()).isEmpty();
      at.restart();
    }
    assertThat(at.disk().content(FIRST)[SegmentDescriptor.VERSION_OFFSET])
        .isEqualTo((byte) SegmentDescriptor.COMPACTED_VERSION);
    assertThat(backUp().warning()).as("after an upgrade").isEmpty();
  }

  @Test
  void aBackupKnowsWhereItEnds() throws IOException {
    publish(at, "orders", 10);
    backUp();
    try (OfflineJournal backup = OfflineJournal.open(folder)) {
      assertThat(backup.inspect(Progress.NONE).hasLoss()).isFalse();
      Files.delete(folder.resolve(at.journal().segments().getLast().file()));
      assertThat(backup.inspect(Progress.NONE).hasLoss()).isTrue();
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  @Tag("expects:journal_damaged")
  @Tag("expects:journal_messages_lost")
  void damageInABackupWithoutSyncMarksCostsOneRecord(boolean repaired) throws IOException {
    try (Journal journal = LogOnDisk.open(LogOnDisk.config("none"), new MemoryDisk())) {
      LogOnDisk.append(journal, "one", "two", "three");
      backUp(journal, true);
    }
    byte[] bytes = Files.readAllBytes(folder.resolve(FIRST));
    bytes[LogOnDisk.endOf("one", "two") - 1] ^= 1;
    Files.write(folder.resolve(FIRST), bytes);
    if (repaired) {
      try (Repair repair = Repair.open(folder)) {
        for (RepairStep step : Repair.steps(repair.inspect(Progress.NONE))) {
          repair.apply(step);
        }
      }
    }

    List<String> read = new ArrayList<>();
    try (Journal journal = Journal.open(JournalConfig.of(folder, new FsyncPolicy.None()))) {
      journal.replay((record, _) -> read.add(LogOnDisk.text(record)));
    }
    assertThat(read).containsExactly("one", "three");
  }

  @Test
  void damageInTheBackupIsRepaired() throws IOException {
    publish(at, "orders", 10);
    backUp();
    Map<String, String> good = verified(folder);
    Files.write(folder.resolve(FIRST), new byte[100]);

    assertThat(backUp().warning()).isEmpty();
    assertThat(verified(folder)).isEqualTo(good);
  }

  @Test
  void anotherNodeOfTheClusterIsNoReasonUnlessItIsBehind() throws IOException {
    try (Journal first = node("always", 5);
        Journal second = node("none", 6);
        Journal behind = node("none", 4)) {
      backUp(first, true);
      assertThat(backUp(second, true).warning()).isEmpty();
      assertSetsAsideOnce(behind, "lacks the last records");
    }
  }

  private static Journal node(String policy, int entries) {
    Journal journal = Journal.openStepped(LogOnDisk.config(policy), new MemoryDisk());
    journal.replay((_, _) -> {});
    journal.identifyAs(-42);
    for (int index = 1; index <= entries; index++) {
      journal.appendAgreed(
          List.of(new LogRecord.Applied(1, index, 1), Records.publish(0, "x")),
          new Answers().listener(0));
      journal.stepWriter();
    }
    return journal;
  }
}

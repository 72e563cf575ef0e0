package io.blipmq.journal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.blipmq.api.BlipException;
import io.blipmq.api.Durability;
import io.blipmq.api.FsyncPolicy;
import io.blipmq.api.internal.IncomingJournal;
import io.blipmq.api.internal.JournalFiles;
import io.blipmq.core.port.LogRecord;
import io.blipmq.core.port.LogSnapshot;
import io.blipmq.journal.disk.FileDisk;
import io.blipmq.journal.tool.OfflineJournal;
import io.blipmq.journal.tool.Progress;
import io.blipmq.journal.tool.Repair;
import io.blipmq.journal.tool.RepairStep;
import java.io.IOException;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.FutureTask;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The journal under Windows' rules for files, and in other locales. */
@Isolated("changes the default locale")
final class OtherMachinesTest {
  private final WindowsFiles windows = new WindowsFiles();
  private long nanos;

  @TempDir private Path temp;

  private Journal open(Path folder, String policy, List<Long> offsets) throws IOException {
    var config =
        JournalConfig.of(folder, FsyncPolicy.parse(policy))
            .withSegmentBytes(4_096)
            .withNanos(() -> nanos);
    Journal journal = Journal.openStepped(config, FileDisk.open(folder));
    journal.replay((record, _) -> offsets.add(((LogRecord.Publish) record).firstOffset()));
    return journal;
  }

  private static @Nullable BlipException append(Journal journal, long offset) {
    var answers = new Answers();
    journal.append(
        Records.publish(offset, "message " + offset + " " + "x".repeat(500)),
        Durability.MEMORY,
        answers.listener(0));
    journal.stepWriter();
    return answers.await(1).getFirst().failure();
  }

  private Journal written(Path folder, String policy, int messages) throws IOException {
    Journal journal = open(folder, policy, new ArrayList<>());
    for (int i = 0; i < messages; i++) {
      assertThat(append(journal, i)).isNull();
    }
    return journal;
  }

  private List<Long> offsets(Path folder) throws IOException {
    List<Long> offsets = new ArrayList<>();
    open(folder, "always", offsets).close();
    return offsets;
  }

  private static List<Long> upTo(int end) {
    return IntStream.range(0, end).mapToObj(i -> (long) i).toList();
  }

  private static List<Path> files(Path folder) throws IOException {
    try (Stream<Path> files = Files.list(folder)) {
      return files.sorted().toList();
    }
  }

  private static List<String> names(Path folder) throws IOException {
    return files(folder).stream().map(file -> String.valueOf(file.getFileName())).toList();
  }

  private static void spoil(Path folder, String text) throws IOException {
    for (Path file : files(folder)) {
      byte[] bytes = Files.readAllBytes(file);
      int at = new String(bytes, StandardCharsets.ISO_8859_1).indexOf(text);
      if (at >= 0) {
        bytes[at] ^= 1;
        Files.write(file, bytes);
      }
    }
  }

  private static void backUp(Journal journal, Path folder) throws IOException {
    Map<String, String> sums = new TreeMap<>();
    try (LogSnapshot snapshot = journal.snapshot();
        IncomingJournal target = IncomingJournal.open(folder)) {
      for (LogSnapshot.StoredFile file : snapshot.files()) {
        var bytes = ByteBuffer.allocate((int) file.bytes());
        snapshot.read(file, 0, bytes);
        sums.put(
            file.name(),
            IncomingJournal.sha256(Files.write(target.incoming(file.name()), bytes.array())));
      }
      target.complete(sums);
      target.deleteReplaced();
    }
  }

  private static void restore(Path backup, Path folder) throws IOException {
    Map<String, String> sums = IncomingJournal.sums(backup).orElseThrow();
    try (IncomingJournal target = IncomingJournal.open(folder)) {
      for (String name : sums.keySet()) {
        Files.copy(backup.resolve(name), target.incoming(name));
      }
      target.complete(sums);
      target.forgetSums();
    }
  }

  @Test
  void aJournalIsWrittenBackedUpAndRestoredOnWindows() throws IOException {
    Path folder = windows.of(temp.resolve("wal"));
    Path backup = windows.of(temp.resolve("backup"));
    try (Journal journal = written(folder, "always", 20)) {
      backUp(journal, backup);
      assertThat(append(journal, 20)).isNull();
      backUp(journal, backup);
      assertThat(append(journal, 21)).isNull();
    }
    assertThat(offsets(folder)).isEqualTo(upTo(22));

    restore(backup, folder);

    assertThat(offsets(folder)).isEqualTo(upTo(21));
    await().until(() -> windows.openFiles().isEmpty());
  }

  @Test
  void aTailTornByAPowerCutIsTruncatedOnWindows() throws IOException {
    Path crashed = Files.createDirectory(temp.resolve("crashed"));
    try (Journal _ = written(temp.resolve("wal"), "none", 20)) {
      for (Path file : files(temp.resolve("wal"))) {
        Files.copy(file, crashed.resolve(file.getFileName()));
      }
    }
    // The first message of the second segment: that whole file goes.
    spoil(crashed, "message 7 ");

    assertThat(offsets(windows.of(crashed))).isEqualTo(upTo(7));
    assertThat(names(crashed)).filteredOn(name -> name.endsWith(".wal")).hasSize(1);
  }

  @Test
  @Tag("expects:journal_messages_lost")
  void damageIsRepairedOnWindows() throws IOException {
    Path folder = windows.of(temp.resolve("wal"));
    written(folder, "always", 20).close();
    spoil(folder, "message 3 ");

    try (Repair repair = Repair.open(folder)) {
      for (RepairStep step : Repair.steps(repair.inspect(Progress.NONE))) {
        repair.apply(step);
      }
      assertThat(repair.inspect(Progress.NONE).isDamaged()).isFalse();
    }

    assertThat(offsets(folder)).hasSize(19).doesNotContain(3L);
  }

  @Test
  void aFileThatSomebodyReadsIsDeletedWhenItIsClosed() throws Exception {
    Path file = Files.createFile(windows.of(temp.resolve("file")));
    var deletion =
        new FutureTask<Boolean>(() -> {
          JournalFiles.delete(file);
          return true;
        });
    try (FileChannel _ = FileChannel.open(file)) {
      Thread.ofPlatform().start(deletion);
      await().pollInterval(Duration.ofMillis(1)).until(() -> windows.sharingViolations.get() > 0);
    }
    assertThat(deletion.get()).isTrue();
    assertThat(temp.resolve("file")).doesNotExist();
  }

  @ParameterizedTest
  @CsvSource({
    "There is not enough space on the disk, 1000000000",
    "Auf dem Datenträger ist nicht genug Speicherplatz vorhanden, 4096",
    "デバイスに空き領域がありません, 0",
    "Se ha excedido la cuota de disco, 1000000000"
  })
  @Tag("expects:journal_full")
  void aFullDiskPassesInAnyLanguage(String text, long freeBytes) throws IOException {
    Path folder = windows.of(temp.resolve("wal"));
    try (Journal journal = written(folder, "always", 3)) {
      windows.failWrites(text, freeBytes);
      assertThat(append(journal, 3)).isInstanceOf(BlipException.StorageFull.class);
      windows.failWrites(null, 1L << 40);
      nanos += Duration.ofMinutes(1).toNanos();
      // The append that finds the space is still refused.
      assertThat(append(journal, 3)).isInstanceOf(BlipException.StorageFull.class);
      assertThat(append(journal, 3)).isNull();
    }
    assertThat(offsets(folder)).isEqualTo(upTo(4));
  }

  @Test
  void measuresTheDiskWithoutAMountTable() throws IOException {
    windows.hideMountTable();
    try (FileDisk disk = FileDisk.open(windows.of(temp))) {
      assertThat(disk.freeBytes()).isBetween(1L, temp.toFile().getTotalSpace());
    }
    assertThatThrownBy(() -> JournalFiles.space(windows.of(temp.resolve("missing"))))
        .isInstanceOf(IOException.class);
  }

  @Test
  @Tag("expects:journal_failed")
  void anotherFailureIsNoFullDisk() throws IOException {
    try (Journal journal = written(windows.of(temp.resolve("wal")), "always", 3)) {
      windows.failWrites("Datenfehler (CRC-Prüfung)", 1L << 40);
      assertThat(append(journal, 3)).isInstanceOf(BlipException.StorageFailed.class);
    }
  }

  @Test
  @Tag("expects:journal_damaged")
  @Tag("expects:journal_messages_lost")
  void filesHaveTheSameNamesInEveryLocale() throws IOException {
    Locale before = Locale.getDefault(Locale.Category.FORMAT);
    Locale.setDefault(Locale.Category.FORMAT, Locale.forLanguageTag("ar-EG"));
    try {
      written(temp, "always", 20).close();
      spoil(temp, "message 3 ");
      assertThat(offsets(temp)).hasSize(19);
    } finally {
      Locale.setDefault(Locale.Category.FORMAT, before);
    }
    assertThat(names(temp))
        .contains("00000000000000000001.wal")
        .anyMatch(name -> name.matches("\\d{20}.idx"))
        .anyMatch(name -> name.matches("damaged-1-at-\\d+-lost-\\d+-1.bytes"));
  }

  /** Renames by URI, which works in every locale that the tests may run in. */
  private static void useArabicDigits(Path folder) throws IOException {
    for (String name : names(folder)) {
      Path arabic = Path.of(URI.create(folder.toUri() + name.replaceAll("\\d", "%D9%A$0")));
      Files.move(folder.resolve(name), arabic);
    }
  }

  @Test
  void aJournalWithArabicDigitsInItsNamesOpens() throws IOException {
    written(temp, "always", 20).close();
    List<String> names = names(temp);
    useArabicDigits(temp);
    List<Path> arabic = files(temp);

    try (OfflineJournal journal = OfflineJournal.open(temp)) {
      assertThat(journal.inspect(Progress.NONE).findings()).isEmpty();
    }
    assertThat(files(temp)).isEqualTo(arabic);
    assertThat(offsets(temp)).isEqualTo(upTo(20));
    assertThat(names(temp)).isEqualTo(names);
  }

  @Test
  void aRestoreReplacesAJournalWithArabicDigits() throws IOException {
    Path folder = temp.resolve("wal");
    try (Journal journal = written(temp.resolve("other"), "always", 2)) {
      backUp(journal, temp.resolve("backup"));
    }
    written(folder, "always", 20).close();
    useArabicDigits(folder);

    restore(temp.resolve("backup"), folder);

    assertThat(offsets(folder)).isEqualTo(upTo(2));
  }

  @Test
  void twoJournalsInOneFolderAreNotMixed() throws IOException {
    written(temp, "always", 20).close();
    useArabicDigits(temp);
    Files.createFile(temp.resolve("00000000000000000001.wal"));
    List<Path> before = files(temp);

    assertThatThrownBy(() -> offsets(temp)).hasMessageContaining("the files of two journals");
    assertThat(files(temp)).isEqualTo(before);
  }
}

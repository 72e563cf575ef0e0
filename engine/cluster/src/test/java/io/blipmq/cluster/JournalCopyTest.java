package io.blipmq.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.blipmq.api.FsyncPolicy;
import io.blipmq.api.internal.IncomingJournal;
import io.blipmq.api.internal.RecordCheck;
import io.blipmq.core.port.LogRecord;
import io.blipmq.core.port.LogSnapshot;
import io.blipmq.journal.Journal;
import io.blipmq.journal.JournalConfig;
import io.blipmq.journal.format.SegmentDescriptor;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Copies from a source that does not check its own records. */
final class JournalCopyTest {
  private static final String SEGMENT = SegmentDescriptor.name(1);

  @TempDir Path source;
  @TempDir Path target;

  private static Journal openWith(Path folder, int records) {
    Journal journal = Journal.open(JournalConfig.of(folder, new FsyncPolicy.None()));
    var store = new LocalStore(journal, new SystemThreads());
    store.replay((_, _) -> {}, _ -> {});
    store.store(
        new LogPosition(1, 1),
        Collections.nCopies(records, new LogRecord.TopicDeleted(1)),
        0,
        () -> {});
    return journal;
  }

  private boolean copy(Journal from, boolean acceptsDamage) {
    try (LogSnapshot snapshot = from.snapshot()) {
      return new JournalCopy(target)
          .receive(snapshot, new JournalReceiver.Terms(acceptsDamage, true), _ -> {});
    }
  }

  @Test
  void takesDamageOnlyIfAskedToAndThenKeepsTheOldFiles() throws IOException {
    openWith(target, 3).close();
    byte[] old = Files.readAllBytes(target.resolve(SEGMENT));
    try (Journal journal = openWith(source, 50);
        FileChannel file = FileChannel.open(source.resolve(SEGMENT), StandardOpenOption.WRITE)) {
      file.write(ByteBuffer.wrap(new byte[] {-1, -1}), 300);

      assertThat(copy(journal, false)).isFalse();
      assertThat(target.resolve(SEGMENT)).hasBinaryContent(old);

      assertThat(copy(journal, true)).isTrue();
    }
    try (Stream<Path> files = Files.list(target)) {
      assertThat(files.filter(Files::isDirectory))
          .singleElement()
          .satisfies(aside -> assertThat(aside.resolve(SEGMENT)).hasBinaryContent(old));
    }
  }

  @Test
  void keepsAMatchingFileInsteadOfThePartThatAnotherNodeSent() throws IOException {
    try (Journal journal = openWith(source, 50)) {
      assertThat(copy(journal, false)).isTrue();
      Files.writeString(
          Files.createDirectory(target.resolve("incoming")).resolve(SEGMENT), "other");
      assertThat(copy(journal, false)).isTrue();
    }
    assertThat(RecordCheck.of(target.resolve(SEGMENT)).nextId()).isEqualTo(52);
  }

  @Test
  void replacesThePartOfAFileThatAnotherNodeSent() throws IOException {
    Files.writeString(Files.createDirectory(target.resolve("incoming")).resolve(SEGMENT), "other");
    try (Journal journal = openWith(source, 50)) {
      assertThat(copy(journal, false)).isTrue();
    }
    assertThat(RecordCheck.of(target.resolve(SEGMENT)).nextId()).isEqualTo(52);
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 100, 100_000})
  void copiesOnlyTheBytesThatHaveNotArrived(int arrived) throws IOException {
    openWith(target, 3).close();
    List<Long> pieces = new ArrayList<>();
    try (Journal journal = openWith(source, 50);
        LogSnapshot snapshot = journal.snapshot()) {
      byte[] bytes = new byte[(int) snapshot.files().getFirst().bytes()];
      snapshot.read(snapshot.files().getFirst(), 0, ByteBuffer.wrap(bytes));
      Files.write(
          Files.createDirectory(target.resolve("incoming")).resolve(SEGMENT),
          Arrays.copyOf(bytes, arrived));
      for (int i = 0; i < 2; i++) {
        new JournalCopy(target)
            .receive(snapshot, new JournalReceiver.Terms(false, false), pieces::add);
        assertThat(target.resolve(SEGMENT)).hasBinaryContent(bytes);
        assertThat(target).isDirectoryNotContaining(Files::isDirectory);
      }
      assertThat(pieces.stream().mapToLong(Long::longValue).sum())
          .isEqualTo(Math.max(0, bytes.length - arrived));
    }
    assertThat(IncomingJournal.sums(target)).as("a node's journal is no backup").isEmpty();
  }

  @Test
  void keepsTheFilesThatAnInterruptedSwitchReplaced() throws IOException {
    Files.createFile(Files.createDirectory(target.resolve("replaced")).resolve(SEGMENT));
    try (Journal journal = openWith(source, 1)) {
      new JournalCopy(target)
          .receive(journal.snapshot(), new JournalReceiver.Terms(false, false), _ -> {});
    }
    assertThat(target).isDirectoryRecursivelyContaining("glob:**/damaged-*/" + SEGMENT);
  }

  @Test
  void discardsAFileThatDoesNotMatchItsChecksum() throws IOException {
    try (Journal journal = openWith(source, 50);
        LogSnapshot snapshot = journal.snapshot();
        FileChannel file = FileChannel.open(source.resolve(SEGMENT), StandardOpenOption.WRITE)) {
      snapshot.files().forEach(snapshot::sha256);
      file.write(ByteBuffer.wrap(new byte[] {-1, -1}), 300);
      assertThatThrownBy(() -> copy(journal, true)).hasMessageContaining("does not match");
    }
    assertThat(target.resolve("incoming")).isEmptyDirectory();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void onlyAMemberStartsAfterAnInterruptedCopy(boolean switching) throws IOException {
    openWith(source, 3).close();
    try (IncomingJournal incoming = IncomingJournal.open(target)) {
      Path file = Files.copy(source.resolve(SEGMENT), incoming.incoming(SEGMENT));
      if (switching) {
        Files.writeString(
            file.resolveSibling("SHA256SUMS"), IncomingJournal.sha256(file) + "  " + SEGMENT);
      }
    }
    JournalConfig config = JournalConfig.of(target, new FsyncPolicy.None());
    Path raft = target.resolve("raft");
    assertThatThrownBy(() -> JournalCopy.open(config, raft)).hasMessageContaining("incomplete");

    JournalCopy.open(config, Files.createDirectory(raft)).close();
    assertThat(target.resolve(switching ? SEGMENT : "incoming/" + SEGMENT))
        .hasSameBinaryContentAs(source.resolve(SEGMENT));
    assertThat(IncomingJournal.sums(target)).isEmpty();
  }
}

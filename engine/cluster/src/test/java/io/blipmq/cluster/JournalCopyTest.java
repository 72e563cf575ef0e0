package io.blipmq.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.FsyncPolicy;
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
import java.util.Collections;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Copies from a source that does not check its own records, as earlier releases do not. */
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
}

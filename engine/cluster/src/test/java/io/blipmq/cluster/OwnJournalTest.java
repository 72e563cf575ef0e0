package io.blipmq.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.blipmq.api.BlipException;
import io.blipmq.api.FsyncPolicy;
import io.blipmq.core.port.LogRecord;
import io.blipmq.core.port.LogSnapshot;
import io.blipmq.core.port.LogSnapshot.StoredFile;
import io.blipmq.journal.Journal;
import io.blipmq.journal.JournalConfig;
import io.blipmq.journal.format.SegmentDescriptor;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A node checks its journal of several segments, and serves it to another node. */
final class OwnJournalTest {
  private final SteppedThreads threads = new SteppedThreads();
  private final Map<String, Introduction> answers = new TreeMap<>();
  private final OwnJournal own = new OwnJournal(new CopySources(), threads, () -> answers);
  private final SnapshotServer server = new SnapshotServer(own, 100);
  private LocalStore store;

  @TempDir Path folder;

  @BeforeEach
  void write() {
    store =
        new LocalStore(
            Journal.open(JournalConfig.of(folder, new FsyncPolicy.None()).withSegmentBytes(4_096)),
            threads);
    store.replay((_, _) -> {}, _ -> {});
    for (int index = 1; index <= 3; index++) {
      store.store(
          new LogPosition(1, index),
          Collections.nCopies(100, new LogRecord.TopicDeleted(1)),
          0,
          () -> {});
    }
  }

  @AfterEach
  void close() {
    store.close();
  }

  private void damage() throws IOException {
    try (var file =
        FileChannel.open(folder.resolve(SegmentDescriptor.name(1)), StandardOpenOption.WRITE)) {
      file.write(ByteBuffer.wrap(new byte[] {-1, -1}), 300);
    }
  }

  private void hear(String node, JournalCondition condition, boolean caughtUp) {
    answers.put(node, new Introduction(0, 0, 0, "", caughtUp, "", 0, condition));
  }

  private ByteBuffer answer(Question question) {
    return switch (question) {
      case Question.Begin _ -> server.begin();
      case Question.Read read -> server.read(read);
      case Question.Digest digest -> server.digest(digest);
      case Question.End end -> server.end(end).duplicate();
      case Question.Introduce _ -> throw new AssertionError(question);
    };
  }

  @Test
  @Tag("expects:journal_damaged")
  void checksEachCopyOfTheJournalOnce() throws IOException {
    List<Runnable> checks = new ArrayList<>();
    threads.executor = checks::add;
    own.opened(store);
    assertThat(threads.elapsed()).as("the wait for a slow check").isEqualTo(Duration.ofSeconds(5));
    checks.removeFirst().run();
    damage();
    own.opened(store);
    assertThat(checks).isEmpty();
    assertThat(own.problem()).isEmpty();

    own.replaced();
    assertThatThrownBy(own::snapshot).isInstanceOf(BlipException.ShuttingDown.class);
    own.opened(store);
    checks.removeFirst().run();
    assertThat(own.problem().orElseThrow()).startsWith("this node's journal is damaged;");
    own.unusable("is lost");
    assertThat(own.problem().orElseThrow()).startsWith("this node's journal is lost;");
  }

  @Test
  void anInterruptedCheckResumesAfterTheLastCheckedSegmentAndDelaysNoStart() throws IOException {
    Path second = folder.resolve(store.journal().segments().get(1).file());
    Path away = Files.move(second, folder.resolve("away"));
    Files.createDirectory(second);
    own.opened(store);
    Files.delete(second);
    Files.move(away, second);
    damage();

    List<Runnable> checks = new ArrayList<>();
    threads.executor = checks::add;
    own.opened(store);
    checks.removeFirst().run();
    assertThat(threads.elapsed()).isZero();
    assertThat(own.condition()).isEqualTo(JournalCondition.HEALTHY);
  }

  @Test
  @Tag("expects:journal_damaged")
  void handsOnDamageOnlyWhileNoHealthyNodeHasCaughtUp() throws IOException {
    own.opened(store);
    damage();
    LogSnapshot remote = RemoteSnapshot.take(this::answer);
    StoredFile first = remote.files().getFirst();
    hear("a", JournalCondition.DAMAGED, true);
    hear("c", JournalCondition.HEALTHY, false);
    assertThat(remote.sha256(first)).hasSize(32);
    assertThat(own.successor()).contains("a");
    assertThat(own.isLossFinal(List.of("a"))).isTrue();
    assertThat(own.isLossFinal(List.of("a", "c"))).isFalse();

    hear("c", JournalCondition.HEALTHY, true);
    assertThatThrownBy(() -> remote.sha256(first)).hasMessageContaining("another node's is not");
    assertThat(own.successor()).contains("c");
  }

  @Test
  void aRemoteSnapshotReadsLikeALocalOne() {
    own.opened(store);
    LogSnapshot remote = RemoteSnapshot.take(this::answer);
    LogSnapshot local = own.snapshot();
    assertThat(remote.files()).contains(local.files().getFirst());
    for (StoredFile file : remote.files()) {
      assertThat(remote.sha256(file)).isEqualTo(local.sha256(file));
      for (int size : new int[] {10, 10_000}) {
        ByteBuffer expected = ByteBuffer.allocate(size);
        ByteBuffer actual = ByteBuffer.allocate(size);
        local.read(file, 5, expected);
        remote.read(file, 5, actual);
        assertThat(actual.flip()).isEqualTo(expected.flip());
      }
    }
  }

  @Test
  void isBusyUntilASnapshotIsClosedOnEitherSide() {
    own.opened(store);
    // More than the journal allows at a time.
    for (int i = 0; i < 5; i++) {
      LogSnapshot remote = RemoteSnapshot.take(this::answer);
      assertThat(List.of(remote.isOpen(), server.isBusy())).containsOnly(true);
      remote.close();
      assertThat(List.of(remote.isOpen(), server.isBusy())).containsOnly(false);
      assertThatThrownBy(() -> remote.sha256(remote.files().getFirst()))
          .isInstanceOf(BlipException.Closed.class);
    }
    server.begin();
    store.close();
    assertThat(server.isBusy()).isFalse();
  }
}

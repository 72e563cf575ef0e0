package io.blipmq.journal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.blipmq.api.BlipException;
import io.blipmq.core.port.LogSnapshot.StoredFile;
import io.blipmq.journal.format.SegmentDescriptor;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Reads a snapshot of a file that has grown since. */
final class SnapshotReadTest {
  private static final StoredFile FILE = new StoredFile(SegmentDescriptor.name(1), 4);

  private final MemoryDisk disk = new MemoryDisk();
  private long nanos = 1_000;
  private Runnable duringRead = () -> {};
  private final Snapshot snapshot = new Snapshot(disk, this::now, List.of(FILE), new HashMap<>());

  SnapshotReadTest() {
    disk.put(FILE.name(), new byte[] {1, 2, 3, 4, 5});
  }

  private long now() {
    duringRead.run();
    return nanos;
  }

  @Test
  void fillsABufferUpToTheEndThatTheFileHad() {
    ByteBuffer target = ByteBuffer.allocate(5).put((byte) 9);
    snapshot.read(FILE, 2, target);
    assertThat(target.array()).containsExactly(9, 3, 4, 0, 0);
    assertThat(target.remaining()).isEqualTo(2);
  }

  @Test
  void saysWhereAShortenedFileEnds() {
    disk.put(FILE.name(), new byte[3]);
    assertThatThrownBy(() -> snapshot.sha256(FILE)).hasMessageContaining("ends at 3 instead of 4");
  }

  @ParameterizedTest
  @ValueSource(ints = {3, 4})
  void aReadFailsIfTheFileIsCompactedMeanwhile(int compactedBytes) {
    duringRead =
        () -> {
          snapshot.close();
          disk.put(FILE.name(), new byte[compactedBytes]);
        };
    assertThatThrownBy(() -> snapshot.sha256(FILE)).isInstanceOf(BlipException.Closed.class);
  }

  @Test
  void remembersTheChecksumsOfSegmentsButNotOfIndexes() {
    for (StoredFile file : List.of(FILE, new StoredFile("00000000000000000001.idx", 4))) {
      disk.put(file.name(), new byte[] {1, 2, 3, 4});
      byte[] before = snapshot.sha256(file);
      disk.put(file.name(), new byte[4]);
      assertThat(Arrays.equals(snapshot.sha256(file), before)).isEqualTo(file.equals(FILE));
    }
  }

  @Test
  void holdsItsSegmentsForFiveIdleMinutes() {
    nanos += Duration.ofMinutes(5).toNanos() - 1;
    snapshot.closeIfIdle();
    assertThat(snapshot.holds(1)).isTrue();
    assertThat(snapshot.holds(2)).isFalse();

    nanos++;
    snapshot.closeIfIdle();
    assertThat(snapshot.holds(1)).isFalse();
    ByteBuffer target = ByteBuffer.allocate(4);
    assertThatThrownBy(() -> snapshot.read(FILE, 0, target))
        .isInstanceOf(BlipException.Closed.class);
    assertThat(target.position()).isZero();
  }
}

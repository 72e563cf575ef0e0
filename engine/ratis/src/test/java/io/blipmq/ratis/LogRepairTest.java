package io.blipmq.ratis;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.cluster.ClusterConfig;
import io.blipmq.cluster.LogPosition;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Arrays;
import java.util.List;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.StateMachineLogEntryProto;
import org.apache.ratis.server.raftlog.segmented.SegmentedRaftLogOutputStream;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** On segments that Ratis wrote, so that a change of its format shows here. */
class LogRepairTest {
  private static final String OPEN = "log_inprogress_1";
  private static final String CLOSED = "log_1-3";

  @TempDir Path folder;

  /** Three entries of a little more than 2,000 bytes each. */
  private Path segment(String name) throws IOException {
    Path file = Files.createDirectories(folder.resolve("group/current")).resolve(name);
    var data =
        StateMachineLogEntryProto.newBuilder()
            .setLogData(ByteString.copyFromUtf8("x".repeat(2_000)));
    try (var out =
        new SegmentedRaftLogOutputStream(
            file.toFile(), false, 1 << 20, 4_096, ByteBuffer.allocateDirect(1 << 16))) {
      for (int index = 1; index <= 3; index++) {
        out.write(
            LogEntryProto.newBuilder()
                .setTerm(1)
                .setIndex(index)
                .setStateMachineLogEntry(data)
                .build());
      }
    }
    return file;
  }

  private static void overwrite(Path file, int from, int to, int value) throws IOException {
    byte[] bytes = Files.readAllBytes(file);
    Arrays.fill(bytes, from, to, (byte) value);
    Files.write(file, bytes);
  }

  @ParameterizedTest
  @ValueSource(strings = {OPEN, CLOSED})
  void leavesAnIntactSegmentAlone(String name) throws IOException {
    Path file = segment(name);
    Files.write(file, new byte[1_000], StandardOpenOption.APPEND);
    byte[] before = Files.readAllBytes(file);
    LogRepair.repair(folder, "a", 0);
    assertThat(file).hasBinaryContent(before);
  }

  /** The sample is stored data: never edit it. */
  @Test
  void restoresAnEmptiedTermFromTheSampleNote() throws IOException {
    Path meta = Files.createDirectories(folder.resolve("group/current")).resolve("raft-meta");
    for (String file : List.of("last-term", "group/current/raft-meta")) {
      try (var sample = LogRepairTest.class.getResourceAsStream("/emptied-term/" + file)) {
        Files.copy(sample, folder.resolve(file));
      }
    }
    LogRepair.repair(folder, "a", 0);
    assertThat(meta).hasContent("term=42\nvotedFor=a\n");
    assertThat(folder.resolve(ClusterConfig.LOST)).doesNotExist();
    assertThat(folder.resolve("last-term")).hasContent(" ".repeat(20));
  }

  /** The sample, which notes entry 3 of term 1, is stored data: never edit it. */
  @ParameterizedTest
  @CsvSource({"1, 2, true", "1, 3, true", "1, 4, false", "2, 2, false"})
  void discardsTheLogOnlyIfACopyHasSupersededIt(long term, long index, boolean stays)
      throws IOException {
    Path file = segment(OPEN);
    Files.copy(Path.of("src/test/resources/copying-1/copying"), folder.resolve("copying"));
    CopyNote.finishCopy(folder, new LogPosition(term, index));
    assertThat(Files.exists(file)).isEqualTo(stays);
    assertThat(folder.resolve("copying")).doesNotExist();
  }

  @Test
  void aCopyDoesNotHideThatTheLogHasLostItsEnd() throws IOException {
    Path file = segment(CLOSED);
    CopyNote.write(folder, new LogPosition(1, 5));
    CopyNote.finishCopy(folder, new LogPosition(1, 4));
    assertThat(file).exists();
  }

  @Test
  void cutsOffALastEntryOfWhichASectorWasNotWritten() throws IOException {
    Path file = segment(OPEN);
    long twoEntries = 8 + (Files.size(file) - 8) / 3 * 2;
    overwrite(file, 4_608, 5_120, 0);
    LogRepair.repair(folder, "a", 1);
    assertThat(file).hasSize(twoEntries);
    assertThat(folder.resolve(ClusterConfig.LOST)).doesNotExist();
  }

  @ParameterizedTest(name = "{0}")
  @CsvSource({
    "a wrong byte,                   log_inprogress_1, 5000, 5001, 1, 0",
    "a wrong header,                 log_inprogress_1,    2,    3, 1, 0",
    "zeros in an applied entry,      log_inprogress_1, 4608, 5120, 0, 3",
    "zeros before an intact entry,   log_inprogress_1, 2560, 3072, 0, 0",
    "a length beyond the file,       log_inprogress_1,    9,   10, 99, 0",
    "zeros in a closed segment,      log_1-3,          2560, 3072, 0, 0",
    "a closed segment that is short, log_1-4,             0,    0, 0, 0"
  })
  @Tag("expects:cluster_log_damaged")
  void setsDamageAside(String what, String name, int from, int to, int value, long applied)
      throws IOException {
    Path file = segment(name);
    overwrite(file, from, to, value);
    LogRepair.repair(folder, "a", applied);
    assertThat(file).as(what).doesNotExist();
    assertThat(folder).isDirectoryRecursivelyContaining("glob:**/damaged-*/current/" + name);

    Files.delete(folder.resolve(ClusterConfig.LOST));
    LogRepair.repair(folder, "a", applied);
    assertThat(folder.resolve(ClusterConfig.LOST)).doesNotExist();
  }
}

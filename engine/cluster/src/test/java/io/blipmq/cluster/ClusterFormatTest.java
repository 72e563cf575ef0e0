package io.blipmq.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.Message;
import io.blipmq.api.TopicOptions;
import io.blipmq.core.port.LogRecord;
import io.blipmq.journal.format.FormatLevel;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

final class ClusterFormatTest {
  private static final List<String> OTHERS = List.of("a", "c");
  private static final int NEWEST = FormatLevel.NEWEST;
  private static final LogRecord OLD_TOPIC =
      new LogRecord.TopicCreated(1, "jobs", TopicOptions.defaults());
  private static final LogRecord TOPIC =
      new LogRecord.TopicCreated(
          1, "jobs", TopicOptions.defaults(), LogRecord.TopicOrigin.DECLARED, 0, 0);
  private static final LogRecord SETTINGS = new LogRecord.SubscriptionAltered(1, Map.of("a", "b"));

  private final ClusterFormat format = new ClusterFormat();

  @Test
  void writesOnlyWhatTheOldestMemberReads() {
    format.read(OLD_TOPIC);
    format.membersAre(OTHERS, Map.of("a", NEWEST, "c", 1));
    List<Message> messages = List.of(Message.of("job"));

    assertThat(format.writable(TOPIC)).isEqualTo(OLD_TOPIC);
    assertThat(format.writable(new LogRecord.Publish(1, 0, 5, 6, 7, messages, 8, 9)))
        .isEqualTo(new LogRecord.Publish(1, 0, 5, 6, 7, messages, 8, 0));
    assertThat(format.writable(new LogRecord.TopicDeleted(1, 40)))
        .isEqualTo(new LogRecord.TopicDeleted(1));
    assertThat(format.writable(SETTINGS)).isEqualTo(new LogRecord.DedupIds(List.of()));
    assertThat(format.needsCheckpoint()).isFalse();
  }

  @Test
  void storesWhatItLeftOutOnceEveryMemberIsUpgraded() {
    format.read(OLD_TOPIC);
    format.membersAre(OTHERS, Map.of("a", 1, "c", 1));
    assertThat(format.writable(SETTINGS)).isNotEqualTo(SETTINGS);

    format.membersAre(OTHERS, Map.of("a", NEWEST, "c", NEWEST));
    assertThat(format.needsCheckpoint()).isTrue();
    var _ = format.writable(new LogRecord.CheckpointBegin(1, 1, 1, 0));
    assertThat(format.writable(SETTINGS)).isEqualTo(SETTINGS);
    assertThat(format.needsCheckpoint()).isFalse();
  }

  @Test
  void aChangedFilterWaitsForLevelThree() {
    var changed = new LogRecord.MessageFilterChanged(1, "key == 'eu'");
    format.read(OLD_TOPIC);
    format.membersAre(OTHERS, Map.of("a", 3, "c", 2));
    assertThat(format.writable(SETTINGS)).isEqualTo(SETTINGS);
    assertThat(format.writable(changed)).isEqualTo(new LogRecord.DedupIds(List.of()));
    assertThat(format.needsCheckpoint()).isFalse();

    format.membersAre(OTHERS, Map.of("a", 3, "c", 3));
    assertThat(format.needsCheckpoint()).isTrue();
    assertThat(format.writable(changed)).isEqualTo(changed);
  }

  @Test
  void bookmarksWaitForLevelFive() {
    var epochs = new LogRecord.TablePut(LogRecord.TablePut.EPOCHS, "run", Message.of(""));
    Message message = Message.of("due");
    List<Long> times = List.of(0L, 5L, 6L);
    var state =
        new LogRecord.PartitionState(1, 0, 3, 0, 9, List.of(), 5, times, List.of(3L, 40L), 0);
    format.read(OLD_TOPIC);
    format.membersAre(OTHERS, Map.of("a", NEWEST, "c", 4));

    assertThat(format.tryRaiseLevelFor(epochs)).isFalse();
    assertThat(format.writable(new LogRecord.Release(1, 0, 3, 1, message, 41)))
        .isEqualTo(new LogRecord.Release(1, 0, 3, 1, message));
    assertThat(format.writable(state))
        .isEqualTo(new LogRecord.PartitionState(1, 0, 3, 0, 9, List.of(), 5, times, List.of(), 0));

    format.membersAre(OTHERS, Map.of("a", NEWEST, "c", NEWEST));
    assertThat(format.needsCheckpoint()).isTrue();
    assertThat(format.tryRaiseLevelFor(epochs)).isTrue();

    var nextLeader = new ClusterFormat();
    nextLeader.read(epochs);
    assertThat(nextLeader.tryRaiseLevelFor(epochs)).isTrue();
  }

  @Test
  void aSilentMemberCountsAsOldUnlessTheLogOrTheClusterIsNew() {
    var newCluster = new ClusterFormat();
    newCluster.membersAre(OTHERS, Map.of());
    assertThat(newCluster.writable(TOPIC)).isEqualTo(TOPIC);

    format.read(OLD_TOPIC);
    assertThat(format.writable(TOPIC)).isEqualTo(OLD_TOPIC);
    format.membersAre(OTHERS, Map.of("a", NEWEST));
    assertThat(format.writable(TOPIC)).isEqualTo(OLD_TOPIC);
    format.read(SETTINGS);
    assertThat(format.writable(TOPIC)).isEqualTo(TOPIC);
  }

  @Test
  void recognizesEachReleaseByItsIntroduction() {
    assertThat(level("a:7878")).isEqualTo(1);
    assertThat(level(String.join("\0", "a:7878", "1", "keys"))).isEqualTo(2);
    assertThat(level(String.join("\0", "a:7878", "1", "keys", "9"))).isEqualTo(9);
  }

  private static int level(String texts) {
    byte[] bytes = texts.getBytes(UTF_8);
    return Introduction.decode(ByteBuffer.allocate(24 + bytes.length).put(24, bytes)).format();
  }
}

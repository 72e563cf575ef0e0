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
  private static final int OLDEST = FormatLevel.OLDEST;
  private static final int NEWEST = FormatLevel.NEWEST;
  private static final LogRecord TOPIC =
      new LogRecord.TopicCreated(
          1, "jobs", TopicOptions.defaults(), LogRecord.TopicOrigin.DECLARED, 0, 0);
  private static final LogRecord RECEIVED =
      new LogRecord.TablePut("t", "k", Message.builder("v").brokerTimes(5, 5).build());

  private final ClusterFormat format = new ClusterFormat();

  private static int written(ClusterFormat by) {
    return FormatLevel.of(by.writable(RECEIVED));
  }

  @Test
  void writesOnlyWhatTheOldestMemberReads() {
    format.read(TOPIC);
    format.membersAre(OTHERS, Map.of("a", NEWEST, "c", OLDEST));

    assertThat(format.writable(TOPIC)).isEqualTo(TOPIC);
    assertThat(format.tryRaiseLevelFor(RECEIVED)).isFalse();
    assertThat(written(format)).isEqualTo(OLDEST);
    assertThat(format.needsCheckpoint()).isFalse();
  }

  @Test
  void storesWhatItLeftOutOnceEveryMemberIsUpgraded() {
    format.read(TOPIC);
    format.membersAre(OTHERS, Map.of("a", OLDEST, "c", OLDEST));
    assertThat(written(format)).isEqualTo(OLDEST);

    format.membersAre(OTHERS, Map.of("a", NEWEST, "c", NEWEST));
    assertThat(format.needsCheckpoint()).isTrue();
    var _ = format.writable(new LogRecord.CheckpointBegin(1, 1, 1, 0));
    assertThat(written(format)).isEqualTo(NEWEST);
    assertThat(format.needsCheckpoint()).isFalse();
  }

  @Test
  void anUnsupportedMemberDoesNotLowerTheLevelFurther() {
    format.read(TOPIC);
    format.membersAre(OTHERS, Map.of("a", NEWEST, "c", 0));

    assertThat(format.writable(TOPIC)).isEqualTo(TOPIC);
    assertThat(format.tryRaiseLevelFor(TOPIC)).isTrue();
    assertThat(format.tryRaiseLevelFor(RECEIVED)).isFalse();
  }

  @Test
  void aSilentMemberCountsAsOldUnlessTheLogOrTheClusterIsNew() {
    var newCluster = new ClusterFormat();
    newCluster.membersAre(OTHERS, Map.of());
    assertThat(written(newCluster)).isEqualTo(NEWEST);

    format.read(TOPIC);
    assertThat(written(format)).isEqualTo(OLDEST);
    format.membersAre(OTHERS, Map.of("a", NEWEST));
    assertThat(written(format)).isEqualTo(OLDEST);
    format.read(RECEIVED);
    assertThat(written(format)).isEqualTo(NEWEST);
  }

  @Test
  void recognizesAnUnsupportedReleaseByItsIntroduction() {
    assertThat(introduced("a:7878").isSupported()).isFalse();
    assertThat(introduced("a:7878", "1", "keys").isSupported()).isFalse();
    assertThat(introduced("a:7878", "1", "keys", "5", "HEALTHY").isSupported()).isFalse();
    assertThat(introduced("a:7878", "1", "keys", "6", "HEALTHY").isSupported()).isTrue();
    assertThat(introduced("a:7878", "1", "keys", "9", "HEALTHY", "more").format()).isEqualTo(9);
  }

  private static Introduction introduced(String... texts) {
    byte[] bytes = String.join("\0", texts).getBytes(UTF_8);
    return Introduction.decode(ByteBuffer.allocate(24 + bytes.length).put(24, bytes));
  }
}

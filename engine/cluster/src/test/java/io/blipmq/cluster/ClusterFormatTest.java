package io.blipmq.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.Message;
import io.blipmq.api.TopicOptions;
import io.blipmq.core.port.LevelMark;
import io.blipmq.core.port.LogRecord;
import io.blipmq.journal.format.FormatLevel;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

final class ClusterFormatTest {
  private static final List<String> OTHERS = List.of("a", "c");
  private static final int OLDEST = FormatLevel.OLDEST;
  private static final int NEWEST = OLDEST + 1;
  private static final LogRecord TOPIC =
      new LogRecord.TopicCreated(
          1, "jobs", TopicOptions.defaults(), LogRecord.TopicOrigin.DECLARED, 0, 0);
  private static final LogRecord NEWER = new LogRecord.TablePut("t", "k", Message.of("v"));

  private final ClusterFormat format =
      new ClusterFormat(NEWEST, record -> record.equals(NEWER) ? NEWEST : OLDEST);

  @Test
  void allowsANewerRecordOnceEveryMemberReadsItAndThenForGood() {
    format.read(TOPIC);
    format.membersAre(OTHERS, Map.of("a", NEWEST, "c", OLDEST));
    assertThat(format.tryRaiseLevelFor(TOPIC)).isTrue();
    assertThat(format.tryRaiseLevelFor(NEWER)).isFalse();

    format.membersAre(OTHERS, Map.of("a", NEWEST, "c", NEWEST));
    assertThat(format.tryRaiseLevelFor(NEWER)).isTrue();
    format.membersAre(OTHERS, Map.of());
    assertThat(format.tryRaiseLevelFor(NEWER)).isTrue();
  }

  @Test
  void theMarkOfThisReleaseWaitsForAMemberOfTheLastOne() {
    var real = new ClusterFormat();
    real.membersAre(OTHERS, Map.of("a", 8, "c", 7));
    assertThat(real.tryRaiseLevelFor(LevelMark.ENTRY)).isFalse();

    real.membersAre(OTHERS, Map.of("a", 8, "c", 8));
    assertThat(real.tryRaiseLevelFor(LevelMark.ENTRY)).isTrue();
    assertThat(LevelMark.ENTRY.key()).isEqualTo(Integer.toString(FormatLevel.NEWEST));
  }

  @Test
  void anUnsupportedMemberDoesNotLowerTheLevelFurther() {
    format.read(TOPIC);
    format.membersAre(OTHERS, Map.of("a", NEWEST, "c", 0));

    assertThat(format.tryRaiseLevelFor(TOPIC)).isTrue();
    assertThat(format.tryRaiseLevelFor(NEWER)).isFalse();
  }

  @Test
  void aSilentMemberOfANewClusterCountsAsNew() {
    format.membersAre(OTHERS, Map.of());
    assertThat(format.tryRaiseLevelFor(NEWER)).isTrue();
  }

  @Test
  void aSilentMemberCountsAsOldUnlessTheLogIsNewer() {
    format.read(TOPIC);
    assertThat(format.tryRaiseLevelFor(NEWER)).isFalse();
    format.membersAre(OTHERS, Map.of("a", NEWEST));
    assertThat(format.tryRaiseLevelFor(NEWER)).isFalse();
    format.read(NEWER);
    assertThat(format.tryRaiseLevelFor(NEWER)).isTrue();
  }

  @Test
  void recognizesAnUnsupportedReleaseByItsIntroduction() {
    assertThat(introduced("a:7878").isSupported()).isFalse();
    assertThat(introduced("a:7878", "1", "keys").isSupported()).isFalse();
    assertThat(introduced("a:7878", "1", "keys", "6", "HEALTHY").isSupported()).isFalse();
    assertThat(introduced("a:7878", "1", "keys", "7", "HEALTHY").isSupported()).isTrue();
    assertThat(introduced("a:7878", "1", "keys", "9", "HEALTHY", "more").format()).isEqualTo(9);
  }

  private static Introduction introduced(String... texts) {
    byte[] bytes = String.join("\0", texts).getBytes(UTF_8);
    return Introduction.decode(ByteBuffer.allocate(24 + bytes.length).put(24, bytes));
  }
}

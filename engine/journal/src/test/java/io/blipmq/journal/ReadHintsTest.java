package io.blipmq.journal;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.core.port.ReadRequest;
import java.util.HashSet;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class ReadHintsTest {
  private final Set<Long> deleted = new HashSet<>();
  private final ReadHints hints = new ReadHints(segment -> !deleted.contains(segment));

  private static ReadRequest request(int topic, long offset) {
    return new ReadRequest(topic, 0, offset, offset + 1, 0, 1);
  }

  private long hintedTopics(int last) {
    return IntStream.rangeClosed(1, last).filter(one -> hints.segment(request(one, 0)) > 0).count();
  }

  @Test
  void forgetsDeletedSegmentsAndKeepsTheOthers() {
    hints.found(request(1, 0), 1);
    for (int topic = 2; topic <= 1_000; topic++) {
      hints.found(request(topic, 0), topic);
      deleted.add((long) topic);
    }
    assertThat(hintedTopics(1_000)).isLessThanOrEqualTo(16);
    assertThat(hints.segment(request(1, 0))).isEqualTo(1);
  }

  @Test
  void aReadBeginsAtAnEarlierHintOnceItsOwnIsForgotten() {
    hints.found(request(1, 0), 10);
    hints.found(request(1, 100), 20);
    hints.found(request(1, 200), 30);
    deleted.add(20L);
    IntStream.rangeClosed(2, 100).forEach(topic -> hints.found(request(topic, 0), 30));
    assertThat(hints.segment(request(1, 150))).isEqualTo(10);
    assertThat(hints.segment(request(1, 250))).isEqualTo(30);
  }

  @Test
  void startsAgainWhenItIsFullOfSegmentsThatExist() {
    IntStream.rangeClosed(1, 4_096).forEach(topic -> hints.found(request(topic, 0), 1));
    assertThat(hintedTopics(4_096)).isEqualTo(4_096);
    hints.found(request(4_097, 0), 1);
    assertThat(hintedTopics(4_097)).isEqualTo(1);
  }
}

package io.blipmq.core.registry;

import static io.blipmq.core.topic.arrival.Missed.CERTAIN;
import static io.blipmq.core.topic.arrival.Missed.NONE;
import static io.blipmq.core.topic.arrival.Missed.POSSIBLE;
import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.core.topic.arrival.ArrivalClock;
import io.blipmq.core.topic.arrival.ArrivalMark;
import io.blipmq.core.topic.arrival.Missed;
import io.blipmq.core.topic.arrival.Removal;
import io.blipmq.core.topic.memory.MemoryBudget;
import java.nio.ByteBuffer;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class RemovedTopicsTest {
  private final ArrivalClock clock = new ArrivalClock(1);
  private final MemoryBudget budget = new MemoryBudget(64 << 20, 0);
  private RemovedTopics removed = new RemovedTopics(budget);

  private Missed missed(String pattern, long finished) {
    return missed(pattern, new ArrivalMark(finished, Long.MAX_VALUE, finished));
  }

  private Missed missed(String pattern, ArrivalMark mark) {
    return removed.find(pattern, mark, mark, clock).missed();
  }

  private void add(boolean loss, long arrival) {
    String topic = "t/" + (10_000 + arrival);
    if (loss) {
      removed.addLoss(topic, arrival);
    } else {
      removed.add(topic, new Removal(arrival, 0, arrival), true, false);
    }
  }

  private void restart() {
    ByteBuffer stored = ByteBuffer.allocate(removed.maxBytes());
    removed.encode(stored);
    removed = new RemovedTopics(budget);
    removed.decode(stored.flip());
  }

  @ParameterizedTest(name = "losses of a mirror: {0}")
  @ValueSource(booleans = {false, true})
  void forgetsTheOldestEntryAtTheLimitAndReleasesItsMemory(boolean loss) {
    LongStream.rangeClosed(1, RemovedTopics.MAX_ENTRIES).forEach(arrival -> add(loss, arrival));
    long full = RemovedTopics.MAX_ENTRIES * (72 + MemoryBudget.textBytes("t/10000"));
    assertThat(budget.state().usedBytes()).isEqualTo(full);
    assertThat(missed("other", new ArrivalMark(0, 0, 0))).isEqualTo(NONE);

    add(loss, 5_000);
    assertThat(budget.state().usedBytes()).isEqualTo(full);
    assertThat(missed("other", 0)).isEqualTo(POSSIBLE);
    assertThat(missed("other", 1)).isEqualTo(NONE);
  }

  @ParameterizedTest(name = "losses of a mirror: {0}")
  @ValueSource(booleans = {false, true})
  void whatIsForgottenDoesNotConcernAReplayThatBeganAfterIt(boolean loss) {
    LongStream.rangeClosed(10, 10 + RemovedTopics.MAX_ENTRIES).forEach(one -> add(loss, one));
    assertThat(missed("other", new ArrivalMark(0, 0, 9))).isEqualTo(POSSIBLE);
    assertThat(missed("other", new ArrivalMark(0, 0, 11))).isEqualTo(NONE);

    restart();
    assertThat(missed("other", new ArrivalMark(0, 0, 11))).isEqualTo(POSSIBLE);
    assertThat(missed("other", new ArrivalMark(0, 0, clock.next()))).isEqualTo(NONE);
  }

  @Test
  void aForgottenRemovalOfOldMessagesConcernsAReplayThatWasUnderWay() {
    removed.add("old", new Removal(1, 0, 9_000), true, false);
    LongStream.rangeClosed(10, 10 + RemovedTopics.MAX_ENTRIES).forEach(one -> add(false, one));

    assertThat(missed("old", new ArrivalMark(0, 0, 9_000))).isEqualTo(POSSIBLE);
  }

  @Test
  void takesLittleOfASmallMemory() {
    var small = new MemoryBudget(1 << 20, 0);
    removed = new RemovedTopics(small);
    LongStream.rangeClosed(1, RemovedTopics.MAX_ENTRIES).forEach(arrival -> add(false, arrival));

    assertThat(small.state().usedBytes()).isBetween(1L, small.state().limitBytes() / 20);
  }

  @Test
  void anEmptyTopicAndARepeatedLossTakeNoMemory() {
    removed.addLoss("a/#", 1);
    long used = budget.usedBytes();
    removed.addLoss("a/#", 2);
    removed.add("empty", new Removal(0, -1, 2), true, false);

    assertThat(budget.usedBytes()).isEqualTo(used);
  }

  @Test
  void aLossConcernsEarlierSubscribersOfOverlappingPatterns() {
    removed.addLoss("a/+", 10);
    assertThat(missed("+/b", 9)).isEqualTo(POSSIBLE);
    assertThat(missed("+/b", 10)).isEqualTo(NONE);
    assertThat(missed("+/b", new ArrivalMark(0, 0, 11))).isEqualTo(NONE);
    assertThat(missed("b/+", 9)).isEqualTo(NONE);

    restart();
    assertThat(missed("+/b", 9)).isEqualTo(POSSIBLE);
    assertThat(missed("+/b", 10)).isEqualTo(NONE);
  }

  @Test
  void aGapIsCertainOnlyForOnePartitionAndAKnownTimeOfRemoval() {
    // These names take the most bytes for their length.
    removed.add("分割", new Removal(10, 0, 20), false, false);
    removed.add("全体", new Removal(10, 0, 20), true, false);
    var replay = new ArrivalMark(0, 0, 15);
    assertThat(missed("全体", replay)).isEqualTo(CERTAIN);

    restart();
    assertThat(missed("全体", replay)).isEqualTo(POSSIBLE);
    assertThat(missed("分割", 9)).isEqualTo(POSSIBLE);
    assertThat(missed("#", 9)).isEqualTo(CERTAIN);
    assertThat(missed("#", 10)).isEqualTo(NONE);
  }
}

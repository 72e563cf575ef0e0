package io.blipmq.core.delivery.tail;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.BlipException;
import io.blipmq.api.Message;
import io.blipmq.api.Retention;
import io.blipmq.api.TopicOptions;
import io.blipmq.api.WhenFull;
import io.blipmq.core.Engine;
import io.blipmq.core.MemoryLog;
import io.blipmq.core.topic.Partition;
import io.blipmq.core.topic.memory.MemoryBudget;
import io.blipmq.core.topic.memory.MemoryPressure;
import io.blipmq.core.topic.memory.StateBudget;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A tail of two real partitions, and what it tells its positions. */
final class TailTest {
  private final MemoryLog journal = new MemoryLog();
  private final Engine engine = Engine.on(journal);
  private final MemoryBudget memory = engine.broker.budget();
  private Tail tail;
  private TailPartition a;
  private TailPartition b;

  private RecordingPosition open(int capacity, boolean passive) {
    tail = new Tail(new Tail.Key("#", capacity, passive), new TailBudget(engine.services(), 200));
    a = add("a");
    b = add("b");
    engine.settle();
    return new RecordingPosition(tail);
  }

  private RecordingPosition open() {
    return open(10_000, false);
  }

  private TailPartition add(String topic) {
    Partition partition = engine.broker.topic(topic).partitions().getFirst();
    tail.add(partition, tail.size());
    return tail.find(partition);
  }

  /** Publishes a batch, and returns its arrival number. */
  private long publish(String topic, int count) {
    engine.publish(topic, Collections.nCopies(count, Message.of("m")).toArray(Message[]::new));
    return engine.services().arrivals().last();
  }

  private boolean isToldItIsBehind(RecordingPosition position, MemoryPressure pressure) {
    position.calls.clear();
    a.enforce(pressure);
    return position.calls.contains("behind");
  }

  private boolean isToldItIsBehind(RecordingPosition position) {
    return isToldItIsBehind(position, MemoryPressure.NONE);
  }

  @ParameterizedTest
  @CsvSource({"5, false, 5", "5, true, 5", "3000, false, 2048", "3000, true, 3000"})
  void onlyPositionsBeyondTheLongestBacklogFallBehind(int capacity, boolean crowded, int longest) {
    RecordingPosition slow = open(capacity, false);
    var atLimit = new RecordingPosition(tail);
    memory.state().take(crowded ? memory.state().limitBytes() : 0);
    publish("a", 1);
    publish("a", longest - 1);
    atLimit.read(1);
    assertThat(isToldItIsBehind(slow)).isFalse();

    publish("a", 1);

    assertThat(isToldItIsBehind(slow)).isTrue();
    assertThat(atLimit.calls).isEmpty();
  }

  @Test
  void aPositionFallsBehindWhenItsNextMessageExpires() {
    RecordingPosition slow = open();
    var prompt = new RecordingPosition(tail);
    engine.publish("a", Message.builder("brief").ttlMillis(100).build());
    publish("a", 1);
    assertThat(prompt.peek().message(0).text()).isEqualTo("brief");
    prompt.read(1);
    assertThat(((TailEntry) slow.peek()).deadlineNanos(0))
        .isEqualTo(engine.services().nanos() + 100_000_000);
    assertThat(isToldItIsBehind(slow)).isFalse();

    engine.time.advance(Duration.ofMillis(100));

    assertThat(isToldItIsBehind(slow)).isTrue();
    assertThat(prompt.calls).isEmpty();
  }

  @Test
  void onlyTheSlowestPositionFallsBehindWhenMemoryRunsOut() {
    RecordingPosition slow = open();
    var next = new RecordingPosition(tail);
    IntStream.range(0, 20).forEach(_ -> engine.publish("a", Message.of(new byte[100_000])));
    next.read(1);

    assertThat(isToldItIsBehind(slow)).isFalse();
    assertThat(isToldItIsBehind(slow, MemoryPressure.OUT)).isTrue();
    assertThat(next.calls).isEmpty();
  }

  @Test
  void onlyConfirmedMessagesCountAgainstTheCapacity() {
    open(3, false);
    publish("a", 5);
    assertThat(List.of(a.exceedsLimits(1), a.exceedsLimits(2))).containsExactly(true, false);

    engine.send("a", Message.of("waits"));
    assertThat(a.exceedsLimits(2)).isFalse();
    engine.settle();
    assertThat(a.exceedsLimits(2)).isTrue();
  }

  @Test
  void aRetentionEndsTheOldestMessages() {
    var three =
        TopicOptions.defaults().withRetention(Retention.ofMessages(3), WhenFull.EVICT_OLDEST);
    engine.broker.admin().create("a", three);
    RecordingPosition position = open();
    IntStream.range(0, 5).forEach(_ -> publish("a", 1));

    assertThat(List.of(a.exceedsLimits(1), a.exceedsLimits(2))).containsExactly(true, false);
    assertThat(isToldItIsBehind(position)).isTrue();
  }

  @Test
  void onlyPositionsBeforeTheMarkGiveWay() {
    RecordingPosition slow = open();
    var prompt = new RecordingPosition(tail);
    long first = publish("a", 1);
    publish("a", 1);
    prompt.read(1);

    assertThat(a.giveWay(first - 1)).isFalse();
    assertThat(b.giveWay(Long.MAX_VALUE)).isFalse();
    assertThat(a.giveWay(first)).isTrue();
    assertThat(slow.calls).containsExactly("give way");
    assertThat(prompt.calls).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({"false, false", "false, true", "true, false", "true, true"})
  void theJournalKeepsUnreadMessagesUnlessTheTailIsPassive(boolean passive, boolean parked) {
    RecordingPosition position = open(10, passive);
    publish("a", 2);
    publish("a", 2);
    position.read(2);
    if (parked) {
      position.park(a, 2);
    }

    assertThat(a.needs(0, 1)).isFalse();
    assertThat(a.needs(0, 2)).isEqualTo(!passive);
  }

  @Test
  void findsTheEntryAfterAnyArrivalNumber() {
    RecordingPosition position = open();
    assertThat(tail.middle()).isZero();
    long[] arrivals = IntStream.range(0, 9).mapToLong(_ -> publish("a", 1)).toArray();

    for (long arrival : arrivals) {
      assertThat(tail.after(arrival - 1).arrival).isEqualTo(arrival);
      assertThat(a.after(arrival - 1).arrival).isEqualTo(arrival);
    }
    assertThat(tail.after(arrivals[8])).isNull();
    assertThat(a.lastArrival()).isEqualTo(arrivals[8]);
    assertThat(tail.middle()).isEqualTo(arrivals[4]);
    position.read(4);
    assertThat(tail.middle()).isEqualTo(arrivals[6]);
  }

  @Test
  void aPublicationIsReadableAndAnsweredOnceTheJournalHasIt() {
    RecordingPosition position = open();
    engine.publish("b", Engine.qos0("at once"));
    position.read(1);
    engine.send("a", Message.of("waits"));
    assertThat(position.peek().isReadable()).isFalse();
    assertThat(tail.lastAnswered()).isEqualTo(b.lastArrival());

    engine.settle();

    assertThat(position.peek().isReadable()).isTrue();
    assertThat(tail.lastAnswered()).isEqualTo(a.lastArrival());
  }

  @Test
  void aRefusedPublicationLeavesTheLag() {
    RecordingPosition position = open();
    publish("a", 1);
    journal.failWith(new BlipException.StorageFull("full"));
    publish("b", 3);

    assertThat(List.of(position.unread(), tail.unread())).containsOnly(1L);
    assertThat(position.behind()).containsExactly(a);
  }

  @Test
  void theTailAndItsPositionsAgreeOnTheOffsetsThatARefusalLeavesEmpty() {
    RecordingPosition position = open();
    publish("a", 1);
    journal.failWith(new BlipException.StorageFull("full"));
    engine.send("a", Message.of("refused"));
    engine.send("a", Message.of("refused as well"));
    journal.answer();

    assertThat(List.of(position.unread(), tail.unread())).containsOnly(3L);
  }

  @Test
  void aNewPositionParksBeforeUnconfirmedMessagesUnlessItHasACursor() {
    open();
    publish("a", 2);
    publish("b", 2);
    engine.send("a", Message.of("waits"));

    assertThat(new RecordingPosition(tail, a).parked()).isEmpty();
    var late = new RecordingPosition(tail);
    assertThat(late.parked()).containsExactly(a);
    assertThat(late.position(a)).isEqualTo(2);
  }

  @Test
  void aNewTailMissesNoUnconfirmedMessage() {
    open();
    engine.send("c", Message.of("waits"));
    TailPartition c = add("c");

    assertThat(new RecordingPosition(tail).unread(c)).isOne();
    assertThat(new RecordingPosition(tail).isParked(c)).isTrue();
  }

  @Test
  void wakesAPositionOnceForEachRequestUnlessItHasLeft() {
    RecordingPosition position = open();
    assertThat(List.of(position.await(), position.await())).containsExactly(true, false);
    publish("a", 1);
    publish("b", 1);
    assertThat(position.await()).isTrue();
    position.leave();
    publish("a", 1);

    assertThat(position.calls).containsExactly("wake");
  }

  @Test
  void offsetsThatAreReadOutOfOrderAllCountAsRead() {
    open();
    publish("a", 12);

    LongStream.of(0, 1, 1, 6, 7, 3, 6, 10).forEach(a::read);
    tail.remove(a);

    assertThat(a.partition().eviction().readRanges(12))
        .containsExactly(0L, 2L, 3L, 4L, 6L, 8L, 10L, 11L);
  }

  @Test
  void readEntriesGiveTheirMemoryBack() {
    RecordingPosition position = open();
    IntStream.range(0, 64).forEach(_ -> publish("a", 1));
    long before = memory.usedBytes();

    position.read(64);

    assertThat(before - memory.usedBytes()).isEqualTo(64L * TailEntry.BYTES);
  }

  @Test
  void columnsAndParkedOffsetsAreChargedUntilThePositionLeaves() {
    RecordingPosition other = open();
    long before = memory.usedBytes();
    var position = new RecordingPosition(tail);
    other.grown(2 * TailBudget.PAIR_BYTES);
    position.grown(10);
    position.grown(20);
    assertThat(memory.usedBytes() - before).isEqualTo(30);

    position.useCursor(b);
    long withColumn = memory.usedBytes();
    position.park(a, 0);
    assertThat(memory.usedBytes() - withColumn).isEqualTo(new ParkedOffsets().bytes());

    position.leave();
    assertThat(memory.usedBytes()).isEqualTo(before);
  }

  @Test
  void aPairThatHasACursorNeedsNoRoomForAnother() {
    RecordingPosition position = open();
    StateBudget state = memory.state();
    state.take(state.limitBytes() - state.usedBytes() + 100);

    position.useCursor(a);
    assertThat(tail.budget.isCrowded()).isFalse();
    position.takeOver(a, 0);
    assertThat(tail.budget.isCrowded()).isTrue();
  }
}

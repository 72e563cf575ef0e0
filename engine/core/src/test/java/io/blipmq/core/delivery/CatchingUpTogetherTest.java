package io.blipmq.core.delivery;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.Message;
import io.blipmq.core.BacklogFixture;
import io.blipmq.core.BrokerConfig;
import io.blipmq.core.Engine;
import io.blipmq.core.Engine.Got;
import io.blipmq.core.Engine.Reader;
import io.blipmq.core.MemoryLog;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Many subscriptions read their backlogs from the journal at the same time. */
final class CatchingUpTogetherTest extends BacklogFixture {
  private static final int LIMIT = 16 << 20;
  private static final int LARGE = 500_000;
  private static final Duration STEP = Duration.ofMillis(50);

  /** By default, readers find no room in the heap beyond the limit. */
  private long heapBytes;

  CatchingUpTogetherTest() {
    engine = Engine.on(BrokerConfig.defaults(LIMIT), new MemoryLog());
  }

  @ParameterizedTest(name = "{0} sessions")
  @CsvSource({"8, 0.25", "30, 0.35"})
  @Tag("slow")
  void mergesDoNotReadTheSameMessagesAgainAndAgain(int count, double maxReadsEach) {
    engine = Engine.on(small(), new MemoryLog());
    int messages = 300;
    for (int i = 0; i < count; i++) {
      engine.setReader("s" + i, "o/#").close();
    }
    for (int i = 0; i < 2_500; i++) {
      publish("o/" + i % 10, i, i + 1);
    }
    List<Reader> sessions = returnAfterRestart(count);
    int[] next = new int[count];
    for (int step = 0; step < 2 * messages; step++) {
      for (int i = 0; i < count; i++) {
        List<Got> got = sessions.get(i).poll(Math.min(10, messages - next[i]));
        for (Got one : got) {
          assertThat(number(one)).isEqualTo(next[i]++);
        }
        sessions.get(i).ackAll(got);
        sessions.get(i).consumer.addCredit(got.size(), 0);
      }
      engine.advance(STEP);
    }
    assertThat(next).containsOnly(messages);
    // The sessions share their reads, so each message is read at least once for all of them.
    assertThat((double) log().messagesRead() / count / messages)
        .isBetween(1.0 / count, maxReadsEach);
  }

  @ParameterizedTest(name = "{0} topics each")
  @ValueSource(ints = {1, 3})
  void sessionsThatAcknowledgeSlowlyTakeTurnsWithinTheLimit(int topics) {
    int count = 60;
    leaveMessages(count, topics, LARGE);
    List<Reader> sessions = returnAfterRestart(count);
    int received = 0;
    for (int round = 0; round < 30 && engine.broker.lag() > 0; round++) {
      List<Runnable> acks = receive(sessions, Duration.ofSeconds(5), LIMIT);
      engine.publish("other", "there is room").confirmed();
      acks.forEach(Runnable::run);
      received += acks.size();
    }
    assertThat(received).isEqualTo(count * topics);
    assertThat(log().messagesRead()).isLessThan(5 * received);
    assertThat(engine.services().pages().usedBytes()).isZero();
  }

  @Test
  @Tag("slow")
  void smallMessagesOfVeryManySessionsStayWithinTheLimit() {
    leaveMessages(1_800, 1, 14_000);
    List<Reader> sessions = returnAfterRestart(1_800);
    for (int round = 0; round < 5; round++) {
      receive(sessions, Duration.ofSeconds(1), LIMIT).forEach(Runnable::run);
    }
    assertThat(engine.broker.lag()).isZero();
  }

  @Test
  void sessionsThatNeverAcknowledgeLargeMessagesDoNotHoldBackSmallOnes() {
    engine.setReader("sensor", "small").close();
    publish("small", 0, 100);
    leaveMessages(60, 1, LARGE);
    receive(returnAfterRestart(60), Duration.ofSeconds(40), LIMIT + LIMIT / 4);

    same(drain(engine.setReader("sensor")), range(0, 100));
  }

  @Test
  void theLastSessionsGetTheMarginIfNobodyAcknowledges() {
    heapBytes = 2L * LIMIT;
    leaveMessages(33, 1, LARGE);
    List<Reader> sessions = returnAfterRestart(33);
    receive(sessions, Duration.ofMillis(900), LIMIT);
    assertThat(engine.broker.stats().inFlight()).isLessThan(33);

    receive(sessions, Duration.ofSeconds(1), LIMIT + LIMIT / 8);
    assertThat(engine.broker.stats().inFlight()).isEqualTo(33);
  }

  @Test
  void sessionsThatLeaveWhileTheyWaitAreServedWhenTheyReturn() {
    leaveMessages(60, 1, LARGE);
    returnAfterRestart(60).forEach(Reader::close);
    engine.advance(STEP);
    assertThat(engine.services().pages().usedBytes()).isZero();

    assertThat(engine.setReader("s59").poll()).hasSize(1);
  }

  @Test
  void aFewStalledSessionsWithLongBacklogsHoldUpNobody() {
    leaveBacklog("healthy", 10, LARGE);
    for (int i = 0; i < 20; i++) {
      leaveBacklog("s" + i, 20, 100_000);
    }
    receive(returnAfterRestart(20), Duration.ofSeconds(10), LIMIT + LIMIT / 4);
    assertThat(engine.services().budget().usedBytes()).isGreaterThan(LIMIT / 4 * 3);

    assertThat(consume(engine.setReader("healthy"), 1, 10)).isEqualTo(10);
  }

  @ParameterizedTest(name = "after {0} seconds, {1} bytes in batches of {2}")
  @CsvSource({"3, 500000, 1", "40, 500000, 1", "40, 50000, 2"})
  void aLaterReaderPassesSessionsThatNeverAcknowledge(int seconds, int bytes, int batch) {
    leaveBacklog("healthy", 20, bytes);
    leaveMessages(60, 1, LARGE);
    receive(returnAfterRestart(60), Duration.ofSeconds(seconds), LIMIT + LIMIT / 4);

    assertThat(consume(engine.setReader("healthy"), batch, 20)).isEqualTo(20);
  }

  @Test
  void aReaderThatAcknowledgesKeepsItsRoomHoweverManyOthersStall() {
    leaveBacklog("healthy", 20, LARGE);
    leaveMessages(100, 1, LARGE);
    returnAfterRestart(0);
    Reader healthy = engine.setReader("healthy");
    List<Got> held = healthy.poll(1);
    List<Reader> stalled = new ArrayList<>();
    for (int i = 0; i < 100; i++) {
      stalled.add(engine.setReader("s" + i));
      receive(stalled, Duration.ofSeconds(i % 5 == 4 ? 3 : 0), LIMIT + LIMIT / 4);
    }
    healthy.ackAll(held);

    assertThat(consume(healthy, 1, 19)).isEqualTo(19);
  }

  @ParameterizedTest(name = "{0} sessions, {1} ms apart, in a heap of {2} limits")
  @CsvSource({"40, 0, 2", "40, 1500, 2", "100, 0, 5"})
  void sessionsThatNeverAcknowledgeStopNobodyWhileTheHeapHasRoom(int count, int millis, int heap) {
    heapBytes = (long) heap * LIMIT;
    leaveBacklog("healthy", 10, LARGE);
    leaveMessages(count, 1, LARGE);
    returnAfterRestart(0);
    List<Reader> stalled = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      stalled.add(engine.setReader("s" + i));
      stalled.getLast().consumer.disableDeadline();
      receive(stalled, Duration.ofMillis(millis), heapBytes);
    }
    Reader healthy = engine.setReader("healthy");
    // A delivered message counts twice until its idle page is released.
    receive(stalled, Duration.ofSeconds(4), 2L * (count + 5) * LARGE);
    assertThat(engine.services().budget().usedBytes()).isLessThan(heapBytes * 7 / 10);

    assertThat(consume(healthy, 1, 10)).isEqualTo(10);
    assertThat(engine.broker.stats().inFlight()).isEqualTo(count);
  }

  @Test
  void aFleetThatExceedsTheHeapLeavesRoomForPublishers() {
    heapBytes = 2L * LIMIT;
    leaveMessages(60, 1, LARGE);
    receive(returnAfterRestart(60), Duration.ofSeconds(40), LIMIT);

    engine.publish("other", Message.of(new byte[LARGE])).confirmed();
  }

  @Test
  void theRestOfAFleetThatTakesTurnsLeavesRoomForPublishers() {
    heapBytes = 2L * LIMIT;
    leaveMessages(60, 1, LARGE);
    List<Reader> sessions = returnAfterRestart(60);
    receive(sessions, Duration.ofSeconds(5), LIMIT);
    sessions.subList(0, 20).forEach(Reader::close);

    receive(sessions.subList(20, 60), Duration.ofSeconds(20), LIMIT);
    engine.publish("other", Message.of(new byte[LARGE])).confirmed();

    receive(sessions.subList(20, 60), Duration.ofSeconds(15), heapBytes);
    assertThat(engine.broker.stats().inFlight()).as("once the turns have stalled").isEqualTo(40);
  }

  @Test
  void sessionsThatStallOneByOneFillNeitherTheHeapNorTheRoomOfAReaderThatAcknowledges() {
    heapBytes = 3L * LIMIT;
    leaveBacklog("healthy", 20, LARGE);
    leaveMessages(100, 1, LARGE);
    returnAfterRestart(0);
    Reader healthy = engine.setReader("healthy");
    List<Got> held = healthy.poll(1);
    List<Reader> stalled = new ArrayList<>();
    for (int i = 0; i < 100; i++) {
      stalled.add(engine.setReader("s" + i));
      receive(stalled, Duration.ofMillis(500), heapBytes * 7 / 10);
    }
    healthy.ackAll(held);

    assertThat(consume(healthy, 1, 19)).isEqualTo(19);
  }

  private void leaveBacklog(String session, int messages, int bytes) {
    engine.setReader(session, session).close();
    for (int i = 0; i < messages; i++) {
      engine.publish(session, Message.of(new byte[bytes])).confirmed();
    }
  }

  /** Acknowledges whole batches for up to five seconds; returns the number of their messages. */
  private int consume(Reader reader, int batch, int wanted) {
    List<Got> held = new ArrayList<>();
    int done = 0;
    for (int step = 0; step < 100 && done < wanted; step++) {
      held.addAll(reader.poll(batch - held.size()));
      if (held.size() == batch) {
        reader.ackAll(held);
        held.clear();
        done += batch;
      }
      engine.advance(STEP);
    }
    return done;
  }

  private void leaveMessages(int sessions, int topics, int bytes) {
    for (int i = 0; i < sessions; i++) {
      engine.setReader("s" + i, "d/" + i + "/#").close();
      for (int topic = 0; topic < topics; topic++) {
        engine.publish("d/" + i + "/" + topic, Message.of(new byte[bytes])).confirmed();
      }
    }
  }

  private List<Reader> returnAfterRestart(int sessions) {
    log().checkpointDue(true);
    engine.advance(Duration.ofSeconds(10));
    engine = Engine.inHeap(heapBytes, engine.config, log().crashAfterCheckpoint());
    return IntStream.range(0, sessions).mapToObj(i -> engine.setReader("s" + i)).toList();
  }

  /** Polls for a while, checks the memory, and returns the acknowledgements that are due. */
  private List<Runnable> receive(List<Reader> sessions, Duration time, long maxBytes) {
    List<Runnable> acks = new ArrayList<>();
    for (long step = time.dividedBy(STEP); step > 0; step--) {
      sessions.forEach(one -> one.poll().forEach(got -> acks.add(() -> one.ack(got))));
      assertThat(engine.services().budget().usedBytes()).isLessThan(maxBytes);
      engine.advance(STEP);
    }
    return acks;
  }
}

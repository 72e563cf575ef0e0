package io.blipmq.core.registry;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.Message;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.TopicOptions;
import io.blipmq.core.Engine;
import io.blipmq.core.MemoryLog;
import io.blipmq.core.port.LogNeeds;
import io.blipmq.core.port.LogNeeds.Need;
import io.blipmq.core.port.LogRecord;
import io.blipmq.core.port.Serials;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

final class NumberingTest {
  private static final int LAST = Integer.MAX_VALUE;
  private static final long FRESH = Numbering.MIN_FRESH_OFFSET;
  private static final LogRecord USED_UP = new LogRecord.CheckpointBegin(1, LAST, LAST, 0);
  private static final SubscribeOptions GROUP = SubscribeOptions.group("g");

  private static LogRecord created(int number, String name) {
    return new LogRecord.TopicCreated(number, name, TopicOptions.defaults());
  }

  @Test
  void numbersWrapAroundThoseInUse() {
    assertThat(Serials.nextNumber(LAST - 1, _ -> false)).isEqualTo(LAST);
    assertThat(Serials.nextNumber(LAST - 1, Set.of(LAST, 1, 2)::contains)).isEqualTo(3);
  }

  @Test
  void aGroupWithAnOverflowedNumberKeepsItsPosition() {
    var overflowed = new LogRecord.SubscriptionOpened(Integer.MIN_VALUE, "t", "g", "");
    Engine engine = Engine.on(new MemoryLog(List.of(USED_UP, created(1, "t"), overflowed)));
    engine.publish("t", Message.of("a"), Message.of("b"));
    Engine.Reader reader = engine.reader("t", GROUP);
    reader.ackAll(reader.poll(1));

    assertThat(engine.restart().reader("t", GROUP).texts()).containsExactly("b");
  }

  @Test
  void aFollowerKeepsTheMessagesOfOwnersThatItHasNotReached() {
    Engine.on(
        MemoryLog.following(log -> {
          List.of(USED_UP, created(1, "t")).forEach(record -> log.read(record, 64));
          LogNeeds needs = log.pause();

          assertThat(needs.need(2, 0, 0, 9)).isEqualTo(Need.NONE);
          assertThat(needs.need(2, 0, 0, FRESH)).isEqualTo(Need.REQUIRED);
          assertThat(needs.need(1, 3, FRESH, FRESH)).isEqualTo(Need.REQUIRED);
          assertThat(needs.need(LogRecord.Publish.ERRORS, 2, 1, 9)).isEqualTo(Need.NONE);
          assertThat(needs.need(LogRecord.Publish.ERRORS, 2, 1, (1L << 44) + 1))
              .isEqualTo(Need.REQUIRED);
        }));
  }

  @Test
  void aLostDeletionDoesNotMixTwoOwners() {
    Engine engine =
        Engine.on(
            new MemoryLog(
                List.of(
                    created(1, "old"),
                    new LogRecord.Publish(1, 0, 0, 0, 0, List.of(Message.of("a"))),
                    new LogRecord.TopicCreated(
                            1,
                            "new",
                            TopicOptions.defaults(),
                            LogRecord.TopicOrigin.IMPLICIT,
                            FRESH,
                            0)
                        .inLap(1),
                    new LogRecord.Publish(1, 0, FRESH, 0, 0, List.of(Message.of("b"))))));

    assertThat(engine.broker.hasTopic("old")).isFalse();
    assertThat(engine.reader("new", GROUP).texts()).containsExactly("b");
  }

  @Test
  void aConnectionCanForgetTheCursorsOfDeletedTopics() {
    Engine engine = Engine.inMemory();
    Engine.Reader reader = engine.reader("#", GROUP);
    engine.publish("a", "1");
    engine.publish("b", "2");
    engine.broker.admin().delete("a");
    Set<Integer> known = new HashSet<>(Set.of(1, 2));

    reader.consumer.removeGoneCursors(known);

    assertThat(known).containsExactly(2);
  }
}

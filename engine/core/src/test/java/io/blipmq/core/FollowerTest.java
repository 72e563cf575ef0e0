package io.blipmq.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.Message;
import io.blipmq.api.TopicOptions;
import io.blipmq.core.port.LogNeeds;
import io.blipmq.core.port.LogRecord;
import io.blipmq.core.port.MessageLog;
import java.util.List;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

/** What an engine keeps that follows a log for long. */
class FollowerTest {
  private static final long LIMIT = 256L << 20;
  private static final Message MESSAGE = Message.of("x".repeat(1_000));

  private static Engine follow(Consumer<MessageLog.Reader> leader) {
    return Engine.on(BrokerConfig.defaults(LIMIT), MemoryLog.following(leader));
  }

  private static void begin(MessageLog.Reader log, int groups) {
    log.read(new LogRecord.TopicCreated(1, "t", TopicOptions.defaults()), 64);
    for (int group = 1; group <= groups; group++) {
      log.read(new LogRecord.SubscriptionOpened(group, "t", "g" + group, ""), 64);
      log.read(new LogRecord.Settle(group, 1, 0, 0, List.of()), 64);
    }
  }

  private static void publish(MessageLog.Reader log, long offset) {
    log.read(new LogRecord.Publish(1, 0, offset, 0, 0, List.of(MESSAGE)), 64);
  }

  @Test
  void messagesThatEveryGroupHasSettledLeaveMemory() {
    int messages = 100_000;
    Engine follower =
        follow(log -> {
          begin(log, 2);
          for (int i = 0; i < messages; i++) {
            publish(log, i);
            log.read(new LogRecord.Settle(1, 1, 0, i + 1, List.of()), 64);
            if (i >= 500) {
              log.read(new LogRecord.Settle(2, 1, 0, i - 500, List.of()), 64);
            }
          }
          log.pause();
        });
    assertThat(follower.broker.budget().usedBytes()).isLessThan(8 << 20);
    assertThat(follower.broker.lag("t", "g1")).isZero();
    assertThat(follower.broker.lag("t", "g2")).isEqualTo(501);
  }

  /** However long its backlog, it is in the log. */
  @Test
  void aGroupWithoutConsumersFillsNoMemory() {
    Engine follower =
        follow(log -> {
          begin(log, 1);
          for (int i = 0; i < 100_000; i++) {
            publish(log, i);
          }
          log.pause();
        });
    assertThat(follower.broker.budget().usedBytes()).isLessThan(LIMIT / 8);
    assertThat(follower.broker.lag("t", "g1")).isEqualTo(100_000);
  }

  @Test
  void theLogLearnsWhatIsNeeded() {
    Engine follower =
        follow(log -> {
          begin(log, 1);
          for (int i = 0; i < 10; i++) {
            publish(log, i);
          }
          log.read(new LogRecord.Settle(1, 1, 0, 5, List.of()), 64);
          LogNeeds needs = log.pause();
          assertThat(needs.need(1, 0, 0, 4)).isEqualTo(LogNeeds.Need.HISTORY);
          assertThat(needs.need(1, 0, 4, 5)).isEqualTo(LogNeeds.Need.REQUIRED);
          assertThat(needs.need(1, 0, 9, 10)).isEqualTo(LogNeeds.Need.REQUIRED);
          assertThat(needs.need(2, 0, 0, 0))
              .as("of a topic to come")
              .isEqualTo(LogNeeds.Need.REQUIRED);

          needs.evict(1, 0, 4);
          assertThat(needs.need(1, 0, 0, 4)).isEqualTo(LogNeeds.Need.HISTORY);
          log.read(new LogRecord.History(1, 0, 5, List.of()), 64);
          assertThat(needs.need(1, 0, 0, 4)).isEqualTo(LogNeeds.Need.NONE);

          log.read(new LogRecord.TopicDeleted(1), 64);
          assertThat(needs.need(1, 0, 4, 5)).isEqualTo(LogNeeds.Need.NONE);
        });
    assertThat(follower.log).isNotNull();
    assertThat(follower.log.unanswered()).as("a follower appends nothing").isZero();
  }

  /** A checkpoint knows of offsets that no log has: those of messages with QoS 0. */
  @Test
  void aCheckpointOfTheLeaderLeavesMemoryAsItIs() {
    Engine follower =
        follow(log -> {
          begin(log, 1);
          for (int round = 1; round < 4; round++) {
            publish(log, 10L * round);
            log.read(new LogRecord.CheckpointBegin(round, 1, 1, 0), 64);
            log.read(new LogRecord.TopicCreated(1, "t", TopicOptions.defaults()), 64);
            log.read(new LogRecord.PartitionState(1, 0, 10L * round + 5, 0, 5_000, List.of()), 64);
            log.read(new LogRecord.SubscriptionOpened(1, "t", "g1", ""), 64);
            log.read(new LogRecord.Settle(1, 1, 0, 0, List.of()), 64);
            log.read(new LogRecord.CheckpointEnd(round), 64);
          }
        });
    assertThat(follower.broker.topic("t").partitions().getFirst().isInMemory(20)).isTrue();
    assertThat(follower.publish("t", "next").confirmed().offset()).isEqualTo(35);
  }
}

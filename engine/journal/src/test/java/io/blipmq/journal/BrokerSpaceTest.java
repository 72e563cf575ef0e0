package io.blipmq.journal;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.Message;
import io.blipmq.api.QoS;
import io.blipmq.api.Requester;
import io.blipmq.api.StartPosition;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.core.BrokerConfig;
import io.blipmq.core.delivery.ConsumerState;
import io.blipmq.core.topic.BrokerTopic;
import io.blipmq.journal.BrokerOnDisk.Got;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** What a broker keeps in a journal that may not grow. */
final class BrokerSpaceTest {
  private static final int LIMIT = 262_144;
  private static final String TEXT = "x".repeat(500);
  private static final SubscribeOptions GROUP =
      SubscribeOptions.group("g").withAckDeadline(Duration.ofDays(100));
  private static final SubscribeOptions LATE =
      SubscribeOptions.group("late").from(new StartPosition.Earliest());

  private final BrokerOnDisk at =
      new BrokerOnDisk(
          LogOnDisk.config("none").withMaxBytes(LIMIT), BrokerConfig.defaults(2 << 20));

  /** Publishes as many times the journal's limit as is asked for, and settles it at once. */
  private void passThrough(ConsumerState consumerState, int limits) {
    for (int i = 0; i < limits * LIMIT / 500; i++) {
      assertThat(at.publish("t", i + TEXT)).isNull();
      at.poll(consumerState).forEach(Got::accept);
      at.advance(Duration.ofMillis(100));
    }
  }

  private long unread(String topic) {
    return at.broker().admin().describe(topic).drops().unread();
  }

  @Test
  void aMessageThatNobodyAcknowledgesHoldsItsOwnSegmentAndNoOther() {
    ConsumerState consumerState = at.subscribe("t", GROUP);
    at.publish("t", "stubborn");
    assertThat(at.poll(consumerState)).extracting(Got::text).containsExactly("stubborn");
    passThrough(consumerState, 3);
    assertThat(at.publish("other", "x")).isNull();

    at.restart();
    ConsumerState after = at.subscribe("t", GROUP);
    assertThat(at.poll(after)).extracting(Got::text).containsExactly("stubborn");
    assertThat(at.publish("t", "next")).isNull();
    assertThat(at.poll(after)).extracting(Got::text).containsExactly("next");
    assertThat(at.journal().damages()).isEmpty();
  }

  @Test
  void removedMessagesThatWereSettledDoNotCountAsDropped() {
    ConsumerState consumerState = at.subscribe("t", GROUP);
    at.publish("t", "stubborn");
    at.poll(consumerState);
    passThrough(consumerState, 2);
    at.restart();
    ConsumerState after = at.subscribe("t", GROUP);
    BrokerTopic topic = at.broker().topic("t");
    Message sample = Message.builder("q").qos(QoS.AT_MOST_ONCE).build();
    topic.publishAtOnce(topic.partitions().getFirst(), sample);
    assertThat(at.poll(after)).hasSize(2);
    assertThat(at.broker().admin().describe("t").subscriptions().getFirst().dropped()).isZero();
  }

  @Test
  void historyIsNeverTheReasonForStorageFull() {
    int published = 4 * LIMIT / 500;
    for (int i = 0; i < published; i++) {
      assertThat(at.publish("t", i + TEXT)).isNull();
      at.advance(Duration.ofMillis(100));
    }
    at.seconds(5);
    assertThat(at.journal().stats().historyBytes()).isBetween(LIMIT / 2L, LIMIT * 8L / 10);
    long left = published - unread("t");
    assertThat(left).isGreaterThan(20);
    at.restart();
    List<Got> got = at.poll(at.subscribe("t", LATE));
    assertThat(got.size()).isGreaterThanOrEqualTo((int) left);
    assertThat(got)
        .extracting(Got::offset)
        .isEqualTo(LongStream.range(published - got.size(), published).boxed().toList());
  }

  @Test
  void unreadMessagesStayBeyondTheShareWhileTheJournalHasRoom() {
    int published = LIMIT / 3 / TEXT.length();
    for (int i = 0; i < published; i++) {
      assertThat(at.publish("import", i + TEXT)).isNull();
      at.advance(Duration.ofMillis(100));
    }
    passThrough(at.subscribe("t", GROUP), 2);
    at.restart();
    assertThat(at.poll(at.subscribe("import", LATE))).hasSize(published);
  }

  @Test
  void unreadMessagesStayLongerThanReadOnes() {
    for (int i = 0; i < 10; i++) {
      at.publish("jobs", "job " + i);
    }
    passThrough(at.subscribe("t", GROUP), 3);
    assertThat(unread("jobs") + unread("t")).isZero();
    at.restart();
    assertThat(at.poll(at.subscribe("jobs", LATE)))
        .extracting(Got::text)
        .isEqualTo(IntStream.range(0, 10).mapToObj(i -> "job " + i).toList());
  }

  @Test
  void aBacklogThatIsSettledAtLastBecomesHistoryOnlyAsFarAsItsShareAllows() {
    ConsumerState consumerState = at.subscribe("t", GROUP);
    String full = null;
    for (int i = 0; full == null; i++) {
      full = at.publish("t", i + TEXT);
      at.advance(Duration.ofMillis(10));
    }
    assertThat(full).contains("max_bytes");
    at.seconds(2);
    // Fill the space of the old checkpoints that compaction has freed.
    while (at.publish("t", TEXT) == null) {}
    assertThat(at.publish("other", TEXT))
        .startsWith("STORAGE_FULL")
        .containsPattern("; group g of topic t holds [0-9]+ bytes of it;");
    at.poll(consumerState).forEach(Got::accept);
    at.seconds(10);
    assertThat(at.publish("t", "next")).isNull();
    assertThat(at.journal().stats().historyBytes()).isLessThanOrEqualTo(LIMIT / 10);
    assertThat(at.journal().stats().storedBytes()).isLessThan(LIMIT / 2);
  }

  @Test
  @Tag("slow")
  void resultsUseALimitedMarginOfAFullJournalAndAreNotEvictedAtOnce() {
    at.subscribe("t", GROUP);
    while (at.publish("t", TEXT) == null) {
      at.advance(Duration.ofMillis(10));
    }
    Message.Builder result = Message.builder(TEXT).header(Requester.CORRELATION_DATA, "job");
    for (int i = 0; i < 20; i++) {
      assertThat(at.publish("results/t", result)).isNull();
    }
    assertThat(at.publish("results/no-queue", result)).startsWith("STORAGE_FULL");
    at.seconds(30);
    assertThat(at.broker().stats().drops().unread()).isZero();
    at.seconds(60);
    assertThat(at.broker().stats().drops().unread()).isPositive();

    long accepted =
        IntStream.range(0, 200).filter(_ -> at.publish("results/t", result) == null).count();
    assertThat(accepted).isBetween(1L, LIMIT / 4L / TEXT.length());
  }

  @Test
  void aDeduplicationIdOutlivesTheSegmentOfItsMessage() {
    ConsumerState consumerState = at.subscribe("t", GROUP);
    at.publish("t", Message.builder("first").dedupId("first"));
    passThrough(consumerState, 2);
    at.publish("t", Message.builder("last").dedupId("last"));
    at.restart();
    assertThat(at.publish("t", Message.builder("again").dedupId("first"))).isNull();
    assertThat(at.publish("t", Message.builder("again").dedupId("last"))).isNull();
    assertThat(at.poll(at.subscribe("t", LATE)))
        .extracting(Got::text)
        .contains("last")
        .doesNotContain("first", "again");
  }
}

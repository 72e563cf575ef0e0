package io.blipmq.journal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.blipmq.api.BlipException;
import io.blipmq.api.DeadLetterSummary;
import io.blipmq.api.Retention;
import io.blipmq.api.StartPosition;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.TopicOptions;
import io.blipmq.core.BrokerConfig;
import io.blipmq.core.delivery.ConsumerState;
import io.blipmq.core.delivery.Disposition;
import io.blipmq.core.port.LogNeeds;
import io.blipmq.journal.BrokerOnDisk.Got;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A dead letter that is listed can be resent, and a resend loses none. */
final class PendingDeadLettersTest {
  private static final int LIMIT = 131_072;
  private static final String PADDING = " " + "x".repeat(500);
  private static final String LETTERS = "$dlq/jobs/workers";
  private static final SubscribeOptions WORKERS = group("workers");

  private final BrokerOnDisk at =
      new BrokerOnDisk(
          LogOnDisk.config("none").withMaxBytes(LIMIT), BrokerConfig.defaults(2 << 20));
  private int published;

  private static SubscribeOptions group(String name) {
    return SubscribeOptions.group(name).withAckDeadline(Duration.ofDays(100));
  }

  private List<Got> take(String topic, SubscribeOptions group, boolean accept) {
    ConsumerState consumer = at.subscribe(topic, group);
    List<Got> all = at.poll(consumer);
    for (Got got : all) {
      if (accept) {
        got.accept();
      } else {
        consumer.settle(got.cursor(), got.offset(), got.offset(), new Disposition.Reject(""));
      }
      at.pump();
    }
    at.broker().unsubscribe(consumer);
    at.advance(Duration.ofMillis(100));
    return all;
  }

  private void die(int jobs) {
    for (int i = 0; i < jobs; i++) {
      assertThat(at.publish("jobs", published++ + PADDING)).isNull();
      take("jobs", WORKERS, false);
    }
  }

  private List<Integer> work() {
    return take("jobs", WORKERS, true).stream()
        .map(got -> Integer.valueOf(got.text().split(" ", -1)[0]))
        .toList();
  }

  private void alert() {
    take(LETTERS, group("alerts"), true);
  }

  /** Sends twice the journal's limit through another topic. */
  private void otherTraffic() {
    for (int i = 0; i < 2 * LIMIT / 2_000; i++) {
      assertThat(at.publish("other", "x".repeat(2_000))).isNull();
      take("other", group("readers"), true);
      at.advance(Duration.ofMillis(300));
    }
  }

  /** Publishes the journal's limit to a topic that nobody reads. */
  private void crowdTheJournal() {
    for (int i = 0; i < LIMIT / 2_000; i++) {
      assertThat(at.publish("unread", "x".repeat(2_000))).isNull();
      at.seconds(1);
    }
  }

  private long listed() {
    return at.call(() -> at.broker().admin().deadLetters("", 10)).stream()
        .mapToLong(DeadLetterSummary::count)
        .sum();
  }

  private long resend() {
    return at.call(() -> at.broker().admin().resendDeadLetters("jobs", "workers"));
  }

  /** Resends and works until no letter is left; returns the jobs that arrived. */
  private List<Integer> resendInRounds() {
    List<Integer> arrived = new ArrayList<>();
    for (int round = 0; round < 30 && listed() > 0; round++) {
      try {
        resend();
      } catch (BlipException.QueueFull | BlipException.StorageFull e) {
        assertThat(e).hasMessageContaining("and " + listed() + " ");
      }
      arrived.addAll(work());
      at.seconds(5);
    }
    return arrived;
  }

  private static List<Integer> range(int from, int to) {
    return IntStream.range(from, to).boxed().toList();
  }

  @Test
  void lettersThatAnAlertHasAcknowledgedOutliveOtherTraffic() {
    die(3);
    alert();
    otherTraffic();
    at.restart();
    assertThat(listed()).isEqualTo(3);
    assertThat(resend()).isEqualTo(3);
    assertThat(work()).isEqualTo(range(0, 3));
  }

  @Test
  void acknowledgedLettersStayBeyondTheShareWhileTheJournalHasRoom() {
    die(40);
    alert();
    at.seconds(5);
    assertThat(listed()).isEqualTo(40);
  }

  @Test
  void archivedLettersNeverFillTheJournalAndTheListHasOnlyThoseThatAreLeft() {
    for (int i = 0; i < 2 * LIMIT / 1_000; i++) {
      die(1);
      alert();
    }
    at.seconds(5);
    at.restart();
    int left = (int) listed();
    assertThat(left).isBetween(LIMIT / 4 / 1_000, LIMIT * 3 / 4 / 1_000);
    assertThat(resend()).isEqualTo(left);
    assertThat(work()).isEqualTo(range(published - left, published));
  }

  @Test
  void forAnHourAfterAResendNoLetterIsGivenUp() {
    die(1);
    resend();
    work();
    die(40);
    alert();
    at.restart();
    crowdTheJournal();
    assertThat(listed()).isEqualTo(40);
    at.advance(Duration.ofMinutes(62));
    crowdTheJournal();
    assertThat(listed()).isLessThan(40);
  }

  @Test
  void lettersThatNoGroupHasAcknowledgedStayWhenLaterOnesAreGivenUp() {
    die(3);
    var late = group("late").from(new StartPosition.Latest());
    take(LETTERS, late, true);
    for (int i = 0; i < 60; i++) {
      die(1);
      take(LETTERS, late, true);
    }
    at.seconds(5);
    long left = listed();
    assertThat(left).isLessThan(63);
    assertThat(resend()).isEqualTo(left);
    assertThat(work()).hasSize((int) left).startsWith(0, 1, 2);
  }

  @Test
  void lettersThatTheJournalNoLongerHasAreNotListed() {
    die(20);
    otherTraffic();
    // Release 0efa4385 let the journal delete the segments of letters that it went on listing.
    at.journal().reclaim(new NothingNeeded());
    at.pump();
    at.restart();
    assertThat(listed()).isZero();
    die(2);
    assertThat(listed()).isEqualTo(2);
    assertThat(resend()).isEqualTo(2);
  }

  private record NothingNeeded() implements LogNeeds {
    @Override
    public Need need(int topic, int partition, long first, long last) {
      return Need.NONE;
    }

    @Override
    public void evict(int topic, int partition, long last) {}

    @Override
    public void pinned(List<Pin> pins) {}

    @Override
    public String heaviest(List<Pin> pins) {
      return "";
    }
  }

  @ParameterizedTest
  @CsvSource({"5, 0", "0, 5000"})
  void aResendStopsBeforeTheRetentionRemovesWhatItHasResent(int messages, int bytes) {
    var retention = new Retention(messages, bytes, Duration.ZERO);
    at.broker().admin().create("jobs", TopicOptions.defaults().withRetention(retention));
    die(23);
    assertThatThrownBy(this::resend)
        .isInstanceOf(BlipException.QueueFull.class)
        .hasMessageMatching(
            "the resend stopped after \\d dead letters, and \\d+ are still pending: the retention"
                + " of topic jobs has no room.*");
    at.restart();
    List<Integer> arrived = new ArrayList<>(work());
    assertThat(arrived.size() + listed()).isEqualTo(23);
    arrived.addAll(resendInRounds());
    assertThat(arrived).isEqualTo(range(0, 23));
  }

  @Test
  @Tag("slow")
  void lettersThatFillTheJournalCanBeResent() {
    while (at.publish("jobs", published + PADDING) == null) {
      published++;
      take("jobs", WORKERS, false);
      at.advance(Duration.ofMillis(400));
    }
    List<Integer> arrived = new ArrayList<>(work());
    arrived.addAll(resendInRounds());
    // The last job's letter may have been refused, and then the job waits for its retry.
    at.advance(Duration.ofMinutes(1));
    arrived.addAll(work());
    assertThat(arrived).containsExactlyInAnyOrderElementsOf(range(0, published));
    assertThat(at.publish("jobs", "next")).isNull();
  }
}

package io.blipmq.journal;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.DeadLetterSelection;
import io.blipmq.api.Message;
import io.blipmq.api.StartPosition;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.core.BrokerConfig;
import io.blipmq.core.delivery.ConsumerState;
import io.blipmq.core.delivery.Disposition;
import io.blipmq.core.port.LogStats;
import io.blipmq.journal.BrokerOnDisk.Got;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * A broker through whose journal much traffic passes, while a few messages stay in every segment.
 */
final class BrokerCompactionTest {
  private static final int SEGMENT = 64 << 10;
  private static final int LIMIT = 16 * SEGMENT;
  private static final String TEXT = "x".repeat(4_000);
  private static final SubscribeOptions GROUP =
      SubscribeOptions.group("g")
          .withAckDeadline(Duration.ofDays(100))
          .from(new StartPosition.Earliest());

  private final BrokerOnDisk at =
      new BrokerOnDisk(
          LogOnDisk.config("none").withSegmentBytes(SEGMENT).withMaxBytes(LIMIT),
          BrokerConfig.defaults(4 << 20));

  /**
   * Passes four times the limit through the topic "busy", and adds a small message to each segment.
   */
  private List<String> scatter(String topic) {
    ConsumerState worker = at.subscribe("busy", GROUP);
    List<String> scattered = new ArrayList<>();
    for (int i = 0; i < 4 * LIMIT / TEXT.length(); i++) {
      assertThat(at.publish("busy", TEXT)).isNull();
      if (i % 15 == 0) {
        scattered.add("small " + i);
        assertThat(at.publish(topic, scattered.getLast())).isNull();
      }
      at.poll(worker).stream().filter(got -> got.text().equals(TEXT)).forEach(Got::accept);
      at.advance(Duration.ofMillis(100));
    }
    return scattered;
  }

  @Test
  void unsettledJobsKeepOnlyTheirOwnBytes() {
    List<String> unsettled = scatter("busy");
    LogStats stats = at.journal().stats();
    assertThat(stats.compactions().writtenBytes()).isBetween(1L, stats.bytes() / 20);
    at.restart();
    assertThat(at.poll(at.subscribe("busy", GROUP))).extracting(Got::text).isEqualTo(unsettled);
  }

  /** A checkpoint ends a segment early, so a small one may have nothing but history. */
  @Test
  void aSmallSegmentOfHistoryDoesNotKeepTheReadHistoryBehindIt() {
    ConsumerState worker = at.subscribe("busy", GROUP);
    at.subscribe("backlog", GROUP);
    int jobs = 0;
    long peakBytes = 0;
    for (int i = 0; i < 2 * LIMIT / TEXT.length(); i++) {
      if (i % 8 == 0) {
        assertThat(at.publish("backlog", "job")).isNull();
        jobs++;
      }
      assertThat(at.publish("busy", TEXT)).isNull();
      at.poll(worker).forEach(Got::accept);
      at.seconds(1);
      peakBytes = Math.max(peakBytes, at.journal().stats().storedBytes());
    }
    assertThat(peakBytes).isLessThan(LIMIT * 2L / 3);
    at.restart();
    assertThat(at.poll(at.subscribe("backlog", GROUP))).hasSize(jobs);
  }

  @Test
  void aQuietTopicKeepsItsHistoryBesideABusyOne() {
    List<String> history = scatter("quiet");
    at.restart();
    assertThat(at.poll(at.subscribe("quiet", GROUP))).extracting(Got::text).isEqualTo(history);
  }

  @Test
  void historyAmongUnsettledMessagesDoesNotPushOutSegmentsOfHistory() {
    at.subscribe("backlog", GROUP);
    for (int i = 0; i < 100; i++) {
      at.publish("events", TEXT);
      if (i > 20) {
        at.publish("backlog", "x");
      }
    }
    at.seconds(10);
    at.restart();
    assertThat(at.poll(at.subscribe("events", GROUP))).hasSize(100);
  }

  /** Alternates between the unread topic "events" and a backlog; returns the number of events. */
  private int mix(String job, int percentOfLimit) {
    at.subscribe("backlog", GROUP);
    int count = LIMIT / 100 * percentOfLimit / (TEXT.length() + job.length() + 150);
    for (int i = 0; i < count; i++) {
      assertThat(at.publish("events", TEXT)).isNull();
      assertThat(at.publish("backlog", job)).isNull();
      at.advance(Duration.ofMillis(100));
    }
    at.seconds(10);
    return count;
  }

  @ParameterizedTest
  @CsvSource({"1, 33", "1, 70", "4000, 33", "4000, 70", "8000, 85", "24000, 95"})
  void unreadHistoryBesideABacklogStaysUnlessItsSpaceIsWantedAndCanBeFreed(
      int jobBytes, int percentOfLimit) {
    int events = mix("j".repeat(jobBytes), percentOfLimit);
    at.restart();
    at.seconds(10);
    at.restart();
    assertThat(at.poll(at.subscribe("events", GROUP))).hasSize(events);
  }

  @Test
  void readHistoryStaysInSegmentsThatABacklogMostlyNeeds() {
    at.subscribe("backlog", GROUP);
    ConsumerState reader = at.subscribe("events", GROUP);
    for (int i = 0; i < 80; i++) {
      at.publish("events", TEXT);
      at.publish("backlog", TEXT);
      at.poll(reader).forEach(Got::accept);
    }
    at.seconds(10);
    at.restart();
    var late = SubscribeOptions.group("late").from(new StartPosition.Earliest());
    assertThat(at.poll(at.subscribe("events", late))).hasSize(80);
  }

  @Test
  @Tag("slow")
  void unreadHistoryBesideABacklogGivesWayOnlyAsFarAsNeeded() {
    int events = mix("job", 400);
    assertThat(at.journal().stats().storedBytes()).isLessThan(LIMIT * 9L / 10);
    at.restart();
    assertThat(at.poll(at.subscribe("backlog", GROUP))).hasSize(events);
    List<Got> left = at.poll(at.subscribe("events", GROUP));
    assertThat(left).hasSizeGreaterThan(LIMIT / 2 / TEXT.length());
    assertThat(left.getLast().offset()).isEqualTo(events - 1);
  }

  @Test
  void historyStaysIfADeletedBacklogFreesEnough() {
    at.subscribe("backlog", GROUP);
    for (int i = 0; i < 20; i++) {
      at.publish("events", TEXT);
    }
    // Any later publisher would wait until the history has given way.
    while (at.journal().stats().storedBytes() < LIMIT - SEGMENT - 2 * TEXT.length()) {
      assertThat(at.publish("backlog", TEXT)).isNull();
    }
    assertThat(at.journal().health().reason()).contains("max_bytes");
    at.broker().admin().delete("backlog");
    at.seconds(10);
    at.restart();
    assertThat(at.poll(at.subscribe("events", GROUP))).hasSize(20);
  }

  @Test
  @Tag("slow")
  void aPendingDeadLetterDoesNotKeepLaterDiscardedOnes() {
    ConsumerState worker = at.subscribe("jobs", GROUP);
    for (long i = 0; i < 2 * LIMIT / TEXT.length(); i++) {
      assertThat(at.publish("jobs", i + TEXT)).isNull();
      Got job = at.poll(worker).getFirst();
      worker.settle(job.cursor(), job.offset(), job.offset(), new Disposition.Reject(""));
      at.advance(Duration.ofMillis(100));
      if (i % 100 == 99) {
        var letters = DeadLetterSelection.of(LongStream.rangeClosed(i - 98, i).boxed().toList());
        at.call(() -> at.broker().admin().discardDeadLetters("jobs", "g", letters));
      }
    }
    at.restart();
    assertThat(at.poll(at.subscribe("$dlq/jobs/g", GROUP)))
        .extracting(Got::text)
        .contains(0 + TEXT, 100 + TEXT, 200 + TEXT, 300 + TEXT, 400 + TEXT, 500 + TEXT);
  }

  @Test
  void anIdleBrokerWritesNothing() {
    scatter("busy");
    at.seconds(10);
    Set<String> calls = new HashSet<>();
    at.disk().onCall((call, _) -> calls.add(call));
    at.seconds(120);
    assertThat(calls).isSubsetOf("open", "read", "names");
  }

  @Test
  void aFullJournalNamesTheBacklogAndNotItsSmallNeighbors() {
    List.of("before", "backlog", "after").forEach(topic -> at.subscribe(topic, GROUP));
    do {
      at.publish("before", "x");
      at.publish("after", "x");
    } while (at.publish("backlog", TEXT) == null);
    at.seconds(3);
    assertThat(at.journal().health().reason()).contains("group g of topic backlog holds");
  }

  @Test
  @Tag("slow")
  void aDeletionThatIsNotStoredFreesNothing() {
    at.subscribe("quiet", GROUP);
    List<String> unsettled = scatter("quiet");
    at.seconds(10);
    at.broker().admin().delete("quiet");
    at.crashAfterReading(Duration.ofSeconds(2));
    assertThat(at.poll(at.subscribe("quiet", GROUP))).extracting(Got::text).isEqualTo(unsettled);
  }

  @Test
  void aFullJournalNamesDelayedMessagesAndNotTheGroupOfTheirTopic() {
    at.subscribe("jobs", GROUP);
    do {
      at.publish("jobs", "x");
    } while (at.publish("jobs", Message.builder(TEXT).delayMillis(86_400_000)) == null);
    at.seconds(3);
    assertThat(at.journal().health().reason()).contains("the delayed backlog of topic jobs holds");
  }

  @Test
  void delayedMessagesSurviveTheirSegments() {
    at.subscribe("later", GROUP);
    at.publish("later", Message.builder("reminder").delayMillis(86_400_000));
    scatter("busy");
    assertThat(at.journal().segments().getFirst().bytes()).isLessThan(SEGMENT / 2);
    at.restart();
    at.advance(Duration.ofDays(1));
    at.seconds(3);
    assertThat(at.poll(at.subscribe("later", GROUP)))
        .extracting(Got::text)
        .containsExactly("reminder");
  }

  @Test
  void aRoundDuringTheShutdownKeepsUnsettledMessages() {
    List<String> unsettled = scatter("busy");
    at.seconds(10);
    at.closeDuringARound();
    assertThat(at.poll(at.subscribe("busy", GROUP))).extracting(Got::text).isEqualTo(unsettled);
  }
}

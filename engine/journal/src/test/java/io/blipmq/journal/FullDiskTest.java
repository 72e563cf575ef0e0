package io.blipmq.journal;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.StartPosition;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.core.BrokerConfig;
import io.blipmq.core.delivery.ConsumerState;
import io.blipmq.journal.BrokerOnDisk.Got;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A broker whose disk is filled by a runaway topic, with another queue's jobs in every segment. */
@Tag("expects:journal_full")
final class FullDiskTest {
  /** Large enough that the reserve for acknowledgements cannot hold a copy. */
  private static final int SEGMENT = 16 << 20;

  private static final int PAIR = 200_000;
  private static final SubscribeOptions GROUP =
      SubscribeOptions.group("g").from(new StartPosition.Earliest());

  private final BrokerOnDisk at =
      new BrokerOnDisk(
          LogOnDisk.config("none").withSegmentBytes(SEGMENT).withMaxBytes(0),
          BrokerConfig.defaults(64 << 20));
  private int jobs;

  private void publish(int jobPercent, long bytes) {
    at.subscribe("runaway", GROUP);
    at.subscribe("jobs", GROUP);
    String job = "j".repeat(PAIR / 100 * jobPercent);
    String other = "x".repeat(PAIR - job.length());
    while (jobs < bytes / PAIR
        && at.publish("runaway", other) == null
        && at.publish("jobs", job) == null) {
      jobs++;
      at.advance(Duration.ofMillis(100));
    }
  }

  /** Another program takes the rest of the disk. */
  private void fillDisk() {
    at.disk().freeBytes(0);
    assertThat(at.publish("runaway", "x".repeat(PAIR))).startsWith("STORAGE_FULL");
  }

  private void purge() {
    at.call(() -> at.broker().admin().purge("runaway"));
    at.seconds(30);
  }

  /** Checks that new messages can take half of the purged space, and that no job is lost. */
  private void assertRecovered(int jobPercent) {
    assertThat(at.journal().health().reason()).isEmpty();
    for (int i = 0; i < jobs * (100 - jobPercent) / 200; i++) {
      // The disk may fill again before the next compaction.
      if (at.publish("runaway", "x".repeat(PAIR)) != null) {
        at.seconds(5);
        assertThat(at.publish("runaway", "x".repeat(PAIR))).isNull();
      }
    }
    at.restart();
    ConsumerState worker = at.subscribe("jobs", GROUP);
    int delivered = 0;
    for (List<Got> got = at.poll(worker); !got.isEmpty(); got = at.poll(worker)) {
      got.forEach(Got::accept);
      delivered += got.size();
    }
    assertThat(delivered).isEqualTo(jobs);
  }

  @ParameterizedTest
  @ValueSource(ints = {25, 70})
  @Tag("slow")
  void recoversAfterAPurge(int jobPercent) {
    at.disk().freeBytes(5L * SEGMENT);
    publish(jobPercent, Long.MAX_VALUE);
    assertThat(at.journal().health().healthy()).isFalse();
    purge();
    assertRecovered(jobPercent);
  }

  @Test
  void recoversIfAllMessagesAreInTheCurrentSegment() {
    publish(10, SEGMENT * 3 / 4);
    fillDisk();
    purge();
    assertRecovered(10);
  }

  @Test
  void saysHowMuchToFreeIfNoCopyFitsAndBlamesNoGroup() throws IOException {
    publish(40, 2 * SEGMENT - PAIR);
    at.kill();
    at.disk().delete(CopyReserve.NAME);
    at.disk().freeBytes(0);
    at.start();
    fillDisk();
    purge();
    String refusal = at.publish("runaway", "x");
    assertThat(refusal).contains("await compaction").doesNotContain("group g");
    Matcher amount = Pattern.compile("free up ([0-9]+) bytes").matcher(refusal);
    assertThat(amount.find()).isTrue();
    long bytes = Long.parseLong(amount.group(1));
    assertThat(bytes).isBetween(1L, SEGMENT * 6L / 10);

    at.disk().freeBytes(at.disk().freeBytes() + bytes);
    at.seconds(30);
    assertRecovered(40);
  }
}

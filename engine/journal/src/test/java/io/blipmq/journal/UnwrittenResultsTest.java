package io.blipmq.journal;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.Message;
import io.blipmq.api.QoS;
import io.blipmq.api.Requester;
import io.blipmq.api.StartPosition;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.core.BrokerConfig;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Results that a full journal refuses, and that their workers send again at QoS 0. */
final class UnwrittenResultsTest {
  private static final int LIMIT = 4 << 20;
  private static final int MEMORY = 16 << 20;

  /** Too large for the margin of small results. */
  private static final int LARGE = 100_000;

  /** Too large for any margin. */
  private static final int HUGE = 600_000;

  private static final SubscribeOptions GROUP =
      SubscribeOptions.group("g").from(new StartPosition.Earliest());

  private final BrokerOnDisk at =
      new BrokerOnDisk(
          LogOnDisk.config("none").withSegmentBytes(256 << 10).withMaxBytes(LIMIT),
          BrokerConfig.defaults(MEMORY));

  private void fill() {
    at.subscribe("t", GROUP);
    while (at.publish("t", "x".repeat(20_000)) == null) {}
  }

  private static Message.Builder result(String job, int bytes) {
    return Message.builder(job + " ".repeat(bytes)).header(Requester.CORRELATION_DATA, job);
  }

  private void reply(Message.Builder result) {
    assertThat(at.publish("results/t", result)).startsWith("STORAGE_FULL");
    assertThat(at.publish("results/t", result.qos(QoS.AT_MOST_ONCE))).isNull();
  }

  private List<String> afterRestart() {
    at.restart();
    return at.poll(at.subscribe("results/t", GROUP)).stream()
        .map(got -> got.text().strip())
        .toList();
  }

  private void makeRoom() {
    at.call(() -> at.broker().admin().purge("t"));
    at.seconds(10);
  }

  @Test
  void areWrittenOnceWhileProducersKeepTheJournalFull() {
    fill();
    reply(result("a", LARGE));
    at.seconds(5);
    assertThat(afterRestart()).containsExactly("a");
  }

  @Test
  void leaveHalfOfTheMarginToSmallResults() {
    fill();
    for (int i = 0; i < 10; i++) {
      reply(result("large " + i, LARGE));
    }
    at.seconds(2);
    for (int i = 0; i < 5; i++) {
      assertThat(at.publish("results/t", result("small " + i, 50_000))).isNull();
    }
  }

  @Test
  void areWrittenAsSoonAsThereIsRoom() {
    fill();
    reply(result("a", HUGE));
    at.seconds(120);
    assertThat(at.journal().stats().storedBytes()).isLessThanOrEqualTo(LIMIT + 10_000L);
    makeRoom();
    assertThat(afterRestart()).containsExactly("a");
  }

  @Test
  void areWrittenInACleanStop() {
    fill();
    reply(result("a", HUGE));
    reply(result("b", HUGE));
    at.broker().close();
    assertThat(afterRestart()).containsExactly("a", "b");
  }

  @Test
  @Tag("expects:journal_full")
  void takeHalfOfTheReserveOfAFullDiskInACleanStop() {
    at.subscribe("t", GROUP);
    at.publish("results/t", result("early", 1));
    for (int i = 0; i < 20; i++) {
      at.publish("t", "x".repeat(20_000));
    }
    at.disk().freeBytes(0);
    at.publish("t", "x".repeat(200_000));
    at.seconds(3);
    reply(result("a", LARGE));
    reply(result("b", LARGE));
    at.seconds(3);
    at.broker().close();
    assertThat(afterRestart()).containsExactly("early", "a");
  }

  @Test
  void neverOvertakeANewerMessageWithTheirKey() {
    fill();
    reply(Message.builder("running" + " ".repeat(HUGE)).key("a"));
    assertThat(at.publish("results/t", Message.builder("done").key("a"))).isNull();
    reply(Message.builder("first" + " ".repeat(HUGE)).key("b"));
    reply(Message.builder("second" + " ".repeat(HUGE)).key("b"));
    at.broker().close();
    assertThat(afterRestart()).containsExactly("done", "second");
  }

  @Test
  void doNotOutliveAPurgeOrTheirTtl() {
    fill();
    reply(result("purged", HUGE));
    at.call(() -> at.broker().admin().purge("results/t"));
    reply(result("expired", HUGE).ttlMillis(1_000));
    at.advance(Duration.ofSeconds(2));
    long before = at.journal().stats().bytes();
    at.broker().close();
    assertThat(at.journal().stats().bytes() - before).isLessThan(HUGE);
    assertThat(afterRestart()).isEmpty();
  }

  @Test
  void theNewestTakeAnEighthOfTheMemory() {
    fill();
    for (int i = 0; i < 40; i++) {
      reply(result("job " + i, HUGE));
    }
    at.broker().close();
    assertThat(afterRestart()).containsExactly("job 37", "job 38", "job 39");
  }

  @Test
  void otherResultsAtQos0AreNotWritten() {
    fill();
    reply(result("a", LARGE));
    makeRoom();
    at.seconds(60);
    assertThat(at.publish("results/t", result("b", 1).qos(QoS.AT_MOST_ONCE))).isNull();
    at.broker().close();
    assertThat(afterRestart()).containsExactly("a");
  }
}

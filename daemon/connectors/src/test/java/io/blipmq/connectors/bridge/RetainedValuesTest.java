package io.blipmq.connectors.bridge;

import static io.blipmq.connectors.bridge.BridgeParts.GROUP;
import static io.blipmq.connectors.bridge.BridgeParts.await;
import static io.blipmq.connectors.bridge.BridgeParts.flagged;
import static io.blipmq.connectors.bridge.BridgeParts.retain;
import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.Message;
import io.blipmq.api.QoS;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The digests, the first copy and the order of retained values. */
final class RetainedValuesTest {
  private final BridgeParts parts = new BridgeParts();
  private final BridgeState state = parts.state;
  private final CompletableFuture<String> ended = new CompletableFuture<>();
  private final ValueOrder order = new ValueOrder();

  @AfterEach
  void close() {
    parts.close();
  }

  @Test
  void aDigestHoldsTheSizeAndTheChecksumOfPayloadAndTtl() {
    assertThat(RetainedDigests.of(Message.of("123456789"))).isEqualTo(0x9_E306_9283L);
    assertThat(RetainedDigests.of(Message.builder("1234").ttlMillis(56_789).build()))
        .isEqualTo(0x4_E306_9283L);
    assertThat(RetainedDigests.of(Message.builder("").ttlMillis(1).build())).isZero();
  }

  @Test
  void digestsAndExpiriesOutlastRestarts() {
    Random random = new Random(1);
    // The first two topics share a note.
    List<String> topics = List.of("Aa", "BB", "with space");
    Map<String, Long> model = new HashMap<>();
    Map<String, Boolean> expired = new HashMap<>();
    RetainedDigests digests = new RetainedDigests(state);
    for (int i = 0; i < 200; i++) {
      String topic = topics.get(random.nextInt(3));
      long digest = random.nextLong(3) * 0xA_0000_0001L;
      if (model.getOrDefault(topic, 0L) != digest) {
        expired.remove(topic);
      }
      model.put(topic, digest);
      digests.put(topic, digest);
      if (digest != 0 && !expired.containsKey(topic) && random.nextBoolean()) {
        expired.put(topic, random.nextBoolean());
        digests.expiresIn(topic, expired.get(topic) ? -1 : 3_600_000);
      }
      digests.store(Long.MAX_VALUE);
      digests = new RetainedDigests(state);
      digests.load(_ -> true);
      for (String each : topics) {
        assertThat(digests.get(each)).isEqualTo(model.getOrDefault(each, 0L));
        assertThat(digests.hasExpired(each)).isEqualTo(expired.getOrDefault(each, false));
      }
    }
  }

  @Test
  void storesTheOldestChangesFirstUpToALimit() {
    RetainedDigests digests = new RetainedDigests(state);
    List.of("c", "b", "a").forEach(topic -> digests.put(topic, 7));
    digests.store(2L * "7 c\0".length());
    assertThat(state.names("digests-1 ")).containsExactly("98", "99");
    digests.expiresIn("a", 5);
    await().until(() -> digests.hasExpired("a"));
  }

  @Test
  void aCopyResumesAfterItsLastCompletePage() throws Exception {
    for (int i = 100; i < 400; i++) {
      retain(parts.local, "up/" + i, "v");
    }
    parts.local.subscribe("up/#", GROUP).close();
    List<String> events = new ArrayList<>();
    copy(events, "up/399");
    assertThat(events).containsExactly("up/199", "up/299", "page", "up/399");
    events.clear();
    copy(events, "");
    copy(events, "");
    assertThat(events).containsExactly("up/399");
  }

  private void copy(List<String> events, String cutAt) {
    CompletableFuture<String> cut = new CompletableFuture<>();
    Sink sink =
        one -> {
          events.add(one.topic());
          if (one.topic().equals(cutAt)) {
            cut.complete("cut");
          } else {
            one.settled().run();
          }
        };
    new RetainedCopy(state, parts.drops, sink::send, cut)
        .all(
            "note",
            after -> state.retained("up/#", after, RetainedCopy.PAGE),
            (topic, _) -> topic.endsWith("99"),
            () -> events.add("page"));
  }

  @Test
  void aCopySkipsAnExpiredValueAndReportsARefusedOne() {
    List<Incoming> sent = new ArrayList<>();
    RetainedCopy copy = new RetainedCopy(state, parts.drops, sent::add, ended);
    assertThat(copy.one("old", flagged("v").createdMillis(1).ttlMillis(9).build())).isDone();
    var answered = copy.one("t", flagged("v").qos(QoS.AT_MOST_ONCE).build());
    assertThat(answered).isNotDone();
    assertThat(sent).extracting(one -> one.message().qos()).containsExactly(QoS.AT_LEAST_ONCE);
    sent.getFirst().refused().accept("too large");
    assertThat(answered).isDone();
    assertThat(parts.warnings.current().get("message-dropped"))
        .contains("t was dropped: too large");
  }

  /** Each word is a partition and a text. Returns the texts that remain retained. */
  private String revise(String topic, String words) {
    List<Incoming> messages = new ArrayList<>();
    for (String word : words.split(" ", -1)) {
      var place = new Incoming.Place(topic, word.charAt(0) - '0', 0);
      messages.add(
          new Incoming(topic, flagged(word.substring(1)).build(), place, () -> {}, _ -> {}));
    }
    List<Incoming> revised = order.revise(parts.local, messages);
    assertThat(revised).hasSameSizeAs(messages);
    return revised.stream()
        .filter(Incoming::isRetained)
        .map(one -> one.message().text())
        .collect(Collectors.joining());
  }

  @ParameterizedTest
  @CsvSource({
    "a, 0a 1b 1c 2d, a",
    "b, 0a 1b 2c, ab",
    "a, 0a 0b 0a, aba",
    "a, 0a 1a, aa",
    "z, 0a 1b, ab",
    "'', 0 1b, ''"
  })
  void noValueOfAnotherPartitionReplacesTheCurrentOne(String current, String read, String retained)
      throws Exception {
    retain(parts.local, "t", current);
    assertThat(revise("t", read)).isEqualTo(retained);
  }

  @ParameterizedTest
  @CsvSource({"4095, ''", "4096, b"})
  void theOrderIsKeptForALimitedNumberOfTopics(int others, String retained) throws Exception {
    retain(parts.local, "t", "a");
    revise("t", "0a");
    for (int i = 0; i < others; i++) {
      revise("t" + i, "0a");
    }
    assertThat(revise("t", "1b")).isEqualTo(retained);
  }
}

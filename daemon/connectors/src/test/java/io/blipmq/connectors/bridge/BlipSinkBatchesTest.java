package io.blipmq.connectors.bridge;

import static io.blipmq.connectors.bridge.BridgeParts.await;
import static io.blipmq.connectors.bridge.BridgeParts.flagged;
import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.Admin;
import io.blipmq.api.BlipException;
import io.blipmq.api.BlipMQ;
import io.blipmq.api.ErrorCode;
import io.blipmq.api.Message;
import io.blipmq.api.PublishOptions;
import io.blipmq.api.QoS;
import io.blipmq.api.Topic;
import io.blipmq.api.internal.BatchOffers;
import io.blipmq.api.internal.BrokerTables;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Semaphore;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The batches that a remote broker gets, and what follows from its answers. */
final class BlipSinkBatchesTest {
  private final BridgeParts parts = new BridgeParts();
  private final ManualPauses ended = new ManualPauses();
  private final List<List<Message>> batches = new CopyOnWriteArrayList<>();
  private final List<Duration> deadlines = new CopyOnWriteArrayList<>();
  private volatile Function<List<Message>, CompletableFuture<?>> answer = _ -> accepted();
  private final BlipSink sink = new BlipSink(remote(), parts.warnings, ended);

  @AfterEach
  void close() {
    ended.end();
    parts.close();
  }

  private BlipMQ remote() {
    ClassLoader loader = getClass().getClassLoader();
    InvocationHandler offer =
        (_, _, arguments) -> {
          var batch = ((List<?>) arguments[0]).stream().map(Message.class::cast).toList();
          batches.add(batch);
          return answer.apply(batch);
        };
    InvocationHandler topic =
        (_, method, arguments) -> {
          if (method.getName().equals("admin")) {
            return Proxy.newProxyInstance(loader, new Class<?>[] {Admin.class}, (_, _, _) -> null);
          }
          deadlines.add(((PublishOptions) arguments[1]).deadline());
          return Proxy.newProxyInstance(
              loader, new Class<?>[] {Topic.class, BatchOffers.class}, offer);
        };
    return (BlipMQ) Proxy.newProxyInstance(loader, new Class<?>[] {BlipMQ.class}, topic);
  }

  private static CompletableFuture<?> accepted() {
    return CompletableFuture.completedFuture(null);
  }

  private static CompletableFuture<?> refused(ErrorCode code) {
    return CompletableFuture.failedFuture(BlipException.of(code, "no"));
  }

  private static Message.Builder ofBytes(int bytes) {
    return Message.builder(new byte[bytes - Message.of("").memoryBytes()]);
  }

  private void round(List<Message.Builder> messages) {
    send(messages.stream().map(one -> parts.incoming("t", one)).toList());
  }

  /** Makes the messages wait together behind an empty round, and awaits their outcomes. */
  private void send(List<Incoming> messages) {
    batches.clear();
    parts.outcomes.clear();
    CompletableFuture<Void> busy = new CompletableFuture<>();
    CompletableFuture<List<Incoming>> queued = new CompletableFuture<>();
    sink.reviseRounds(round -> busy.complete(null) ? queued.join() : round);
    sink.send(messages.getFirst());
    busy.join();
    messages.forEach(sink::send);
    queued.complete(List.of());
    await().until(() -> parts.outcomes.size() == messages.size() || ended.isDone());
  }

  private List<String> texts() {
    return batches.stream()
        .map(batch -> batch.stream().map(Message::text).collect(Collectors.joining()))
        .toList();
  }

  /** Repeats the round, because a stall of the machine makes batches shrink. */
  private void expectSizes(List<Message.Builder> messages, Integer... sizes) {
    await()
        .untilAsserted(() -> {
          round(messages);
          assertThat(batches).extracting(List::size).containsExactly(sizes);
        });
  }

  @Test
  void batchesGrowOnlyAfterOneThatWasMoreThanHalfFull() {
    round(List.of(ofBytes(8 << 10)));
    round(Collections.nCopies(5, ofBytes(4 << 10)));
    assertThat(batches).extracting(List::size).containsExactly(4, 1);
    expectSizes(Collections.nCopies(33, ofBytes(16 << 10)), 16, 16, 1);
  }

  @Test
  void onlyAQos1BatchIsLimitedTo256Messages() {
    expectSizes(Collections.nCopies(300, ofBytes(256)), 256, 44);
    expectSizes(Collections.nCopies(300, ofBytes(256).qos(QoS.AT_MOST_ONCE)), 300);
  }

  @Test
  void aBatchHasOneKeyAndOneQos() {
    round(
        List.of(
            Message.builder("a"),
            Message.builder("k").key("k"),
            Message.builder("b"),
            Message.builder("c").qos(QoS.AT_MOST_ONCE),
            Message.builder("d")));
    assertThat(texts()).hasSize(4).contains("k").containsSubsequence("ab", "c", "d");
  }

  @Test
  void onlyTheLastValueOfARoundIsRetainedAndItFollowsAllKeys() {
    round(List.of(flagged("a"), flagged("b"), flagged("c").key("k"), Message.builder("d")));
    assertThat(texts()).containsExactly("ab", "c", "d");
    assertThat(batches.stream().flatMap(List::stream))
        .filteredOn(one -> one.headers().get(BrokerTables.RETAIN).isPresent())
        .extracting(Message::text)
        .containsExactly("c");
    round(List.of(flagged("a"), Message.builder("b")));
    assertThat(texts()).containsExactly("a", "b");
  }

  @ParameterizedTest
  @EnumSource(
      names = {"INVALID_REQUEST", "NOT_PERMITTED", "TOPIC_NOT_FOUND", "TOO_LARGE", "BAD_PAYLOAD"})
  void halvesABatchToFindTheUnacceptableMessage(ErrorCode code) {
    answer = _ -> texts().getLast().contains("c") ? refused(code) : accepted();
    round(Stream.of("a", "b", "c", "d").map(Message::builder).toList());
    assertThat(texts()).containsExactly("abcd", "ab", "cd", "c", "d");
    assertThat(parts.outcomes).containsExactly("settled", "settled", "no", "settled");
  }

  @ParameterizedTest
  @EnumSource(names = {"TIMEOUT", "STORAGE_FAILED", "DISCONNECTED"})
  void anyOtherFailureEndsTheConnectionAndLeavesTheMessageToItsSource(ErrorCode code) {
    answer = _ -> refused(code);
    round(List.of(Message.builder("a")));
    assertThat(ended.join()).isEqualTo("no");
    assertThat(parts.outcomes).isEmpty();
  }

  @Test
  void aBatchIsSentAgainWithoutTheMessageThatExpiredInIt() {
    Incoming lasting = parts.incoming("t", Message.builder("a").ttl(Duration.ofHours(1)));
    Incoming brief = parts.incoming("t", Message.builder("b").ttlMillis(50));
    answer =
        batch -> {
          await().until(() -> brief.leftNanos() <= 0);
          return batch.size() > 1 ? refused(ErrorCode.TIMEOUT) : accepted();
        };
    send(List.of(brief, lasting));
    assertThat(parts.outcomes).containsExactly(Incoming.EXPIRED, "settled");
    assertThat(texts()).endsWith("a");
    assertThat(deadlines.getLast()).isBetween(Duration.ofMinutes(58), Duration.ofHours(1));
    send(List.of(brief));
    assertThat(batches).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(strings = {"settled", "no"})
  void aFullTopicIsRetriedWithGrowingPausesWhileOthersPass(String outcome) throws Exception {
    answer = batch -> batch.getFirst().size() == 1 ? refused(ErrorCode.QUEUE_FULL) : accepted();
    sink.send(parts.incoming("t", Message.builder("a")));
    Duration pause = ended.awaitPause();
    for (long millis : new long[] {10, 20, 40, 80, 160, 320, 640, 1_280, 2_560, 5_000, 5_000}) {
      assertThat(pause.toMillis()).isBetween(millis, millis + 1);
      assertThat(parts.warnings.current().containsKey("topic-full")).isEqualTo(millis > 500);
      pause = ended.step();
    }
    sink.send(parts.incoming("other", Message.builder("passes")));
    await().until(() -> parts.outcomes.size() == 1);
    assertThat(Stream.of("t", "other").filter(sink::isFull)).containsExactly("t");
    assertThat(sink.hasFullTopic()).isTrue();
    answer = _ -> outcome.equals("no") ? refused(ErrorCode.TOO_LARGE) : accepted();
    ended.resume();
    await().until(() -> !sink.hasFullTopic());
    assertThat(parts.outcomes).containsExactly("settled", outcome);
  }

  @Test
  void aPauseGrowsByFourTimesTheUpload() throws Exception {
    answer =
        _ -> {
          long start = System.nanoTime();
          await().until(() -> System.nanoTime() - start > 2_000_000);
          return refused(ErrorCode.QUEUE_FULL);
        };
    // The upload of eight bytes counts for at most two milliseconds.
    sink.send(parts.incoming("t", Message.builder(new byte[8])));
    assertThat(ended.awaitPause()).hasMillis(18);
  }

  @Test
  void servesMoreTopicsThanItHasThreads() throws Exception {
    Semaphore settled = new Semaphore(0);
    for (int i = 0; i < 1_100; i++) {
      sink.send(new Incoming("t" + i, Message.of("m"), i, settled::release, _ -> {}));
      settled.acquire();
    }
    assertThat(batches).hasSize(1_100);
  }
}

package io.blipmq.connectors.bridge;

import static io.blipmq.connectors.bridge.BridgeParts.GROUP;
import static io.blipmq.connectors.bridge.BridgeParts.LONG;
import static io.blipmq.connectors.bridge.BridgeParts.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.blipmq.api.BlipException;
import io.blipmq.api.BlipMQ;
import io.blipmq.api.Consumer;
import io.blipmq.api.Delivery;
import io.blipmq.api.Message;
import io.blipmq.api.Retention;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.TopicOptions;
import io.blipmq.api.WhenFull;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class FlusherTest {
  private final BridgeParts parts = new BridgeParts();
  private final BlipMQ local = parts.local;
  private final Consumer group = local.subscribe("up/#", GROUP);
  private final CompletableFuture<String> closed = new CompletableFuture<>();
  private final Flusher flusher =
      new Flusher(local, parts.options, GROUP, parts.counters, closed, parts.warnings);

  @AfterEach
  void close() {
    parts.close();
  }

  private boolean flush() throws InterruptedException {
    return flusher.flush(LONG, List::of);
  }

  private void reject(Consumer consumer, String topic) throws InterruptedException {
    local.publish(topic, "bad");
    consumer.reject(consumer.receive(), "no");
    await()
        .until(
            () -> local.admin().deadLetters("", 9).stream().anyMatch(l -> l.topic().equals(topic)));
  }

  @Test
  void waitsForTheGroupAndLeavesNoConsumerBehind() throws Exception {
    local.publish("up/a", "m");
    long start = System.nanoTime();
    assertThat(flusher.flush(Duration.ofMillis(20), List::of)).isFalse();
    assertThat(System.nanoTime() - start).isGreaterThanOrEqualTo(20_000_000);
    group.ack(group.receive());
    assertThat(flusher.flush(Duration.ofSeconds(Long.MAX_VALUE), List::of)).isTrue();
    await().until(() -> flusher.flush(Duration.ZERO, List::of));
    await()
        .until(() -> local.topics().describe("up/a").subscriptions().getFirst().consumers() == 1);
    assertThat(parts.warnings.current()).isEmpty();
  }

  @Test
  void passesTheStagesOneAfterAnother() throws Exception {
    AtomicInteger checks = new AtomicInteger();
    Supplier<BooleanSupplier> stage =
        () -> {
          int enough = checks.get() + 3;
          return () -> checks.incrementAndGet() >= enough;
        };
    assertThat(flusher.flush(LONG, () -> List.of(stage, stage))).isTrue();
    assertThat(checks).hasValue(6);
  }

  @Test
  void endsWhenTheBridgeOrTheBrokerCloses() throws Exception {
    closed.complete("");
    assertThat(flusher.flush(Duration.ofDays(1), () -> List.of(() -> () -> false))).isFalse();
    local.close();
    assertThatThrownBy(this::flush).isInstanceOf(BlipException.class);
  }

  @Test
  @Tag("slow")
  void keepsItsTimeoutWhileACallStalls() throws Exception {
    CompletableFuture<Boolean> stalled = new CompletableFuture<>();
    assertThat(flusher.flush(Duration.ZERO, () -> List.of(() -> stalled::join))).isFalse();
    stalled.complete(true);
  }

  @Test
  void reportsARefusalOnce() throws Exception {
    parts.counters.refused().increment();
    assertThatIllegalStateException()
        .isThrownBy(this::flush)
        .withMessageContaining("has lost messages");
    assertThat(flush()).isTrue();
  }

  @Test
  void reportsTheDeadLettersOfAnEarlierRunOnce() throws Exception {
    reject(group, "up/a");
    assertThatIllegalStateException()
        .isThrownBy(this::flush)
        .withMessageContaining("has lost messages");
    assertThat(flush()).isTrue();
    assertThat(parts.warnings.current().get("message-refused")).contains("earlier", "up/a");
  }

  @Test
  void keepsAWarningThatHasTheReason() throws Exception {
    reject(group, "up/a");
    parts.warnings.set("message-refused", "too large");
    assertThatIllegalStateException()
        .isThrownBy(this::flush)
        .withMessageContaining("has lost messages");
    assertThat(parts.warnings.current()).containsEntry("message-refused", "too large");
  }

  @Test
  void ignoresTheDeadLettersOfOtherGroups() throws Exception {
    reject(local.subscribe("own", "audit"), "own");
    assertThat(flush()).isTrue();
  }

  @Test
  void reportsEachDropAndExpiryOfItsOwnGroupOnce() throws Exception {
    var two = TopicOptions.defaults().withRetention(Retention.ofMessages(2), WhenFull.EVICT_OLDEST);
    local.topics().create("up/a", two);
    local.subscribe("up/#", "audit").close();
    local.subscribe("up/+", GROUP).close();
    for (int skipped : new int[] {2, 4}) {
      local.publish("up/a", "dropped");
      local.publish("up/a", Message.builder("expired").ttlMillis(1).build());
      local.publish("up/a", "kept");
      long published = System.nanoTime();
      await().until(() -> System.nanoTime() - published > 20_000_000);
      Delivery kept = group.receive();
      assertThat(kept.text()).isEqualTo("kept");
      group.ack(kept);
      assertThatIllegalStateException()
          .isThrownBy(this::flush)
          .withMessageContaining("has lost messages");
      assertThat(flush()).isTrue();
      assertThat(parts.warnings.current().get("message-skipped"))
          .contains("up/a", "so far: " + skipped);
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aReadersBarrierOpensOnceItIsIdleOrHasEnded(boolean embedded) throws Exception {
    GroupReader reader = new GroupReader(embedded, closed);
    assertThat(reader.barrier().getAsBoolean()).isFalse();
    Semaphore room = new Semaphore(0);
    reader.start(group, _ -> room.acquireUninterruptibly());
    for (int i = 0; i < 2; i++) {
      local.publish("up/a", "m");
      await().until(room::hasQueuedThreads);
      BooleanSupplier barrier = reader.barrier();
      assertThat(barrier.getAsBoolean()).isFalse();
      room.release();
      await().until(barrier::getAsBoolean);
    }
    group.close();
    assertThat(closed.join()).contains("closed");
    await().until(reader.barrier()::getAsBoolean);
  }

  @Test
  void aBusyReadersBarrierOpensAfterMoreThanAPrefetch() throws Exception {
    int count = SubscribeOptions.DEFAULT_PREFETCH + 2;
    local.topic("up/a").publishBatch(Collections.nCopies(count, Message.of("m"))).join();
    GroupReader reader = new GroupReader(true, closed);
    BooleanSupplier barrier = reader.barrier();
    List<Boolean> open = new CopyOnWriteArrayList<>();
    reader.start(
        group,
        one -> {
          group.ack(one);
          open.add(barrier.getAsBoolean());
        });
    await().until(() -> open.size() == count);
    assertThat(open.indexOf(true)).isEqualTo(count - 1);
  }
}

package io.blipmq.api.internal.subscriber;

import static io.blipmq.api.OtherThreads.BROKER;
import static io.blipmq.api.OtherThreads.LONG;
import static io.blipmq.api.OtherThreads.start;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.blipmq.api.BlipException;
import io.blipmq.api.Delivery;
import io.blipmq.api.Gap;
import io.blipmq.api.GapListener;
import io.blipmq.api.Message;
import io.blipmq.api.QoS;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.internal.BrokerTables;
import io.blipmq.api.internal.NonBlocking;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Predicate;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The rules that the embedded and the remote consumer share. */
final class ReceiveQueueTest {
  private static final Delivery A = change(0);
  private static final Delivery B = change(1);
  private static final Delivery C = change(2);
  private static final Gap LOST = Gap.certain("lost");
  private static final Gap MAYBE = Gap.possible("maybe");

  private final List<Gap> gaps = new CopyOnWriteArrayList<>();
  private final SubscribeOptions options = SubscribeOptions.unnamed().withGapListener(gaps::add);
  private ManualQueue queue = new ManualQueue(options);

  enum Receiver {
    SINGLE,
    MATCHING,
    BATCH,
    FUTURE
  }

  private static Delivery change(long offset) {
    return new Delivery(
        "t",
        0,
        offset,
        1,
        Message.builder("value")
            .qos(QoS.AT_LEAST_ONCE)
            .header(BrokerTables.WAS_RETAINED, "1")
            .build());
  }

  private Delivery receive(Receiver receiver) throws Exception {
    Delivery taken =
        switch (receiver) {
          case SINGLE -> queue.take(null, 0);
          case MATCHING -> queue.take(_ -> true, 0);
          case BATCH -> queue.takeBatch(1, 0).getFirst();
          case FUTURE -> queue.receiveAsync().get(LONG.toSeconds(), TimeUnit.SECONDS);
        };
    assertThat(queue.lock.isHeldByCurrentThread()).isFalse();
    return taken;
  }

  private Future<Delivery> blocked(Predicate<Delivery> matching) throws InterruptedException {
    queue.waits.drainPermits();
    Future<Delivery> taken = start("receiver", () -> queue.take(matching, 2 * LONG.toNanos()));
    awaitBlocked();
    return taken;
  }

  private void awaitBlocked() throws InterruptedException {
    assertThat(queue.waits.tryAcquire(LONG.toSeconds(), TimeUnit.SECONDS)).isTrue();
  }

  @AfterEach
  void leavesTheLockFree() {
    assertThat(queue.lock.isHeldByCurrentThread()).isFalse();
  }

  @Test
  void aBatchEndsAtItsMaximumOrBeforeAGap() throws Exception {
    queue.add(A, B, C, LOST, A);

    assertThat(queue.takeBatch(2, 0)).containsExactly(A, B);
    assertThat(queue.takeBatch(9, 0)).containsExactly(C);
    assertThat(gaps).isEmpty();
    assertThat(queue.takeBatch(9, 0)).containsExactly(A);
    assertThat(gaps).containsExactly(LOST);
  }

  @Test
  void aProgramMayAddToAnEmptyBatch() throws Exception {
    List<Delivery> batch = queue.takeBatch(9, 0);
    batch.add(A);

    assertThat(batch).containsExactly(A);
  }

  @Test
  void aPredicateLeavesOtherDeliveriesInOrderButSkipsNoGap() throws Exception {
    queue.add(A, LOST, B, C);

    assertThat(queue.take(B::equals, 0)).isSameAs(B);
    assertThat(gaps).containsExactly(LOST);
    assertThat(queue.take(B::equals, 0)).isNull();
    assertThat(queue.takeBatch(9, 0)).containsExactly(A, C);
  }

  @ParameterizedTest
  @EnumSource
  void onlyAPredicateFetchesAhead(Receiver receiver) throws Exception {
    queue.source.add(A);

    assertThat(receive(receiver)).isSameAs(A);
    assertThat(queue.fetchCounts).containsExactly(receiver == Receiver.MATCHING ? 64 : 1);
  }

  @Test
  void theLimitCountsTakenAndBufferedDeliveriesButNoGaps() throws Exception {
    queue = new ManualQueue(options.withLimit(3));
    queue.add(A, LOST, B);
    assertThat(queue.take(null, 0)).isSameAs(A);
    assertThat(queue.allowance()).isOne();

    queue.source.addAll(List.of(C, A));
    assertThat(queue.take(A::equals, 0)).isNull();
    assertThat(queue.source).containsExactly(A);
    assertThat(queue.takeBatch(9, 0)).containsExactly(B, C);
    assertThatThrownBy(() -> queue.take(null, 0))
        .isInstanceOf(BlipException.Closed.class)
        .hasMessageContaining("limit of 3 messages");
  }

  @Test
  void gapsInARowAreOneThatIsCertainIfAnyWas() throws Exception {
    queue.add(LOST, MAYBE, A, MAYBE, LOST, B, MAYBE, MAYBE, C);

    assertThat(queue.take(C::equals, 0)).isSameAs(C);
    assertThat(gaps).containsExactly(LOST, LOST, MAYBE);
  }

  @Test
  void theEndOfTheRetainedValuesKeepsItsPlaceAndIsNoGap() throws Exception {
    queue.add(A, B);
    queue.bufferSynced();
    queue.add(LOST, C);

    assertThat(queue.take(null, 0)).isSameAs(A);
    assertThat(queue.retainedTaken()).isNotDone();
    assertThat(queue.takeBatch(9, 0)).containsExactly(B);
    assertThat(queue.retainedTaken()).isCompleted();
    assertThat(queue.take(null, 0)).isSameAs(C);
    assertThat(gaps).containsExactly(LOST);
  }

  @Test
  void theEndDiscardsTheBufferAndKeepsItsFirstReason() {
    queue.add(LOST, A);
    long whenEmpty = queue.allowance() + 1;
    queue.end(new BlipException.TopicNotFound("deleted"));
    queue.end(new BlipException.Closed("closed"));
    queue.add(LOST);
    queue.bufferSynced();

    assertThatThrownBy(() -> queue.take(null, 0)).isInstanceOf(BlipException.TopicNotFound.class);
    assertThat(gaps).isEmpty();
    assertThat(queue.retainedTaken()).isNotDone();
    assertThat(queue.allowance()).isEqualTo(whenEmpty);
  }

  @Test
  void theEndFailsEveryWaitingReceiver() throws Exception {
    List<Future<Delivery>> waiting =
        List.of(queue.receiveAsync(), queue.receiveAsync(), blocked(null), blocked(A::equals));

    queue.end(new BlipException.Closed("closed"));

    waiting.forEach(one ->
        assertThat(one)
            .failsWithin(LONG)
            .withThrowableThat()
            .withCauseInstanceOf(BlipException.Closed.class));
  }

  @Test
  void aSourceEndsAfterItsLastDelivery() {
    queue.source.add(A);
    queue.sourceEnd = new BlipException.Closed("closed");

    assertThat(queue.receiveAsync()).isCompletedWithValue(A);
    assertThat(queue.receiveAsync().exceptionNow()).isSameAs(queue.sourceEnd);
  }

  @Test
  void aFailedFetchFailsOneFuture() {
    queue.duringFetch.add(() -> {
      throw new IllegalStateException("unreadable");
    });

    assertThat(queue.receiveAsync().exceptionNow()).hasMessage("unreadable");
    assertThat(queue.receiveAsync()).isNotDone();
  }

  @Test
  void futuresWaitInOrderUntilTheBufferIsUpToDate() {
    queue.upToDate = false;
    queue.add(A, B);
    var first = queue.receiveAsync();
    assertThat(first).isNotDone();

    queue.upToDate = true;

    assertThat(queue.receiveAsync()).isCompletedWithValue(B);
    assertThat(first).isCompletedWithValue(A);
    assertThat(queue.futureCounts).containsExactly(1, 2);
  }

  @Test
  void aFutureCanBeGivenUpOnlyBeforeItIsPaired() {
    List<Predicate<CompletableFuture<Delivery>>> ways =
        List.of(
            future -> future.cancel(false),
            future -> future.complete(C),
            future -> future.completeExceptionally(new TimeoutException()));
    queue.completions = _ -> {};
    for (var giveUp : ways) {
      assertThat(giveUp.test(queue.receiveAsync())).isTrue();
      var paired = queue.receiveAsync();
      queue.add(A);

      assertThat(paired).isNotDone();
      assertThat(giveUp.test(paired)).isFalse();
      assertThat(paired).isCompletedWithValue(A);
    }
  }

  @ParameterizedTest
  @EnumSource(names = {"SINGLE", "BATCH"})
  void aReceiverThatLeavesServesTheNextWithoutASignal(Receiver receiver) throws Exception {
    var waiting = queue.receiveAsync();
    queue.source.addAll(List.of(A, B));

    assertThat(receive(receiver)).isSameAs(A);
    assertThat(waiting).isCompletedWithValue(B);
  }

  @Test
  void aPredicateSharesWhatItSkipsWhileItSearches() throws Exception {
    var waiting = queue.receiveAsync();
    queue.source.addAll(List.of(A, B));

    assertThat(queue.take(_ -> waiting.isDone(), 0)).isSameAs(B);
    assertThat(waiting).isCompletedWithValue(A);
  }

  @ParameterizedTest
  @EnumSource
  void theCallbacksOfAFetchRunWithoutTheLock(Receiver receiver) throws Exception {
    List<Boolean> locked = new ArrayList<>();
    queue.source.add(A);
    queue.duringFetch.add(() -> {
      queue.deferred.add(() -> locked.add(queue.lock.isLocked()));
      queue.signal();
    });

    assertThat(receive(receiver)).isSameAs(A);
    assertThat(locked).containsExactly(false);
  }

  @Test
  void aReceiveDuringAFetchDoesNotOvertakeIt() {
    List<CompletableFuture<Delivery>> inner = new ArrayList<>();
    queue.source.addAll(List.of(A, B));
    queue.duringFetch.add(() -> inner.add(queue.receiveAsync()));

    assertThat(queue.receiveAsync()).isCompletedWithValue(A);
    assertThat(inner.getFirst()).isCompletedWithValue(B);
  }

  @Test
  void oneSignalServesAllThreadsAlthoughAnEarlierOneHasTimedOut() throws Exception {
    assertThat(queue.take(null, 1_000)).isNull();
    Future<Delivery> first = blocked(null);
    Future<Delivery> second = blocked(null);

    queue.add(A, B);

    assertThat(first).succeedsWithin(LONG).isSameAs(A);
    assertThat(second).succeedsWithin(LONG).isSameAs(B);
  }

  @Test
  void aPredicateThatDoesNotMatchKeepsWaitingAndHoldsNobodyUp() throws Exception {
    Future<Delivery> picky = blocked(C::equals);
    Future<Delivery> plain = blocked(null);

    queue.add(A);
    assertThat(plain).succeedsWithin(LONG).isSameAs(A);
    awaitBlocked();
    queue.add(C);
    assertThat(picky).succeedsWithin(LONG).isSameAs(C);
  }

  @Test
  void signalsWithoutADeliveryDoNotPostponeATimeout() throws Exception {
    queue.duringFetch.add(this::signalInEveryFetch);

    assertThat(start("receiver", () -> queue.take(null, 100_000))).succeedsWithin(LONG).isNull();
  }

  private void signalInEveryFetch() {
    queue.signal();
    queue.duringFetch.add(this::signalInEveryFetch);
  }

  @ParameterizedTest
  @CsvSource({
    "program, SINGLE, program",
    "program, FUTURE, blipmq-gap",
    BROKER + ", SINGLE, blipmq-gap"
  })
  void aGapListenerRunsWhereItMayBlockAndHoldsBackAllReceivers(
      String caller, Receiver receiver, String expected) throws Exception {
    var thread = new CompletableFuture<String>();
    var release = new CompletableFuture<Void>();
    queue =
        new ManualQueue(
            options.withGapListener(_ -> {
              thread.complete(Thread.currentThread().getName());
              release.join();
            }));
    queue.add(LOST, A);
    queue.source.add(B);
    queue.sourceEnd = new BlipException.Closed("closed");

    Future<Delivery> taken =
        start(
            caller,
            () ->
                receiver == Receiver.FUTURE
                    ? receive(receiver)
                    : queue.take(null, 2 * LONG.toNanos()));

    assertThat(thread).succeedsWithin(LONG).isEqualTo(expected);
    assertThat(queue.take(null, 0)).isNull();
    assertThat(queue.fetchCounts).isEmpty();
    release.complete(null);
    assertThat(taken).succeedsWithin(LONG).isSameAs(A);
    assertThat(queue.take(null, 0)).isSameAs(B);
  }

  @Test
  void aGapListenerThatCannotBlockDelaysNoFuture() {
    queue = new ManualQueue(options.withGapListener((GapListener & NonBlocking) gaps::add));
    queue.add(LOST, A);

    assertThat(queue.receiveAsync()).isCompletedWithValue(A);
    assertThat(gaps).containsExactly(LOST);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aSupersededValueIsSkippedUntilItsAcknowledgementOrASeek(boolean seek) throws Exception {
    queue = new ManualQueue(options.withRetained().withQos(QoS.AT_LEAST_ONCE));
    queue.add(A, B, A);
    assertThat(queue.takeBatch(9, 0)).containsExactly(A, B);
    queue.add(A);
    assertThat(queue.take(null, 0)).isNull();
    assertThat(queue.acked).containsExactly(A, A);

    if (seek) {
      queue.sought();
    } else {
      queue.acknowledged(List.of(A));
    }
    queue.add(A);

    assertThat(queue.take(null, 0)).isSameAs(A);
  }
}

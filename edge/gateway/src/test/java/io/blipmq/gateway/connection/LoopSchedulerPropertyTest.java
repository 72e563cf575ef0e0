package io.blipmq.gateway.connection;

import static io.blipmq.gateway.connection.LoopScheduler.Step.HELLO;
import static io.blipmq.gateway.connection.LoopScheduler.Step.RESUME;
import static io.blipmq.gateway.connection.SimulatedLoop.MICROS;
import static io.blipmq.gateway.connection.SimulatedLoop.MILLIS;
import static io.blipmq.gateway.connection.SimulatedLoop.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.withinPercentage;

import io.blipmq.gateway.connection.SimulatedLoop.Peer;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Seeded mixes of cheap and expensive sockets, under a clock that only their work moves. */
final class LoopSchedulerPropertyTest {
  private static final long CHEAP = 50 * MICROS;

  static LongStream seeds() {
    return LongStream.range(0, Boolean.getBoolean("blipmq.campaign") ? 1_000 : 10);
  }

  private static long anyCost(SimulatedLoop loop) {
    return loop.random.nextBoolean() ? CHEAP : loop.random.nextLong(MILLIS, 50 * MILLIS);
  }

  /** Returns quiet and new clients that have all sent a request. Some new ones defer a step. */
  private static List<Peer> mixedCrowd(SimulatedLoop loop, List<Peer> deferred) {
    List<Peer> crowd = new ArrayList<>();
    Stream.generate(() -> loop.established(anyCost(loop))).limit(50).forEach(crowd::add);
    loop.spend(LoopScheduler.QUIET_NANOS);
    for (int i = 0; i < 100; i++) {
      Peer peer = loop.new Peer(anyCost(loop));
      crowd.add(peer);
      if (loop.random.nextBoolean()) {
        deferred.add(peer);
        peer.answered = () -> peer.defer(HELLO, () -> finishStep(loop, peer, deferred));
      }
    }
    crowd.forEach(Peer::send);
    return crowd;
  }

  private static void finishStep(SimulatedLoop loop, Peer peer, List<Peer> deferred) {
    assertThat(deferred.remove(peer)).as("a step runs once").isTrue();
    loop.spend(anyCost(loop));
    peer.answered = () -> {};
    peer.send();
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void nobodyStarvesBesideClientsThatNeverPause(long seed) {
    var loop = new SimulatedLoop(seed);
    List<Peer> deferred = new ArrayList<>();
    List<Peer> greedy = Stream.generate(() -> loop.established(anyCost(loop))).limit(5).toList();
    List<Peer> crowd = mixedCrowd(loop, deferred);
    greedy.forEach(peer -> peer.keepSending(0));

    loop.runUntil(() -> deferred.isEmpty() && crowd.stream().allMatch(Peer::isAnswered));

    assertThat(crowd).allMatch(peer -> peer.usedNanos >= peer.costNanos);
    assertThat(greedy).allMatch(peer -> peer.usedNanos > peer.costNanos);
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void aCrowdDoesNotHoldUpABusyClient(long seed) {
    var loop = new SimulatedLoop(seed);
    List<Peer> deferred = new ArrayList<>();
    Peer busy = loop.established(CHEAP);
    List<Peer> crowd = mixedCrowd(loop, deferred);
    busy.keepSending(10 * MILLIS);
    loop.runUntil(() -> busy.usedNanos > 0);
    busy.longestNanos = 0;

    loop.runUntil(() -> deferred.isEmpty() && crowd.stream().allMatch(Peer::isAnswered));

    assertThat(busy.longestNanos).isLessThan(SECONDS / 2);
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void aPingPassesExpensiveRequestsOfQuietClients(long seed) {
    var loop = new SimulatedLoop(seed);
    Peer device = loop.established(CHEAP);
    List<Peer> viewers =
        Stream.generate(() -> loop.established(loop.random.nextLong(17 * MILLIS, 115 * MILLIS)))
            .limit(150)
            .toList();
    loop.spend(LoopScheduler.QUIET_NANOS);
    loop.catchUp(30, 5 * MILLIS);

    viewers.forEach(Peer::send);
    device.keepSending(2 * SECONDS);
    loop.runUntil(() -> viewers.stream().allMatch(Peer::isAnswered));

    assertThat(device.longestNanos).isLessThan(SECONDS / 2);
  }

  /** Defers a step again whenever it has run. Returns a counter of the steps' time. */
  private static long[] keepDeferring(SimulatedLoop loop, Peer peer, LoopScheduler.Step step) {
    long costNanos = loop.random.nextLong(MILLIS, 10 * MILLIS);
    long[] usedNanos = {0};
    peer.defer(
        step,
        new Runnable() {
          @Override
          public void run() {
            loop.spend(costNanos);
            usedNanos[0] += costNanos;
            peer.defer(step, this);
          }
        });
    return usedNanos;
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void waitingLanesGetEqualTimeWhateverTheirWorkCosts(long seed) {
    var loop = new SimulatedLoop(seed);
    long[] first = keepDeferring(loop, loop.new Peer("first", CHEAP), HELLO);
    long[] second = keepDeferring(loop, loop.new Peer("second", CHEAP), HELLO);
    long[] resumes = keepDeferring(loop, loop.new Peer("second", CHEAP), RESUME);
    loop.catchUp(loop.random.nextInt(2), MILLIS);

    loop.runFor(10 * SECONDS);

    assertThat(second[0]).isPositive().isCloseTo(first[0], withinPercentage(5));
    assertThat(resumes[0]).isCloseTo(first[0], withinPercentage(5));
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void newClientsGetAtLeastAQuarterOfTheTimeOfActiveOnes(long seed) {
    var loop = new SimulatedLoop(seed);
    Peer busy = loop.established(loop.random.nextLong(20 * MILLIS, 50 * MILLIS));
    busy.keepSending(0);
    long[] hellos = keepDeferring(loop, loop.new Peer(CHEAP), HELLO);

    loop.runFor(10 * SECONDS);

    assertThat((double) hellos[0] / busy.usedNanos).isBetween(0.24, 0.5);
  }

  @Test
  void aSliceIsLongerIfManySocketsArePolled() {
    var loop = new SimulatedLoop(0);
    List<Peer> crowd = Stream.generate(() -> loop.new Peer(MILLIS)).limit(5_000).toList();
    crowd.forEach(Peer::send);
    loop.turn();
    assertThat(crowd).filteredOn(Peer::isAnswered).hasSize(4);

    loop.turn();

    assertThat(crowd).filteredOn(Peer::isAnswered).hasSize(4 + 14);
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void aCrowdDoesNotHoldUpANewClientOfAnotherListener(long seed) {
    var loop = new SimulatedLoop(seed);
    List<Peer> waiting = new ArrayList<>();
    for (int i = 0; i < 1_000; i++) {
      Peer peer = loop.new Peer(i < 999 ? "devices" : "main", CHEAP);
      peer.answered = () -> peer.defer(HELLO, () -> finishStep(loop, peer, waiting));
      peer.sendAfter(i < 999 ? 0 : SECONDS);
      waiting.add(peer);
    }
    Peer backend = waiting.getLast();

    loop.runUntil(() -> !waiting.contains(backend) && backend.isAnswered());

    assertThat(loop.now()).isLessThan(2 * SECONDS);
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void steadyTrafficDoesNotLengthenTheTurnsOfCatchingUp(long seed) {
    var loop = new SimulatedLoop(seed);
    Peer device = loop.established(CHEAP);
    Peer camera = loop.established(CHEAP);
    long[] readNanos = {loop.now()};
    camera.answered =
        () -> {
          camera.requestBytes = (int) (400_000 * (loop.now() - readNanos[0]) / SECONDS);
          readNanos[0] = loop.now();
          camera.send();
        };
    loop.catchUp(30, loop.random.nextLong(MILLIS, 8 * MILLIS));

    camera.send();
    device.keepSending(20 * MILLIS);
    loop.runFor(10 * SECONDS);

    assertThat(device.longestNanos).isLessThan(100 * MILLIS);
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void aBurstBesideCatchingUpWaitsAboutASecondAndDelaysNoQuietClient(long seed) {
    var loop = new SimulatedLoop(seed);
    Peer device = loop.established(CHEAP);
    Peer publisher = loop.established(5 * MILLIS);
    publisher.requestBytes = 2 << 20;
    loop.catchUp(300, loop.random.nextLong(MILLIS, 8 * MILLIS));

    publisher.keepSending(0);
    device.keepSending(2 * SECONDS);
    loop.runFor(20 * SECONDS);

    assertThat(publisher.longestNanos).isBetween(SECONDS / 2, SECONDS + 100 * MILLIS);
    assertThat(device.longestNanos).isLessThan(100 * MILLIS);
  }

  /** A subscriber that sends at most this much in a task, and then yields. */
  private static final class Subscriber implements Runnable {
    private static final int TASK_BYTES = 2 * LoopScheduler.BYTES_PER_PASS;

    private final SimulatedLoop loop;
    private long lagBytes;
    private long mostLagBytes;

    Subscriber(SimulatedLoop loop) {
      this.loop = loop;
    }

    void offer(int bytes) {
      if (lagBytes == 0) {
        loop.tasks.add(this);
      }
      lagBytes += bytes;
      mostLagBytes = Math.max(mostLagBytes, lagBytes);
    }

    @Override
    public void run() {
      long bytes = Math.min(lagBytes, TASK_BYTES);
      loop.spend(CHEAP + 4 * bytes);
      lagBytes -= bytes;
      if (lagBytes > 0) {
        loop.tasks.add(this);
      }
    }
  }

  /** Whether they are many with small batches, or one that is new and sends all that it can. */
  @ParameterizedTest
  @MethodSource("seeds")
  void publishersDoNotOutrunTheirDeliveries(long seed) {
    var loop = new SimulatedLoop(seed);
    List<Subscriber> all = Stream.generate(() -> new Subscriber(loop)).limit(200).toList();
    int count = seed % 2 == 0 ? 1 : loop.random.nextInt(2, 200);
    int bytesPerTurn = 512 * 1024;
    List<Peer> publishers =
        Stream.generate(() -> count == 1 ? loop.new Peer(CHEAP) : loop.established(CHEAP))
            .limit(count)
            .toList();
    for (Peer publisher : publishers) {
      // A connection's reads begin small, and grow.
      publisher.requestBytes = Math.min(100_000, bytesPerTurn / count);
      int reads = loop.random.nextInt(1, 5);
      publisher.answered =
          () -> {
            all.forEach(one -> one.offer(publisher.requestBytes));
            if (publisher.usedNanos >= reads * CHEAP) {
              publisher.requestBytes = bytesPerTurn / count;
            }
            publisher.send();
          };
      publisher.send();
    }

    loop.runFor(20 * SECONDS);

    assertThat(all).allMatch(one -> one.mostLagBytes <= 2L * bytesPerTurn);
    assertThat(publishers).allMatch(one -> one.usedNanos >= 20 * CHEAP);
  }
}

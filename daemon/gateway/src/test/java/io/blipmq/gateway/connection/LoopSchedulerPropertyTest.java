package io.blipmq.gateway.connection;

import static io.blipmq.gateway.connection.SimulatedLoop.MICROS;
import static io.blipmq.gateway.connection.SimulatedLoop.MILLIS;
import static io.blipmq.gateway.connection.SimulatedLoop.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.gateway.connection.SimulatedLoop.Peer;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.LongStream;
import java.util.stream.Stream;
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
        peer.answered = () -> peer.defer(() -> finishStep(loop, peer, deferred));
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
}

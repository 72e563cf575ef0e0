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

  @ParameterizedTest
  @MethodSource("seeds")
  void aCrowdDoesNotHoldUpANewClientOfAnotherListener(long seed) {
    var loop = new SimulatedLoop(seed);
    List<Peer> waiting = new ArrayList<>();
    for (int i = 0; i <= 1_000; i++) {
      boolean device = i < 1_000;
      Peer peer = loop.new Peer(device ? "devices" : "main", 2 * MILLIS);
      peer.answered = () -> peer.defer(() -> finishStep(loop, peer, waiting));
      peer.sendAfter(device ? 0 : SECONDS);
      waiting.add(peer);
    }
    Peer backend = waiting.getLast();

    loop.runUntil(() -> !waiting.contains(backend) && backend.isAnswered());

    assertThat(loop.now()).isLessThan(SECONDS + SECONDS / 2);
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void quietClientsGetHalfOfABusyLoop(long seed) {
    var loop = new SimulatedLoop(seed);
    List<Peer> crowd =
        Stream.generate(() -> loop.established(loop.random.nextLong(CHEAP, 10 * MILLIS)))
            .limit(150)
            .toList();
    loop.spend(LoopScheduler.QUIET_NANOS);
    loop.catchUp(30, 5 * MILLIS);

    crowd.forEach(Peer::send);
    loop.runUntil(() -> crowd.stream().allMatch(Peer::isAnswered));

    long workNanos = crowd.stream().mapToLong(peer -> peer.usedNanos).sum();
    assertThat(crowd).allMatch(peer -> peer.longestNanos < 2 * workNanos + 100 * MILLIS);
  }

  /** Sends 400 kB a second. Each read takes all that has arrived. */
  private static void stream(SimulatedLoop loop, Peer camera) {
    camera.answered =
        new Runnable() {
          private long readNanos = loop.now();

          @Override
          public void run() {
            camera.requestBytes = (int) (400_000 * (loop.now() - readNanos) / SECONDS);
            readNanos = loop.now();
            camera.send();
          }
        };
    camera.send();
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void steadyTrafficDoesNotLengthenTheTurnsOfCatchingUp(long seed) {
    var loop = new SimulatedLoop(seed);
    Peer device = loop.established(CHEAP);
    stream(loop, loop.established(CHEAP));
    loop.catchUp(30, loop.random.nextLong(MILLIS, 8 * MILLIS));

    device.keepSending(20 * MILLIS);
    loop.runFor(10 * SECONDS);

    assertThat(device.longestNanos).isLessThan(100 * MILLIS);
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void tasksEndAfterASecondHoweverMuchWasRead(long seed) {
    var loop = new SimulatedLoop(seed);
    Peer device = loop.established(CHEAP);
    Peer publisher = loop.established(CHEAP);
    publisher.requestBytes = 2 << 20;
    loop.catchUp(30, loop.random.nextLong(MILLIS, 40 * MILLIS));

    publisher.keepSending(0);
    device.keepSending(0);
    loop.runFor(10 * SECONDS);

    assertThat(device.longestNanos).isBetween(SECONDS, SECONDS + 50 * MILLIS);
  }

  /** Sends a limited part of its backlog in a task, and then yields. */
  private static final class Subscriber implements Runnable {
    private static final int TASK_BYTES = 128 * 1024;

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

  @ParameterizedTest
  @MethodSource("seeds")
  void publishersDoNotOutrunTheirDeliveries(long seed) {
    var loop = new SimulatedLoop(seed);
    List<Subscriber> all = Stream.generate(() -> new Subscriber(loop)).limit(400).toList();
    int count = seed % 2 == 0 ? 1 : loop.random.nextInt(2, 100);
    int bytesPerTurn = 1024 << (seed % 10);
    List<Peer> publishers = Stream.generate(() -> loop.established(CHEAP)).limit(count).toList();
    for (Peer publisher : publishers) {
      publisher.requestBytes = bytesPerTurn / count;
      publisher.answered =
          () -> {
            all.forEach(one -> one.offer(publisher.requestBytes));
            publisher.send();
          };
      publisher.send();
    }

    loop.runFor(10 * SECONDS);

    assertThat(all).allMatch(one -> one.mostLagBytes <= bytesPerTurn + Subscriber.TASK_BYTES);
    assertThat(publishers).allMatch(one -> one.usedNanos >= 10 * CHEAP);
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void quietPublishersDoNotReadAheadForTheTimeOfTheirDeliveries(long seed) {
    var loop = new SimulatedLoop(seed);
    int count = loop.random.nextInt(200, 2_000);
    List<Subscriber> all = Stream.generate(() -> new Subscriber(loop)).limit(count).toList();
    List<Peer> devices = Stream.generate(() -> loop.new Peer(CHEAP)).limit(1_000).toList();
    loop.spend(LoopScheduler.NEW_NANOS);
    for (Peer device : devices) {
      device.publishes = true;
      device.requestBytes = 50;
      device.answered = () -> all.forEach(one -> one.offer(device.requestBytes));
      device.send();
    }

    loop.runUntil(() -> devices.stream().allMatch(Peer::isAnswered));

    // A slice reads 80 messages, and grows slowly.
    assertThat(all).allMatch(one -> one.mostLagBytes <= 200 * 50);
  }
}

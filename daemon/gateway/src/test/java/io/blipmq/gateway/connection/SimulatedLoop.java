package io.blipmq.gateway.connection;

import static java.util.concurrent.TimeUnit.NANOSECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.netty.util.concurrent.MockTicker;
import io.netty.util.concurrent.Ticker;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Queue;
import java.util.Random;
import java.util.function.BooleanSupplier;

/** Drives a scheduler as an event loop does. Work only moves the clock. */
final class SimulatedLoop {
  static final long MICROS = 1_000;
  static final long MILLIS = 1_000_000;
  static final long SECONDS = 1_000_000_000;

  final Random random;
  final Queue<Runnable> tasks = new ArrayDeque<>();
  private final MockTicker clock = Ticker.newMockTicker();
  final LoopScheduler scheduler = new LoopScheduler(clock);
  private final List<Peer> peers = new ArrayList<>();

  SimulatedLoop(long seed) {
    random = new Random(seed);
  }

  long now() {
    return clock.nanoTime();
  }

  void spend(long nanos) {
    clock.advance(nanos, NANOSECONDS);
  }

  /** Polls in a random order, and then runs tasks. */
  void turn() {
    int earlierTasks = tasks.size();
    scheduler.beginTurn();
    spend(100 * MICROS);
    List<Peer> ready = new ArrayList<>(peers.stream().filter(Peer::hasInput).toList());
    Collections.shuffle(ready, random);
    ready.forEach(peer -> peer.ready(false));
    scheduler.endPoll();
    scheduler.tasks.countTasks(earlierTasks, tasks.size());
    while (!tasks.isEmpty() && scheduler.tasks.admitsTask()) {
      tasks.remove().run();
    }
  }

  void runUntil(BooleanSupplier done) {
    long deadline = now() + 1_000 * SECONDS;
    while (!done.getAsBoolean()) {
      assertThat(now()).as("the simulated time").isLessThan(deadline);
      turn();
    }
  }

  void runFor(long nanos) {
    long end = now() + nanos;
    runUntil(() -> now() >= end);
  }

  /** Queues tasks that post themselves again for ever, like subscribers that are far behind. */
  void catchUp(int count, long costNanos) {
    for (int i = 0; i < count; i++) {
      tasks.add(() -> {
        spend(costNanos);
        catchUp(1, costNanos);
      });
    }
  }

  /** Returns a client that has sent enough requests to count as established. */
  Peer established(long costNanos) {
    Peer peer = new Peer(costNanos);
    for (int i = 0; i < LoopScheduler.NEW_EVENTS; i++) {
      peer.send();
      runUntil(peer::isAnswered);
    }
    peer.longestNanos = 0;
    peer.usedNanos = 0;
    return peer;
  }

  /** A client with at most one request, which takes the loop a fixed time. */
  final class Peer extends LoopScheduler.Source {
    long costNanos;
    int requestBytes = 2;
    boolean publishes;
    long longestNanos;
    long usedNanos;
    Runnable answered = () -> {};

    /** When the unanswered request arrives or has arrived. */
    private long sentNanos = Long.MAX_VALUE;

    Peer(long costNanos) {
      this("main", costNanos);
    }

    Peer(String listener, long costNanos) {
      scheduler.super(listener, false, null);
      this.costNanos = costNanos;
      peers.add(this);
    }

    void send() {
      sendAfter(0);
    }

    void sendAfter(long nanos) {
      sentNanos = now() + nanos;
    }

    /** Sends a request now, and another one after each answer and a pause. */
    void keepSending(long pauseNanos) {
      answered = () -> sendAfter(pauseNanos);
      send();
    }

    boolean isAnswered() {
      return sentNanos == Long.MAX_VALUE;
    }

    private boolean hasInput() {
      return sentNanos <= now();
    }

    @Override
    boolean handleEvent() {
      assertThat(hasInput()).isTrue();
      longestNanos = Math.max(longestNanos, now() - sentNanos);
      sentNanos = Long.MAX_VALUE;
      scheduler.tasks.countRead(requestBytes);
      spend(costNanos);
      usedNanos += costNanos;
      answered.run();
      return publishes;
    }

    @Override
    void run(Runnable due) {
      due.run();
    }

    @Override
    void submit(Runnable task) {
      tasks.add(task);
    }
  }
}

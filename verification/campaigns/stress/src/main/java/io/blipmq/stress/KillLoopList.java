package io.blipmq.stress;

import java.io.IOException;
import java.util.BitSet;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;
import java.util.function.IntSupplier;

/**
 * A Redis client that pushes numbers to a list and works them off with the reliable pattern. Each
 * confirmed push must be delivered, and never again once its LREM has been confirmed.
 */
final class KillLoopList {
  private static final int PIPELINE = 8;
  private static final long PAUSE_NANOS = 10_000_000;

  private final IntSupplier port;
  private final BitSet confirmed = new BitSet();
  private final BitSet received = new BitSet();
  private final BitSet removed = new BitSet();
  private int next;
  private Optional<Thread> worker = Optional.empty();
  private volatile Optional<Throwable> failure = Optional.empty();

  KillLoopList(IntSupplier port) {
    this.port = port;
  }

  /** Works until the broker dies. */
  void join() {
    worker =
        Optional.of(
            Thread.ofPlatform()
                .daemon()
                .uncaughtExceptionHandler((thread, e) -> failure = Optional.of(e))
                .start(this::work));
  }

  private void work() {
    try (RedisSocket redis = connect()) {
      while (true) {
        push(redis);
        // Take one less than was pushed, so that every kill finds a backlog.
        for (int i = 1; i < PIPELINE; i++) {
          take(redis);
        }
        LockSupport.parkNanos(PAUSE_NANOS);
      }
    } catch (IOException e) {
      // The broker has been killed.
    }
  }

  private void push(RedisSocket redis) throws IOException {
    int first = next;
    next += PIPELINE;
    for (int number = first; number < next; number++) {
      redis.send("LPUSH", "redis-jobs", Integer.toString(number));
    }
    for (int number = first; number < next; number++) {
      confirmed.set(number, reply(redis).startsWith(":"));
    }
  }

  /** Returns whether the list had a value. */
  private boolean take(RedisSocket redis) throws IOException {
    String value = reply(redis.send("RPOPLPUSH", "redis-jobs", "redis-working"));
    if (value.isEmpty() || value.startsWith("-")) {
      return false;
    }
    int number = Integer.parseInt(value);
    if (number >= next || removed.get(number)) {
      throw new AssertionError("the Redis list gave " + number + ", removed or never pushed");
    }
    received.set(number);
    removed.set(number, reply(redis.send("LREM", "redis-working", "1", value)).equals(":1"));
    return true;
  }

  /** Waits for the worker, which ends with the broker. */
  void brokerDied() throws InterruptedException {
    worker.orElseThrow().join();
    failure.ifPresent(e -> {
      throw new AssertionError(e.getMessage(), e);
    });
  }

  /** Empties the list, and checks that nothing is missing. */
  void drain() {
    try (RedisSocket redis = connect()) {
      boolean more = true;
      while (more) {
        more = take(redis);
      }
    } catch (IOException e) {
      throw new AssertionError("the Redis list could not be emptied", e);
    }
    BitSet lost = (BitSet) confirmed.clone();
    lost.andNot(received);
    if (!lost.isEmpty()) {
      throw new AssertionError(
          lost.cardinality() + " confirmed Redis pushes are lost, first " + lost.nextSetBit(0));
    }
  }

  String summary() {
    return confirmed.cardinality() + " Redis pushes confirmed";
  }

  private RedisSocket connect() throws IOException {
    return new RedisSocket("127.0.0.1:" + port.getAsInt(), 60);
  }

  /** Returns the next reply. The only acceptable error is a full journal. */
  private static String reply(RedisSocket redis) throws IOException {
    String reply = redis.reply();
    if (reply.startsWith("-") && !reply.startsWith("-OOM")) {
      throw new AssertionError("a Redis command failed: " + reply);
    }
    return reply;
  }
}

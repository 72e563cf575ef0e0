package io.blipmq.stress;

import java.io.IOException;
import java.util.BitSet;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * A Redis client that hands numbers from one list to the next in transactions. A kill may repeat a
 * transaction's push, but must never keep its removal without the push: every confirmed number has
 * to reach the last list.
 */
final class KillLoopTransactions {
  private static final String FIRST = "transaction-first";
  private static final String WORKING = "transaction-working";
  private static final String SECOND = "transaction-second";
  private static final String LAST = "transaction-last";
  private static final String READING = "transaction-reading";
  private static final int TIMEOUT_SECONDS = 10;

  private final KillLoopLoad load;
  private final List<String> nodes;
  private final AtomicInteger executed = new AtomicInteger();
  private int next;

  // Guarded by this.
  private final BitSet confirmed = new BitSet();
  private final BitSet arrived = new BitSet();

  private volatile boolean draining;

  KillLoopTransactions(KillLoopLoad load, List<String> nodes) {
    this.load = load;
    this.nodes = nodes;
  }

  /** Runs until the program ends, and reconnects after each kill. */
  void run(HttpJobs http) {
    boolean configured = false;
    for (int attempt = 0; ; attempt++) {
      String node = nodes.get(attempt % nodes.size());
      try (var redis = new RedisSocket(node, TIMEOUT_SECONDS)) {
        if (!configured) {
          // Moving a value back counts as a retry, and a full journal causes many such moves.
          http.allowRetries(node, FIRST);
          configured = true;
        }
        while (true) {
          step(redis);
        }
      } catch (IOException killed) {
        load.pause(50);
      }
    }
  }

  private void step(RedisSocket redis) throws IOException {
    if (!draining) {
      int number = next++;
      if (redis.call("RPUSH", FIRST, Integer.toString(number)).startsWith(":")) {
        synchronized (this) {
          confirmed.set(number);
        }
      }
    }
    // Twice for each push, so that the values of interrupted steps do not pile up.
    for (int turn = 0; turn < 2; turn++) {
      String value = redis.call("LMOVE", FIRST, WORKING, "LEFT", "RIGHT");
      if (isNumber(value)) {
        transact(redis, List.of("LREM", WORKING, "1", value), List.of("RPUSH", target(), value));
      }
      value = redis.call("LINDEX", SECOND, "0");
      if (isNumber(value)) {
        transact(redis, List.of("LPOP", SECOND), List.of("RPUSH", LAST, value));
      }
      read(redis);
    }
    load.pause(load.isForCluster() ? 50 : 10);
  }

  /**
   * In a cluster, a request that timed out may still run later. It would come between LINDEX and
   * LPOP, so only a single broker uses the second list.
   */
  private String target() {
    return load.isForCluster() ? LAST : SECOND;
  }

  private void transact(RedisSocket redis, List<String> removal, List<String> push)
      throws IOException {
    redis.send("MULTI").send(removal.toArray(String[]::new)).send(push.toArray(String[]::new));
    redis.send("EXEC");
    for (int queued = 0; queued < 3; queued++) {
      redis.reply();
    }
    if (!redis.reply().contains("-")) {
      executed.incrementAndGet();
    } else if (removal.contains(WORKING)) {
      // The journal is full. If the value is still being worked on, it goes back.
      redis.call("LMOVE", WORKING, FIRST, "LEFT", "LEFT");
    }
  }

  private void read(RedisSocket redis) throws IOException {
    String value = redis.call("LMOVE", LAST, READING, "LEFT", "RIGHT");
    if (isNumber(value)) {
      synchronized (this) {
        arrived.set(Integer.parseInt(value));
      }
      redis.call("LREM", READING, "1", value);
    }
  }

  private static boolean isNumber(String reply) {
    return reply.matches("\\d+");
  }

  /** Stops pushing until every confirmed number has arrived; fails if one does not. */
  void drain() {
    draining = true;
    load.awaitNone("confirmed numbers that a Redis transaction lost", this::missing);
    draining = false;
  }

  private synchronized BitSet missing() {
    BitSet missing = (BitSet) confirmed.clone();
    missing.andNot(arrived);
    return missing;
  }

  String summary() {
    return "%,d Redis transactions".formatted(executed.get());
  }
}

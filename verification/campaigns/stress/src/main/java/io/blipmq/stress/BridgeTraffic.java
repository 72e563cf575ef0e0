package io.blipmq.stress;

import io.blipmq.api.Message;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/**
 * Numbered messages that cross a bridge in one direction, and the rules for their arrival. Any
 * thread.
 *
 * <ul>
 *   <li>Every confirmed message arrives, and none comes back.
 *   <li>Within a lane (a topic and key), messages arrive for the first time in order.
 *   <li>A message arrives again only if it was under way at a kill: it was published before the
 *       last one, and had not arrived long before it.
 * </ul>
 */
final class BridgeTraffic {
  /** The number of ordered sequences: one topic without keys, and one with two keys. */
  private static final int LANES = 3;

  /** A message's acknowledgement must reach the source within this many kills after its arrival. */
  private static final int KILLS_TO_SETTLE = 4;

  private final String direction;
  private final BitSet confirmed = new BitSet();
  private final BitSet arrived = new BitSet();
  private final int[] newest = new int[LANES];

  /** The value of {@link #arrivedUpTo} at each kill. */
  private final List<Integer> arrivedAtKills = new ArrayList<>();

  private int published;
  private int publishedAtLastKill;
  private int firstOwed = Integer.MAX_VALUE;
  private int duplicates;
  private @Nullable String violation;

  BridgeTraffic(String direction) {
    this.direction = direction;
  }

  String topics() {
    return "load/" + direction + "/#";
  }

  /** Publishes the next message. One thread. */
  CompletableFuture<?> publish(BiFunction<String, Message, CompletableFuture<?>> source) {
    int number = next();
    int lane = number % LANES;
    Message.Builder message = Message.builder(direction + " " + number);
    if (lane > 0) {
      message.key("key-" + lane);
    }
    return source
        .apply("load/" + direction + (lane > 0 ? "/keyed" : "/plain"), message.build())
        .thenRun(() -> confirm(number));
  }

  private synchronized int next() {
    return ++published;
  }

  private synchronized void confirm(int number) {
    confirmed.set(number);
  }

  synchronized void arrived(String payload) {
    if (!payload.startsWith(direction + " ")) {
      violated(payload + " came back");
      return;
    }
    int number = Integer.parseInt(payload.substring(direction.length() + 1));
    int lane = number % LANES;
    if (arrived.get(number)) {
      duplicates++;
      int earlier = arrivedAtKills.size() - 1 - KILLS_TO_SETTLE;
      if (number > publishedAtLastKill) {
        violated(payload + " arrived twice without a kill");
      } else if (earlier >= 0 && number <= arrivedAtKills.get(earlier)) {
        violated(payload + " arrived again long after it was settled");
      }
    } else if (number < newest[lane]) {
      violated(payload + " arrived after " + newest[lane]);
    }
    arrived.set(number);
    newest[lane] = Math.max(newest[lane], number);
  }

  private void violated(String what) {
    violation = violation == null ? what : violation;
  }

  /** Notes that the bridge is up. It need not deliver messages that were published earlier. */
  synchronized void bridged() {
    firstOwed = arrivedUpTo();
  }

  /** Notes that a broker has been killed, and not restarted yet. */
  synchronized void killed() {
    publishedAtLastKill = published;
    arrivedAtKills.add(arrivedUpTo());
  }

  synchronized int published() {
    return published;
  }

  /** Returns the message number that every topic and key has reached. */
  synchronized int arrivedUpTo() {
    return Arrays.stream(newest).min().orElseThrow();
  }

  /** The confirmed messages that have not arrived. */
  synchronized BitSet owed() {
    BitSet owed = (BitSet) confirmed.clone();
    owed.andNot(arrived);
    owed.clear(0, firstOwed);
    return owed;
  }

  /** Throws if a rule is broken. */
  synchronized void check() {
    BitSet lost = owed().get(0, arrivedUpTo());
    if (!lost.isEmpty()) {
      violated(direction + " " + lost + " were confirmed and are missing");
    }
    if (violation != null) {
      throw new AssertionError(violation);
    }
  }

  @Override
  public synchronized String toString() {
    return "%s: %d confirmed, %d under way, %d duplicates"
        .formatted(direction, confirmed.cardinality(), owed().cardinality(), duplicates);
  }
}

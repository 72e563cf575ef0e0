package io.blipmq.journal.workload;

import io.blipmq.api.Position;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.SubscriptionStats;
import io.blipmq.core.delivery.ConsumerState;
import io.blipmq.core.delivery.Disposition;
import io.blipmq.core.delivery.SubscriptionReport;
import io.blipmq.core.delivery.status.MessageStatus;
import io.blipmq.core.port.Outcome;
import io.blipmq.journal.SimulationTrace;
import io.blipmq.journal.SimulationWorld;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * A group or a session that is mostly absent from a {@link ModelTopic}, or stalled with or without
 * a message. Expired messages must leave the head of its backlog anyway, and its figures must say
 * so.
 */
final class ModelReader {
  private static final long NONE = -1;

  private record Got(int cursor, long offset) {}

  private final SimulationWorld world;
  private final ModelTopic topic;
  private final RetentionCheck retention;
  private final String name;

  /** Empty for a session, which has filters instead. */
  private final String pattern;

  /** The messages before this offset are durably settled. */
  private long settled;

  /** The last message that it has held; expired messages behind that one may leave first. */
  private long lastHeld = NONE;

  private @Nullable ConsumerState consumer;
  private @Nullable Got held;

  /** Whether a message has come back. It stays in the lag until its turn, even if it expires. */
  private boolean returned;

  /** The messages that no counter of this broker includes, because they ended before its start. */
  private long uncounted;

  private long acknowledged;

  ModelReader(SimulationWorld world, ModelTopic topic, String name, String pattern) {
    this.world = world;
    this.topic = topic;
    this.name = name;
    this.pattern = pattern;
    retention = new RetentionCheck(world, topic);
    settled = topic.first;
    stall();
    leave();
  }

  void restarted() {
    consumer = null;
    held = null;
    returned = false;
    uncounted = NONE;
  }

  /** Connects, and asks for nothing. */
  ConsumerState stall() {
    ConsumerState open = consumer;
    if (open == null) {
      SimulationTrace.say("%s connects", name);
      var broker = world.broker();
      open =
          pattern.isEmpty()
              ? broker.subscribeToFilters(Optional.of(name), SubscribeOptions.unnamed(), () -> {})
              : broker.subscribe(pattern, SubscribeOptions.group(name), () -> {});
      consumer = open;
      open.disableDeadline();
      if (pattern.isEmpty()) {
        broker.addFilter(open, topic.name + "/#");
      }
    }
    return open;
  }

  void leave() {
    if (consumer != null) {
      SimulationTrace.say("%s leaves", name);
      world.broker().unsubscribe(consumer);
      consumer = null;
      returned |= held != null;
      held = null;
    }
  }

  /** Takes a message, and keeps it. */
  void hold() {
    if (held == null) {
      held = take();
      lastHeld = held == null ? lastHeld : Math.max(lastHeld, held.offset);
    }
  }

  /** Acknowledges some messages, waits until that is durable, and leaves. */
  void visit(int messages) {
    for (int i = 0; i < messages; i++) {
      Got got = held == null ? take() : held;
      held = null;
      if (got == null) {
        break;
      }
      acknowledged += 1 - stall().settle(got.cursor, got.offset, got.offset, Disposition.ACCEPT);
      settled = got.offset + 1;
    }
    world.awaitRecorded(stall()::afterRecorded);
    leave();
    world.sync();
  }

  private @Nullable Got take() {
    ConsumerState open = stall();
    open.addCredit(open.credit() > 0 ? 0 : 1, 0);
    List<Got> got = new ArrayList<>();
    do {
      open.poll((cursor, offset, _, _, _) -> got.add(new Got(cursor.id(), offset)), 1);
    } while (got.isEmpty() && world.stepReading());
    if (got.isEmpty()) {
      return null;
    }
    returned = false;
    long offset = got.getFirst().offset;
    SimulationTrace.say("%s gets offset %d", name, offset);
    world.check(offset >= settled, "%s gets offset %d again", name, offset);
    world.check(
        !topic.hadExpired(offset, world.time().millis()), "%s gets expired %d", name, offset);
    world.check(offset <= firstOwed(), "%s gets offset %d before %d", name, offset, firstOwed());
    return got.getFirst();
  }

  private LongStream owed() {
    return LongStream.range(settled, topic.end())
        .filter(at -> !topic.mayHaveExpired(at) && !retention.mayHaveTaken(at));
  }

  private long firstOwed() {
    return owed().findFirst().orElse(topic.end());
  }

  private SubscriptionReport report() {
    var subscription = world.broker().findGroup(pattern, name);
    world.check(subscription.isPresent(), "%s is gone", name);
    return new SubscriptionReport(subscription.orElseThrow());
  }

  private SubscriptionStats stats() {
    return report().stats(world.broker().topic(topic.name));
  }

  /** Returns the first offset that the broker takes for unsettled. */
  long committed() {
    return stats().positions().getFirst().committed();
  }

  /** Fails if a message has left the backlog without a reason. */
  void checkKeepsEnough() {
    long owed = owed().count();
    SubscriptionStats stats = stats();
    world.check(
        committed() <= firstOwed() && stats.lag() >= owed,
        "%s is owed %d messages from offset %d on: %s",
        name,
        owed,
        firstOwed(),
        stats);
  }

  /** Describes a figure that is still wrong about what had to happen by a time. */
  Optional<String> discrepancy(long dueMillis) {
    SubscriptionStats stats = stats();
    Position position = stats.positions().getFirst();
    long from = Math.max(retention.floor(), held == null ? settled : held.offset + 1);
    while (from < topic.end() && topic.hadExpired(from, dueMillis)) {
      from++;
    }
    long maxLag = topic.end() - from + (held == null && !returned ? 0 : 1);
    if (stats.lag() > maxLag) {
      return describe("has a lag of %d instead of %d".formatted(stats.lag(), maxLag), stats);
    }
    long oldest = position.committed();
    if (oldest > lastHeld && stats.lag() != topic.end() - oldest) {
      return describe("has a lag that differs from its position", stats);
    }
    long age = oldest == topic.end() ? 0 : world.time().millis() - topic.millis(oldest);
    long least = age == 0 ? 0 : world.time().millis() - topic.latestVisibleMillis(oldest);
    long reported = stats.oldestUnsettled().toMillis();
    // Behind a message that was delivered, the next one may have an earlier creation time.
    if (!world.time().jumping() && (reported < least || (reported > age && oldest > lastHeld))) {
      return describe("reports an age of %d ms instead of %d".formatted(reported, age), stats);
    }
    return wrongCount(stats).or(() -> wrongOutcome(oldest - 1, stats));
  }

  private Optional<String> wrongCount(SubscriptionStats stats) {
    long passed = topic.end() - topic.first - stats.lag() - acknowledged;
    long counted = stats.expired() + stats.dropped();
    uncounted = uncounted == NONE ? Math.max(0, passed - counted) : uncounted;
    if (counted != passed - uncounted) {
      return describe("counts %d of %d losses".formatted(counted, passed - uncounted), stats);
    }
    return !retention.mayHaveTaken(topic.first) && stats.dropped() > 0
        ? describe("counts expired messages as dropped", stats)
        : Optional.empty();
  }

  private Optional<String> wrongOutcome(long offset, SubscriptionStats stats) {
    if (pattern.isEmpty() || offset < settled || retention.mayHaveTaken(offset)) {
      return Optional.empty();
    }
    MessageStatus status = report().status(topic.partition(), offset, null).orElseThrow();
    return status instanceof MessageStatus.Passed(Outcome reason)
            && (reason == Outcome.EXPIRED || reason == Outcome.FORGOTTEN)
        ? Optional.empty()
        : describe("says %s about the expired offset %d".formatted(status, offset), stats);
  }

  private Optional<String> describe(String problem, SubscriptionStats stats) {
    String state = consumer == null ? "absent" : held == null ? "stalled" : "holding";
    return Optional.of("the %s reader %s %s: %s".formatted(state, name, problem, stats));
  }
}

package io.blipmq.journal.workload;

import io.blipmq.api.Retention;
import io.blipmq.journal.SimulationWorld;
import java.util.Optional;

/**
 * Checks that a topic's retention, or else the journal's history, keeps no less than requested and
 * at most a step more.
 */
record RetentionCheck(SimulationWorld world, ModelTopic topic) {
  /** On disk, a retention by bytes or age may be exceeded by this fraction. */
  private static final int STEP_DIVISOR = 16;

  private static final int HISTORY_STEP_DIVISOR = 4;
  private static final int MIN_STEP_BYTES = 512 << 10;

  /** Returns the first offset that the retention keeps; the history takes nothing from a group. */
  long floor() {
    return topic.options.retention().isPresent() ? firstKept() : topic.first;
  }

  private long firstKept() {
    return topic.options.retention().isPresent()
        ? topic.end() - world.broker().admin().describe(topic.name).depth()
        : Math.max(topic.first, topic.partition().firstLogged());
  }

  private Retention limits() {
    return topic.options.retention().orElse(new Retention(0, 0, world.historyAge()));
  }

  /** Returns whether the retention may have taken a message from the readers. */
  boolean mayHaveTaken(long offset) {
    return topic.options.retention().isPresent() && offset < topic.end() && excludes(offset);
  }

  private boolean excludes(long offset) {
    Retention limits = limits();
    return (limits.messages() > 0 && topic.end() - offset > limits.messages())
        || (limits.bytes() > 0 && topic.bytesFrom(offset) > limits.bytes())
        || (!limits.age().isZero() && topic.mayBeOlder(offset, limits.age().toMillis()));
  }

  /** Fails if a message has left that no limit excludes. */
  void checkKeepsEnough() {
    if (topic.options.retention().isEmpty() && !world.keepsHistory()) {
      return;
    }
    for (long at = firstKept() - 1; at >= topic.first; at--) {
      world.check(
          excludes(at),
          "%s has dropped offset %d of %d too early for %s",
          topic.name,
          at,
          topic.end(),
          limits());
    }
  }

  /** Describes what the topic still keeps, although it had to go at a time. */
  Optional<String> excess(long dueMillis) {
    Retention limits = limits();
    long kept = firstKept();
    if (kept == topic.end()) {
      return Optional.empty();
    }
    boolean history = topic.options.retention().isEmpty();
    boolean exact = !history && topic.partition().firstInMemory() <= kept;
    if (limits.messages() > 0 && topic.end() - kept > limits.messages()) {
      return describe(kept, topic.end() - kept + " messages");
    }
    long stepBytes =
        Math.max(limits.bytes() / STEP_DIVISOR, world.broker().environment().limit(MIN_STEP_BYTES));
    long bytes = exact ? topic.bytesFrom(kept) : topic.bytesFrom(kept + 1) - stepBytes;
    if (limits.bytes() > 0 && bytes > limits.bytes()) {
      return describe(kept, topic.bytesFrom(kept) + " bytes");
    }
    long ageMillis = limits.age().toMillis();
    long stepMillis = exact ? 0 : ageMillis / (history ? HISTORY_STEP_DIVISOR : STEP_DIVISOR);
    if (ageMillis > 0
        && !world.time().jumping()
        && dueMillis - topic.latestVisibleMillis(kept) > ageMillis + stepMillis) {
      return describe(kept, "messages for " + (world.time().millis() - topic.millis(kept)) + " ms");
    }
    return Optional.empty();
  }

  private Optional<String> describe(long kept, String amount) {
    return Optional.of(
        "%s keeps %s, offsets %d to %d, under %s"
            .formatted(topic.name, amount, kept, topic.end(), limits()));
  }
}

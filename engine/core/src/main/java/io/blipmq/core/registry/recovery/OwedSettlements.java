package io.blipmq.core.registry.recovery;

import io.blipmq.api.Message;
import io.blipmq.api.TopicName;
import io.blipmq.core.delivery.DeadLetters;
import io.blipmq.core.delivery.Subscription;
import io.blipmq.core.port.Blocking;
import io.blipmq.core.port.LogRecord;
import io.blipmq.core.port.SettledRanges;
import io.blipmq.core.registry.Registry;
import io.blipmq.core.registry.SubscriptionRegistry;
import io.blipmq.core.registry.TopicRegistry;
import io.blipmq.core.topic.NumberedTopic;
import io.blipmq.core.topic.Partition;
import io.blipmq.core.topic.TopicEntry;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Completes the moves of messages that a crash has interrupted. For the thread that recovers.
 *
 * <p>A move takes two records: the new message, and then the settlement of the old one. A dead
 * letter replaces its original that way, and a resent copy its dead letter. The new message names
 * the old one, so a settlement is <i>owed</i> from that record until the group's own. Whatever is
 * owed when the log ends is settled then.
 *
 * <p>In doubt, the old message stays: after a seek, if a group of that name was deleted, or if
 * several groups of that name read the topic.
 */
public final class OwedSettlements {
  /** The rare paths, for simulations. */
  public enum Path {
    INTERRUPTED_MOVE_COMPLETED
  }

  private record Place(int topic, int partition) {}

  /** {@code checkpoints} counts those that had begun before the new message. */
  private record Owed(DeadLetters.Replaced old, long checkpoints) {}

  private final TopicRegistry topics;
  private final SubscriptionRegistry subscriptions;
  private final Map<Place, List<Owed>> owed = new LinkedHashMap<>();
  private long checkpoints;

  OwedSettlements(Registry registry) {
    this.topics = registry.topics();
    this.subscriptions = registry.subscriptions();
  }

  /** Notes a record that is about to be replayed. */
  void read(LogRecord record) {
    switch (record) {
      case LogRecord.Publish publish when publish.messages().size() == 1 ->
          moved(publish.topic(), publish.messages().getFirst());
      case LogRecord.Settle settle when !owed.isEmpty() -> {
        var settled = new SettledRanges(0);
        settled.add(settle);
        forget(
            new Place(settle.topic(), settle.partition()),
            settle.subscription(),
            old -> settled.contains(old.offset()));
      }
      case LogRecord.AttemptRows rows when rows.reset() ->
          forget(new Place(rows.topic(), rows.partition()), rows.subscription(), old -> true);
      case LogRecord.SubscriptionClosed closed ->
          subscriptions
              .byId(closed.subscription())
              .ifPresent(group -> forgetGroup(group.pattern(), group.name()));
      case LogRecord.CheckpointBegin ignored -> checkpoints++;
      // The checkpoint has what the groups made of the earlier moves.
      case LogRecord.CheckpointEnd ignored -> forget(one -> one.checkpoints < checkpoints);
      default -> {}
    }
  }

  private void moved(int topic, Message message) {
    NumberedTopic to = DeadLetters.mayReplace(message) ? topics.entry(topic) : null;
    DeadLetters.Replaced old = to == null ? null : DeadLetters.replaced(to.name(), message);
    if (old != null
        && storing(old.topic()) instanceof NumberedTopic from
        && old.offset() < from.endOffset()) {
      owed.computeIfAbsent(new Place(from.id(), old.partition()), place -> new ArrayList<>(1))
          .add(new Owed(old, checkpoints));
    }
  }

  private @Nullable TopicEntry storing(String name) {
    TopicEntry own = topics.entry(name);
    return own == null ? topics.patterns().matching(name) : own;
  }

  private void forget(Place place, int subscription, Predicate<DeadLetters.Replaced> which) {
    List<Owed> some = owed.get(place);
    if (some == null) {
      return;
    }
    // An unknown group is a resting one of dead letters, or has yet to appear in a checkpoint.
    String group = subscriptions.byId(subscription).map(Subscription::name).orElse(null);
    some.removeIf(one -> (group == null || one.old.group().equals(group)) && which.test(one.old));
    if (some.isEmpty()) {
      owed.remove(place);
    }
  }

  private void forgetGroup(String pattern, String group) {
    forget(one ->
        one.old.group().equals(group)
            && (pattern.isEmpty() || TopicName.matches(pattern, one.old.topic())));
  }

  private void forget(Predicate<Owed> which) {
    owed.values().forEach(some -> some.removeIf(which));
    owed.values().removeIf(List::isEmpty);
  }

  /** Settles what is still owed. The groups must have ended their recovery. */
  void settle() {
    owed.forEach((place, some) ->
        topics
            .partition(place.topic, place.partition)
            .ifPresent(partition -> some.forEach(one -> settle(partition, one.old))));
    owed.clear();
  }

  private void settle(Partition partition, DeadLetters.Replaced old) {
    List<Subscription> groups =
        subscriptions.readingWithCursors(partition.topic().name()).stream()
            .filter(one -> one.name().equals(old.group()))
            .filter(one -> one.positions().position(partition, old.topic()) >= 0)
            .toList();
    long offset = old.offset();
    if (groups.size() == 1
        && groups.getFirst().positions().discard(partition, offset, offset + 1, old.outcome())
            > 0) {
      Blocking.reached(Path.INTERRUPTED_MOVE_COMPLETED);
    }
  }
}

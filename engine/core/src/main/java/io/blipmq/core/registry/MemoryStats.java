package io.blipmq.core.registry;

import io.blipmq.core.delivery.Subscription;
import io.blipmq.core.delivery.SubscriptionReport;
import io.blipmq.core.registry.MemoryReclaimer.Step;
import io.blipmq.core.topic.BrokerTopic;
import io.blipmq.core.topic.Partition;
import io.blipmq.core.topic.memory.MemoryBudget;
import java.util.EnumMap;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;

/**
 * Who holds the memory, what has given way since the start, and what was refused.
 *
 * @param stateLimitBytes the most that state may take, which retained messages can raise
 * @param crowd the topics that have grown most; empty unless memory for state is short
 */
public record MemoryStats(
    Map<Holder, Long> heldBytes,
    Map<Step, Long> reclaimedBytes,
    long refusedMessages,
    long refusedState,
    long stateLimitBytes,
    Optional<Crowd> crowd) {

  /** The topics under a prefix at which very many names branch off. */
  public record Crowd(String prefix, long topics) {}

  /** The kinds of holders, from the first to give way to those that never do. */
  public enum Holder {
    /** Messages that nobody waits for or has asked to keep. */
    HISTORY,
    /** Unread messages, and those that a topic's options keep. */
    BACKLOG,
    UNACKNOWLEDGED,
    DELAYED,
    /** Topics, subscriptions, sessions and retained messages. */
    STATE,
    OTHER;

    /** Returns its name in metrics. */
    public String label() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  /** Visits every topic and subscription. Any thread. */
  public static MemoryStats of(Registry registry) {
    MemoryBudget budget = registry.services().budget();
    long history = registry.topics().light().store().bytes();
    long messages = history;
    for (BrokerTopic topic : registry.topics().all()) {
      for (Partition partition : topic.partitions()) {
        long bytes = partition.memoryEviction().usage().bytes();
        messages += bytes;
        // A publish between the two readings must not make the backlog negative.
        history += Math.min(bytes, partition.memoryEviction().historyBytes());
      }
    }
    long unacknowledged = 0;
    for (Subscription subscription : registry.subscriptions().all()) {
      unacknowledged += new SubscriptionReport(subscription).heldBytes();
    }
    long delayed = registry.delayed().memoryBytes();
    long rest = Math.max(0, budget.usedBytes() - messages - delayed - budget.state().usedBytes());
    // A large message is charged once, however many subscriptions hold it.
    unacknowledged = Math.min(unacknowledged, rest);
    Map<Holder, Long> held = new EnumMap<>(Holder.class);
    held.put(Holder.HISTORY, history);
    held.put(Holder.BACKLOG, messages - history);
    held.put(Holder.UNACKNOWLEDGED, unacknowledged);
    held.put(Holder.DELAYED, delayed);
    held.put(Holder.STATE, budget.state().usedBytes());
    held.put(Holder.OTHER, rest - unacknowledged);
    Map<Step, Long> reclaimed = new EnumMap<>(Step.class);
    for (Step step : Step.values()) {
      reclaimed.put(step, registry.reclaimer().freedBytes(step));
    }
    return new MemoryStats(
        held,
        reclaimed,
        budget.messageRefusals(),
        budget.state().finalRefusals(),
        budget.state().limitBytes(),
        budget.state().isShort() ? registry.crowdedNames().largest() : Optional.empty());
  }

  public long heldBytes(Holder holder) {
    return heldBytes.getOrDefault(holder, 0L);
  }
}

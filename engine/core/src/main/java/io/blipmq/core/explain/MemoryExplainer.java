package io.blipmq.core.explain;

import io.blipmq.api.PartitionStats;
import io.blipmq.api.internal.Plural;
import io.blipmq.core.delivery.Subscription;
import io.blipmq.core.delivery.SubscriptionReport;
import io.blipmq.core.topic.BrokerTopic;
import io.blipmq.core.topic.MemoryBudget;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/** Explains what uses the memory. */
record MemoryExplainer(EngineView engine) {
  private static final int MAX_HOLDERS = 20;
  private static final int MAX_SUMMARIZED = 3;

  private record User(long bytes, Finding finding) {}

  List<Finding> explain() {
    List<User> users = new ArrayList<>();
    long kept = 0;
    for (BrokerTopic topic : engine.topics()) {
      List<PartitionStats> partitions = topic.stats(List.of()).partitions();
      long bytes = partitions.stream().mapToLong(PartitionStats::bytes).sum();
      kept += bytes;
      users.add(new User(bytes, topic(topic, bytes)));
    }
    long held = 0;
    for (Subscription subscription : engine.subscriptions()) {
      long bytes = new SubscriptionReport(subscription).heldBytes();
      held += bytes;
      users.add(new User(bytes, subscription(subscription, bytes)));
    }
    List<Finding> found = new ArrayList<>();
    found.add(all(kept, held));
    users.stream()
        .filter(user -> user.bytes() > 0)
        .sorted(Comparator.comparingLong(User::bytes).reversed())
        .limit(MAX_HOLDERS)
        .map(User::finding)
        .forEach(found::add);
    return found;
  }

  /** Describes the total, its parts, and the largest holders in a few sentences. */
  String summary() {
    List<Finding> found = explain();
    StringBuilder text = new StringBuilder();
    found.stream().limit(1 + MAX_SUMMARIZED).forEach(one -> text.append(one.title()).append(". "));
    text.append(found.getFirst().why());
    BrokerTopic mostDelayed = null;
    for (BrokerTopic topic : engine.topics()) {
      if (topic.delayed() > (mostDelayed == null ? 0 : mostDelayed.delayed())) {
        mostDelayed = topic;
      }
    }
    if (mostDelayed != null) {
      text.append(
          " Topic %s has the most delayed messages: %d."
              .formatted(mostDelayed.name(), mostDelayed.delayed()));
    }
    return text.toString();
  }

  private Finding all(long kept, long held) {
    MemoryBudget budget = engine.services().budget();
    long used = budget.usedBytes();
    long state = budget.stateBytes();
    return finding(
        "memory",
        "%s of %s are in use".formatted(Amounts.bytes(used), Amounts.bytes(budget.limitBytes())),
        ("Messages in topics use %s, and unacknowledged messages use %s. Topics, groups"
                + " and sessions themselves use %s. The remaining %s holds delayed messages,"
                + " deduplication ids, lookups and data being read or written.")
            .formatted(
                Amounts.bytes(kept),
                Amounts.bytes(held),
                Amounts.bytes(state),
                Amounts.bytes(Math.max(0, used - kept - held - state))),
        "");
  }

  private Finding topic(BrokerTopic topic, long bytes) {
    long inMemory =
        topic.partitions().stream().mapToLong(one -> one.visible() - one.firstInMemory()).sum();
    return finding(
            "memory-of-topic",
            "Topic %s holds %s".formatted(topic.name(), Amounts.bytes(bytes)),
            "%s in memory, for subscriptions that are behind and for future"
                    .formatted(Plural.subject(inMemory, "message", "is", "are"))
                + " subscriptions.",
            "Consume the backlog, or shorten the topic's retention.")
        .about(topic.name());
  }

  private static Finding subscription(Subscription subscription, long bytes) {
    return finding(
            "memory-of-group",
            "%s holds %s".formatted(Names.of(subscription), Amounts.bytes(bytes)),
            "Delivered messages stay in memory until they are acknowledged.",
            "Acknowledge sooner, or fetch fewer messages at a time.")
        .about(subscription.pattern(), subscription.name());
  }

  private static Finding finding(String code, String title, String why, String remedy) {
    return new Finding(code, Severity.INFO, title, why, remedy);
  }
}

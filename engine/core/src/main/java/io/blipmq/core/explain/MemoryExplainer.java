package io.blipmq.core.explain;

import io.blipmq.api.internal.Plural;
import io.blipmq.core.delivery.Cursor;
import io.blipmq.core.delivery.Subscription;
import io.blipmq.core.delivery.SubscriptionReport;
import io.blipmq.core.registry.MemoryStats;
import io.blipmq.core.registry.MemoryStats.Holder;
import io.blipmq.core.topic.BrokerTopic;
import io.blipmq.core.topic.MemoryEviction.Unread;
import io.blipmq.core.topic.MemoryEviction.Usage;
import io.blipmq.core.topic.Partition;
import io.blipmq.core.topic.PartitionReader;
import io.blipmq.core.topic.memory.MemoryBudget;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;

/** Explains what uses the memory. */
record MemoryExplainer(EngineView engine) {
  private static final int MAX_HOLDERS = 20;
  private static final int MAX_SUMMARIZED = 3;

  private record User(long bytes, Supplier<Finding> finding) {}

  List<Finding> explain() {
    List<User> users = new ArrayList<>();
    Map<Subscription, Long> unread = new HashMap<>();
    Map<PartitionReader, Long> messageBytes = new HashMap<>();
    Map<String, Long> byName = HeavyPrefix.retainedBytes(engine);
    for (BrokerTopic topic : engine.topics()) {
      long bytes = 0;
      boolean awaited = false;
      for (Partition partition : topic.partitions()) {
        Usage usage = partition.memoryEviction().usage();
        bytes += usage.bytes();
        awaited |= !usage.unread().isEmpty();
        for (Unread backlog : usage.unread()) {
          if (backlog.reader() instanceof Cursor cursor) {
            unread.merge(cursor.subscription(), backlog.bytes(), Long::sum);
          } else {
            messageBytes.put(
                backlog.reader(), backlog.bytes() / (backlog.end() - backlog.position()));
          }
        }
      }
      long all = bytes;
      byName.merge(topic.name(), all, Long::sum);
      boolean hasBacklog = awaited;
      users.add(new User(all, () -> topic(topic, all, hasBacklog)));
    }
    for (Subscription subscription : engine.subscriptions()) {
      long bytes = new SubscriptionReport(subscription).heldBytes();
      users.add(new User(bytes, () -> subscription(subscription, bytes)));
      long behind =
          unread.getOrDefault(subscription, 0L)
              + new SubscriptionReport(subscription).unreadBytesInTails(messageBytes);
      users.add(new User(behind, () -> backlog(subscription, behind)));
    }
    HeavyPrefix.of(byName)
        .filter(heavy -> heavy.names() > MAX_SUMMARIZED)
        .ifPresent(heavy -> users.add(new User(heavy.bytes(), () -> prefix(heavy))));
    List<Finding> found = new ArrayList<>();
    found.add(all(engine.memory().get()));
    users.stream()
        .filter(user -> user.bytes() > 0)
        .sorted(Comparator.comparingLong(User::bytes).reversed())
        .limit(MAX_HOLDERS)
        .map(user -> user.finding().get())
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

  private Finding all(MemoryStats stats) {
    MemoryBudget budget = engine.services().budget();
    long history = stats.heldBytes(Holder.HISTORY);
    return finding(
        "memory",
        "%s of %s are in use"
            .formatted(Amounts.bytes(budget.usedBytes()), Amounts.bytes(budget.limitBytes())),
        ("Messages in topics use %s, and unacknowledged messages use %s. Topics, groups"
                + " and sessions themselves use %s. Delayed messages use %s. The remaining %s holds"
                + " deduplication ids, lookups and data being read or written. Of the messages in"
                + " topics, %s is history that nobody waits for, which gives way first.")
            .formatted(
                Amounts.bytes(history + stats.heldBytes(Holder.BACKLOG)),
                Amounts.bytes(stats.heldBytes(Holder.UNACKNOWLEDGED)),
                Amounts.bytes(stats.heldBytes(Holder.STATE)),
                Amounts.bytes(stats.heldBytes(Holder.DELAYED)),
                Amounts.bytes(stats.heldBytes(Holder.OTHER)),
                Amounts.bytes(history)),
        "");
  }

  private static Finding prefix(HeavyPrefix heavy) {
    return finding(
        "memory-of-prefix",
        heavy.text(),
        "That is most of the memory of all messages and retained values.",
        "To limit them together, store them in one pattern topic with a retention.");
  }

  private static Finding backlog(Subscription subscription, long bytes) {
    return finding(
            "memory-of-backlog",
            "%s has not read %s".formatted(Names.of(subscription), Amounts.bytes(bytes)),
            "Its unread messages keep that much of their topics in memory.",
            "Consume the backlog, or delete the subscription.")
        .about(subscription.pattern(), subscription.name());
  }

  private static Finding topic(BrokerTopic topic, long bytes, boolean hasBacklog) {
    long inMemory =
        topic.partitions().stream().mapToLong(one -> one.visible() - one.firstInMemory()).sum();
    boolean retains = topic.options().retention().isPresent();
    String purpose;
    String remedy;
    if (hasBacklog) {
      purpose = "for subscriptions that are behind and for future subscriptions";
      remedy =
          retains
              ? "Consume the backlog, or shorten the topic's retention."
              : "Consume the backlog.";
    } else if (retains) {
      purpose = "within the topic's retention";
      remedy = "Shorten the topic's retention.";
    } else if (topic.hasDeadLetters()) {
      purpose = "as dead letters";
      remedy = "Resend or discard any that are pending.";
    } else {
      purpose = "as history for future subscriptions";
      remedy = "";
    }
    return finding(
            "memory-of-topic",
            "Topic %s holds %s".formatted(topic.name(), Amounts.bytes(bytes)),
            "%s in memory, %s."
                .formatted(Plural.subject(inMemory, "message", "is", "are"), purpose),
            remedy)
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

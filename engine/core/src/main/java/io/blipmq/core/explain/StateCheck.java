package io.blipmq.core.explain;

import io.blipmq.core.delivery.Subscription;
import io.blipmq.core.topic.memory.StateBudget;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Checks whether there is memory for more topics, groups and sessions. Idle topics are deleted long
 * before it reports anything.
 */
record StateCheck(EngineView engine) {
  private static final String REMEDY =
      "Read or purge topics with unread QoS 1 messages, and delete unused topics,"
          + " groups, sessions and retained messages. Alternatively, lower"
          + " wal.history_age_ms, set queues.evict_unread_topics, or raise memory_limit_bytes.";

  void run(Consumer<Finding> found) {
    StateBudget budget = engine.services().budget().state();
    if (budget.isRefusing()) {
      String title =
          budget.hasRoomForSession()
              ? "Memory for state is nearly full, and new topics or large subscriptions are refused"
              : "Memory for state is full, and new topics, groups and sessions are refused";
      found.accept(finding("state-full", Severity.ERROR, title, budget));
    } else if (budget.usedBytes() > budget.limitBytes() / 20 * 19) {
      String title = "Memory for topics, groups and sessions is short";
      found.accept(finding("state-short", Severity.WARNING, title, budget));
    }
  }

  private Finding finding(String code, Severity severity, String title, StateBudget budget) {
    String why = why(budget);
    String remedy = REMEDY;
    long withIds = engine.topicsWithIds().getAsInt();
    if (withIds > engine.topicCount().getAsInt() / 10) {
      why += " Deduplication ids keep " + Amounts.count(withIds, "topic") + ".";
      remedy += " To free topics with deduplication ids sooner, lower delivery.dedup_window_ms.";
    }
    return new Finding(code, severity, title, why, remedy);
  }

  private String why(StateBudget budget) {
    return ("%s, %s, and the sessions, retained messages and schedules use %s of the %s"
            + " allowed. A topic is kept as long as it has a group, a backlog, a retained"
            + " message, an unread QoS 1 message or explicitly set options.%s")
        .formatted(
            Amounts.count(engine.topicCount().getAsInt(), "topic"),
            Amounts.count(engine.subscriptions().size(), "subscription"),
            Amounts.bytes(budget.usedBytes()),
            Amounts.bytes(budget.limitBytes()),
            holders(budget));
  }

  /** Names the holders of much state. */
  private String holders(StateBudget budget) {
    StringBuilder text = new StringBuilder();
    var crowded = engine.memory().get().crowd();
    crowded.ifPresent(crowd ->
        text.append(
            " There are %s like %s+, so new ones are refused first."
                .formatted(Amounts.count(crowd.topics(), "topic"), crowd.prefix())));
    long much = budget.usedBytes() / 10;
    if (budget.retainedBytes() > much) {
      text.append(" Retained messages use %s.".formatted(Amounts.bytes(budget.retainedBytes())));
    }
    Optional<HeavyPrefix> heavy =
        budget.retainedBytes() > much
            ? HeavyPrefix.of(HeavyPrefix.retainedBytes(engine))
            : Optional.empty();
    heavy.ifPresent(one -> text.append(" Of those, ").append(one.text()).append('.'));
    if (crowded.isPresent() || heavy.isPresent()) {
      // A subscription that follows these topics is not the cause.
      return text.toString();
    }
    Subscription widest = null;
    long most = 0;
    for (Subscription one : engine.subscriptions()) {
      long cursors = one.partitionCount();
      if (cursors > most) {
        widest = one;
        most = cursors;
      }
    }
    if (widest != null && most > 1) {
      text.append(" %s follows the most partitions: %d.".formatted(Names.of(widest), most));
    }
    return text.toString();
  }
}

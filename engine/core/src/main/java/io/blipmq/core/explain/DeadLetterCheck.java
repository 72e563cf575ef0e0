package io.blipmq.core.explain;

import io.blipmq.api.internal.Patterns;
import io.blipmq.api.internal.Plural;
import io.blipmq.core.explain.DeadLetterCauses.Cause;
import io.blipmq.core.registry.DeadLetterTopics;
import io.blipmq.core.registry.DeadLetterTotals;
import io.blipmq.core.topic.BrokerTopic;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/** Finds dead letters that are pending, and that no group has acknowledged. */
record DeadLetterCheck(EngineView engine) implements Check {
  /** Causes are reported for only this many groups, because finding them may read the log. */
  private static final int MAX_READ = 20;

  @Override
  public String name() {
    return "dead-letters";
  }

  @Override
  public void run(Consumer<Finding> found) {
    report(engine.deadLetters().topics().byGroup().values(), found);
  }

  @Override
  public void run(BrokerTopic topic, Consumer<Finding> found) {
    DeadLetterTopics topics = engine.deadLetters().topics();
    report(
        topics.ofTopic(topic.name()).map(one -> topics.totals(one.topic(), one.group())).toList(),
        found);
  }

  private void report(Collection<DeadLetterTotals> groups, Consumer<Finding> found) {
    int read = 0;
    for (DeadLetterTotals group : groups) {
      if (group.acknowledged() < group.letters()) {
        found.accept(read++ < MAX_READ ? finding(group) : finding(group, List.of()));
      }
    }
  }

  /** Describes a group that has pending dead letters; reads some of them. */
  Finding finding(DeadLetterTotals group) {
    return finding(group, DeadLetterCauses.ofPending(group.sample(), engine.deadLetters()));
  }

  private static Finding finding(DeadLetterTotals group, List<Map.Entry<Cause, Long>> causes) {
    String largest = group.largest().orElseThrow().name();
    long letters = group.letters();
    long acknowledged = group.acknowledged();
    Cause commonest = causes.isEmpty() ? Cause.UNKNOWN : causes.getFirst().getKey();
    return new Finding(
            "dead-letters",
            acknowledged < letters ? Severity.WARNING : Severity.INFO,
            "Group \"%s\" of \"%s\" has given up on messages"
                .formatted(group.group(), group.pattern()),
            "%s in %s. %s%s"
                .formatted(
                    Plural.subject(letters, "dead letter", "is", "are"),
                    group.topics() == 1
                        ? largest
                        : Amounts.count(group.topics(), "topic") + ", such as " + largest,
                    why(letters, causes),
                    acknowledged == 0
                        ? ""
                        : " A group has acknowledged %d of them, so the broker may discard those"
                                .formatted(acknowledged)
                            + " when it needs the space."),
            commonest.remedy + " Then resend them.")
        .about(group.pattern(), group.group())
        .with(
            group.topics() == 1 && !Patterns.hasWildcard(largest)
                ? new Action.ReadMessages(largest)
                : new Action.ListDeadLetters(group.pattern(), group.group()),
            new Action.ResendDeadLetters(group.pattern(), group.group()));
  }

  private static String why(long letters, List<Map.Entry<Cause, Long>> causes) {
    long read = causes.stream().mapToLong(Map.Entry::getValue).sum();
    if (read == 0) {
      return "The blip-dead-cause header of each one gives the cause.";
    }
    return causes.stream()
        .map(cause -> cause.getKey().text + " (" + Amounts.count(cause.getValue(), "letter") + ")")
        .collect(
            Collectors.joining(
                ", or ",
                read < letters ? "Among the oldest, the last attempt " : "The last attempt ",
                "."));
  }
}

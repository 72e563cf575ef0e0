package io.blipmq.core.explain;

import io.blipmq.api.internal.Plural;
import io.blipmq.core.delivery.DeadLetters;
import io.blipmq.core.explain.DeadLetterCauses.Cause;
import io.blipmq.core.registry.PendingDeadLetters;
import io.blipmq.core.topic.Partition;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/** Finds dead letters that are pending, and that no group has acknowledged. */
record DeadLetterCheck(EngineView engine) implements Check {
  /** Causes are reported for only this many topics, because finding them may read the log. */
  private static final int MAX_READ = 20;

  @Override
  public String name() {
    return "dead-letters";
  }

  @Override
  public void run(Consumer<Finding> found) {
    int read = 0;
    for (PendingDeadLetters.Count count : engine.deadLetters().counts()) {
      if (count.letters() > 0 && acknowledged(count) < count.letters()) {
        found.accept(read++ < MAX_READ ? finding(count) : finding(count, List.of()));
      }
    }
  }

  private Optional<Partition> partition(PendingDeadLetters.Count count) {
    return engine
        .awake()
        .apply(DeadLetters.topic(count.topic(), count.group()))
        .map(letters -> letters.partitions().getFirst());
  }

  private long acknowledged(PendingDeadLetters.Count count) {
    return partition(count).map(engine.deadLetters()::countAcknowledged).orElse(0L);
  }

  /** Describes a group's pending dead letters from one topic; reads some of them. */
  Finding finding(PendingDeadLetters.Count count) {
    return finding(
        count,
        partition(count)
            .map(letters -> DeadLetterCauses.ofPending(letters, engine.deadLetters()))
            .orElse(List.of()));
  }

  private Finding finding(PendingDeadLetters.Count count, List<Map.Entry<Cause, Long>> causes) {
    String name = DeadLetters.topic(count.topic(), count.group());
    long letters = count.letters();
    long acknowledged = acknowledged(count);
    Cause commonest = causes.isEmpty() ? Cause.UNKNOWN : causes.getFirst().getKey();
    return new Finding(
            "dead-letters",
            acknowledged < letters ? Severity.WARNING : Severity.INFO,
            "Group \"%s\" of \"%s\" has given up on messages"
                .formatted(count.group(), count.topic()),
            "%s in %s. %s%s"
                .formatted(
                    Plural.subject(letters, "dead letter", "is", "are"),
                    name,
                    why(letters, causes),
                    acknowledged == 0
                        ? ""
                        : " A group has acknowledged %d of them, so the broker may discard those"
                                .formatted(acknowledged)
                            + " when it needs the space."),
            commonest.remedy + " Then resend them.")
        .about(count.topic(), count.group())
        .with(
            new Action.ReadMessages(name),
            new Action.ResendDeadLetters(count.topic(), count.group()));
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

package io.blipmq.core.explain;

import io.blipmq.core.explain.DeadLetterCauses.Cause;
import io.blipmq.core.topic.BrokerTopic;
import io.blipmq.core.topic.Partition;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/** Whether there are messages that a group has given up on, and nobody has looked after since. */
record DeadLetterCheck(EngineView engine) implements Check {
  /** Letters may have to be read from the log, so only this many topics get their causes. */
  private static final int MAX_READ = 20;

  @Override
  public String name() {
    return "dead-letters";
  }

  @Override
  public void run(Consumer<Finding> found) {
    int read = 0;
    for (BrokerTopic topic : engine.topics()) {
      if (topic.hasDeadLetters()) {
        Partition partition = topic.partitions().getFirst();
        long letters = partition.unsettled();
        if (letters > 0) {
          found.accept(
              finding(
                  topic,
                  letters,
                  read++ < MAX_READ ? DeadLetterCauses.ofOpen(partition) : List.of()));
        }
      }
    }
  }

  private static Finding finding(
      BrokerTopic topic, long letters, List<Map.Entry<Cause, Long>> causes) {
    String name = topic.name().substring(BrokerTopic.DEAD_LETTERS.length());
    int end = name.lastIndexOf('/');
    String of = name.substring(0, end);
    String group = name.substring(end + 1);
    Cause commonest = causes.isEmpty() ? Cause.UNKNOWN : causes.getFirst().getKey();
    return new Finding(
            "dead-letters",
            Severity.WARNING,
            "Group %s of %s has given up on messages".formatted(group, of),
            "%s in %s. %s"
                .formatted(
                    Amounts.count(letters, "dead letter") + (letters == 1 ? " is" : " are"),
                    topic.name(),
                    why(letters, causes)),
            commonest.remedy + " Then resend them.")
        .about(of, group)
        .with(new Action.ReadMessages(topic.name()), new Action.ResendDeadLetters(of, group));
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

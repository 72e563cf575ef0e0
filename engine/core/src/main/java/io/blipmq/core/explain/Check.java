package io.blipmq.core.explain;

import io.blipmq.core.topic.BrokerTopic;
import java.util.function.Consumer;

/** Looks for one kind of trouble. Any thread that may take milliseconds. */
public interface Check {
  /** What it looks at, for those who want to know what has been checked: {@code memory}. */
  String name();

  /** Reports what it finds; nothing on a broker that is well. */
  void run(Consumer<Finding> found);

  /** Reports what it finds about one topic. */
  default void run(BrokerTopic topic, Consumer<Finding> found) {
    run(finding -> {
      if (finding.topic().equals(topic.name())) {
        found.accept(finding);
      }
    });
  }
}

package io.blipmq.core.explain;

import io.blipmq.core.topic.BrokerTopic;
import java.util.function.Consumer;

/** Looks for one kind of problem. For threads that may be busy for milliseconds. */
public interface Check {
  /** Returns the name shown in the list of checks, such as {@code memory}. */
  String name();

  /** Reports the check's findings; a healthy broker has none. */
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

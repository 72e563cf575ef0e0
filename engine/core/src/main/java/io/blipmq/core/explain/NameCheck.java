package io.blipmq.core.explain;

import io.blipmq.api.BlipException;
import io.blipmq.api.internal.GuardedBy;
import io.blipmq.api.internal.ShellCommand;
import io.blipmq.core.port.LogRecord.TopicOrigin;
import io.blipmq.core.registry.CrowdedNames;
import io.blipmq.core.registry.MemoryStats.Crowd;
import io.blipmq.core.registry.PatternRules;
import io.blipmq.core.registry.Registry;
import io.blipmq.core.topic.BrokerTopic;
import io.blipmq.core.topic.PatternTopics;
import io.blipmq.core.topic.TopicEntry;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.Stream;

/** Finds the automatic topics that a pattern topic could store, or is waiting for. Any thread. */
public final class NameCheck implements Check {
  private static final int MAX_TOPICS = 5;

  /** Visiting all names is slow, so the result holds this long while little changes. */
  private static final long BELIEVED_NANOS = TimeUnit.MINUTES.toNanos(10);

  private final Registry registry;

  @GuardedBy("this")
  private Count last = new Count(0, 0, 0, Optional.empty());

  private record Count(long nanos, int topics, long patterns, Optional<Finding> finding) {}

  public NameCheck(Registry registry) {
    this.registry = registry;
  }

  @Override
  public String name() {
    return "memory";
  }

  @Override
  public void run(Consumer<Finding> found) {
    crowd().ifPresent(found);
    blocked(registry.topics().all().stream().filter(one -> one.heir() != null)).forEach(found);
  }

  @Override
  public void run(BrokerTopic topic, Consumer<Finding> found) {
    if (topic.isPattern()) {
      blocked(registry.topics().all().stream().filter(one -> topic.equals(one.heir())))
          .forEach(found);
    } else if (topic.heir() != null) {
      String idle = "It passes the name on with its next message.";
      found.accept(keepsName(topic, obstacle(topic).orElse(idle)));
    }
  }

  private static Stream<Finding> blocked(Stream<BrokerTopic> topics) {
    return topics
        .flatMap(topic -> obstacle(topic).map(why -> keepsName(topic, why)).stream())
        .limit(MAX_TOPICS);
  }

  private static Optional<String> obstacle(BrokerTopic topic) {
    if (topic.delayed() > 0) {
      return Optional.of("It has %s.".formatted(Amounts.count(topic.delayed(), "delayed message")));
    }
    if (topic.hasLiveDedupIds()) {
      return Optional.of("It has deduplication ids from before the declaration.");
    }

    return switch (topic.partitions().getFirst().contents()) {
      case IN_USE -> Optional.of("Its subscriptions have not settled all of its messages.");
      case UNREAD -> Optional.of("It has QoS 1 messages that nobody has read.");
      case HISTORY, NOTHING ->
          topic.partitions().getFirst().hasQos1WithoutReader()
              ? Optional.of("It has QoS 1 messages, and no subscription.")
              : Optional.empty();
    };
  }

  private static Finding keepsName(BrokerTopic topic, String why) {
    return new Finding(
            "topic-keeps-name",
            Severity.INFO,
            "Topic %s has not passed its name on to its pattern topic".formatted(topic.name()),
            why,
            "Until it does, the pattern topic's options do not apply to it. Wait, or have a group"
                + " read its messages.")
        .about(topic.name());
  }

  private synchronized Optional<Finding> crowd() {
    int topics = registry.topics().count();
    if (topics < CrowdedNames.MIN_SIBLINGS) {
      return Optional.empty();
    }
    long now = registry.services().nanos();
    long patterns = registry.locked(() -> registry.topics().patterns().version());
    if (patterns != last.patterns
        || Math.abs(topics - last.topics) > topics / 10
        || now - last.nanos >= BELIEVED_NANOS) {
      Optional<Crowd> largest = new CrowdedNames(registry).largest(this::couldMove);
      last =
          new Count(now, topics, patterns, largest.filter(this::mayDeclare).map(NameCheck::advice));
    }
    return last.finding;
  }

  private boolean couldMove(TopicEntry entry) {
    return !(entry instanceof BrokerTopic topic && topic.origin() != TopicOrigin.IMPLICIT)
        && !PatternTopics.isReserved(entry.name())
        && registry.topics().patterns().matching(entry.name()) == null;
  }

  private boolean mayDeclare(Crowd crowd) {
    try {
      return !crowd.prefix().isEmpty()
          && registry.locked(() -> {
            new PatternRules(registry).checkDeclaration(crowd.prefix() + "#");
            return true;
          });
    } catch (BlipException refused) {
      return false;
    }
  }

  private static Finding advice(Crowd crowd) {
    return new Finding(
        "topic-crowd",
        Severity.INFO,
        "Each name under %s has a topic of its own".formatted(crowd.prefix()),
        "There are at least %s. One pattern topic is faster, needs less memory, and limits them together."
            .formatted(Amounts.count(crowd.topics(), "such topic")),
        "Unless each name needs its own offsets, options or statistics, run: "
            + ShellCommand.of("blipmq topics create").argument(crowd.prefix() + "#"));
  }
}

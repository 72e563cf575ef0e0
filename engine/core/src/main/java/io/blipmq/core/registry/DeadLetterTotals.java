package io.blipmq.core.registry;

import io.blipmq.core.registry.DeadLetterTopics.Source;
import io.blipmq.core.topic.BrokerTopic;
import io.blipmq.core.topic.Partition;
import io.blipmq.core.topic.TopicRow;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A group's pending dead letters over all its topics. Its size does not depend on their number. One
 * thread.
 */
public final class DeadLetterTotals {
  private static final int MAX_SAMPLED = 20;

  private record Aged(Source source, Duration age) {}

  private record Recent(Source source, long arrival) {}

  private final String pattern;
  private final String group;
  private final Registry registry;
  private final List<Aged> sample = new ArrayList<>(1);
  private final List<Recent> latest = new ArrayList<>(1);
  private @Nullable Source largest;
  private long letters;
  private long acknowledged;
  private int topics;

  DeadLetterTotals(String pattern, String group, Registry registry) {
    this.pattern = pattern;
    this.group = group;
    this.registry = registry;
  }

  void add(Source source) {
    if (source.pending() == 0) {
      return;
    }
    topics++;
    letters += source.pending();
    acknowledged +=
        Math.min(source.pending(), registry.deadLetters().countAcknowledged(source.letters()));
    if (largest == null || source.pending() > largest.pending()) {
      largest = source;
    }
    Duration age =
        switch (source.letters()) {
          case BrokerTopic topic -> topic.partitions().getFirst().oldestAge();
          case TopicRow row ->
              Duration.ofMillis(
                  row.oldestMillis() == 0
                      ? 0
                      : registry.services().clock().ageMillis(row.oldestMillis()));
        };
    keepHighest(sample, new Aged(source, age), Comparator.comparing(Aged::age));
    keepHighest(
        latest, new Recent(source, lastArrival(source)), Comparator.comparingLong(Recent::arrival));
  }

  private static long lastArrival(Source source) {
    return switch (source.letters()) {
      case BrokerTopic topic -> {
        Partition letters = topic.partitions().getFirst();
        yield letters.arrivals().atLeast(letters.visible() - 1);
      }
      case TopicRow row -> row.lastArrival();
    };
  }

  private static <T> void keepHighest(List<T> highest, T added, Comparator<T> order) {
    int at = highest.size();
    while (at > 0 && order.compare(highest.get(at - 1), added) < 0) {
      at--;
    }
    highest.add(at, added);
    if (highest.size() > MAX_SAMPLED) {
      highest.removeLast();
    }
  }

  /** Returns the group's topic or pattern. */
  public String pattern() {
    return pattern;
  }

  public String group() {
    return group;
  }

  /** Returns the key for sorting and paging. */
  public String place() {
    return pattern + "/" + group;
  }

  /** Returns how many dead letters are pending. */
  public long letters() {
    return letters;
  }

  /** Returns how many of them a group that reads dead letters has acknowledged. */
  public long acknowledged() {
    return acknowledged;
  }

  /** Returns from how many topics they are. */
  public int topics() {
    return topics;
  }

  /** Returns the dead-letter topic that has the most; empty if none is pending. */
  public Optional<Source> largest() {
    return Optional.ofNullable(largest);
  }

  /** Returns the dead-letter topics with the newest messages, the newest first. */
  public List<Source> latest() {
    return latest.stream().map(Recent::source).toList();
  }

  /** Returns a few dead-letter topics to read: those with the oldest messages, the oldest first. */
  public List<Source> sample() {
    return sample.stream().map(Aged::source).toList();
  }
}

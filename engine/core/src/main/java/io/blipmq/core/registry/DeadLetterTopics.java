package io.blipmq.core.registry;

import io.blipmq.api.BlipException;
import io.blipmq.api.Headers;
import io.blipmq.api.Message;
import io.blipmq.api.TopicName;
import io.blipmq.api.internal.Patterns;
import io.blipmq.core.delivery.DeadLetters;
import io.blipmq.core.delivery.RestingCursor.Urgency;
import io.blipmq.core.delivery.Subscription;
import io.blipmq.core.topic.BrokerTopic;
import io.blipmq.core.topic.MessageScan;
import io.blipmq.core.topic.NumberedTopic;
import io.blipmq.core.topic.Partition;
import io.blipmq.core.topic.StoredNames;
import io.blipmq.core.topic.TopicRow;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Finds the dead-letter topics of groups. A group on a pattern has one for each topic from which it
 * has given up on a message, and that topic may be gone. So the work grows with the dead-letter
 * topics, and not with the topics that a group reads.
 *
 * <p>For threads that may wait. It reads dead letters only for a name that consists of hashes,
 * because then only their headers have the topic and the group, and to count some of the names in a
 * shared topic.
 */
public final class DeadLetterTopics {
  private static final String HASHED = DeadLetters.PREFIX + "long/";
  private static final Pattern HASHES = Pattern.compile("[0-9a-f]{1,8}/[0-9a-f]{1,8}");

  private final Registry registry;

  DeadLetterTopics(Registry registry) {
    this.registry = registry;
  }

  /**
   * A group's dead letters from one topic, or from names whose dead letters share a topic.
   *
   * @param letters the dead-letter topic, in the form that it had when it was found
   * @param pending how many are neither resent nor discarded
   */
  public record Source(String topic, String group, NumberedTopic letters, long pending) {
    /** Returns the name of the dead-letter topic. */
    public String name() {
      return letters.name();
    }

    /** Returns whether the dead-letter topic is shared with further names. */
    public boolean isPart() {
      return Patterns.hasWildcard(name()) && !DeadLetters.origin(name()).equals(topic);
    }
  }

  /** Lazily returns the dead-letter topics after a name, sorted by name. */
  public Stream<Source> after(String name) {
    return topics(DeadLetters.PREFIX, name).map(this::source);
  }

  /**
   * Lazily returns a group's dead-letter topics for a topic or pattern after a name, sorted by
   * name.
   */
  public Stream<Source> of(String pattern, String group, String after) {
    return TopicName.isPattern(pattern)
        ? ofPattern(pattern, group, after, false)
        : find(pattern, group).filter(one -> one.name().compareTo(after) > 0).stream();
  }

  /**
   * Like {@link #of} for a pattern, with a source for each topic that shares a name of hashes. It
   * reads all pending dead letters under such a name, and each of its sources counts them all.
   */
  public Stream<Source> allOf(String pattern, String group) {
    return ofPattern(pattern, group, "", true);
  }

  private Stream<Source> ofPattern(String pattern, String group, String after, boolean readsAll) {
    String suffix = "/" + group;
    String hashedSuffix = "/" + Integer.toHexString(group.hashCode());
    return matching(pattern, after)
        .filter(letters -> letters.name().endsWith(suffix) || letters.name().endsWith(hashedSuffix))
        .flatMap(letters -> sources(letters, readsAll).stream())
        .filter(one -> one.group().equals(group) && Patterns.overlap(pattern, one.topic()))
        .map(one -> narrowed(one, pattern));
  }

  /** Returns a group's dead letters from a topic, or from a pattern within one shared topic. */
  public Optional<Source> find(String topic, String group) {
    return storing(topic, group).map(letters -> counted(source(topic, group, letters)));
  }

  /** Like {@link #find}, but returns only the dead-letter topic, and reads nothing. */
  public Optional<NumberedTopic> storing(String topic, String group) {
    String name = DeadLetters.topic(topic, group);
    return registry.topics().entry(name) instanceof NumberedTopic letters
        ? Optional.of(letters)
        : Optional.ofNullable(StoredNames.covering(registry.topics().patterns(), name));
  }

  private Source narrowed(Source all, String pattern) {
    String names = StoredNames.common(pattern, all.topic());
    return counted(new Source(names, all.group(), all.letters(), all.pending()));
  }

  /** Replaces the count of a whole shared topic with that of the source's names. */
  private Source counted(Source source) {
    if (!source.isPart() || source.pending() == 0) {
      return source;
    }
    PendingDeadLetters pending = registry.deadLetters();
    Partition letters = ((BrokerTopic) source.letters()).partitions().getFirst();
    Predicate<Message> own = DeadLetters.own(source.topic(), source.group());
    long[] count = {0};
    var _ =
        MessageScan.run(
            letters,
            pending.first(letters),
            letters.visible(),
            (offset, letter) -> {
              count[0] += own.test(letter) ? pending.count(letters, offset, offset + 1) : 0;
              return true;
            });
    return new Source(source.topic(), source.group(), source.letters(), count[0]);
  }

  /**
   * Runs an action on the only partition of a dead-letter topic, unless that has been deleted. A
   * topic that rested rests again.
   */
  public void visit(Source source, Consumer<Partition> action) {
    boolean rested = registry.topics().entry(source.name()) instanceof TopicRow;
    try {
      holding(source, action);
    } finally {
      if (rested) {
        restAgain(source.name());
      }
    }
  }

  /** Like {@link #visit}, but leaves the topic awake. */
  public void holding(Source source, Consumer<Partition> action) {
    TopicRegistry topics = registry.topics();
    topics
        .resting()
        .holding(
            source.name(),
            () -> {
              topics
                  .awake(source.name())
                  .filter(letters -> letters.serial() == source.letters().serial())
                  .ifPresent(letters -> action.accept(letters.partitions().getFirst()));
              return source;
            });
  }

  /**
   * Puts a topic back to rest that has woken only for work on dead letters, unless it is in use.
   * Otherwise such topics would fill the memory, and topics with history would be deleted for them.
   */
  public void restAgain(String name) {
    RestingTopics resting = registry.topics().resting();
    registry.locked(() -> {
      BrokerTopic topic = registry.topics().awake(name).orElse(null);
      if (topic == null) {
        return false;
      }
      var ignored = topic.takeLookup();
      return resting.suits(topic, Urgency.CROWDED) && resting.rest(topic, Urgency.SHORT);
    });
  }

  /** Lazily returns the dead-letter topics of all groups for one topic. */
  public Stream<Source> ofTopic(String topic) {
    return matching(topic, "")
        .map(this::source)
        .filter(one -> Patterns.overlap(topic, one.topic()))
        .map(one -> narrowed(one, topic));
  }

  /** Adds up a group's dead letters from a topic or pattern. */
  public DeadLetterTotals totals(String pattern, String group) {
    var totals = new DeadLetterTotals(pattern, group, registry);
    of(pattern, group, "").forEach(totals::add);
    return totals;
  }

  /**
   * Adds up the dead letters of each group, by {@link DeadLetterTotals#place}. A dead letter counts
   * once, even if several groups of one name read its topic. If none does, it counts for its topic.
   */
  public SortedMap<String, DeadLetterTotals> byGroup() {
    SortedMap<String, DeadLetterTotals> all = new TreeMap<>();
    after("")
        .forEach(one -> {
          var none = new DeadLetterTotals(owner(one), one.group(), registry);
          all.computeIfAbsent(none.place(), place -> none).add(one);
        });
    return all;
  }

  /** Returns the topic or pattern of the group that dead letters belong to. */
  private String owner(Source source) {
    SubscriptionRegistry groups = registry.subscriptions();
    return groups.named(source.topic(), source.group()).isPresent()
        ? source.topic()
        : groups.readingWithCursors(source.topic()).stream()
            .filter(one -> !one.pattern().isEmpty() && one.name().equals(source.group()))
            .map(Subscription::pattern)
            .filter(pattern -> Patterns.covers(pattern, source.topic()))
            .min(Comparator.naturalOrder())
            .orElse(source.topic());
  }

  /** Returns at least the dead-letter topics of the topics that a pattern matches, by name. */
  private Stream<NumberedTopic> matching(String pattern, String after) {
    // The pattern a/# also matches the topic a, whose dead-letter topics begin with $dlq/a/ too.
    String prefix = DeadLetters.PREFIX + pattern.split("[+#]", -1)[0];
    List<BrokerTopic> shared =
        registry.topics().patterns().overlapping(DeadLetters.PREFIX + pattern + "/+");
    List<String> prefixes = new ArrayList<>();
    Stream.concat(Stream.of(prefix, HASHED), shared.stream().map(BrokerTopic::name))
        .sorted()
        .forEachOrdered(each -> {
          if (prefixes.isEmpty() || !each.startsWith(prefixes.getLast())) {
            prefixes.add(each);
          }
        });
    return prefixes.stream().flatMap(each -> topics(each, after));
  }

  private Stream<NumberedTopic> topics(String prefix, String after) {
    return registry
        .topics()
        .entries(prefix, after, false)
        .filter(entry -> entry.name().lastIndexOf('/') > DeadLetters.PREFIX.length())
        .map(NumberedTopic.class::cast);
  }

  private Source source(NumberedTopic letters) {
    return sources(letters, false).getFirst();
  }

  private List<Source> sources(NumberedTopic letters, boolean readsAll) {
    String name = letters.name();
    int slash = name.lastIndexOf('/');
    Source named =
        source(
            name.substring(DeadLetters.PREFIX.length(), slash), name.substring(slash + 1), letters);
    boolean hashed =
        name.startsWith(HASHED) && HASHES.matcher(name.substring(HASHED.length())).matches();
    return hashed && named.pending() > 0 ? fromHeaders(named, readsAll) : List.of(named);
  }

  private Source source(String topic, String group, NumberedTopic letters) {
    return new Source(topic, group, letters, registry.deadLetters().count(letters));
  }

  private List<Source> fromHeaders(Source hashed, boolean readsAll) {
    Set<Source> found = new LinkedHashSet<>();
    MessageScan.Visitor note =
        (offset, letter) -> {
          Headers headers = letter.headers();
          found.add(
              new Source(
                  headers.get(DeadLetters.TOPIC).orElse(hashed.topic()),
                  headers.get(DeadLetters.SUBSCRIPTION).orElse(hashed.group()),
                  hashed.letters(),
                  hashed.pending()));
          return readsAll;
        };
    try {
      visit(
          hashed,
          letters -> {
            var ignored =
                MessageScan.run(
                    letters, registry.deadLetters().first(letters), letters.visible(), note);
          });
    } catch (BlipException e) {
      // The journal cannot be read now, so these dead letters appear under their hashes.
    }
    return found.isEmpty() ? List.of(hashed) : List.copyOf(found);
  }
}

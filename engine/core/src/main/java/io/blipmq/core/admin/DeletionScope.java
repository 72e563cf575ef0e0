package io.blipmq.core.admin;

import io.blipmq.api.BlipException;
import io.blipmq.core.delivery.Subscription;
import io.blipmq.core.registry.Registry;
import io.blipmq.core.topic.BrokerTopic;
import io.blipmq.core.topic.NumberedTopic;
import io.blipmq.core.topic.Partition;
import io.blipmq.core.topic.table.Tables;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import java.util.zip.CRC32C;

/**
 * What the deletion of a topic, a group or a session would take now. A dry run returns its {@link
 * #token}, and the deletion checks that. The number of messages alone would not do, because newer
 * ones can replace those that the dry run counted. Immutable.
 */
public final class DeletionScope {
  private static final Pattern TOKEN =
      Pattern.compile(
          "(?<subjects>[0-9a-f]{8})(\\.(?<ends>[0-9a-f]{8})\\.(?<messages>\\d{1,18}))?");

  /** A checksum of the topic and the groups that would be deleted. */
  private final String subjects;

  /** A checksum that changes whenever a message arrives. */
  private final String ends;

  private final long messages;

  private final long retained;

  private DeletionScope(Stream<String> subjects, Stream<String> ends, long messages) {
    this(subjects, ends, messages, 0);
  }

  private DeletionScope(
      Stream<String> subjects, Stream<String> ends, long messages, long retained) {
    this.retained = retained;
    this.subjects = checksum(subjects);
    this.ends = checksum(ends);
    this.messages = messages;
  }

  static DeletionScope ofTopic(Registry registry, String name) {
    BrokerTopic topic = registry.topics().require(name);
    Stream<String> groups =
        registry.subscriptions().of(name).stream()
            .filter(Subscription::named)
            .map(DeletionScope::identity)
            .sorted();
    long delayed = topic.delayed();
    long retained = retainedNames(registry, topic).count();
    return new DeletionScope(
        Stream.concat(Stream.of(topic.serial() + " " + name), groups),
        Stream.of(ends(topic), Long.toString(delayed == 0 ? 0 : registry.delayed().lastOf(topic))),
        Previews.purge(topic, List.of()).messages() + delayed + retained,
        retained);
  }

  /** Lazily returns the names that a topic stores, and that have a retained value. */
  static Stream<String> retainedNames(Registry registry, BrokerTopic topic) {
    if (!topic.isPattern()) {
      return Stream.of(topic.name())
          .filter(name -> registry.tables().table(Tables.RETAINED).get(name) != null);
    }
    return registry
        .tables()
        .retained()
        .matching(topic.name(), "")
        .map(Map.Entry::getKey)
        .filter(name -> registry.topics().patternOf(name) != null);
  }

  /** Returns how many retained values the deletion would take. */
  public long retained() {
    return retained;
  }

  static DeletionScope ofGroup(Registry registry, Subscription group) {
    Stream<String> ends =
        group.positions().topics().stream()
            .flatMap(name ->
                registry.topics().entry(name) instanceof NumberedTopic topic
                    ? Stream.of(ends(topic))
                    : Stream.empty());
    return new DeletionScope(Stream.of(identity(group)), ends, group.lag());
  }

  /** Returns the scope of a session that has no subscription. */
  static DeletionScope empty() {
    return new DeletionScope(Stream.empty(), Stream.empty(), 0);
  }

  private static String identity(Subscription group) {
    return group.serial() + " " + group.name();
  }

  private static String ends(NumberedTopic topic) {
    long sum =
        topic instanceof BrokerTopic awake
            ? awake.partitions().stream().mapToLong(Partition::visible).sum()
            : topic.endOffset();
    return topic.serial() + " " + sum;
  }

  private static String checksum(Stream<String> texts) {
    var checksum = new CRC32C();
    texts.forEach(text -> checksum.update((text + "\0").getBytes(StandardCharsets.UTF_8)));
    return "%08x".formatted(checksum.getValue());
  }

  /** Returns a text for {@link #check}. The part before its first dot accepts any messages. */
  public String token() {
    return subjects + "." + ends + "." + messages;
  }

  /**
   * Checks that this scope has nothing that an earlier one lacked.
   *
   * @throws BlipException.Conflict if it may have
   * @throws BlipException.InvalidRequest if the text is not a token
   */
  public void check(String token) {
    Matcher earlier = TOKEN.matcher(token);
    if (!earlier.matches()) {
      throw new BlipException.InvalidRequest(
          "expect is \"%.64s\"; use the value that a dry run returns".formatted(token));
    }
    if (!subjects.equals(earlier.group("subjects"))) {
      throw changed("a topic, group or session has been created or deleted");
    }
    if (earlier.group("ends") != null
        && messages > 0
        && (!ends.equals(earlier.group("ends"))
            || messages > Long.parseLong(earlier.group("messages")))) {
      throw changed("messages have arrived");
    }
  }

  private static BlipException changed(String what) {
    return new BlipException.Conflict(
        "nothing was deleted, because " + what + " since the preview; repeat the dry run");
  }
}

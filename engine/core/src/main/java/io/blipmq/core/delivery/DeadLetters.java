package io.blipmq.core.delivery;

import io.blipmq.api.Headers;
import io.blipmq.api.JobId;
import io.blipmq.api.Message;
import io.blipmq.api.TopicName;
import io.blipmq.api.internal.BrokerTables;
import io.blipmq.core.port.Outcome;
import io.blipmq.core.topic.BrokerTopic;
import io.blipmq.core.topic.Publication;
import io.blipmq.core.topic.StoredNames;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.Objects;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Builds dead letters: the messages that a subscription has given up on. They go to the topic
 * {@code $dlq/<topic>/<group>}, with headers for the reason, origin, time and attempts. All unnamed
 * subscriptions of a topic share one dead-letter topic.
 *
 * <p>The dead letters from a pattern topic have such names too, but share one topic for each group.
 * Its name has a pattern for {@code <topic>}, as in {@code $dlq/orders/#/billing}. The letters of a
 * name go to its own dead-letter topic while that exists, and otherwise to the oldest shared one
 * that matches. So they are never in two topics.
 *
 * <p>Each header's name must begin with {@code blip-dead-}, so that a resend removes it.
 */
public final class DeadLetters {

  /** The prefix of dead-letter topics. */
  public static final String PREFIX = BrokerTopic.DEAD_LETTERS;

  /**
   * Which limit ended the attempts: {@code rejected}, {@code max-retries} or {@code worker-lost}.
   */
  public static final String REASON = "blip-dead-reason";

  /**
   * How the last attempt ended: {@code deadline}, {@code failed}, {@code rejected} or {@code
   * worker-lost}.
   */
  public static final String CAUSE = "blip-dead-cause";

  /** The worker's own text, or a sentence about the deadline or the lost workers. */
  public static final String DETAIL = "blip-dead-detail";

  public static final String TOPIC = "blip-dead-topic";
  public static final String PARTITION = "blip-dead-partition";
  public static final String OFFSET = "blip-dead-offset";
  public static final String SUBSCRIPTION = "blip-dead-subscription";
  public static final String ATTEMPTS = "blip-dead-attempts";
  public static final String TIME = "blip-dead-time";

  /** The header of a resent message that has the offset of its dead letter. */
  public static final String RESENT_FROM = "blip-resent-from";

  /**
   * The group that resends dead letters. It keeps them from deletion only while it is resending.
   */
  public static final String RESENDING = "blip-resend";

  /** The group that stands for all unnamed subscriptions of a topic. */
  private static final String UNNAMED = "unnamed";

  private DeadLetters() {}

  /** How an attempt ended. */
  public enum Cause {
    DEADLINE("deadline", "max-retries"),
    FAILED("failed", "max-retries"),
    REJECTED("rejected", "rejected"),
    WORKER_LOST("worker-lost", "worker-lost");

    private final String text;
    private final String reason;

    Cause(String text, String reason) {
      this.text = text;
      this.reason = reason;
    }

    String text() {
      return text;
    }
  }

  /** Returns the group name under which a subscription's dead letters are kept. */
  public static String owner(Subscription subscription) {
    return subscription.named() ? subscription.name() : UNNAMED;
  }

  /** Returns whether a group is the broker's own, which tracks the pending dead letters. */
  public static boolean isResending(String pattern, String group) {
    return pattern.startsWith(PREFIX) && group.equals(RESENDING);
  }

  /** The dead-letter topic of a subscription. */
  public static String topic(String topic, String group) {
    if (!isHashed(topic, group)) {
      return PREFIX + topic + "/" + group;
    }
    return PREFIX
        + "long/"
        + Integer.toHexString(topic.hashCode())
        + "/"
        + Integer.toHexString(group.hashCode());
  }

  /** Returns the topic or pattern in a dead-letter name that is not one of hashes. */
  public static String origin(String letters) {
    return letters.substring(PREFIX.length(), letters.lastIndexOf('/'));
  }

  /** Returns the name or pattern whose dead letters a subscription keeps together with a name's. */
  static String sharing(Subscription subscription, BrokerTopic topic, String name) {
    String names =
        subscription.named() && !subscription.pattern().isEmpty()
            ? StoredNames.common(subscription.pattern(), topic.name())
            : topic.name();
    String owner = owner(subscription);
    return isHashed(name, owner) || isHashed(names, owner) ? name : names;
  }

  /** Returns whether the dead-letter topic is named by hashes, which other names can have too. */
  public static boolean isHashed(String topic, String group) {
    String name = PREFIX + topic + "/" + group;
    return name.getBytes(StandardCharsets.UTF_8).length > TopicName.MAX_BYTES;
  }

  /**
   * Tells a group's dead letters from those of others in its dead-letter topic. A message with the
   * most headers has no room for its origin, and must still be resent or discarded.
   */
  public static Predicate<Message> own(String topic, String group) {
    return isHashed(topic, group)
        ? letter ->
            topic.equals(letter.headers().get(TOPIC).orElse(topic))
                && group.equals(letter.headers().get(SUBSCRIPTION).orElse(group))
        : letter -> {
          String name = letter.nameOrNull();
          return name == null || TopicName.matches(topic, origin(name));
        };
  }

  /** Where a message was given up on, and after how many deliveries. */
  public record Origin(String topic, int partition, long offset, String group, int attempts) {}

  /** Returns the dead letter for a message; it has no TTL. */
  static Message letter(Message message, Origin origin, Cause cause, String detail, Instant now) {
    Headers headers =
        headers(
            message.headers().without(JobId.HEADER).without(RESENT_FROM),
            REASON,
            cause.reason,
            TOPIC,
            origin.topic());
    headers =
        headers(
            headers,
            PARTITION,
            Integer.toString(origin.partition()),
            OFFSET,
            Long.toString(origin.offset()));
    headers =
        headers(
            headers, SUBSCRIPTION, origin.group(), ATTEMPTS, Integer.toString(origin.attempts()));
    headers = detail.isEmpty() ? headers : headers(headers, DETAIL, detail);
    headers = headers(headers, TIME, now.toString(), CAUSE, cause.text);
    // Other ids follow from the letter's position headers.
    if (message.isDelayed() || message.headers().getOrNull(Publication.ONLY_FOR) != null) {
      headers =
          headers(
              headers, JobId.HEADER, JobId.of(message, origin.partition(), origin.offset()).text());
    }
    return message.toBuilder().name(null).headers(headers).ttlMillis(0).delayMillis(0).build();
  }

  /**
   * Returns the message to resend for a dead letter, addressed only to the group that gave up on
   * it. It counts as created now, which tells it from the copies of earlier resends.
   *
   * @param offset the dead letter's offset
   * @param ordinary whether it loses the header from which copies infer a retained value
   */
  public static Message back(
      Message letter, long offset, String group, long nowMillis, boolean ordinary) {
    Headers headers =
        ordinary ? letter.headers().without(BrokerTables.WAS_RETAINED) : letter.headers();
    for (Headers.Header header : letter.headers()) {
      if (header.name().startsWith("blip-dead-")) {
        headers = headers.without(header.name());
      }
    }
    headers = headers(headers, Publication.ONLY_FOR, group, JobId.HEADER, jobId(letter));
    return letter.toBuilder()
        .headers(headers(headers, RESENT_FROM, Long.toString(offset)))
        .createdMillis(nowMillis)
        .build();
  }

  /** A message that a group settles once its dead letter, or its resent copy, is stored. */
  public record Replaced(String topic, int partition, long offset, String group, Outcome outcome) {}

  /** Returns false if {@link #replaced} would find nothing, whatever the topic. */
  public static boolean mayReplace(Message message) {
    Headers headers = message.headers();
    return headers.getOrNull(SUBSCRIPTION) != null || headers.getOrNull(RESENT_FROM) != null;
  }

  /**
   * Returns what a dead letter or a resent copy in a topic replaces. Returns null for any other
   * message, whatever headers its publisher has set, and for the dead letter of an unnamed
   * subscription.
   */
  public static @Nullable Replaced replaced(String storing, Message message) {
    String topic = Objects.requireNonNullElse(message.nameOrNull(), storing);
    Headers headers = message.headers();
    boolean isLetter = topic.startsWith(PREFIX);
    String group = headers.getOrNull(isLetter ? SUBSCRIPTION : Publication.ONLY_FOR);
    if (group == null || (isLetter && group.equals(UNNAMED))) {
      return null;
    }
    try {
      return isLetter
          ? new Replaced(
              headers.get(TOPIC).orElse(""),
              Integer.parseInt(headers.get(PARTITION).orElse("")),
              Long.parseLong(headers.get(OFFSET).orElse("")),
              group,
              Cause.REJECTED.reason.equals(headers.getOrNull(REASON))
                  ? Outcome.REJECTED
                  : Outcome.RETRIES)
          : new Replaced(
              topic(topic, group),
              0,
              Long.parseLong(headers.get(RESENT_FROM).orElse("")),
              RESENDING,
              Outcome.ACKNOWLEDGED);
    } catch (NumberFormatException e) {
      // The message had no room for these headers, or an earlier release resent it.
      return null;
    }
  }

  /** Returns the id of a dead letter's job; empty if the letter lacks the headers for that. */
  public static String jobId(Message letter) {
    Headers headers = letter.headers();
    try {
      return headers
          .get(JobId.HEADER)
          .orElseGet(() ->
              JobId.of(
                      letter,
                      Integer.parseInt(headers.get(PARTITION).orElse("")),
                      Long.parseLong(headers.get(OFFSET).orElse("")))
                  .text());
    } catch (NumberFormatException e) {
      return "";
    }
  }

  private static Headers headers(Headers headers, String... pairs) {
    Headers all = headers;
    for (int i = 0; i < pairs.length; i += 2) {
      if (all.size() < Headers.MAX_COUNT || all.getOrNull(pairs[i]) != null) {
        all = all.with(pairs[i], pairs[i + 1]);
      }
    }
    return all;
  }
}

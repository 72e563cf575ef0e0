package io.blipmq.junit;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.blipmq.api.BlipException;
import io.blipmq.api.BlipMQ;
import io.blipmq.api.Consumer;
import io.blipmq.api.Delivery;
import io.blipmq.api.Message;
import io.blipmq.api.QoS;
import io.blipmq.api.StartPosition;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.TopicName;
import io.blipmq.api.TopicStats;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;

/**
 * Assertions about the messages and groups of a topic. Each assertion waits up to ten seconds to
 * become true, so the code under test can run on its own threads. Instances are thread-safe.
 */
public final class TopicAssert {
  private static final long PATIENCE_NANOS = Duration.ofSeconds(10).toNanos();
  private static final long PAUSE_NANOS = Duration.ofMillis(5).toNanos();
  private static final String DEAD_LETTERS = "$dlq/";

  private final BlipMQ broker;
  private final String topic;

  private TopicAssert(BlipMQ broker, String topic) {
    this.broker = broker;
    this.topic = topic;
  }

  /** Returns the assertions for a topic, which need not exist yet, or for a group's pattern. */
  public static TopicAssert assertTopic(BlipMQ broker, String topic) {
    return new TopicAssert(broker, topic);
  }

  /** Asserts that {@link #messages} has exactly these payloads, in this order. */
  public TopicAssert hasMessages(String... texts) {
    return becomes(
        List.of(texts),
        () -> messages().stream().map(Message::text).toList(),
        "messages of topic " + topic);
  }

  /** Asserts that the group exists and has this many unsettled messages on the topic. */
  public TopicAssert hasLag(String group, long messages) {
    return becomes(
        OptionalLong.of(messages),
        () -> lag(group),
        "lag of group " + group + " on topic " + topic + " (empty if there is no such group)");
  }

  /**
   * Asserts that the group's dead letters from the topic have exactly these payloads, in order.
   * Those of a pattern are ordered by the names of their dead-letter topics.
   */
  public TopicAssert hasDeadLetters(String group, String... texts) {
    if (TopicName.isPattern(topic)) {
      return becomes(
          List.of(texts),
          () -> deadLetters(group),
          "dead letters of group " + group + " of " + topic);
    }
    assertTopic(broker, DEAD_LETTERS + topic + "/" + group).hasMessages(texts);
    return this;
  }

  private List<String> deadLetters(String group) {
    List<String> texts = new ArrayList<>();
    for (TopicStats each : broker.topics().list()) {
      String name = each.name();
      if (name.startsWith(DEAD_LETTERS) && name.endsWith("/" + group)) {
        int end = Math.max(DEAD_LETTERS.length(), name.length() - group.length() - 1);
        if (TopicName.matches(topic, name.substring(DEAD_LETTERS.length(), end))) {
          assertTopic(broker, name).messages().forEach(one -> texts.add(one.text()));
        }
      }
    }
    return texts;
  }

  /**
   * Returns the messages currently in the topic, settled or not, for your own assertions. Expired
   * and delayed messages are omitted. A topic without a retention of its own keeps only the last
   * 1,024 messages.
   */
  public List<Message> messages() {
    SubscribeOptions all =
        SubscribeOptions.unnamed().withQos(QoS.AT_MOST_ONCE).from(new StartPosition.Earliest());
    List<Message> messages = new ArrayList<>();
    try (Consumer reader = broker.subscribe(topic, all)) {
      Optional<Delivery> next = reader.tryReceive();
      while (next.isPresent()) {
        messages.add(next.get().message());
        next = reader.tryReceive();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    return messages;
  }

  private OptionalLong lag(String group) {
    if (TopicName.isPattern(topic)) {
      try {
        return OptionalLong.of(broker.admin().groupStats(topic, group).lag());
      } catch (BlipException.SubscriptionNotFound missing) {
        return OptionalLong.empty();
      }
    }
    return broker.topics().list().stream()
        .filter(each -> each.name().equals(topic))
        .flatMap(each -> each.subscriptions().stream())
        .filter(each -> each.name().equals(group))
        .mapToLong(each -> each.lag())
        .reduce(Long::sum);
  }

  private <T> TopicAssert becomes(T expected, Supplier<T> current, String what) {
    long since = System.nanoTime();
    T found = current.get();
    while (!found.equals(expected)
        && System.nanoTime() - since < PATIENCE_NANOS
        && !Thread.currentThread().isInterrupted()) {
      LockSupport.parkNanos(PAUSE_NANOS);
      found = current.get();
    }
    assertEquals(expected, found, what);
    return this;
  }
}

package io.blipmq.junit;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.blipmq.api.BlipMQ;
import io.blipmq.api.Consumer;
import io.blipmq.api.Delivery;
import io.blipmq.api.Message;
import io.blipmq.api.QoS;
import io.blipmq.api.StartPosition;
import io.blipmq.api.SubscribeOptions;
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

  private final BlipMQ broker;
  private final String topic;

  private TopicAssert(BlipMQ broker, String topic) {
    this.broker = broker;
    this.topic = topic;
  }

  /** Returns the assertions for a topic, which need not exist yet. */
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

  /** Asserts that the group's dead letters from the topic have exactly these payloads, in order. */
  public TopicAssert hasDeadLetters(String group, String... texts) {
    assertTopic(broker, "$dlq/" + topic + "/" + group).hasMessages(texts);
    return this;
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

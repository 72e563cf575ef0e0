package io.blipmq.core.access;

import io.blipmq.api.Message;
import io.blipmq.api.TopicName;
import io.blipmq.core.delivery.ConsumerState;
import io.blipmq.core.delivery.MessageFilter;
import io.blipmq.core.topic.table.RetainedStore;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Iterates over the retained messages for a consumer that does not poll meanwhile. The consumer
 * must be past the messages from before the broker started. One thread.
 *
 * <p>It skips a message that the consumer will receive anyway, so a client never gets an older
 * value of a topic after a newer one.
 */
public final class RetainedScan {
  /**
   * Receives a retained message, whose offset is -1 if it was published before the broker started.
   */
  @FunctionalInterface
  public interface Visitor {
    void see(String topic, int partition, long offset, Message message);
  }

  private final FilterAccess access;
  private final ConsumerProgress progress;
  private final MessageFilter filter;
  private final Runnable ready;
  private final List<String> patterns;
  private int begun;
  private Iterator<String> topics = Collections.emptyIterator();
  private @Nullable String awaited;

  /** Begins a scan. {@code ready} runs on any thread when a waiting scan can continue. */
  public RetainedScan(FilterAccess access, ConsumerState consumer, Runnable ready) {
    this(access, consumer, List.of(consumer.subscription().pattern()), ready);
  }

  RetainedScan(FilterAccess access, ConsumerState consumer, List<String> patterns, Runnable ready) {
    this.access = access;
    this.progress = new ConsumerProgress(consumer);
    this.filter = MessageFilter.parse(consumer.subscription().identity().filter());
    this.ready = ready;
    this.patterns = patterns;
  }

  public boolean isDone() {
    while (awaited == null && !topics.hasNext() && begun < patterns.size()) {
      topics = access.retainedTopics(patterns.get(begun++)).iterator();
    }
    return awaited == null && !topics.hasNext();
  }

  /** Visits or skips the next topic. Returns false if the scan is done or must wait. */
  public boolean step(Visitor visitor) {
    if (isDone()) {
      return false;
    }
    String topic = awaited == null ? topics.next() : awaited;
    awaited = null;
    if (patterns.subList(0, begun - 1).stream().anyMatch(one -> TopicName.matches(one, topic))) {
      return true;
    }
    RetainedStore.Value value = access.retained(topic);
    var found = access.findTopic(topic);
    var live = found.flatMap(one -> progress.in(one, value.partition(), topic)).orElse(null);
    if (live != null && value.offset() >= live.next() && value.offset() < live.end()) {
      return true;
    }
    // A newer value that is about to be confirmed is not delivered if its topic has been deleted,
    // or if the consumer has started after it.
    boolean mayMiss = found.isEmpty() || (live != null && live.next() > value.offset() + 1);
    if (value.changing() && mayMiss) {
      awaited = topic;
      access.afterRetainedChanges(topic, value, ready);
      return false;
    }
    Message message = value.confirmed();
    if (message != null && !access.hasExpired(message) && filter.test(message)) {
      visitor.see(topic, value.partition(), value.offset(), message);
    }
    return true;
  }
}

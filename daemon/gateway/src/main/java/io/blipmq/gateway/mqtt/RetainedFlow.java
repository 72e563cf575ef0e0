package io.blipmq.gateway.mqtt;

import io.blipmq.api.Message;
import io.blipmq.api.TopicName;
import io.blipmq.core.access.ConsumerProgress;
import io.blipmq.core.delivery.ConsumerState;
import io.blipmq.core.topic.BrokerTopic;
import io.blipmq.core.topic.DeliverySource;
import io.blipmq.core.topic.table.RetainedStore;
import io.blipmq.gateway.connection.Mailbox;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Sends retained messages to new subscriptions, so that a client never gets an older value of a
 * topic after a newer one. Used on the connection's event loop.
 *
 * <p>From SUBSCRIBE until the <i>walk</i> (iteration) over the retained messages ends, the
 * session's own feed delivers nothing new. The feed may have yet to deliver the retained message
 * itself, because it has a backlog or the message has just arrived. Older messages may then precede
 * it, so the retained copy is deferred until the feed has reached that offset.
 */
final class RetainedFlow extends Mailbox.Letter {
  private final Peer peer;
  private final Session session;
  private final DeliveryFlow deliveries;
  private final Runnable wake;

  /** The deferred retained messages, by topic. */
  private final Map<String, List<Deferred>> deferred = new LinkedHashMap<>(0);

  /** The number of {@link RetainedWalk}s that wait for their SUBACK. */
  private int announced;

  /** A retained message that is sent once the feed has passed an offset. */
  private record Deferred(
      GrantedSubscription granted, Message message, int partition, long offset) {}

  RetainedFlow(Peer peer, Session session, DeliveryFlow deliveries) {
    this.peer = peer;
    this.session = session;
    this.deliveries = deliveries;
    this.wake = () -> peer.mailbox().postOnce(this);
  }

  /** Creates a subscription's iterator, for {@link #begin}; empty if nothing is retained. */
  Optional<RetainedWalk> announce(GrantedSubscription granted) {
    var walk = new RetainedWalk(granted, topics(granted.filter()).iterator());
    if (walk.topic() == null) {
      return Optional.empty();
    }
    announced++;
    return Optional.of(walk);
  }

  private Stream<String> topics(String filter) {
    return filter.startsWith("$")
        ? peer.hub().systemTopics().values().keySet().stream()
            .filter(topic -> TopicName.matches(filter, topic))
        : peer.filters().retainedTopics(filter);
  }

  /** Starts sending the retained messages, after their SUBACK has been written. */
  void begin(List<RetainedWalk> walks) {
    announced -= walks.size();
    session.walks.addAll(walks);
  }

  /** Cancels the retained messages of a subscription that was removed. */
  void remove(String filter) {
    session.walks.removeIf(walk -> walk.granted().filter().equals(filter));
    deferred.values().forEach(all -> all.removeIf(one -> one.granted().filter().equals(filter)));
    deferred.values().removeIf(List::isEmpty);
    deliveries.unblock();
  }

  /** Returns whether a retained message must be sent before the feed's message at this offset. */
  boolean goesFirst(DeliverySource cursor, long offset, Message message) {
    written(cursor, offset - 1, message);
    return announced > 0 || !session.walks.isEmpty();
  }

  /** Releases those deferred for a message's topic, up to an offset that the feed has passed. */
  void written(DeliverySource cursor, long offset, Message message) {
    List<Deferred> waiting = deferred.isEmpty() ? null : deferred.get(cursor.topicOf(message));
    if (waiting == null) {
      return;
    }
    for (var each = waiting.iterator(); each.hasNext(); ) {
      Deferred one = each.next();
      if (one.partition() == cursor.partitionIndex() && one.offset() <= offset) {
        each.remove();
        session.walks.addLast(
            new RetainedWalk(one.granted(), cursor.topicOf(message), one.message()));
      }
    }
    if (waiting.isEmpty()) {
      deferred.remove(cursor.topicOf(message));
    }
  }

  /** Takes one step; false if there is nothing to do for now. */
  boolean sendNext() {
    if (session.walks.isEmpty() && !deferred.isEmpty() && isCaughtUp()) {
      // The offsets that the deferred messages waited for have expired or were dropped.
      requeueDeferred();
    }
    RetainedWalk walk = session.walks.peekFirst();
    if (walk == null) {
      return false;
    }
    String topic = walk.topic();
    if (topic == null) {
      session.walks.removeFirst();
      deliveries.unblock();
      return true;
    }
    Message message = walk.message();
    boolean done =
        message == null
            ? sendCurrent(walk.granted(), topic)
            : deliveries.writeRetained(walk.granted(), topic, message);
    if (done) {
      walk.next();
    }
    return done;
  }

  private boolean isCaughtUp() {
    ConsumerState consumer = deliveries.own();
    return consumer == null || new ConsumerProgress(consumer).isCaughtUp();
  }

  /** Sends or defers a topic's retained message; false if this must be retried. */
  private boolean sendCurrent(GrantedSubscription granted, String topic) {
    if (!peer.access().takes(topic)) {
      return true;
    }
    RetainedStore.Value value =
        topic.startsWith("$")
            ? new RetainedStore.Value(peer.hub().systemTopics().values().get(topic), 0, -1, false)
            : peer.filters().retained(topic);
    Message message = value.confirmed();
    ConsumerProgress.Offsets feed = feedOffsets(topic, value.partition());
    if (feed != null) {
      // After a restart the offset is unknown, so assume the end of a resumed session's backlog.
      long offset = value.offset() < 0 && session.resumed ? feed.end() - 1 : value.offset();
      if (message != null && offset >= feed.next() && offset < feed.end()) {
        defer(topic, new Deferred(granted, message, value.partition(), offset));
        return true;
      }
      if (value.changing() && feed.next() > value.offset() + 1) {
        // Wait: the feed may already have passed a newer value that is about to be confirmed.
        peer.filters().afterRetainedChanges(topic, value, wake);
        return false;
      }
    }
    return message == null || deliveries.writeRetained(granted, topic, message);
  }

  /** Returns how far the session's own feed has read a partition; null if it does not read it. */
  private ConsumerProgress.@Nullable Offsets feedOffsets(String topic, int partition) {
    ConsumerState consumer = deliveries.own();
    BrokerTopic found = peer.filters().findTopic(topic).orElse(null);
    return consumer == null || found == null
        ? null
        : new ConsumerProgress(consumer).in(found, partition, topic).orElse(null);
  }

  private void defer(String topic, Deferred one) {
    List<Deferred> waiting = deferred.computeIfAbsent(topic, key -> new ArrayList<>(1));
    waiting.removeIf(other -> other.granted().filter().equals(one.granted().filter()));
    waiting.add(one);
  }

  private void requeueDeferred() {
    deferred.forEach((topic, waiting) ->
        waiting.forEach(one -> session.walks.add(new RetainedWalk(one.granted(), topic, null))));
    deferred.clear();
  }

  /** Hands the deferred messages to the session's next connection. */
  void closed() {
    requeueDeferred();
  }

  @Override
  protected void read() {
    // Nothing to do: this only wakes the connection, which delivers after reading its mailbox.
  }
}

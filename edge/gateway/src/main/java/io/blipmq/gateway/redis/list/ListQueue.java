package io.blipmq.gateway.redis.list;

import io.blipmq.api.Message;
import io.blipmq.api.QoS;
import io.blipmq.core.subscription.ConsumerState;
import io.blipmq.core.subscription.Cursor;
import io.blipmq.core.subscription.DeliverySink;
import io.blipmq.core.subscription.Subscription;
import io.blipmq.core.topic.BrokerTopic;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * A list that exists in the engine. All Redis clients pop through one consumer, which is attached
 * only while they do, so that the console can tell when nobody consumes. Any thread.
 */
final class ListQueue {
  /** A pop counts as so many bytes beside its payload. */
  private static final int ELEMENT_BYTES = 128;

  private static final int CREDIT = 1 << 30;

  final BrokerTopic topic;
  final Subscription group;

  /** Whether its first push was at the left, so that index 0 is the newest element. */
  volatile boolean newestFirst;

  /** Whether a client has used it since the last sweep. */
  volatile boolean used = true;

  /** Sweeps since it was last used; the sweep's own. */
  int idleSweeps;

  private final ListQueues queues;

  /** The elements that are in views, or on their way there. */
  private final Map<Element.Place, Element> moved = new ConcurrentHashMap<>();

  private volatile @Nullable ConsumerState consumer;
  private long credit;

  ListQueue(ListQueues queues, BrokerTopic topic, Subscription group, boolean newestFirst) {
    this.queues = queues;
    this.topic = topic;
    this.group = group;
    this.newestFirst = newestFirst;
  }

  /**
   * Takes the oldest messages. If they are fewer than asked for, waiters are woken by the next.
   *
   * @param maxBytes it stops at the message that reaches this
   * @param moves whether they may go to a view, and so have to be found when they are revoked
   * @return the bytes that it has taken
   */
  synchronized long take(int count, long maxBytes, boolean moves, List<Element> into) {
    ConsumerState current = consumer;
    if (current == null || current.ended().isPresent()) {
      signalled();
      current = queues.attach(this);
      consumer = current;
      credit = 0;
    }
    if (credit < CREDIT) {
      credit += CREDIT;
      current.addCredit(CREDIT, 0);
    }
    Sink sink = new Sink(current, maxBytes, moves, into);
    credit -= current.poll(sink, count);
    return sink.bytes;
  }

  /** Whether a pop that found nothing has to wait: for the journal, or for memory. */
  boolean hasUnread() {
    return !group.isCaughtUp() && !group.isPaused();
  }

  /** The engine has a message, has revoked one, or has ended the consumer. */
  void signalled() {
    ConsumerState current = consumer;
    if (current != null && current.ended().isPresent()) {
      moved.values().stream().filter(one -> one.consumer.equals(current)).forEach(this::revoke);
      queues.waiters.wakeAll(topic.name());
      return;
    }
    if (current != null && current.wasRevoked()) {
      current.showRevoked(new Sink(current, 0, false, List.of()));
    }
    queues.waiters.wakeFirst(topic.name());
  }

  private void revoke(Element element) {
    forget(element);
    queues.views.revoke(element);
  }

  void forget(Element element) {
    moved.remove(element.place, element);
  }

  /** Detaches the consumer, unless it has messages in flight that are not to be given back. */
  synchronized void detach(boolean giveBack) {
    ConsumerState current = consumer;
    if (current != null && (giveBack || current.unsettled() == 0)) {
      current.close();
      signalled();
      consumer = null;
    }
  }

  private final class Sink implements DeliverySink {
    private final ConsumerState owner;
    private final long maxBytes;
    private final boolean moves;
    private final List<Element> into;
    private long bytes;

    Sink(ConsumerState owner, long maxBytes, boolean moves, List<Element> into) {
      this.owner = owner;
      this.maxBytes = maxBytes;
      this.moves = moves;
      this.into = into;
    }

    @Override
    public boolean accept(Cursor cursor, long offset, int attempt, QoS qos, Message message) {
      if (bytes >= maxBytes) {
        return false;
      }
      var place = new Element.Place(cursor.id(), offset);
      var element = new Element(ListQueue.this, owner, place, message, qos == QoS.AT_LEAST_ONCE);
      if (moves && element.inFlight) {
        moved.put(place, element);
      }
      bytes += message.size() + ELEMENT_BYTES;
      return into.add(element);
    }

    @Override
    public void revoked(Cursor cursor, long offset) {
      Element element = moved.get(new Element.Place(cursor.id(), offset));
      if (element != null) {
        revoke(element);
      }
    }
  }
}

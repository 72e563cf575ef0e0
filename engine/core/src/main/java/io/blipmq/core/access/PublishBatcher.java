package io.blipmq.core.access;

import io.blipmq.api.BlipException;
import io.blipmq.api.Confirmation;
import io.blipmq.api.Durability;
import io.blipmq.api.ErrorCode;
import io.blipmq.api.Message;
import io.blipmq.api.Routing;
import io.blipmq.core.topic.BrokerTopic;
import io.blipmq.core.topic.Partition;
import io.blipmq.core.topic.Publication;
import io.blipmq.core.topic.PublishListener;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Combines a client's consecutive publishes to one partition into one publication, which needs one
 * lock acquisition, one journal record and one wake-up of consumers. Used by one thread at a time.
 *
 * <p>Each publish has the outcome that it would have had alone. The engine takes a batch only if it
 * can accept all of it at once; see {@link BrokerTopic#tryPublish}. Otherwise the publishes are
 * made one by one, and each is accepted, delayed or refused by itself.
 *
 * <p>The owner checks the client's permission first. It calls {@link #flush} before it handles any
 * other request of the client, and when it has read all its input.
 */
public final class PublishBatcher {
  private static final int MAX_MESSAGES = 256;

  /** Bounds a journal record, because damage on disk and reads of a backlog cover whole records. */
  private static final int MAX_BYTES = 64 << 10;

  private static final int[] NO_ENDS = {};

  /** The connection that publishes. */
  public interface Owner {
    /** Returns a listener for a message that was added without one, and must wait or is refused. */
    PublishListener listenerFor(BrokerTopic topic, Message message);

    /** Called after each publication, whose listeners may already have been notified. */
    void published();
  }

  private final Owner owner;
  private final List<Message> messages = new ArrayList<>(0);

  /** One listener for each publish; empty in a batch of messages that were added without one. */
  private final List<PublishListener> listeners = new ArrayList<>(0);

  /** For each listener, the index after its last message. */
  private int[] ends = NO_ENDS;

  private @Nullable Partition partition;
  private long bytes;
  private boolean atomic;
  private boolean stopped;
  private Durability atLeast = Durability.MEMORY;
  private long deadlineNanos = Publication.DEADLINE_NANOS;
  private Routing routing = Routing.byKey();

  public PublishBatcher(Owner owner) {
    this.owner = owner;
  }

  /** Sets the options of later publishes; see {@link Publication}. A change flushes the batch. */
  public void options(Durability atLeast, long deadlineNanos, Routing routing) {
    if (atLeast != this.atLeast
        || deadlineNanos != this.deadlineNanos
        || !routing.equals(this.routing)) {
      flush();
      this.atLeast = atLeast;
      this.deadlineNanos = deadlineNanos;
      this.routing = routing;
    }
  }

  /**
   * Adds a publish. It may flush the earlier ones, but never notifies this listener.
   *
   * @param listener null for a QoS 0 message that needs no confirmation
   * @throws BlipException.InvalidRequest if the routing names a partition that does not exist
   */
  public void add(BrokerTopic topic, Message message, @Nullable PublishListener listener) {
    open(topic.partition(message, routing), message, listener != null, false);
    append(message);
    if (listener != null) {
      endPublish(listener);
    }
  }

  /**
   * Adds a publish of several messages with one QoS, which are accepted or refused together.
   *
   * @param inTransaction whether it also shares its outcome with the adjacent publishes to this
   *     partition that are in a transaction
   */
  public void addAll(
      BrokerTopic topic, List<Message> unit, PublishListener listener, boolean inTransaction) {
    open(topic.partition(unit.getFirst(), routing), unit.getFirst(), true, inTransaction);
    for (int i = 0; i < unit.size(); i++) {
      append(unit.get(i));
    }
    endPublish(listener);
  }

  /** Flushes the batch unless the next publish can join it. */
  private void open(Partition to, Message next, boolean hasListener, boolean inTransaction) {
    if (to != partition
        || hasListener == listeners.isEmpty()
        || inTransaction != atomic
        || next.qos() != messages.get(0).qos()
        || (!atomic && isFull(next))) {
      flush();
      partition = to;
      atomic = inTransaction;
    }
  }

  private boolean isFull(Message next) {
    return messages.size() >= MAX_MESSAGES
        || (!listeners.isEmpty() && bytes + next.memoryBytes() > MAX_BYTES);
  }

  private void append(Message message) {
    messages.add(message);
    bytes += message.memoryBytes();
  }

  private void endPublish(PublishListener listener) {
    if (listeners.size() == ends.length) {
      ends = Arrays.copyOf(ends, Math.max(1, 4 * ends.length));
    }
    ends[listeners.size()] = messages.size();
    listeners.add(listener);
  }

  /** Discards the publishes that have not been made, and all later ones, without an answer. */
  public void stop() {
    stopped = true;
  }

  /** Publishes the batch. */
  public void flush() {
    Partition to = partition;
    if (to == null) {
      return;
    }
    partition = null;
    try {
      if (listeners.isEmpty()) {
        publishWithoutListeners(to);
      } else if (listeners.size() == 1 || !publishTogether(to)) {
        publishOneByOne(to);
      }
    } finally {
      messages.clear();
      listeners.clear();
      bytes = 0;
    }
  }

  private void publishWithoutListeners(Partition to) {
    BrokerTopic topic = to.topic();
    if (stopped || topic.publishAtOnce(to, messages)) {
      return;
    }
    for (Message message : messages) {
      if (topic.publishAtOnce(to, message) < 0) {
        publish(to, List.of(message), owner.listenerFor(topic, message));
      }
    }
  }

  private boolean publishTogether(Partition to) {
    var all =
        new Listeners(
            listeners.toArray(new PublishListener[0]), Arrays.copyOf(ends, listeners.size()));
    if (atomic) {
      publish(to, copy(0, messages.size()), all);
      return true;
    }
    if (stopped || !to.topic().tryPublish(to, publication(copy(0, messages.size())), all)) {
      return false;
    }
    owner.published();
    return true;
  }

  private void publishOneByOne(Partition to) {
    for (int i = 0; i < listeners.size(); i++) {
      publish(to, copy(i == 0 ? 0 : ends[i - 1], ends[i]), listeners.get(i));
    }
  }

  private List<Message> copy(int from, int to) {
    if (to - from == 1) {
      return List.of(messages.get(from));
    }
    return new ArrayList<>(to - from == messages.size() ? messages : messages.subList(from, to));
  }

  private void publish(Partition to, List<Message> unit, PublishListener listener) {
    if (stopped) {
      return;
    }
    try {
      to.topic().publish(to, publication(unit), listener);
    } catch (BlipException e) {
      listener.refused(e.code(), String.valueOf(e.getMessage()));
    }
    owner.published();
  }

  private Publication publication(List<Message> unit) {
    return new Publication(unit, atLeast, deadlineNanos, 0, 0, routing);
  }

  /** Reports the outcome of a batch to each of its publishes, with that publish's own offsets. */
  private static final class Listeners implements PublishListener {
    private final PublishListener[] listeners;
    private final int[] ends;

    Listeners(PublishListener[] listeners, int[] ends) {
      this.listeners = listeners;
      this.ends = ends;
    }

    @Override
    public void placed(long firstOffset, int count) {
      int start = 0;
      for (int i = 0; i < listeners.length; i++) {
        listeners[i].placed(firstOffset + start, ends[i] - start);
        start = ends[i];
      }
    }

    @Override
    public void stamped(long millis) {
      for (PublishListener listener : listeners) {
        listener.stamped(millis);
      }
    }

    @Override
    public void confirmed(int partition, long firstOffset, int count, Durability durability) {
      int start = 0;
      for (int i = 0; i < listeners.length; i++) {
        long offset =
            firstOffset == Confirmation.UNKNOWN_OFFSET ? firstOffset : firstOffset + start;
        listeners[i].confirmed(partition, offset, ends[i] - start, durability);
        start = ends[i];
      }
    }

    @Override
    public void refused(ErrorCode code, String message) {
      for (PublishListener listener : listeners) {
        listener.refused(code, message);
      }
    }
  }
}

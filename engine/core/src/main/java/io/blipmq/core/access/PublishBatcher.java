package io.blipmq.core.access;

import io.blipmq.api.BlipException;
import io.blipmq.api.Durability;
import io.blipmq.api.Message;
import io.blipmq.api.Routing;
import io.blipmq.core.access.PublishBatch.Kind;
import io.blipmq.core.registry.LightTopics;
import io.blipmq.core.topic.BrokerTopic;
import io.blipmq.core.topic.Listeners;
import io.blipmq.core.topic.Partition;
import io.blipmq.core.topic.Publication;
import io.blipmq.core.topic.PublishListener;
import java.util.ArrayList;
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
 * <p>A batch may hold such <i>runs</i> for several partitions, which are published in order. It
 * first loads the memory of all of them, so that the processor waits for it only once.
 *
 * <p>The owner checks the client's permission first, and {@linkplain BrokerTopic#label labels} the
 * messages. It calls {@link #flush} before it handles any other request of the client, and when it
 * has read all its input.
 */
public final class PublishBatcher {
  /** The connection that publishes. */
  public interface Owner {
    /** Returns a listener for a message that was added without one, and must wait or is refused. */
    PublishListener listenerFor(String topic, Message message);

    /** Called after each publication, whose listeners may already have been notified. */
    void published();
  }

  private static final int MAX_LIGHT_MESSAGES = 256;

  private final Owner owner;

  /**
   * Null while nothing waits. A new object costs the collector less than an old one that changes.
   */
  private @Nullable PublishBatch batch;

  /** The publishes to light topics. Null while there are none, and always beside a batch. */
  private @Nullable LightBatch lightBatch;

  private record LightBatch(LightTopics topics, List<String> names, List<Message> messages) {}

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
    Kind kind = listener == null ? Kind.UNANSWERED : Kind.ANSWERED;
    PublishBatch open = open(topic.partition(message, routing), message, kind);
    open.append(message);
    if (listener != null) {
      open.endPublish(listener);
    }
  }

  /** Like {@link #add}, for a message that is marked as retained, and becomes its name's value. */
  public void addRetained(BrokerTopic topic, Message value, PublishListener listener) {
    PublishBatch open = open(topic.partition(value, routing), value, Kind.RETAINED);
    open.append(value);
    open.endPublish(listener);
  }

  /**
   * Adds a QoS 0 publish without a listener, for which {@link BrokerAccess#topicUnlessLight} has
   * found no topic. It may flush the earlier ones. The routing must not name a partition.
   */
  public void addLight(BrokerAccess broker, String topic, Message message) {
    LightBatch open = lightBatch;
    if (open == null || open.names.size() == MAX_LIGHT_MESSAGES) {
      int size = open == null ? 1 : MAX_LIGHT_MESSAGES;
      flush();
      open = new LightBatch(broker.lightTopics(), new ArrayList<>(size), new ArrayList<>(size));
      lightBatch = open;
    }
    open.names.add(topic);
    open.messages.add(message);
  }

  /**
   * Adds a publish of several messages with one QoS, which are accepted or refused together. It
   * flushes the publishes to other partitions, because the client's next command may delete their
   * topic, as a push to an expired key does.
   *
   * @param inTransaction whether it also shares its outcome with the adjacent publishes to this
   *     partition that are in a transaction
   */
  public void addAll(
      BrokerTopic topic, List<Message> unit, PublishListener listener, boolean inTransaction) {
    Partition to = topic.partition(unit.getFirst(), routing);
    if (batch != null && !batch.isLast(to)) {
      flush();
    }
    PublishBatch open = open(to, unit.getFirst(), inTransaction ? Kind.ATOMIC : Kind.ANSWERED);
    for (int i = 0; i < unit.size(); i++) {
      open.append(unit.get(i));
    }
    open.endPublish(listener);
  }

  /**
   * Returns the batch for the next publish. Flushes the current one if the publish cannot join it.
   */
  private PublishBatch open(Partition to, Message next, Kind kind) {
    PublishBatch open = batch;
    if (open == null || !open.admits(to, next, kind)) {
      PublishBatch previous = open;
      flush();
      open = new PublishBatch(kind, previous);
      batch = open;
    }
    open.continueIn(to);
    return open;
  }

  /** Discards the publishes that have not been made, and all later ones, without an answer. */
  public void stop() {
    stopped = true;
  }

  /** Publishes the batch. */
  public void flush() {
    LightBatch named = lightBatch;
    if (named != null) {
      lightBatch = null;
      publishLight(named.topics, named.names, named.messages);
    }
    PublishBatch all = batch;
    if (all == null) {
      return;
    }
    batch = null;
    all.prefetch();
    int listener = 0;
    for (int run = 0; run < all.runs(); run++) {
      if (all.kind != Kind.UNANSWERED) {
        listener = publishWithListeners(all, run, listener);
      } else {
        publishWithoutListeners(all, run);
      }
    }
  }

  private void publishLight(LightTopics light, List<String> names, List<Message> messages) {
    LightTopics.Batch all = light.batch(names, messages);
    for (int at = 0; at < names.size() && !stopped; at++) {
      at = all.publish(at);
      if (at < names.size()) {
        publishAwake(light, names.get(at), messages.get(at));
      }
    }
  }

  private void publishAwake(LightTopics light, String name, Message sent) {
    Message message;
    Partition to;
    try {
      BrokerTopic topic = light.awake(name);
      message = topic.label(name, sent);
      to = topic.partition(message, routing);
    } catch (BlipException e) {
      owner.listenerFor(name, sent).refused(e.code(), String.valueOf(e.getMessage()));
      owner.published();
      return;
    }
    if (to.topic().publishAtOnce(to, message) < 0) {
      publish(false, to, publication(List.of(message)), owner.listenerFor(name, message));
    }
  }

  private void publishWithoutListeners(PublishBatch all, int run) {
    Partition to = all.partition(run);
    BrokerTopic topic = to.topic();
    int from = all.runStart(run);
    int end = all.runStart(run + 1);
    if (stopped || (end - from > 1 && topic.publishAtOnce(to, all.view(from, end)))) {
      return;
    }
    for (int i = from; i < end; i++) {
      Message message = all.message(i);
      if (topic.publishAtOnce(to, message) < 0) {
        publish(
            all.runs() > 1,
            to,
            publication(List.of(message)),
            owner.listenerFor(topic.nameOf(message), message));
      }
    }
  }

  /** Publishes a run from its first listener on, and returns the next run's first listener. */
  private int publishWithListeners(PublishBatch all, int run, int first) {
    Partition to = all.partition(run);
    int end = first + 1;
    while (all.start(end) < all.runStart(run + 1)) {
      end++;
    }
    if (end - first == 1 || !publishTogether(all, to, first, end)) {
      for (int i = first; i < end; i++) {
        publish(all.runs() > 1, to, publication(all, i, i + 1), all.listener(i));
      }
    }
    return end;
  }

  private boolean publishTogether(PublishBatch all, Partition to, int first, int end) {
    var listeners = new PublishListener[end - first];
    int[] ends = new int[end - first];
    for (int i = first; i < end; i++) {
      listeners[i - first] = all.listener(i);
      ends[i - first] = all.start(i + 1) - all.start(first);
    }
    var each = new Listeners(listeners, ends);
    Publication together = publication(all, first, end);
    if (all.kind == Kind.ATOMIC) {
      publish(all.runs() > 1, to, together, each);
      return true;
    }
    if (stopped || !to.topic().tryPublish(to, together, each)) {
      return false;
    }
    owner.published();
    return true;
  }

  private void publish(
      boolean hasWaited, Partition to, Publication unit, PublishListener listener) {
    if (stopped) {
      return;
    }
    try {
      // A publish that has waited for other topics must not be refused for a deletion meanwhile.
      if (hasWaited && to.topic().deleted()) {
        String name = to.topic().nameOf(unit.messages().getFirst());
        BrokerTopic next = to.topic().successor(name);
        next.publish(unit.withMessages(next.label(name, unit.messages())), listener);
      } else {
        to.topic().publish(to, unit, listener);
      }
    } catch (BlipException e) {
      listener.refused(e.code(), String.valueOf(e.getMessage()));
    }
    owner.published();
  }

  private Publication publication(PublishBatch all, int first, int end) {
    return publication(all.copy(first, end)).withRetains(all.kind == Kind.RETAINED);
  }

  private Publication publication(List<Message> unit) {
    return new Publication(unit, atLeast, deadlineNanos, 0, 0, routing);
  }
}

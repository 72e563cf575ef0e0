package io.blipmq.core.topic;

import io.blipmq.api.Message;
import io.blipmq.api.TopicName;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Reports appends and settlements to the callers that wait for them. Topics are observed by name,
 * so they need not exist yet. Any thread.
 *
 * @param <P> the type of a partition, whose package depends on this one
 */
public final class TopicObservers<P> {
  private final Map<String, Observer<P>> observers = new ConcurrentHashMap<>();

  /** How many cancellations of each delayed job are under way, by its topic and id. */
  private final Map<String, Integer> canceling = new ConcurrentHashMap<>();

  private volatile Consumer<P> resultIndexer = partition -> {};

  /** Called on any thread, possibly under a subscription's lock. Must not block. */
  public interface Observer<P> {
    /** New messages have become visible. */
    void appended(P partition);

    /** A group has settled a range of offsets. The end is exclusive. */
    void settled(int partition, long from, long to);

    /** A delayed message has been cancelled. */
    void delayCancelled(Message message);

    /** The topic has been deleted, or a pattern topic has taken its name. */
    void deleted();
  }

  /** Sets a topic's only observer. */
  public void put(String topic, Observer<P> observer) {
    observers.put(topic, observer);
  }

  /** Sets the action for {@link #resultsAccumulated}. It must not block. */
  public void indexResultsWith(Consumer<P> indexer) {
    resultIndexer = indexer;
  }

  /** Reports that a partition has results that may soon leave memory. */
  void resultsAccumulated(P partition) {
    resultIndexer.accept(partition);
  }

  public boolean isObserved(String topic) {
    return observers.containsKey(topic);
  }

  public void remove(String topic) {
    observers.remove(topic);
  }

  /** Calls {@link Observer#appended} if the topic is observed. */
  void appended(String topic, P partition) {
    Observer<P> observer = observerOf(topic);
    if (observer != null) {
      observer.appended(partition);
    }
  }

  /** Calls {@link Observer#delayCancelled} if the topic is observed. */
  public void delayCancelled(String topic, Message message) {
    Observer<P> observer = observers.get(topic);
    if (observer != null) {
      observer.delayCancelled(message);
    }
  }

  /** Notes that the cancellation of a delayed job begins (1) or has ended (-1). */
  public void countCanceling(String job, int change) {
    canceling.merge(job, change, (count, more) -> count + more == 0 ? null : count + more);
  }

  /** Returns whether a delayed job is being canceled, and so may be gone without a record yet. */
  public boolean isCanceling(String job) {
    return canceling.containsKey(job);
  }

  /** Calls {@link Observer#deleted} if the topic is observed. */
  void deleted(String topic) {
    Observer<P> observer = observers.get(topic);
    if (observer != null) {
      observer.deleted();
    }
  }

  /** Calls {@link Observer#deleted} for the observed names that a new pattern topic matches. */
  public void declared(String pattern) {
    observers.keySet().stream()
        .filter(name -> TopicName.matches(pattern, name))
        .forEach(this::deleted);
  }

  /** Calls {@link Observer#settled} if the topic is observed. */
  void settled(String topic, int partition, long from, long to) {
    Observer<P> observer = observerOf(topic);
    if (observer != null) {
      observer.settled(partition, from, to);
    }
  }

  /** Usually no topic is observed, and then the name need not be loaded from memory. */
  private @Nullable Observer<P> observerOf(String topic) {
    return observers.isEmpty() ? null : observers.get(topic);
  }
}

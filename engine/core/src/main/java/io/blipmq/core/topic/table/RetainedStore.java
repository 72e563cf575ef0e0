package io.blipmq.core.topic.table;

import io.blipmq.api.BlipException;
import io.blipmq.api.Durability;
import io.blipmq.api.ErrorCode;
import io.blipmq.api.Message;
import io.blipmq.api.TopicName;
import io.blipmq.core.port.MessageLog;
import io.blipmq.core.runtime.EngineClock;
import io.blipmq.core.topic.PatternScan;
import io.blipmq.core.topic.PublishListener;
import io.blipmq.core.topic.TopicRules;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.SequencedSet;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The retained message of each topic, whichever protocol has published it. Any thread.
 *
 * <p>The table entry goes to the log before the message, so the message's confirmation covers it.
 * Until then, readers get the last confirmed value, and a refusal restores the previous one.
 *
 * <p>Concurrent publishers can reach the table and the partition in different orders. Subscribers
 * keep the partition's last message, so the confirmed offsets decide, and the table is corrected.
 */
public final class RetainedStore implements TopicRules.Retainer {
  /** A placeholder for the absence of a retained message. */
  private static final Message NONE = Message.of("");

  /** How many values one sweep passes over, and how many it removes, at most. */
  private static final int MAX_PASSED = 2_000;

  private static final int MAX_PASSED_IN_HURRY = 100_000;
  private static final int MAX_REMOVED = 20_000;

  /** The limits of {@link #expiredTopics}, whose memory is not counted. */
  private static final int MAX_EXPIRED_TOPICS = 1_024;

  private static final int MAX_EXPIRED_CHARS = 128 << 10;

  private final Table table;
  private final EngineClock clock;

  /**
   * For each topic with publishes in progress: the last confirmed message, followed by the later
   * ones, which may still be refused. Guarded by this, like the maps below.
   */
  private final Map<String, List<Message>> unconfirmed = new HashMap<>();

  /** The publishes that are still in progress although a later one has been confirmed. */
  private final Map<String, List<Message>> overtaken = new HashMap<>();

  /** The position of each confirmed message in its topic; unknown after a restart. */
  private final Map<String, Place> places = new HashMap<>();

  /** The tasks that wait for the outcome of the next publish, by topic. */
  private final Map<String, Set<Runnable>> waiting = new HashMap<>();

  /** Whether a value may have a TTL that the current pass over the table will not see end. */
  private volatile boolean passDue = true;

  /** The topic after which the pass continues; empty between passes. Timer thread only. */
  private String swept = "";

  /** The latest topics whose values were swept. Subscribers keep those until they are cleared. */
  private final SequencedSet<String> expiredTopics = new LinkedHashSet<>();

  private int expiredChars;

  private final List<BiConsumer<String, Message>> expiryWatchers = new CopyOnWriteArrayList<>();

  private volatile EndListener ends = (topic, value, successor) -> {};

  /** Learns that a message is no longer its topic's value, and will not become it. */
  @FunctionalInterface
  public interface EndListener {
    /**
     * Runs under the store's lock, and possibly under others, so it must not call the engine.
     *
     * @param successor the published message that has replaced or cleared it, if there is one
     */
    void ended(String topic, Message value, @Nullable Message successor);
  }

  private record Place(int partition, long offset) {
    static final Place UNKNOWN = new Place(0, -1);

    boolean follows(Place other) {
      return partition == other.partition && other.offset >= 0 && offset > other.offset;
    }
  }

  /**
   * The retained value of a topic.
   *
   * @param confirmed the last confirmed message; null if there is none
   * @param offset its offset in the partition; negative if unknown
   * @param changing whether newer messages await their confirmation
   */
  public record Value(@Nullable Message confirmed, int partition, long offset, boolean changing) {}

  RetainedStore(Table table, EngineClock clock) {
    this.table = table;
    this.clock = clock;
  }

  /** Sets the only listener for the ends of values. */
  public void onEnd(EndListener listener) {
    ends = listener;
  }

  private void ended(String topic, List<Message> values, @Nullable Message successor) {
    for (Message value : values) {
      if (value.size() > 0) {
        ends.ended(topic, value, successor);
      }
    }
  }

  /** Retains or clears a message, as in [MQTT-3.3.1-5], [MQTT-3.3.1-6] and [MQTT-3.3.1-7]. */
  @Override
  public synchronized TopicRules.Retaining retain(
      String topic, Message message, PublishListener listener) {
    if (message.isDelayed()) {
      throw new BlipException.InvalidRequest(
          "a retained message cannot be delayed, because it is its topic's value at once; delay an"
              + " ordinary message, and let its consumer set the value");
    }
    Message before;
    if (message.size() == 0) {
      before = table.get(topic);
      table.remove(topic, Table.NOBODY);
    } else {
      before = table.replace(topic, message);
      noteTtl(message);
    }
    List<Message> candidates = unconfirmed.computeIfAbsent(topic, key -> new ArrayList<>(2));
    if (candidates.isEmpty()) {
      candidates.add(before == null ? NONE : before);
    }
    candidates.add(message);
    return new Kept(topic, message, placeOf(topic), listener);
  }

  private Place placeOf(String topic) {
    return places.getOrDefault(topic, Place.UNKNOWN);
  }

  /** Applies a confirmation. {@code began} is the place of the value when the publish began. */
  private synchronized void confirmed(String topic, Message message, Place began, Place place) {
    List<Message> candidates = unconfirmed.get(topic);
    int index = candidates == null ? -1 : candidates.indexOf(message);
    Place current = placeOf(topic);
    // Only concurrent publishes are compared, because a topic that is created again starts at 0.
    boolean outdated = !current.equals(began) && current.follows(place);
    if (candidates != null && index > 0 && !outdated) {
      ended(topic, candidates.subList(0, 1), message);
      forgetExpired(topic);
      if (index > 1) {
        overtaken
            .computeIfAbsent(topic, key -> new ArrayList<>())
            .addAll(candidates.subList(1, index));
      }
      candidates.subList(0, index).clear();
      forgetIfSettled(topic, candidates);
      places.put(topic, place);
      if (message.size() > 0) {
        wake(topic);
        return;
      }
    } else if (place.follows(current) && forgetOvertaken(topic, message)) {
      ended(topic, List.of(confirmedValue(topic)), message);
      if (candidates == null) {
        restore(topic, message, Table.NOBODY);
      } else {
        candidates.set(0, message);
      }
      places.put(topic, place);
    } else {
      withdraw(topic, message, Table.NOBODY);
    }
    answered(topic);
  }

  private boolean forgetOvertaken(String topic, Message message) {
    List<Message> messages = overtaken.get(topic);
    boolean found = messages != null && messages.remove(message);
    overtaken.remove(topic, List.of());
    return found;
  }

  private Message confirmedValue(String topic) {
    List<Message> candidates = unconfirmed.get(topic);
    Message message = candidates == null ? table.get(topic) : candidates.getFirst();
    return message == null ? NONE : message;
  }

  private boolean isChanging(String topic) {
    return unconfirmed.containsKey(topic) || overtaken.containsKey(topic);
  }

  private void answered(String topic) {
    if (!isChanging(topic) && table.get(topic) == null) {
      places.remove(topic);
    }
    wake(topic);
  }

  private void wake(String topic) {
    Set<Runnable> due = waiting.remove(topic);
    if (due != null) {
      due.forEach(Runnable::run);
    }
  }

  /** Forgets the offset of a value, because another topic stores its name from now on. */
  public synchronized void moved(String topic) {
    places.remove(topic);
  }

  /** Returns the current retained value of a topic. */
  public synchronized Value value(String topic) {
    Message message = confirmedValue(topic);
    Place place = message.size() == 0 ? Place.UNKNOWN : placeOf(topic);
    return new Value(
        message.size() == 0 ? null : message, place.partition(), place.offset(), isChanging(topic));
  }

  /** Returns whether a topic has an accepted value, either confirmed or still being published. */
  public synchronized boolean mayHaveValue(String topic, Predicate<Message> accepted) {
    return candidates(topic).stream().anyMatch(one -> one.size() > 0 && accepted.test(one));
  }

  private List<Message> candidates(String topic) {
    Message value = table.get(topic);
    List<Message> ordered =
        unconfirmed.getOrDefault(topic, value == null ? List.of() : List.of(value));
    List<Message> others = overtaken.get(topic);
    return others == null ? ordered : Stream.concat(ordered.stream(), others.stream()).toList();
  }

  /** Runs a task once the topic's value may differ from {@code seen}; the task must not block. */
  public synchronized void afterNextAnswer(String topic, Value seen, Runnable then) {
    if (value(topic).equals(seen)) {
      waiting.computeIfAbsent(topic, key -> new HashSet<>()).add(then);
    } else {
      then.run();
    }
  }

  /** Undoes {@link #retain} for a message that is not stored, or has a successor already. */
  private synchronized void withdraw(
      String topic, Message message, MessageLog.AppendListener restored) {
    List<Message> candidates = unconfirmed.get(topic);
    boolean current = candidates != null && candidates.getLast() == message;
    if (candidates != null && candidates.remove(message)) {
      ended(topic, List.of(message), null);
      forgetIfSettled(topic, candidates);
    } else if (forgetOvertaken(topic, message)) {
      ended(topic, List.of(message), null);
    }
    if (candidates == null || !current) {
      restored.appended(Durability.MEMORY);
    } else {
      restore(topic, candidates.getLast(), restored);
    }
    answered(topic);
  }

  private void restore(String topic, Message value, MessageLog.AppendListener restored) {
    if (value.size() == 0) {
      table.remove(topic, restored);
    } else {
      table.putBack(topic, value, restored);
      noteTtl(value);
    }
  }

  private void forgetIfSettled(String topic, List<Message> candidates) {
    if (candidates.size() == 1) {
      unconfirmed.remove(topic);
    }
  }

  private final class Kept implements TopicRules.Retaining {
    private final String topic;
    private final Message message;
    private final Place began;
    private final PublishListener listener;

    Kept(String topic, Message message, Place began, PublishListener listener) {
      this.topic = topic;
      this.message = message;
      this.began = began;
      this.listener = listener;
    }

    @Override
    public void undo() {
      withdraw(topic, message, Table.NOBODY);
    }

    @Override
    public void duplicated() {
      undo();
      listener.duplicated();
    }

    @Override
    public void confirmed(int partition, long firstOffset, int count, Durability durability) {
      RetainedStore.this.confirmed(
          topic, message, began, new Place(Math.max(0, partition), firstOffset));
      listener.confirmed(partition, firstOffset, count, durability);
    }

    @Override
    public void refused(ErrorCode code, String text) {
      withdraw(topic, message, new Refusal(listener, code, text));
    }
  }

  /** Passes a refusal on once the log has restored the previous message, or failed to. */
  private record Refusal(PublishListener listener, ErrorCode code, String text)
      implements MessageLog.AppendListener {
    void tell() {
      listener.refused(code, text);
    }

    @Override
    public void appended(Durability durability) {
      tell();
    }

    @Override
    public void failed(BlipException reason) {
      tell();
    }
  }

  private void noteTtl(Message value) {
    if (value.ttlMillis() > 0) {
      passDue = true;
    }
  }

  /** Shows a watcher each value that a sweep is about to remove, until the returned action runs. */
  public Runnable watchExpiry(BiConsumer<String, Message> watcher) {
    expiryWatchers.add(watcher);
    return () -> expiryWatchers.remove(watcher);
  }

  /** Removes the expired values from the next part of the table. Runs on the timer thread. */
  public void sweep(boolean hurried) {
    if (swept.isEmpty()) {
      if (!passDue) {
        return;
      }
      passDue = false;
    }
    int passed = 0;
    int removed = 0;
    for (Map.Entry<String, Message> entry : table.entries().tailMap(swept, false).entrySet()) {
      Message value = entry.getValue();
      boolean expired = hasExpired(value);
      if (expired) {
        expiryWatchers.forEach(watcher -> watcher.accept(entry.getKey(), value));
      }
      if (expired && removeIfConfirmed(entry.getKey(), value)) {
        removed++;
      } else {
        noteTtl(value);
        passed++;
      }
      if (passed == (hurried ? MAX_PASSED_IN_HURRY : MAX_PASSED) || removed == MAX_REMOVED) {
        swept = entry.getKey();
        return;
      }
    }
    swept = "";
  }

  /** An unconfirmed value stays, because its refusal must still restore the previous one. */
  private synchronized boolean removeIfConfirmed(String topic, Message value) {
    if (isChanging(topic) || !hasExpired(value) || !remove(topic, value, Table.NOBODY)) {
      return false;
    }
    expiredChars += expiredTopics.add(topic) ? topic.length() : 0;
    while (expiredTopics.size() > MAX_EXPIRED_TOPICS || expiredChars > MAX_EXPIRED_CHARS) {
      forgetExpired(expiredTopics.getFirst());
    }
    return true;
  }

  private void forgetExpired(String topic) {
    expiredChars -= expiredTopics.remove(topic) ? topic.length() : 0;
  }

  /** Returns the matching topics whose values have expired lately, and forgets them. */
  public synchronized List<String> takeExpired(String pattern) {
    List<String> topics =
        expiredTopics.stream().filter(topic -> TopicName.matches(pattern, topic)).toList();
    topics.forEach(this::forgetExpired);
    return topics;
  }

  /** Returns whether a value is older than its time to live. */
  public boolean hasExpired(Message value) {
    return value.ttlMillis() > 0 && clock.ageMillis(value.receivedMillis()) >= value.ttlMillis();
  }

  /** Returns whether a change has the payload and key of its topic's latest value. */
  public boolean isCurrent(String topic, Message change) {
    Message value = table.get(topic);
    if (value == null || change.size() == 0) {
      return value == null && change.size() == 0;
    }
    return value.buffer().equals(change.buffer()) && value.key().equals(change.key());
  }

  /** Returns the number of topics that have a retained message. */
  public int count() {
    return table.entries().size();
  }

  /**
   * Returns the retained messages that a pattern matches, ordered by topic. The stream is lazy, and
   * sees later changes.
   *
   * @param after only later topics are returned; empty for all
   */
  public Stream<Map.Entry<String, Message>> matching(String pattern, String after) {
    return PatternScan.matching(table.entries(), pattern, after);
  }

  /**
   * Removes a retained message, unless another has replaced it.
   *
   * @param stored called once the log has stored the removal; not called if the result is false
   */
  public synchronized boolean remove(
      String topic, Message message, MessageLog.AppendListener stored) {
    if (table.get(topic) != message) {
      return false;
    }
    ended(topic, candidates(topic), null);
    // If its publish is refused later, the previous message is not restored.
    unconfirmed.remove(topic);
    overtaken.remove(topic);
    places.remove(topic);
    table.remove(topic, stored);
    answered(topic);
    return true;
  }

  /**
   * Removes a topic's value, unless a publish in progress is about to replace it. Returns whether a
   * subscriber may hold a removed value.
   */
  public synchronized boolean clear(String topic) {
    Message value = unconfirmed.containsKey(topic) ? null : table.get(topic);
    boolean expired = !takeExpired(topic).isEmpty();
    return (value != null && remove(topic, value, Table.NOBODY)) || expired;
  }
}

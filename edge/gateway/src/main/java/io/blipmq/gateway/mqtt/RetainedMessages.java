package io.blipmq.gateway.mqtt;

import io.blipmq.api.BlipException;
import io.blipmq.api.Durability;
import io.blipmq.api.ErrorCode;
import io.blipmq.api.Message;
import io.blipmq.api.TopicName;
import io.blipmq.core.port.MessageLog;
import io.blipmq.core.table.Table;
import io.blipmq.core.table.Tables;
import io.blipmq.core.topic.PublishListener;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.NoSuchElementException;
import java.util.Set;
import java.util.SortedMap;
import org.jspecify.annotations.Nullable;

/** The retained message of each topic that has one. Any thread. */
final class RetainedMessages {
  static final String TABLE = Tables.RETAINED;

  /** Stands for no message. */
  private static final Message NONE = Message.of("");

  private final Table table;

  /**
   * By topic, while publishes are under way: the last message that is confirmed, and those behind
   * it, which may be refused. Guarded by this.
   */
  private final Map<String, List<Message>> unconfirmed = new HashMap<>();

  /** Where topics have their last confirmed message; not known from before a restart. Likewise. */
  private final Map<String, Place> places = new HashMap<>();

  /** Who waits for the next answer to a publish, by topic. Likewise. */
  private final Map<String, Set<Runnable>> waiting = new HashMap<>();

  private record Place(int partition, long offset) {
    static final Place UNKNOWN = new Place(0, -1);
  }

  /**
   * What a topic retains.
   *
   * @param confirmed the last message that is confirmed; null if there is none
   * @param offset where the topic has it; negative if that is not known
   * @param changing whether newer ones are under way
   */
  record Value(@Nullable Message confirmed, int partition, long offset, boolean changing) {}

  /** What the broker says of itself is not kept. */
  private final Map<String, Message> ownTopics;

  RetainedMessages(Table table, Map<String, Message> ownTopics) {
    this.table = table;
    this.ownTopics = ownTopics;
  }

  /**
   * Keeps a message that is about to be published in the place of the one before; an empty one
   * takes that away [MQTT-3.3.1-5], [MQTT-3.3.1-6], [MQTT-3.3.1-7]. If it is refused, the one
   * before comes back.
   *
   * @return the listener to publish it with, which passes on to the given one
   * @throws io.blipmq.api.BlipException.QueueFull if there is no memory for it
   */
  synchronized PublishListener keep(String topic, Message message, PublishListener listener) {
    Message before = table.get(topic);
    if (message.size() == 0) {
      table.remove(topic, Table.NOBODY);
    } else {
      table.put(topic, message, Table.NOBODY);
    }
    List<Message> candidates = unconfirmed.computeIfAbsent(topic, key -> new ArrayList<>(2));
    if (candidates.isEmpty()) {
      candidates.add(before == null ? NONE : before);
    }
    candidates.add(message);
    return new Kept(topic, message, listener);
  }

  private synchronized void confirmed(String topic, Message message, Place place) {
    List<Message> candidates = unconfirmed.get(topic);
    int index = candidates == null ? -1 : candidates.indexOf(message);
    if (candidates != null && index > 0) {
      candidates.subList(0, index).clear();
      forgetIfSettled(topic, candidates);
      places.compute(topic, (key, before) -> message.size() == 0 ? null : place);
    }
    answered(topic);
  }

  private void answered(String topic) {
    Set<Runnable> due = waiting.remove(topic);
    if (due != null) {
      due.forEach(Runnable::run);
    }
  }

  /** What a topic retains now. */
  synchronized Value value(String topic) {
    if (topic.startsWith("$")) {
      return new Value(ownTopics.get(topic), 0, -1, false);
    }
    List<Message> candidates = unconfirmed.get(topic);
    Message message = candidates == null ? table.get(topic) : candidates.getFirst();
    Place place = places.getOrDefault(topic, Place.UNKNOWN);
    return new Value(
        message == null || message.size() == 0 ? null : message,
        place.partition(),
        place.offset(),
        candidates != null);
  }

  /** Runs something, which must only post, once a value that is changing may have changed. */
  synchronized void afterNextAnswer(String topic, Value seen, Runnable then) {
    if (value(topic).equals(seen)) {
      waiting.computeIfAbsent(topic, key -> new HashSet<>()).add(then);
    } else {
      then.run();
    }
  }

  private synchronized void refused(String topic, Message message, Refusal refusal) {
    List<Message> candidates = unconfirmed.get(topic);
    boolean current = candidates != null && candidates.getLast() == message;
    if (candidates != null && candidates.remove(message)) {
      forgetIfSettled(topic, candidates);
    }
    if (candidates == null || !current) {
      refusal.tell();
    } else if (candidates.getLast().size() == 0) {
      table.remove(topic, refusal);
    } else {
      table.putBack(topic, candidates.getLast(), refusal);
    }
    answered(topic);
  }

  private void forgetIfSettled(String topic, List<Message> candidates) {
    if (candidates.size() == 1) {
      unconfirmed.remove(topic);
    }
  }

  /** Learns how the publish of a retained message ended. */
  private final class Kept implements PublishListener {
    private final String topic;
    private final Message message;
    private final PublishListener listener;

    Kept(String topic, Message message, PublishListener listener) {
      this.topic = topic;
      this.message = message;
      this.listener = listener;
    }

    @Override
    public void confirmed(int partition, long firstOffset, int count, Durability durability) {
      RetainedMessages.this.confirmed(
          topic, message, new Place(Math.max(0, partition), firstOffset));
      listener.confirmed(partition, firstOffset, count, durability);
    }

    @Override
    public void refused(ErrorCode code, String text) {
      RetainedMessages.this.refused(topic, message, new Refusal(listener, code, text));
    }
  }

  /** Passes a refusal on once the log has the message before again, or does not take it. */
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

  int count() {
    return table.entries().size();
  }

  /** The topics that a filter matches and that retain a message when their turn comes. */
  Iterator<String> topics(String filter) {
    Iterator<Map.Entry<String, Message>> entries = matching(filter);
    return new Iterator<>() {
      @Override
      public boolean hasNext() {
        return entries.hasNext();
      }

      @Override
      public String next() {
        return entries.next().getKey();
      }
    };
  }

  private Iterator<Map.Entry<String, Message>> matching(String filter) {
    if (filter.startsWith("$")) {
      return new Matching(filter, ownTopics.entrySet().iterator());
    }
    int wildcard = firstWildcard(filter);
    if (wildcard < 0) {
      Message message = table.get(filter);
      return message == null
          ? Map.<String, Message>of().entrySet().iterator()
          : Map.of(filter, message).entrySet().iterator();
    }
    // "a/b/#" matches "a/b" as well: so the range begins before the last separator.
    String prefix = filter.substring(0, Math.max(0, wildcard - 1));
    SortedMap<String, Message> range =
        prefix.isEmpty()
            ? table.entries()
            : table.entries().subMap(prefix, prefix + Character.MAX_VALUE);
    return new Matching(filter, range.entrySet().iterator());
  }

  /**
   * Those that are kept and that a filter matches, from behind a topic on; not the broker's own.
   */
  Iterator<Map.Entry<String, Message>> kept(String filter, String after) {
    return new Matching(filter, table.entries().tailMap(after, false).entrySet().iterator());
  }

  /**
   * Forgets a message, unless another one has taken its place.
   *
   * @param stored told unless false is returned
   */
  synchronized boolean forget(String topic, Message message, MessageLog.AppendListener stored) {
    if (table.get(topic) != message) {
      return false;
    }
    // If its publish is refused yet, the one before does not come back.
    unconfirmed.remove(topic);
    places.remove(topic);
    table.remove(topic, stored);
    answered(topic);
    return true;
  }

  private static int firstWildcard(String filter) {
    for (int i = 0; i < filter.length(); i++) {
      char c = filter.charAt(i);
      if (c == '+' || c == '#') {
        return i;
      }
    }
    return -1;
  }

  private static final class Matching implements Iterator<Map.Entry<String, Message>> {
    private final String filter;
    private final Iterator<Map.Entry<String, Message>> all;
    private Map.@Nullable Entry<String, Message> next;

    Matching(String filter, Iterator<Map.Entry<String, Message>> all) {
      this.filter = filter;
      this.all = all;
    }

    @Override
    public boolean hasNext() {
      while (next == null && all.hasNext()) {
        Map.Entry<String, Message> candidate = all.next();
        if (TopicName.matches(filter, candidate.getKey())) {
          next = candidate;
        }
      }
      return next != null;
    }

    @Override
    public Map.Entry<String, Message> next() {
      if (!hasNext()) {
        throw new NoSuchElementException();
      }
      Map.Entry<String, Message> found = java.util.Objects.requireNonNull(next);
      next = null;
      return found;
    }
  }
}

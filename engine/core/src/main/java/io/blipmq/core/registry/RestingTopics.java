package io.blipmq.core.registry;

import io.blipmq.core.delivery.Cursor;
import io.blipmq.core.delivery.RestingCursor;
import io.blipmq.core.delivery.RestingCursor.Urgency;
import io.blipmq.core.delivery.Subscription;
import io.blipmq.core.port.Blocking;
import io.blipmq.core.port.LogRecord;
import io.blipmq.core.topic.BrokerTopic;
import io.blipmq.core.topic.EngineServices;
import io.blipmq.core.topic.Partition;
import io.blipmq.core.topic.PartitionReader;
import io.blipmq.core.topic.RowPosition;
import io.blipmq.core.topic.TopicRow;
import io.blipmq.core.topic.table.Tables;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Puts topics to rest as rows, and wakes them; {@link TopicExpiry} decides when. Guarded by the
 * registry lock, unless a method says otherwise.
 *
 * <p>A topic first stops accepting messages. Then each of its groups and persistent sessions
 * replaces its cursor with a position, under its own lock. If a consumer has come in between, all
 * is undone. A publisher that has found the topic closed waits for the registry lock, and then
 * publishes to the topic of that name, which wakes it. A subscriber without a group has a position
 * only if it has not finished a topic of its {@link HistoryWalk}. Otherwise it keeps nothing: when
 * the topic wakes, it continues at its end.
 */
public final class RestingTopics {
  /** The rare paths, for simulations. */
  public enum Path {
    TOPIC_RESTED,
    RESTED_WITH_BACKLOG,
    RESTED_IN_REPLAY,
    WOKE_FOR_CONSUMER,
    WOKE_FOR_OTHERS,
    POSITION_ADDED_TO_ROW,
    SOUGHT_IN_ROW,
    EXPIRED_IN_ROW,
    REPLAYED_INTO_ROW,
    WALKED_ALL_ROWS,
    RESTED_UNDER_SUBSCRIBER,
    LOST_AHEAD_OF_WALK
  }

  private final Registry registry;
  private final TopicRegistry topics;
  private final EngineServices services;

  /** By name, how many callers need a topic to stay awake. */
  private final Map<String, Integer> held = new ConcurrentHashMap<>();

  /** How many topics are between their two forms. */
  private int changing;

  private final AtomicLong restedBytes = new AtomicLong();

  RestingTopics(Registry registry, TopicRegistry topics) {
    this.registry = registry;
    this.topics = topics;
    this.services = registry.services();
  }

  /** Runs an action while a topic, if it exists, is awake. Any thread. */
  public <T> T holding(String name, Supplier<T> action) {
    held.merge(name, 1, Integer::sum);
    try {
      // A topic is closed before it looks for holders, so one of the two sides notices the other.
      BrokerTopic topic = topics.findToPublish(name);
      if (topic != null && topic.partitions().getFirst().isClosed()) {
        registry.locked(() -> topics.findToPublish(name) != null);
      }
      return action.get();
    } finally {
      held.merge(name, -1, (count, less) -> count + less == 0 ? null : count + less);
    }
  }

  /**
   * Like {@link #holding}, for a caller that inspects many topics. One that rested rests again at
   * once; otherwise they would fill the memory, and topics with history would be deleted for them.
   */
  public void visit(String name, Consumer<BrokerTopic> action) {
    boolean rested = topics.entry(name) instanceof TopicRow;
    Optional<BrokerTopic> visited =
        holding(
            name,
            () -> {
              Optional<BrokerTopic> topic = topics.awake(name);
              topic.ifPresent(action);
              return topic;
            });
    if (rested) {
      // It does not stay for the check of its first unread message, which may be far from its turn.
      visited.ifPresent(topic ->
          registry.locked(() -> suits(topic, Urgency.CROWDED) && rest(topic, Urgency.SHORT)));
    }
  }

  /** Returns the memory of the topics that have become rows since the last call. Any thread. */
  public long takeRestedBytes() {
    return restedBytes.getAndSet(0);
  }

  /**
   * Returns whether a topic is between its forms. Releasing a subscription's lock can then create a
   * dead-letter topic, which must not make room by changing other topics.
   */
  boolean isChanging() {
    return changing > 0;
  }

  /** Returns whether a caller needs a topic to stay awake. Ask after closing it. */
  boolean isHeld(String name) {
    return held.containsKey(name);
  }

  <T extends @Nullable Object> T change(Supplier<T> action) {
    changing++;
    try {
      return action.get();
    } finally {
      changing--;
    }
  }

  /** Returns whether a topic is of a kind that can rest once nobody works on it. */
  boolean suits(BrokerTopic topic, Urgency urgency) {
    String name = topic.name();
    // A row would forget the deletion that publishes have to check.
    if (!services.journaled()
        || topic.deleted()
        || topic.isPattern()
        || topic.origin() != LogRecord.TopicOrigin.IMPLICIT
        || (name.startsWith("$") && !topic.hasDeadLetters())
        || (topic.hasDeadLetters() && topic.partitions().getFirst().droppable() > 0)
        || topic.expectedDeletion() != null) {
      return false;
    }
    boolean retains = registry.tables().table(Tables.RETAINED).get(name) != null;
    if (urgency == Urgency.SHORT) {
      return !retains || registry.expiry().isRecovering();
    }
    return !retains
        && topic.partitions().getFirst().droppable() == 0
        && !topic.mustStayAwake()
        && !services.observers().isObserved(name)
        && !topic.takeLookup();
  }

  /**
   * Replaces a topic that {@link #suits} with a row, unless it is in use; returns whether it has.
   */
  boolean rest(BrokerTopic topic, Urgency urgency) {
    return change(() -> restIfIdle(topic, urgency));
  }

  private boolean restIfIdle(BrokerTopic topic, Urgency urgency) {
    Partition partition = topic.partitions().getFirst();
    long end = partition.visible();
    if (registry.isShuttingDown() || !topics.deadLetters().restingGroups().mayRest(topic)) {
      return false;
    }
    List<PartitionReader> readers =
        partition.readersToKeep(one ->
            one instanceof Cursor cursor
                && RestingCursor.needsPosition(cursor)
                && !cursor.subscription().pattern().equals(topic.name()));
    if (readers == null) {
      return false;
    }
    if (!readers.isEmpty()) {
      // A checkpoint of the row names all its offsets, so the groups must record theirs.
      partition.unloggedTail().close();
    }
    List<RestingCursor> cursors = new ArrayList<>(readers.size());
    boolean awaited = false;
    for (PartitionReader reader : readers) {
      var cursor = new RestingCursor((Cursor) reader);
      if (!isReady(cursor, urgency)) {
        return false;
      }
      cursors.add(cursor);
      awaited |= cursor.cursor().position() < end;
    }
    TopicRow row = partition.recovery().row();
    if (row == null || row.endOffset() != end) {
      return false;
    }

    // An empty topic is about to get its first message, or to be deleted, unless its ids keep it.
    // But a replay learns of a checkpoint's groups only after all its topics.
    boolean stays =
        awaited
            || topic.hasLiveDedupIds()
            || (registry.expiry().isRecovering() && topic.messagesEver() > 0);
    if ((!stays && row.first() >= end) || !partition.closeToRest(end)) {
      return false;
    }
    List<RowPosition> positions = takePositions(topic, row, cursors, urgency);
    if (positions == null) {
      partition.reopen();
      return false;
    }
    // A duplicate may have come since the row was made.
    topics.rest(topic, row.with(positions).withDedupMillis(topic.liveDedupMillis()));
    restedBytes.addAndGet(
        TopicRegistry.PARTITION_BYTES + positions.size() * Subscription.CURSOR_BYTES);
    Blocking.reached(
        registry.expiry().isRecovering()
            ? Path.RESTED_IN_REPLAY
            : awaited ? Path.RESTED_WITH_BACKLOG : Path.TOPIC_RESTED);
    return true;
  }

  private boolean isReady(RestingCursor resting, Urgency urgency) {
    Subscription reader = resting.cursor().subscription();
    return registry.subscriptions().byId(reader.id()).filter(reader::equals).isPresent()
        && resting.isReady(urgency);
  }

  /**
   * Returns null, and leaves every subscription with a cursor, if the topic is needed after all.
   */
  private @Nullable List<RowPosition> takePositions(
      BrokerTopic topic, TopicRow row, List<RestingCursor> cursors, Urgency urgency) {
    if (isHeld(topic.name())) {
      return null;
    }
    List<RowPosition> positions = new ArrayList<>(cursors.size());
    for (RestingCursor cursor : cursors) {
      RowPosition position = cursor.rest(row, urgency);
      if (position == null) {
        for (int i = 0; i < positions.size(); i++) {
          Cursor ended = cursors.get(i).cursor();
          RestingCursor.wake(ended.subscription(), ended.partition(), row, positions.get(i), false);
          if (ended.subscription().named()) {
            ended.partition().unfollow(ended);
          }
        }
        return null;
      }
      positions.add(position);
      if (!cursor.cursor().subscription().named()) {
        Blocking.reached(Path.RESTED_UNDER_SUBSCRIBER);
      }
    }
    return positions;
  }

  /**
   * Replaces a row with its topic.
   *
   * @param recaller the subscription whose consumers want it, if any
   * @param briefly whether it is likely to rest again as soon as that work is done
   */
  BrokerTopic wake(TopicRow row, @Nullable Subscription recaller, boolean briefly) {
    // A subscription that has ended gets no cursor, so the last checkpoint would lack its position.
    registry.refuseIfClosed();
    return change(() -> restore(row, recaller, briefly));
  }

  private BrokerTopic restore(TopicRow row, @Nullable Subscription recaller, boolean briefly) {
    BrokerTopic topic = topics.topicOf(row);
    restore(topic, row, recaller, true);
    topics.woke(
        topic,
        row,
        briefly,
        () -> {
          restore(topic, row, recaller, false);
          topics.walks().left(row, topic, recaller);
        });
    Blocking.reached(recaller == null ? Path.WOKE_FOR_OTHERS : Path.WOKE_FOR_CONSUMER);
    return topic;
  }

  /** Gives either the named readers their positions, or the others. */
  private void restore(
      BrokerTopic topic, TopicRow row, @Nullable Subscription recaller, boolean named) {
    Partition partition = topic.partitions().getFirst();
    for (RowPosition position : row.positions()) {
      Subscription reader = registry.subscriptions().byId(position.subscription()).orElseThrow();
      if (reader.named() == named) {
        RestingCursor.wake(reader, partition, row, position, reader.equals(recaller));
      }
    }
  }
}

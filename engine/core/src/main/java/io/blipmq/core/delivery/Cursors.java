package io.blipmq.core.delivery;

import io.blipmq.api.BlipException;
import io.blipmq.api.Position;
import io.blipmq.api.Settlement;
import io.blipmq.api.StartPosition;
import io.blipmq.core.delivery.attempt.AttemptStore;
import io.blipmq.core.delivery.tail.TailPosition;
import io.blipmq.core.port.Serials;
import io.blipmq.core.topic.BrokerTopic;
import io.blipmq.core.topic.DeliverySource;
import io.blipmq.core.topic.Partition;
import io.blipmq.core.topic.ReadPosition;
import io.blipmq.core.topic.TopicRow;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A subscription's cursors, in the order of their numbers. Guarded by the subscription's lock. */
final class Cursors {
  /** The collections shrink when this fraction of their cursors is left. */
  private static final int SHRINK_DIVISOR = 16;

  private final Subscription subscription;
  private final ArrayList<Cursor> cursors = new ArrayList<>();
  private IdentityHashMap<Partition, Cursor> byPartition = new IdentityHashMap<>(1);
  final AwakeCursors awake;

  /** The cursors in pattern topics. */
  private final List<Cursor> inPatterns = new ArrayList<>(0);

  private int last;

  /** The most cursors since the collections last shrank. */
  private int peak;

  private boolean released;

  Cursors(Subscription subscription) {
    this.subscription = subscription;
    this.awake = new AwakeCursors(subscription);
  }

  List<Cursor> all() {
    return cursors;
  }

  /** Runs an action on each cursor; those that were asleep sleep again at once. */
  void visitAll(Consumer<Cursor> action) {
    cursors.forEach(cursor -> cursor.visit(action));
  }

  Cursor add(Partition partition, StartPosition start) {
    return add(partition, place(partition, start));
  }

  Cursor add(Partition partition, ReadPosition place) {
    last = Serials.nextNumber(last, id -> indexOf(id) >= 0);
    // A tail keeps the ids of the cursors that it has taken over, so those must not come again.
    while (subscription.sharesTails()
        && (last >= DeliverySource.FIRST_SHARED_ID || subscription.isIdInTail(last))) {
      last =
          Serials.nextNumber(
              last >= DeliverySource.FIRST_SHARED_ID ? 0 : last, id -> indexOf(id) >= 0);
    }
    return add(partition, last, place);
  }

  Cursor add(Partition partition, int id, ReadPosition place) {
    Cursor cursor = new Cursor(subscription, partition, id, place);
    cursors.add(~indexOf(id), cursor);
    peak = Math.max(peak, cursors.size());
    byPartition.put(partition, cursor);
    if (partition.topic().isPattern()) {
      inPatterns.add(cursor);
      NameFilter.install(cursor);
    }
    charge(1);
    return cursor;
  }

  /** Applies a filter that the subscription has gained or lost to the cursors in pattern topics. */
  void filterChanged(String filter, boolean added) {
    List.copyOf(inPatterns).forEach(cursor -> NameFilter.changed(cursor, filter, added));
  }

  /** Returns whether a cursor reads only some names of its topic. */
  boolean filtersNames() {
    return inPatterns.stream().anyMatch(cursor -> cursor.names != null);
  }

  long lag() {
    return lag(TailPosition::unread);
  }

  long lag(ToLongFunction<TailPosition> unread) {
    TailMemberships tails = subscription.tails;
    return cursors.stream().mapToLong(Cursor::lag).sum()
        + subscription.resting.lag()
        + (tails == null ? 0 : tails.lag(unread));
  }

  /** Returns the cursor that a commit refers to. */
  Cursor of(Settlement.Commit commit) {
    String topic = commit.topic().isEmpty() ? subscription.pattern() : commit.topic();
    boolean any = commit.partition() == Settlement.Commit.ONLY;
    List<Cursor> own =
        subscription.partitionsOf(topic).stream()
            .map(subscription::cursor)
            .filter(Objects::nonNull)
            .toList();
    if (!own.isEmpty() && !own.getFirst().topic().equals(topic)) {
      if (!topic.equals(subscription.pattern())) {
        throw new BlipException.InvalidRequest(
            "the offsets of %s belong to topic %s, so a commit would settle its other names too;"
                    .formatted(topic, own.getFirst().topic())
                + " commit to that topic, or acknowledge each message");
      }
      topic = own.getFirst().topic();
    }
    List<Cursor> found = new ArrayList<>(1);
    // A topic that is being deleted has no name in the registry any more.
    for (Cursor cursor : own.isEmpty() ? cursors : own) {
      if (cursor.topic().equals(topic) && (any || cursor.partitionIndex() == commit.partition())) {
        found.add(cursor);
      }
    }
    if (found.size() != 1) {
      throw new BlipException.InvalidRequest(
          "the subscription reads "
              + found.size()
              + (any ? " partitions" : " partitions numbered " + commit.partition())
              + " of topic "
              + topic
              + "; name a topic and a partition that it reads");
    }
    return found.getFirst();
  }

  void remove(Cursor cursor) {
    if (!byPartition.remove(cursor.partition(), cursor)) {
      return;
    }
    cursors.remove(indexOf(cursor.id()));
    if (cursor.brokerTopic().isPattern()) {
      inPatterns.remove(cursor);
    }
    if (!released) {
      charge(-1);
    }
    if (cursors.size() < peak / SHRINK_DIVISOR) {
      peak = cursors.size();
      cursors.trimToSize();
      byPartition = new IdentityHashMap<>(byPartition);
      awake.shrink();
      subscription.backlogs().shrink();
    }
  }

  /**
   * Releases the cursors' memory when the subscription ends. A last checkpoint may still read them.
   */
  void release() {
    if (!released) {
      released = true;
      charge(-cursors.size());
    }
  }

  private void charge(int count) {
    subscription
        .services()
        .budget()
        .state()
        .take(count * Subscription.CURSOR_BYTES, subscription.identity().passive());
  }

  @Nullable Cursor byId(int id) {
    int index = indexOf(id);
    return index < 0 ? null : cursors.get(index);
  }

  /** Returns the index of a cursor, or the complement of the index at which it would be. */
  private int indexOf(int id) {
    if (cursors.isEmpty() || cursors.getLast().id() < id) {
      return ~cursors.size();
    }
    if (id < cursors.getFirst().id()) {
      return ~0;
    }
    // The numbers rise, so they narrow the search to one cursor unless some are missing.
    int low = Math.max(0, cursors.size() - 1 - (cursors.getLast().id() - id));
    int high = Math.min(cursors.size() - 1, id - cursors.getFirst().id());
    while (low <= high) {
      int middle = (low + high) >>> 1;
      int found = cursors.get(middle).id();
      if (found == id) {
        return middle;
      } else if (found < id) {
        low = middle + 1;
      } else {
        high = middle - 1;
      }
    }
    return ~low;
  }

  List<Cursor> of(BrokerTopic topic) {
    return topic.partitions().stream().map(byPartition::get).filter(Objects::nonNull).toList();
  }

  /** Returns the cursors, sorted by topic and partition. */
  List<Cursor> inOrder() {
    subscription.expandTails();
    return cursors.stream()
        .sorted(Comparator.comparing(Cursor::topic).thenComparingInt(Cursor::partitionIndex))
        .toList();
  }

  /** Returns the cursor of a partition; throws if its topic has been deleted. */
  Cursor require(Partition partition) {
    Cursor cursor = subscription.cursor(partition);
    if (cursor == null) {
      throw new BlipException.TopicNotFound(
          "topic " + partition.topic().name() + " has been deleted");
    }
    return cursor;
  }

  @Nullable Cursor of(Partition partition) {
    return byPartition.get(partition);
  }

  @Nullable Cursor of(String topic, int partition) {
    if (cursors.size() > 1 || !inPatterns.isEmpty()) {
      List<Partition> all = subscription.partitionsOf(topic);
      Cursor found = partition >= 0 && partition < all.size() ? of(all.get(partition)) : null;
      if (found != null) {
        return found;
      }
    }
    // A topic that is being deleted has no name in the registry any more.

    for (Cursor cursor : cursors) {
      if (cursor.reads(topic, partition)) {
        return cursor;
      }
    }
    return null;
  }

  /** Completes the recovery of attempts, once the cursors are at their positions. */
  void loadAttempts(AttemptStore store) {
    Map<String, Cursor> byName = new HashMap<>();
    cursors.forEach(one -> byName.put(one.brokerTopic().id() + "/" + one.partitionIndex(), one));
    store.load(name -> Optional.ofNullable(byName.get(name)).map(Cursor::requireAttempts));
    visitAll(cursor -> {
      if (cursor.attempts != null) {
        cursor.attempts.recovered(cursor::isSettled);
      }
    });
  }

  void seek(StartPosition position) {
    subscription.expandTails();
    visitAll(cursor -> new CursorSeek(cursor).seek(position));
    if (!(position instanceof StartPosition.LastCommitted)) {
      subscription.members().forEach(TailMember::skipLight);
      subscription.dispatcher.checkTails();
    }
  }

  private ReadPosition place(Partition partition, StartPosition start) {
    return switch (start) {
      case StartPosition.Earliest ignored -> partition.place(partition.firstKept());
      case StartPosition.Latest ignored -> partition.place(Long.MAX_VALUE);
      case StartPosition.LastCommitted ignored ->
          partition.place(
              subscription.named() && !subscription.settings().newGroupsAtLatest()
                  ? partition.firstKept()
                  : Long.MAX_VALUE);
      case StartPosition.Offset o -> partition.place(o.offset());
      case StartPosition.Time t -> partition.placeAt(t.time().toEpochMilli());
    };
  }

  /**
   * Returns the positions that a consumer reads, ordered by topic and partition. A light topic has
   * one only while it has unread messages.
   */
  List<Position> positions(Poller poller) {
    long now = subscription.services().millis();
    Stream<Position> awake =
        subscription
            .partitions()
            .filter(one -> poller.reads(one))
            .map(partition ->
                Objects.requireNonNull(PairFigures.of(subscription, partition, now)).position());
    Stream<TopicRow> resting = poller.reads(0) ? subscription.resting.rows(false) : Stream.empty();
    Stream<Position> rows =
        resting.map(row -> Objects.requireNonNull(subscription.resting.standing(row)));
    Map<String, Position> light = new HashMap<>();
    for (TailMember member : subscription.members()) {
      member
          .unreadLightMessages()
          .forEach(one -> light.merge(one.topic(), one.position(now), Cursors::joined));
    }
    List<Position> all = new ArrayList<>();
    for (Position one : Stream.concat(awake, rows).toList()) {
      Position earlier = one.partition() == 0 ? light.remove(one.topic()) : null;
      all.add(earlier == null ? one : joined(earlier, one));
    }
    all.addAll(light.values());
    all.sort(Comparator.comparing(Position::topic).thenComparingInt(Position::partition));
    return List.copyOf(all);
  }

  /** Joins the position at unread light messages with a later one in the same topic. */
  private static Position joined(Position first, Position later) {
    return new Position(
        first.topic(),
        first.partition(),
        first.committed(),
        first.next(),
        later.end(),
        first.lag() + later.lag(),
        first.oldestUnsettled());
  }
}

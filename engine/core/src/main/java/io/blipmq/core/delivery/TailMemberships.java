package io.blipmq.core.delivery;

import io.blipmq.core.delivery.tail.Tail;
import io.blipmq.core.delivery.tail.TailBudget;
import io.blipmq.core.delivery.tail.TailPartition;
import io.blipmq.core.delivery.tail.TailPosition;
import io.blipmq.core.topic.BrokerTopic;
import io.blipmq.core.topic.Partition;
import io.blipmq.core.topic.memory.MemoryPressure;
import io.blipmq.core.topic.memory.Share;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The tails that one subscription reads. Their patterns do not overlap, so a partition is in at
 * most one. The public methods take the subscription's lock, and require the registry's.
 */
public final class TailMemberships {
  /** The memory of a membership without its columns, in bytes. */
  public static final long MEMBER_BYTES = 800;

  final TailBudget budget;
  final TailWindow window;
  final TailTurn turn;
  final List<TailMember> members = new ArrayList<>(1);

  /** The arrival number of the message that a member is offering to the sink. */
  long offeredArrival;

  private final Subscription subscription;

  /** The temporary cursors that may have nothing more to do. */
  private List<Cursor> idle = new ArrayList<>(0);

  /** A member, and one partition of its tail. */
  record Pair(TailMember member, TailPartition source) {
    int id() {
      return member.cursors.named(source).id();
    }

    long position() {
      return member.position(source);
    }

    Cursor cursor() {
      return member.cursors.require(source);
    }
  }

  private TailMemberships(Subscription subscription, TailBudget budget) {
    this.subscription = subscription;
    this.budget = budget;
    this.window = new TailWindow(subscription, this);
    this.turn = new TailTurn(subscription, this);
  }

  /**
   * Makes a subscription read a tail from its end. Its cursors there end once they have caught up,
   * except those of the topics that {@code keepsCursor} accepts.
   */
  public static void join(
      Subscription subscription, Tail tail, TailBudget budget, Predicate<String> keepsCursor) {
    subscription.lock.run(() -> {
      TailMemberships all = subscription.tails;
      if (all == null) {
        all = new TailMemberships(subscription, budget);
        subscription.tails = all;
      }
      all.add(tail, keepsCursor);
    });
  }

  private void add(Tail tail, Predicate<String> keepsCursor) {
    var member = new TailMember(tail, subscription, this);
    List<TailPartition> withCursors = new ArrayList<>();
    for (Cursor cursor : subscription.cursors()) {
      TailPartition source = tail.find(cursor.partition);
      if (source != null) {
        withCursors.add(source);
        cursor.temporary = !keepsCursor.test(cursor.topic());
        mayBeIdle(cursor);
      }
    }
    member.join(withCursors);
    members.add(member);
    charge(MEMBER_BYTES);
    window.reserve();
    subscription.dispatcher.add(member);
    member.parked().forEach(member.cursors::requireOrPark);
  }

  /** Ends a membership; returns the topics whose temporary cursors the caller must remove. */
  public static Set<BrokerTopic> leave(Subscription subscription, Tail tail) {
    return subscription.lock.call(() -> Objects.requireNonNull(subscription.tails).remove(tail));
  }

  private Set<BrokerTopic> remove(Tail tail) {
    TailMember member = members.stream().filter(one -> one.tail == tail).findAny().orElseThrow();
    window.forget(member);
    Set<BrokerTopic> left = new LinkedHashSet<>();
    for (Cursor cursor : subscription.cursors()) {
      if (cursor.temporary && tail.find(cursor.partition) != null) {
        cursor.temporary = false;
        left.add(cursor.brokerTopic());
      }
    }
    members.remove(member);
    member.leave();
    charge(-MEMBER_BYTES);
    subscription.dispatcher.checkTails();
    if (members.isEmpty()) {
      turn.end();
      window.end();
    }
    return left;
  }

  private void charge(long bytes) {
    subscription.services().budget().state().take(bytes, subscription.identity().passive());
  }

  /** Lets a topic's cursors end, because only a tail's pattern still matches it. */
  public static void release(Subscription subscription, BrokerTopic topic) {
    subscription.lock.run(() -> {
      for (Cursor cursor : subscription.cursors.of(topic)) {
        cursor.temporary = subscription.pair(cursor.partition) != null;
        cursor.mayBeIdle();
      }
    });
  }

  /** Returns the pair of a partition, whether or not it has a cursor; null if no tail has it. */
  @Nullable Pair find(Partition partition) {
    for (TailMember member : members) {
      TailPartition source = member.tail.find(partition);
      if (source != null) {
        return new Pair(member, source);
      }
    }
    return null;
  }

  /** Returns all pairs that have no cursor. */
  Stream<Pair> withoutCursors() {
    return members.stream()
        .flatMap(member ->
            member.tail.partitions().stream()
                .filter(source -> !member.hasCursor(source))
                .map(source -> new Pair(member, source)));
  }

  /** Returns the pairs that have unread messages and no cursor. */
  Stream<Pair> behind() {
    return members.stream()
        .flatMap(member -> member.behind().stream().map(source -> new Pair(member, source)));
  }

  /** Returns the unsettled messages of the pairs that have no cursor. */
  long lag(ToLongFunction<TailPosition> unread) {
    return window.size() + members.stream().mapToLong(unread).sum();
  }

  /**
   * Gives every partition a cursor, for an operation that moves them all.
   *
   * @throws io.blipmq.api.BlipException.QueueFull if there is no memory for them
   */
  void expand() {
    List<Pair> pairs = subscription.hasEnded() ? List.of() : withoutCursors().toList();
    // The tail's own readers must not keep out a subscription that has room for its cursors.
    long spare = subscription.services().budget().bytes(Share.STATE_LEFT_WHEN_AMPLE);
    long bytes = pairs.size() * Subscription.CURSOR_BYTES;
    subscription
        .services()
        .budget()
        .state()
        .check(
            bytes - Math.min(bytes, spare),
            "a replay of " + pairs.size() + " partitions",
            subscription.identity().passive());
    pairs.forEach(Pair::cursor);
  }

  /**
   * Returns whether the consumer must settle before it catches up any further. Each unsettled
   * delivery can keep a cursor awake, and the end of a turn cannot take that back.
   */
  boolean holdsTooManyCursors() {
    List<ConsumerState> consumers = subscription.consumers.all();
    if (consumers.isEmpty()
        || consumers.getFirst().inFlight.size() < TailWindow.MIN_SIZE
        || subscription.services().budget().pressure() == MemoryPressure.NONE) {
      return false;
    }
    int parked = 0;
    for (TailMember member : members) {
      parked += member.parkedCount();
    }
    return turn.isNeeded(parked);
  }

  // ---- returning cursors

  void mayBeIdle(Cursor cursor) {
    idle.add(cursor);
  }

  /** Returns the cursors that have caught up. The caller must not be using any cursor's parts. */
  void returnIdle() {
    while (!idle.isEmpty()) {
      List<Cursor> candidates = idle;
      idle = new ArrayList<>(0);
      for (Cursor cursor : candidates.reversed()) {
        if (cursor.position() >= cursor.partition.visible()) {
          giveBack(cursor, false);
        }
      }
    }
  }

  void parkCursors() {
    List.copyOf(subscription.cursors()).reversed().forEach(cursor -> giveBack(cursor, true));
  }

  private void giveBack(Cursor cursor, boolean mayPark) {
    Pair pair = cursor.temporary ? subscription.pair(cursor.partition) : null;
    if (pair != null && pair.member.cursors.giveBack(cursor, pair.source, mayPark)) {
      turn.cursorReturned();
    }
  }
}

package io.blipmq.core.delivery;

import io.blipmq.api.Message;
import io.blipmq.api.TopicName;
import io.blipmq.api.internal.Patterns;
import io.blipmq.core.topic.NameIndex;
import io.blipmq.core.topic.NameMatches;
import io.blipmq.core.topic.memory.StateBudget;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The names that a cursor reads in a pattern topic, if its subscription does not cover the whole
 * pattern. Guarded by the subscription's lock.
 *
 * <p>The messages of other names do not exist for the cursor. It settles them without an outcome
 * and without a record of their own, because an idle reader must cost no writes. A restart finds
 * them again, or reads their settlement from a checkpoint.
 */
final class NameFilter {
  /** A cursor with more settled ranges cannot sleep, so only long gaps get further ones. */
  private static final int FEW_RANGES = 16;

  private static final int MAX_RANGES = 4_096;
  private static final int LONG_GAP = 4_096;

  /** Further ranges are made only while the state takes less than this fraction of its limit. */
  private static final int STATE_DIVISOR = 4;

  final NameMatches matches;
  private final Cursor cursor;
  private final NameIndex index;

  /** The offset from which each filter applies. */
  private final Map<String, Long> since = new HashMap<>(2);

  private final List<String> withWildcards = new ArrayList<>(0);

  /** The offset from which one of the filters covers the whole pattern. */
  private long coveredFrom = Long.MAX_VALUE;

  /** The partition's end at the last {@link #settleAhead}. */
  private long settledTo;

  private NameFilter(Cursor cursor) {
    this.cursor = cursor;
    this.index = cursor.partition.names();
    this.matches = index.join(cursor);
  }

  /** Gives a cursor that has no filter one, unless its subscription covers the pattern. */
  static void install(Cursor cursor) {
    List<String> own =
        cursor.subscription.filters().stream()
            .filter(filter -> Patterns.overlap(filter, cursor.topic()))
            .toList();
    if (own.stream().noneMatch(filter -> covers(filter, cursor))) {
      var names = new NameFilter(cursor);
      own.forEach(filter -> names.add(filter, false));
      cursor.names = names;
    }
  }

  private static boolean covers(String filter, Cursor cursor) {
    return filter.equals(cursor.topic()) || Patterns.covers(filter, cursor.topic());
  }

  /** Applies a filter that a subscription has gained or lost to a cursor in a pattern topic. */
  static void changed(Cursor cursor, String filter, boolean added) {
    NameFilter names = cursor.names;
    if (!Patterns.overlap(filter, cursor.topic()) || (names == null && added)) {
      return;
    }
    Subscription subscription = cursor.subscription;
    if (names == null) {
      install(cursor);
    } else if (added) {
      // The filters of a subscriber with a bookmark all begin where it moves afterward.
      names.add(filter, subscription.subscriber == null && !subscription.journal().isRecovering());
      names.endIfCovered();
    } else {
      names.remove(filter);
    }
    cursor.visit(subscription::checkReady);
  }

  private void add(String filter, boolean fromNow) {
    long from = index.add(matches, filter, fromNow);
    if (since.put(filter, from) == null && TopicName.isPattern(filter)) {
      withWildcards.add(filter);
      coveredFrom = covers(filter, cursor) ? Math.min(coveredFrom, from) : coveredFrom;
    }
  }

  private void remove(String filter) {
    index.remove(matches, filter);
    since.remove(filter);
    if (withWildcards.remove(filter)) {
      coveredFrom =
          withWildcards.stream()
              .filter(other -> covers(other, cursor))
              .mapToLong(this::sinceFilter)
              .min()
              .orElse(Long.MAX_VALUE);
    }
  }

  private boolean endIfCovered() {
    boolean covered = cursor.position >= coveredFrom;
    if (covered) {
      index.leave(cursor);
      cursor.names = null;
    }
    return covered;
  }

  private long sinceFilter(String filter) {
    return since.getOrDefault(filter, Long.MAX_VALUE);
  }

  /** Returns the offset from which the cursor reads a name; {@code Long.MAX_VALUE} for never. */
  long since(String name) {
    long first = sinceFilter(name);
    for (int i = 0; i < withWildcards.size() && first > 0; i++) {
      if (TopicName.matches(withWildcards.get(i), name)) {
        first = Math.min(first, sinceFilter(withWildcards.get(i)));
      }
    }
    return first;
  }

  boolean test(long offset, Message message) {
    return offset >= since(cursor.topicOf(message));
  }

  /** Returns whether offsets without a message, in memory or in the log, were other names'. */
  boolean isHoleOfOthers(long from, long to) {
    return matches.count(from, to) == 0
        || (cursor.subscription.durable()
            && !matches.mayBeMemoryOnly(from)
            && cursor.partition.countLost(from, to) == 0
            && from >= cursor.partition.retentionFloor());
  }

  /** Moves a cursor that reads from memory past the messages that did not wake it. */
  void skipInMemory() {
    long visible = cursor.partition.visible();
    if (Math.min(visible, cursor.nextOwn()) > cursor.position && cursor.chunk != null) {
      cursor.visit(awake -> awake.backlog().skipOthers(visible));
    }
  }

  /** Does the work that a cursor which is never woken would leave undone. */
  void maintain() {
    if (endIfCovered()) {
      cursor.visit(cursor.subscription::checkReady);
    } else if (cursor.chunk == null || cursor.subscription.consumers.all().isEmpty()) {
      settleAhead();
    }
  }

  /** Settles the messages between the cursor's own, so that the log need not keep them. */
  void settleAhead() {
    long visible = cursor.partition.visible();
    if (cursor.subscription.durable()
        && visible != settledTo
        && matches.next(cursor.position) == cursor.position) {
      settledTo = visible;
      cursor.visit(_ -> matches.takeGaps(cursor.position, visible).forEach(this::settle));
    }
  }

  private void settle(NameMatches.Gap gap) {
    int ranges = cursor.settled().rangeCount();
    StateBudget state = cursor.subscription.services().budget().state();
    boolean worthARange =
        ranges < FEW_RANGES
            || (gap.to() - gap.from() >= LONG_GAP
                && ranges < MAX_RANGES
                && state.usedBytes() < state.limitBytes() / STATE_DIVISOR);
    if (worthARange
        || cursor.settled().contains(gap.from() - 1)
        || cursor.settled().contains(gap.from())) {
      cursor.passOverOthers(gap.from(), gap.to());
      cursor.takenAhead(gap.to() - 1);
    }
  }
}

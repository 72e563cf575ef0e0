package io.blipmq.core.delivery;

import io.blipmq.api.Message;
import io.blipmq.api.TopicName;
import io.blipmq.api.internal.Patterns;
import io.blipmq.core.topic.Chunk;
import io.blipmq.core.topic.NameIndex;
import io.blipmq.core.topic.NameMatches;
import io.blipmq.core.topic.memory.StateBudget;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * The names that a cursor reads in a pattern topic, if its subscription does not cover the whole
 * pattern. Guarded by the subscription's lock.
 *
 * <p>The messages of other names do not exist for the cursor. It settles them without an outcome
 * and without a record of their own, because an idle reader must cost no writes. A restart finds
 * them again, or reads their settlement from a checkpoint.
 *
 * <p>A filter that a session adds starts at the partition's end. Until the cursor has settled
 * everything before that start, its settlement records carry it. If an older filter is removed
 * meanwhile, the part that it shares with a newer one stays as a <i>remnant</i>, so that a name
 * which the session has read throughout keeps its backlog.
 */
final class NameFilter {
  /** A cursor with more settled ranges cannot sleep, so only long gaps get further ones. */
  private static final int FEW_RANGES = 16;

  private static final int MAX_RANGES = 4_096;
  private static final int LONG_GAP = 4_096;

  /** Further ranges are made only while the state takes less than this fraction of its limit. */
  private static final int STATE_DIVISOR = 4;

  private static final int MAX_REMNANTS = 1_024;

  final NameMatches matches;
  private final Cursor cursor;
  private final NameIndex index;

  /** The offset from which each filter applies. */
  private final Map<String, Long> since = new HashMap<>(2);

  private final List<String> withWildcards = new ArrayList<>(0);

  /** Those of the filters that the subscription does not have itself. */
  private final Set<String> remnants = new HashSet<>(0);

  /** No filter starts after this offset. */
  private long lastStart;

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
    if (cursor.subscription.filters().stream().noneMatch(filter -> covers(filter, cursor))) {
      create(cursor);
    }
  }

  private static void create(Cursor cursor) {
    var names = new NameFilter(cursor);
    cursor.subscription.filters().stream()
        .filter(filter -> Patterns.overlap(filter, cursor.topic()))
        .forEach(filter -> names.add(filter, false));
    cursor.names = names;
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
      names.add(filter, subscription.subscriber == null);
      names.endIfCovered();
    } else {
      names.withdraw(filter);
    }
    cursor.visit(subscription::checkReady);
  }

  /** Applies the starts in a settlement record. */
  static void recover(Cursor cursor, Map<String, Long> starts) {
    if (cursor.names == null && !starts.isEmpty()) {
      create(cursor);
    }
    NameFilter names = cursor.names;
    if (names == null || (starts.isEmpty() && names.lastStart == 0)) {
      return;
    }
    names.clearStarts();
    // The offsets of QoS 0 messages that the log lacks are used again.
    long end = cursor.partition.visible();
    Map<String, Long> former = new TreeMap<>();
    starts.forEach((filter, from) ->
        (names.since.containsKey(filter) ? names.since : former).put(filter, Math.min(from, end)));
    names.startsChanged();
    former.forEach(names::keepShared);
  }

  /** Applies all filters of a session to the messages that a seek brings back. */
  static void sought(Cursor cursor) {
    NameFilter names = cursor.names;
    if (names != null && cursor.subscription.pattern().isEmpty()) {
      names.clearStarts();
      names.index.forget(names.matches);
    }
  }

  /** Returns the starts for a settlement record. */
  Map<String, Long> starts() {
    clearPassedStarts();
    Map<String, Long> starts = new TreeMap<>(lastStart == 0 ? Map.of() : since);
    long floor = starts.isEmpty() ? 0 : cursor.committed();
    starts.entrySet().removeIf(one -> one.getValue() <= floor && !remnants.contains(one.getKey()));
    return starts;
  }

  private void add(String filter, boolean fromNow) {
    // A record that follows may move the start back, so a replay rules out no earlier message.
    boolean replays = cursor.subscription.journal().isRecovering();
    long from = index.add(matches, filter, fromNow && !replays);
    remnants.remove(filter);
    start(filter, fromNow && replays ? cursor.partition.visible() : from);
  }

  /** Makes a filter apply from an offset on, unless it starts earlier. */
  private void start(String filter, long from) {
    boolean hasWildcard = TopicName.isPattern(filter);
    if (hasWildcard && !since.containsKey(filter)) {
      withWildcards.add(filter);
    }
    since.merge(filter, from, Math::min);
    lastStart = Math.max(lastStart, from);
    coveredFrom = hasWildcard && covers(filter, cursor) ? Math.min(coveredFrom, from) : coveredFrom;
  }

  /** Removes one of the subscription's filters. */
  private void withdraw(String filter) {
    clearPassedStarts();
    Map<String, Long> former = new TreeMap<>(Map.of(filter, sinceFilter(filter)));
    remnants.stream()
        .filter(one -> Patterns.overlap(one, filter))
        .forEach(one -> former.put(one, sinceFilter(one)));
    former.keySet().forEach(this::remove);
    former.forEach(this::keepShared);
    if (lastStart > 0) {
      cursor.subscription.journal().changed(cursor);
    }
  }

  /** Keeps the backlog of the names that a former filter shares with those that started later. */
  private void keepShared(String former, long from) {
    if (from >= lastStart) {
      return;
    }
    List<String> candidates =
        List.copyOf(TopicName.isPattern(former) ? since.keySet() : withWildcards);
    for (String own : candidates) {
      if (sinceFilter(own) > from && !remnants.contains(own) && Patterns.overlap(own, former)) {
        keep(Patterns.intersection(own, former), own, from);
      }
    }
    if (since.containsKey(former)) {
      start(former, from);
    }
  }

  private void keep(String shared, String own, long from) {
    if (since.containsKey(shared)) {
      start(shared, from);
    } else if (remnants.size() < MAX_REMNANTS) {
      index.add(matches, shared, true);
      remnants.add(shared);
      start(shared, from);
    } else {
      // Getting some older messages is better than losing a backlog.
      index.forget(matches);
      start(own, from);
    }
  }

  private void remove(String filter) {
    index.remove(matches, filter);
    since.remove(filter);
    remnants.remove(filter);
    if (withWildcards.remove(filter) && covers(filter, cursor)) {
      startsChanged();
    }
  }

  private void clearPassedStarts() {
    if (lastStart > 0 && lastStart <= cursor.inspect(Cursor::committed)) {
      clearStarts();
    }
  }

  private void clearStarts() {
    if (lastStart > 0 || !remnants.isEmpty()) {
      List.copyOf(remnants).forEach(this::remove);
      since.replaceAll((_, _) -> 0L);
      startsChanged();
    }
  }

  private void startsChanged() {
    lastStart = since.values().stream().mapToLong(Long::longValue).max().orElse(0);
    coveredFrom =
        withWildcards.stream()
            .filter(filter -> covers(filter, cursor))
            .mapToLong(this::sinceFilter)
            .min()
            .orElse(Long.MAX_VALUE);
  }

  private boolean endIfCovered() {
    boolean covered =
        cursor.position >= coveredFrom && cursor.inspect(Cursor::committed) >= coveredFrom;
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

  /** Like {@link #test}, for a message that the cursor is about to read. */
  boolean claims(long offset, Message message) {
    boolean own = test(offset, message);
    if (own && matches.wasNotLookedUp(offset)) {
      cursor.partition.runLocked(() -> index.claim(matches, offset));
    }
    return own;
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
    long own = Math.min(visible, cursor.nextOwn());
    Chunk chunk = cursor.chunk;
    if (own <= cursor.position || chunk == null) {
      return;
    }
    if (cursor.isAwake()
        || cursor.keepsSettled
        || cursor.partition.publishersWait()
        || cursor.subscription.journal().isRecovering()) {
      cursor.visit(awake -> awake.backlog().skipOthers(visible));
    } else {
      // Thousands of such readers move at each maintenance, and waking costs far more than this.
      var walker = new ChunkWalker(chunk, own);
      walker.toLast();
      cursor.chunk = walker.chunk;
      cursor.position = own;
    }
  }

  /** Does the work that a cursor which is never woken would leave undone. */
  void maintain() {
    clearPassedStarts();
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

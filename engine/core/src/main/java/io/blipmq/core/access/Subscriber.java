package io.blipmq.core.access;

import io.blipmq.api.BlipException;
import io.blipmq.api.Gap;
import io.blipmq.api.Message;
import io.blipmq.api.StartPosition;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.TopicName;
import io.blipmq.api.internal.subscriber.RetainedTopics;
import io.blipmq.core.admin.Caller;
import io.blipmq.core.delivery.Bookmark;
import io.blipmq.core.delivery.ConsumerState;
import io.blipmq.core.delivery.RemovalQueue;
import io.blipmq.core.delivery.Rewind;
import io.blipmq.core.delivery.SubscriberState;
import io.blipmq.core.registry.Epochs;
import io.blipmq.core.registry.OpeningReplay;
import io.blipmq.core.registry.Registry;
import io.blipmq.core.topic.arrival.ArrivalMark;
import io.blipmq.core.topic.arrival.Missed;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A consumer without a group that gets every message or is told of a gap, can resume after a
 * bookmark, and can begin with the retained values. One thread at a time.
 *
 * <p>A scan of the retained values has three phases. The subscriber first reads the stored changes,
 * because a value's offset is unknown after a restart, and an older change must not follow it. The
 * scan then skips the values that are still to come as changes. So the subscriber is in sync only
 * once it has read those too. A gap starts the phases again, and so does a value that an
 * administrator clears.
 *
 * <p>A subscriber with removals also gets an empty value for each entry of its {@link
 * RemovalQueue}, except during a scan. The queue ends with the connection, so such a subscriber
 * always begins with all three phases.
 */
public final class Subscriber {
  /** A connection's poll examines at most this many retained values, whatever the filter. */
  private static final int MAX_STEPS = 1_024;

  private enum Phase {
    LIVE,
    BEFORE_SCAN,
    SCAN,
    AFTER_SCAN
  }

  /**
   * What a subscriber asks for.
   *
   * @param after the bookmark to resume after, which replaces the start position
   * @param remote whether it has a connection, and so needs bookmarks and short polls
   */
  record Request(
      List<String> patterns, SubscribeOptions options, Optional<String> after, boolean remote) {}

  private record Value(String topic, int partition, long offset, Message message) {}

  private final Registry registry;
  private final FilterAccess filters;
  private final Request request;
  private final Runnable ready;
  private final ConsumerState consumer;
  private final SubscriberState state;
  private final OptionalLong epoch;
  private final Consumer<Gap> told = this::tell;

  /** Null unless it has asked for removals. */
  private final @Nullable RemovalQueue removals;

  /** The sink of the running poll. */
  private @Nullable SubscriberSink sink;

  private boolean pollsAgain;
  private boolean readsPresence;

  /** Whether the old bookmark must stay in use, because only it leads to a gap that is untold. */
  private boolean holdsBookmark;

  private Phase phase = Phase.LIVE;

  /** The arrival number up to which it reads before the next phase. */
  private long target;

  private @Nullable RetainedScan scan;

  /** The value that the scan has found and the sink has not taken. */
  private @Nullable Value offered;

  private Subscriber(
      Registry registry, Caller caller, Request request, ConsumerState consumer, Runnable ready) {
    this.registry = registry;
    this.filters = new FilterAccess(registry, caller);
    this.request = request;
    this.ready = ready;
    this.consumer = consumer;
    this.epoch =
        request.remote
            ? OptionalLong.of(registry.topics().epochs().current())
            : OptionalLong.empty();
    this.state = SubscriberState.of(consumer, request.options, request.remote);
    this.removals =
        request.options.hasRemovals()
            ? registry
                .subscriptions()
                .removals()
                .open(
                    registry.tables().retained(), consumer.subscription(), request.patterns, ready)
            : null;
  }

  /** Returns whether a text is meant as a bookmark; no offset is. */
  public static boolean isBookmark(String text) {
    return Bookmark.resembles(text);
  }

  static Subscriber open(Registry registry, Caller caller, Request asked, Runnable ready) {
    var attacher = new Attacher(registry, caller);
    Request request = permitted(attacher, asked);
    check(request);
    if (request.patterns.stream().noneMatch(attacher::readsPresence)) {
      return attach(registry, caller, request, ready);
    }
    attacher.createPresence();
    Subscriber opened = attach(registry, caller, request, ready);
    opened.readsPresence = true;
    registry.presence().joined(request.after.isEmpty() && !Attacher.resumes(request.options));
    return opened;
  }

  private static Subscriber attach(
      Registry registry, Caller caller, Request request, Runnable ready) {
    Optional<Bookmark> after = request.after.map(Bookmark::parse);
    StartPosition latest = new StartPosition.Latest();
    StartPosition start = after.isPresent() ? latest : request.options.start().orElse(latest);
    boolean single = request.patterns.size() == 1;
    SubscribeOptions options = request.options.from(single ? start : latest);
    OpeningReplay replay = registry.topics().epochs().opening();
    // The lock keeps topics from being deleted between the steps, except to make room.
    return registry.locked(() -> {
      long since = isLive(start) ? registry.services().arrivals().next() : since(registry, request);
      String pattern = single ? request.patterns.getFirst() : "";
      ConsumerState consumer = null;
      try {
        replay.begin(isLive(start) ? List.of() : request.patterns, start, since);
        consumer = new Attacher(registry, caller).follow(pattern, options, ready);
        var opened = new Subscriber(registry, caller, request, consumer, ready);
        if (!single) {
          request.patterns.forEach(filter -> registry.addFilter(opened.consumer, filter));
          if (!isLive(start)) {
            consumer.seek(start);
          }
        }
        after.ifPresentOrElse(opened::resume, () -> opened.state.begin(start, since));
        if (replay.hasMissed() || beginsBeforeDeleted(registry, request, after, start)) {
          opened.state.addPossibleGap("a topic was removed, or its QoS 0 messages were dropped");
        }
        if (opened.state.isScanOwed()) {
          opened.enter(after.isPresent() || options.hasRemovals() ? Phase.BEFORE_SCAN : Phase.SCAN);
        }
        return opened;
      } catch (RuntimeException e) {
        if (consumer != null) {
          registry.unsubscribe(consumer);
        }
        throw e;
      } finally {
        replay.end();
      }
    });
  }

  private static boolean beginsBeforeDeleted(
      Registry registry, Request request, Optional<Bookmark> after, StartPosition start) {
    StartPosition from =
        after
            .filter(Bookmark::isUnbegun)
            .map(Bookmark::replay)
            .map(Bookmark.Replay::start)
            .orElse(start);
    return request.patterns.stream().anyMatch(one -> registry.epochs().mayHaveDeleted(one, from));
  }

  private static long since(Registry registry, Request request) {
    return request.patterns.stream().mapToLong(registry.topics().epochs()::since).max().orElse(0);
  }

  private static Request permitted(Attacher attacher, Request asked) {
    if (asked.patterns.size() != 1) {
      asked.patterns.forEach(attacher.caller()::checkSubscribe);
      return asked;
    }
    SubscribeOptions options = attacher.permitted(asked.patterns.getFirst(), asked.options);
    return new Request(asked.patterns, options, asked.after, asked.remote);
  }

  private static void check(Request request) {
    request.patterns.forEach(TopicName::checkPattern);
    SubscribeOptions options = request.options;
    if (request.patterns.isEmpty() || options.group().isPresent()) {
      throw new BlipException.InvalidRequest(
          "a subscriber needs a topic or pattern, and no group; a group keeps its own position");
    }
    if (options.hasRetained() && !options.start().map(Subscriber::isLive).orElse(true)) {
      throw new BlipException.InvalidRequest(
          "after the retained values, a subscriber gets new messages; omit the start position");
    }
    if (options.hasRemovals() && !options.partitions().isEmpty()) {
      throw new BlipException.InvalidRequest(
          "a subscriber with removals reads all partitions, because a message in any of them can"
              + " replace the topic's value; omit the partitions "
              + options.partitions());
    }
  }

  private static boolean isLive(StartPosition start) {
    return !Rewind.isPast(start);
  }

  private void resume(Bookmark given) {
    if (registry.topics().epochs().mayBeOfAnotherMirror(given.epoch())) {
      state.doubtGaps();
    }
    ArrivalMark place = given.place();
    long last = registry.services().arrivals().last();
    Epochs.Resumption worst = check(given);
    Bookmark usable = given.limitedTo(worst.mark(), last);
    boolean cleared =
        removals != null
            || !epoch.equals(OptionalLong.of(given.epoch()))
            || registry.subscriptions().clearedRetainedAfter(place.arrival());
    holdsBookmark =
        (worst.missed() == Missed.NONE && !usable.equals(given))
            ? state.resume(usable, Missed.POSSIBLE, "the bookmark is not from this broker", cleared)
            : state.resume(usable, worst.missed(), worst.reason(), cleared);
  }

  private Epochs.Resumption check(Bookmark given) {
    ArrivalMark place = given.place();
    var passed = new ArrivalMark(given.passed().number(), given.passed().offset(), place.since());
    return request.patterns.stream()
        .map(pattern -> registry.topics().epochs().resume(given.epoch(), place, passed, pattern))
        .max(Comparator.comparing(Epochs.Resumption::missed))
        .orElseThrow();
  }

  /** Returns the consumer, for everything but polling. */
  public ConsumerState consumer() {
    return consumer;
  }

  /**
   * Takes the messages and notices that are available. A retained value counts as a message and
   * costs credit; a notice does neither. Otherwise like {@link ConsumerState#poll}.
   */
  public int poll(SubscriberSink sink, int max) {
    return poll(sink, max, false);
  }

  /** Like {@link #poll}, and see {@link ConsumerState#pollAndLinger}. */
  public int pollAndLinger(SubscriberSink sink, int max) {
    return poll(sink, max, true);
  }

  private int poll(SubscriberSink sink, int max, boolean lingers) {
    if (this.sink != null) {
      // The signal came during the poll, on this thread.
      pollsAgain = true;
      return 0;
    }
    this.sink = sink;
    int taken;
    try {
      taken = pollPhases(sink, max, lingers);
    } finally {
      this.sink = null;
    }
    if (pollsAgain) {
      pollsAgain = false;
      ready.run();
    }
    return taken;
  }

  private int pollPhases(SubscriberSink sink, int max, boolean lingers) {
    int taken = 0;
    while (true) {
      if (phase == Phase.SCAN && consumer.ended().isEmpty()) {
        taken += scan(sink, max - taken);
        if (phase == Phase.SCAN) {
          return taken;
        }
      }
      // Removals get a turn first, because a busy subscriber's messages use up every poll.
      taken += sendRemovals(sink, max - taken);
      taken +=
          state.poll(removals == null ? sink : removals.watching(sink), told, max - taken, lingers);
      taken += sendRemovals(sink, max - taken);
      if (state.takeRescan() && phase != Phase.BEFORE_SCAN) {
        enter(Phase.BEFORE_SCAN);
      }
      if (removals != null) {
        removals.checkDelayed(this::isCurrent);
      }
      // An overflow lets a running scan finish, or steady overflows would keep it from ending.
      if (removals != null && phase == Phase.LIVE && removals.takeOverflow()) {
        enter(Phase.BEFORE_SCAN);
      }
      if (phase == Phase.LIVE || consumer.ended().isPresent() || !hasReachedTarget()) {
        return taken;
      }
      if (phase == Phase.AFTER_SCAN) {
        phase = Phase.LIVE;
        state.synced();
        sink.synced();
        pollsAgain |= removals != null;
        return taken;
      }
      enter(Phase.SCAN);
    }
  }

  /** Returns whether a delayed message has the content of its topic's value. */
  private boolean isCurrent(String topic, Message delayed) {
    var value = registry.tables().retained().value(topic);
    Message current = value.confirmed();
    if (value.changing() || current == null) {
      return !value.changing() && delayed.size() == 0;
    }
    if (current.referenceOrNull() != null || delayed.referenceOrNull() != null) {
      return Objects.equals(current.referenceOrNull(), delayed.referenceOrNull());
    }
    return current.buffer().equals(delayed.buffer())
        && current.key().equals(delayed.key())
        && current.headers().without(Message.DELIVER_AT).equals(delayed.headers());
  }

  /** A value that ended before a scan has no removal, so its message must not follow the scan. */
  private boolean hasReachedTarget() {
    return state.hasReached(target)
        && (removals == null || phase != Phase.BEFORE_SCAN || removals.hasPassed(target));
  }

  private int sendRemovals(SubscriberSink to, int max) {
    int taken = 0;
    while (removals != null && taken < max && consumer.ended().isEmpty()) {
      RemovalQueue.Entry due = removals.due();
      if (due == null) {
        break;
      }
      if (!registry.tables().retained().mayHaveValue(due.topic(), removals::accepts)) {
        Message empty = RetainedTopics.noValue(registry.services().millis());
        if (!offer(to, new Value(due.topic(), 0, -1, empty))) {
          break;
        }
        taken++;
      }
      removals.remove(due);
    }
    return taken;
  }

  private void tell(Gap gap) {
    holdsBookmark = false;
    if (readsPresence) {
      registry.presence().joined(true);
    }
    if (state.isScanOwed() && phase != Phase.BEFORE_SCAN) {
      enter(Phase.BEFORE_SCAN);
    }
    Objects.requireNonNull(sink).gap(gap);
  }

  private void enter(Phase next) {
    phase = next;
    target = registry.services().arrivals().last();
    scan = null;
  }

  private int scan(SubscriberSink to, int max) {
    RetainedScan values = scan;
    if (values == null) {
      values = new RetainedScan(filters, consumer, request.patterns, ready);
      scan = values;
      to.syncing();
    }
    int taken = 0;
    for (int steps = 0; steps < MAX_STEPS || !request.remote; steps++) {
      Value value = offered;
      if (value != null) {
        if (taken == max || !offer(to, value)) {
          return taken;
        }
        offered = null;
        taken++;
      }
      if (!values.step(this::found)) {
        if (values.isDone()) {
          enter(Phase.AFTER_SCAN);
        }
        return taken;
      }
    }
    pollsAgain = true;
    return taken;
  }

  private void found(String topic, int partition, long offset, Message message) {
    List<Integer> chosen = request.options.partitions();
    if (chosen.isEmpty() || offset < 0 || chosen.contains(partition)) {
      offered = new Value(topic, partition, offset, message);
    }
  }

  private boolean offer(SubscriberSink to, Value value) {
    return state.offer(
        value.message,
        () -> to.retained(value.topic, value.partition, value.offset, value.message));
  }

  /**
   * Returns the bookmark after everything that the sink has got, or is being offered. Empty if it
   * is embedded, and until the gap of a resume is told. Takes no lock.
   */
  public Optional<Bookmark> place() {
    return epoch.isEmpty() || holdsBookmark
        ? Optional.empty()
        : Optional.of(state.bookmark(epoch.getAsLong()));
  }

  /** Returns the text of the {@link #place}. */
  public Optional<String> bookmark() {
    return place().map(Bookmark::text);
  }

  /** See {@link SubscriberState#needCompleteBookmarks}. */
  public void needCompleteBookmarks() {
    state.needCompleteBookmarks();
  }

  /** See {@link SubscriberState#bookmarkLags}. */
  public boolean bookmarkLags() {
    return state.bookmarkLags();
  }

  /** Moves the bookmark over filtered messages and idle time. Call it outside a poll. */
  public void advance() {
    state.advance();
  }
}

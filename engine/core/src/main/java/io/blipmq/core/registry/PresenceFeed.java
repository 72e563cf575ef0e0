package io.blipmq.core.registry;

import io.blipmq.api.BlipException;
import io.blipmq.api.Durability;
import io.blipmq.api.ErrorCode;
import io.blipmq.api.Message;
import io.blipmq.api.internal.GuardedBy;
import io.blipmq.core.runtime.Timeout;
import io.blipmq.core.topic.BrokerTopic;
import io.blipmq.core.topic.Publication;
import io.blipmq.core.topic.PublishListener;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.OptionalLong;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Publishes the events of {@value #TOPIC} while it has readers. Any thread may add an event, and
 * the timer thread publishes them, one batch at a time.
 *
 * <p>A <i>snapshot</i> lists all connections, and replaces what a reader knows. One is published
 * for a reader that knows nothing yet, and after every <i>hole</i>: a time in which events were not
 * recorded or not stored. No event follows a hole before its snapshot.
 *
 * <p>A connection changes its state first, and then adds its event if {@link #isRecording}.
 * Recording begins before a snapshot reads any state. So a change is either in the snapshot, or has
 * an event after it, and the last word on each connection is true.
 *
 * <p>Callers may hold any lock, so this class calls only the timer wheel under its own.
 */
public final class PresenceFeed extends Timeout {
  public static final String TOPIC = "$SYS/presence";

  private static final int BATCH = 256;

  /** If the log falls further behind, a snapshot replaces the events. */
  private static final int MAX_WAITING = 50_000;

  /** The least time from a snapshot or a refusal to the next snapshot. */
  private static final long PAUSE_NANOS = Duration.ofSeconds(1).toNanos();

  /** How long recording outlasts the last reader, which may be reconnecting. */
  private static final long LINGER_NANOS = Duration.ofMinutes(1).toNanos();

  private static final String STARTED = "started";
  private static final String NEW_READER = "new-reader";
  private static final String EVENTS_LOST = "events-lost";

  private final Registry registry;
  private volatile Function<String, Stream<Message>> snapshots = _ -> Stream.empty();
  private volatile boolean recording;

  /** Only the timer thread uses it. */
  private Iterator<Message> current = Collections.emptyIterator();

  @GuardedBy("this")
  private List<Supplier<Message>> waiting = new ArrayList<>();

  /** The reason for the next snapshot; null if none is needed. */
  @GuardedBy("this")
  private @Nullable String owed;

  @GuardedBy("this")
  private boolean hole;

  @GuardedBy("this")
  private boolean publishing;

  /** Whether a batch was refused, which makes the rest of {@link #current} useless. */
  @GuardedBy("this")
  private boolean refused;

  /** Whether a reader has subscribed since the start. */
  @GuardedBy("this")
  private boolean asked;

  @GuardedBy("this")
  private OptionalLong pausedSinceNanos = OptionalLong.empty();

  @GuardedBy("this")
  private OptionalLong unreadSinceNanos = OptionalLong.empty();

  private record Round(List<Supplier<Message>> events, @Nullable String snapshot, boolean hole) {}

  PresenceFeed(Registry registry) {
    this.registry = registry;
  }

  /**
   * Begins to serve the readers, including the stored ones.
   *
   * @param source lazily returns the messages of a snapshot, given its reason
   */
  public void open(Function<String, Stream<Message>> source) {
    snapshots = source;
    if (isRead()) {
      afterHole(STARTED);
    }
  }

  public boolean isRecording() {
    return recording;
  }

  /** Adds an event. Never blocks; the timer thread creates the message. */
  public synchronized void add(Supplier<Message> event) {
    if (waiting.size() >= MAX_WAITING) {
      waiting = new ArrayList<>();
      afterHole(EVENTS_LOST);
    } else if (recording) {
      waiting.add(event);
      if (waiting.size() == 1) {
        wake(0);
      }
    }
  }

  /**
   * Notes that a permitted reader has subscribed.
   *
   * @param needsSnapshot false if it continues where it left off
   */
  public synchronized void joined(boolean needsSnapshot) {
    asked = true;
    unreadSinceNanos = OptionalLong.empty();
    if (!recording) {
      afterHole(pausedSinceNanos.isEmpty() ? STARTED : NEW_READER);
    } else if (needsSnapshot && owed == null) {
      owed = NEW_READER;
      wake(0);
    }
  }

  private synchronized void afterHole(String reason) {
    owed = hole ? owed : reason;
    hole = true;
    recording = true;
    wake(0);
  }

  private synchronized void wake(long delayNanos) {
    if (!publishing) {
      registry.services().timers().schedule(this, registry.services().nanos() + delayNanos);
    }
  }

  private boolean isRead() {
    return !registry.subscriptions().reading(TOPIC).isEmpty();
  }

  @Override
  protected void fire() {
    try {
      if (mayPublish()) {
        publishNext();
      }
    } catch (BlipException e) {
      answered(false);
    } catch (RuntimeException | Error e) {
      answered(false);
      throw e;
    }
  }

  private void publishNext() {
    if (!current.hasNext()) {
      current = messages(nextRound(isRead())).iterator();
    }
    List<Message> batch = new ArrayList<>();
    while (batch.size() < BATCH && current.hasNext()) {
      batch.add(current.next());
    }
    if (!batch.isEmpty()) {
      publish(batch);
    }
  }

  private synchronized boolean mayPublish() {
    if (refused) {
      refused = false;
      current = Collections.emptyIterator();
    }
    if (!asked && registry.loneStart().filter(LoneStart::isUntouched).isPresent()) {
      wake(PAUSE_NANOS);
      return false;
    }
    return !publishing;
  }

  private synchronized Round nextRound(boolean read) {
    long now = registry.services().nanos();
    unreadSinceNanos = read ? OptionalLong.empty() : OptionalLong.of(unreadSinceNanos.orElse(now));
    if (now - unreadSinceNanos.orElse(now) >= LINGER_NANOS) {
      recording = false;
      hole = false;
      owed = null;
      waiting = new ArrayList<>();
    }
    long pause = pausedSinceNanos.orElse(now - PAUSE_NANOS) + PAUSE_NANOS - now;
    if (owed != null && pause > 0) {
      wake(pause);
      return new Round(hole ? List.of() : takeWaiting(), null, false);
    }
    var round = new Round(takeWaiting(), owed, hole);
    if (owed != null) {
      pausedSinceNanos = OptionalLong.of(now);
    }
    owed = null;
    hole = false;
    return round;
  }

  private synchronized List<Supplier<Message>> takeWaiting() {
    List<Supplier<Message>> taken = waiting;
    waiting = new ArrayList<>();
    return taken;
  }

  private Stream<Message> messages(Round round) {
    Stream<Message> events = round.events().stream().map(Supplier::get);
    String reason = round.snapshot();
    if (reason == null) {
      return events;
    }
    Stream<Message> snapshot = snapshots.apply(reason);
    return round.hole() ? Stream.concat(snapshot, events) : Stream.concat(events, snapshot);
  }

  private void publish(List<Message> batch) {
    synchronized (this) {
      publishing = true;
    }
    BrokerTopic topic = registry.ownTopic(TOPIC);
    topic.publishOwn(topic.partitions().getFirst(), Publication.of(batch), new Answer());
  }

  private synchronized void answered(boolean stored) {
    publishing = false;
    if (stored) {
      wake(0);
    } else {
      refused = true;
      waiting = new ArrayList<>();
      pausedSinceNanos = OptionalLong.of(registry.services().nanos());
      afterHole(EVENTS_LOST);
    }
  }

  private final class Answer implements PublishListener {
    @Override
    public void confirmed(int partition, long firstOffset, int count, Durability durability) {
      answered(true);
    }

    @Override
    public void refused(ErrorCode code, String message) {
      answered(false);
    }
  }
}

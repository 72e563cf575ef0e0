package io.blipmq.core.topic;

import io.blipmq.api.BlipException;
import io.blipmq.api.DedupStats;
import io.blipmq.api.Durability;
import io.blipmq.api.ErrorCode;
import io.blipmq.api.Message;
import io.blipmq.api.internal.GuardedBy;
import io.blipmq.api.spi.Logger;
import io.blipmq.core.port.LogRecord;
import io.blipmq.core.port.MessageLog;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Stores only the first of the messages that have the same {@link Message#DEDUP_ID}, for each topic
 * and within a window. Any thread; the monitor is never held while a listener or the log is called.
 *
 * <p>An id is <em>pending</em> while its message is on its way into the topic. It moves to the
 * {@link DedupWindow} when the message is confirmed, and is free again when it is refused. A
 * duplicate of a pending message waits for it and shares its outcome.
 *
 * <p>The record of a message holds its id and the time, so a crash keeps both or neither. An id is
 * in the window before the log confirms the next record. So a checkpoint has all ids that were
 * stored before it began, and recovery reads the others from their messages.
 *
 * <p>A delayed message also holds its id for as long as it waits, and its release begins another
 * window. The {@link DelayStore} is asked before the window, so a release cannot slip between them.
 *
 * <p>The window uses the broker's time, because clients and bridges can set a creation time that is
 * days old. It counts only the {@link ServingTime}, because nobody can repeat a publish during an
 * outage. QoS 0 is exempt: nobody retries it, and an original in memory must not confirm a
 * duplicate that asks for the journal. A duplicate appends one small record to learn how durable
 * its original is.
 */
public final class IdDeduplication {
  private static final Logger LOG = Logger.of(IdDeduplication.class);

  /** The memory that a duplicate takes while it waits for its original. */
  private static final long WAITING_BYTES = 256;

  /** A margin, because a topic notes an id's time shortly before the id's window begins. */
  private static final long CLAIM_MILLIS = 1_000;

  /** The log gets this many marks in a window, but at least one a minute. */
  private static final int MARKS_PER_WINDOW = 16;

  private static final long MAX_MARK_INTERVAL_MILLIS = 60_000;

  private final EngineServices services;
  private final boolean enabled;
  private final long windowMillis;
  private final ServingTime time;
  private final DedupWindow window;
  private final MessageLog.AppendListener markListener = new MarkListener();

  /** Whether the log lacks a mark that it needs before the next id. */
  private volatile boolean markMissing = true;

  /** Whether ids have aged since the last mark. */
  @GuardedBy("this")
  private boolean aging;

  @GuardedBy("this")
  private long nextMarkNanos = Long.MIN_VALUE;

  /** How many of the pending ids are the applications' own. */
  @GuardedBy("this")
  private int pendingChosen;

  @GuardedBy("this")
  private final Map<DedupId, CompletableFuture<Void>> pending = new HashMap<>();

  @GuardedBy("this")
  private long duplicates;

  /** Creates an instance that remembers ids for this long; zero turns deduplication off. */
  public IdDeduplication(EngineServices services, Duration window) {
    this.services = services;
    this.windowMillis = window.toMillis();
    this.enabled = window.toMillis() > 0;
    this.time = new ServingTime(services, windowMillis);
    this.window = new DedupWindow(services.budget(), time, windowMillis);
  }

  /** Whether an id that was stored at that time may still be known. */
  boolean isLive(long sinceMillis) {
    return liveMillis(sinceMillis) > 0;
  }

  /** Returns for how much longer an id from that time may be known; 0 if it is not. */
  public long liveMillis(long sinceMillis) {
    long now = time.nowMillis();
    // A topic keeps its highest time, which after a jump back is not that of its newest id.
    long ageMillis = Math.min(now - sinceMillis, time.between(sinceMillis, now));
    long wholeMillis = windowMillis + CLAIM_MILLIS + 1;
    return enabled ? Math.clamp(wholeMillis - ageMillis, 0, wholeMillis) : 0;
  }

  /** Returns whether a window that began at one time had not ended at another. */
  public boolean covers(long sinceMillis, long laterMillis) {
    return laterMillis - sinceMillis < windowMillis
        || time.between(sinceMillis, laterMillis) < windowMillis;
  }

  /** Whether a publication has to go through {@link #publish}. */
  boolean appliesTo(BrokerTopic topic, Publication publication) {
    return enabled
        && DedupId.isInAny(publication.messages())
        && !topic.hasDeadLetters()
        && !topic.deleted();
  }

  /** Stores a publication if all its ids are new. A publication is never stored in part. */
  void publish(
      Partition partition, Publication publication, DelayStore delayed, PublishListener listener) {
    BrokerTopic topic = partition.topic();
    if (topic.delayed() == 0) {
      publish(partition, publication, Set.of(), listener);
      return;
    }
    var namesakes =
        publication.messages().stream()
            .filter(DedupId::isChosenIn)
            .map(message -> delayed.namesakes(topic, message))
            .toList();
    var all = CompletableFuture.allOf(namesakes.toArray(CompletableFuture<?>[]::new));
    Runnable decide =
        () -> {
          if (all.isCompletedExceptionally()) {
            listener.refused(
                ErrorCode.STORAGE_FAILED,
                "a delayed message with this id could not be read from the journal; try again");
            return;
          }
          var waiting = namesakes.stream().flatMap(found -> found.resultNow().stream()).toList();
          publish(partition, publication, Set.copyOf(topic.dedupIds(waiting)), listener);
        };
    if (all.isDone()) {
      decide.run();
    } else {
      runAfter(all, publication.memoryBytes() + WAITING_BYTES, decide, listener);
    }
  }

  /** Charges a publication's memory while it waits for a read of the log. */
  private void runAfter(
      CompletableFuture<Void> read, long cost, Runnable decide, PublishListener listener) {
    if (!services.takeMemory(cost)) {
      services.budget().messageRefused(services.nanos());
      listener.refused(ErrorCode.QUEUE_FULL, "the broker's memory is full; slow down");
      return;
    }
    var ignored =
        read.handle(
                (done, unreadable) -> {
                  services.budget().release(cost);
                  decide.run();
                  return null;
                })
            .whenComplete((done, failure) -> {
              if (failure != null) {
                LOG.error("event=deduplication_failed", failure);
                listener.refused(
                    ErrorCode.STORAGE_FAILED, "the broker had an internal error; see its log");
              }
            });
  }

  private void publish(
      Partition partition,
      Publication publication,
      Set<DedupId> waiting,
      PublishListener listener) {
    List<DedupId> ids = ids(partition.topic(), publication.messages());
    if (ids.size() > 1 && Set.copyOf(ids).size() < ids.size()) {
      listener.refused(
          ErrorCode.INVALID_REQUEST,
          "a batch has the same " + Message.DEDUP_ID + " twice; give each message its own");
      return;
    }
    Claim claim = new Claim(ids, listener);
    List<CompletableFuture<Void>> originals = claim.take(waiting);
    if (originals == null) {
      listener.refused(
          ErrorCode.QUEUE_FULL,
          ("the broker remembers its maximum of %d deduplication ids; publish again once some have"
                  + " expired, or raise the memory limit or lower delivery.dedup_window_ms")
              .formatted(window.maxChosen()));
    } else if (originals.isEmpty()) {
      if (markMissing) {
        mark();
      }
      partition.topic().store(partition, publication.withDedupMillis(claim.sinceMillis), claim);
    } else if (originals.size() == publication.count()) {
      answerAfter(originals, new Duplicate(publication, listener));
    } else {
      listener.refused(
          ErrorCode.INVALID_REQUEST,
          ("%d of the %d messages in a batch %s a %s that the topic has already seen;"
                  + " publish them one by one")
              .formatted(
                  originals.size(),
                  publication.count(),
                  originals.size() == 1 ? "has" : "have",
                  Message.DEDUP_ID));
    }
  }

  /** A duplicate keeps the ids under which its original was stored before a pattern came. */
  private List<DedupId> ids(BrokerTopic topic, List<Message> messages) {
    if (topic.heir() != null) {
      List<DedupId> earlier = DedupId.of(topic.serial(), messages);
      if (knowsAny(earlier)) {
        return earlier;
      }
    }
    return topic.dedupIds(messages);
  }

  private synchronized boolean knowsAny(List<DedupId> ids) {
    long now = services.millis();
    for (DedupId id : ids) {
      if (pending.containsKey(id) || window.contains(id, now)) {
        return true;
      }
    }
    return false;
  }

  private void answerAfter(List<CompletableFuture<Void>> originals, Duplicate duplicate) {
    long cost = WAITING_BYTES * originals.size();
    if (!services.takeMemory(cost)) {
      services.budget().messageRefused(services.nanos());
      duplicate.refuse(ErrorCode.QUEUE_FULL, "the broker's memory is full; slow down");
      return;
    }
    var all = CompletableFuture.allOf(originals.toArray(CompletableFuture<?>[]::new));
    var ignored =
        all.whenComplete((done, failure) -> {
          services.budget().release(cost);
          if (failure != null && failure.getCause() instanceof BlipException refusal) {
            duplicate.refuse(refusal.code(), String.valueOf(refusal.getMessage()));
          } else {
            countDuplicates(originals.size());
            duplicate.confirmStored(services);
          }
        });
  }

  private synchronized void countDuplicates(int messages) {
    duplicates += messages;
  }

  /** Restores the ids of stored messages. */
  public void recover(long topicSerial, LogRecord.Publish record) {
    if (record.dedupMillis() != 0) {
      remember(DedupId.of(topicSerial, record.messages()), record.dedupMillis());
    }
  }

  /** Restores the ids of stored messages again, as the heir of their topic knows them. */
  public void recoverForHeir(BrokerTopic topic, LogRecord.Publish record) {
    if (topic.heir() != null) {
      remember(topic.dedupIds(record.messages()), record.dedupMillis());
    }
  }

  /** Restores the id of a delayed message. */
  public void recover(long topicSerial, LogRecord.Delay record) {
    if (!record.isAgain()) {
      remember(DedupId.of(topicSerial, List.of(record.message())), record.receivedMillis());
    }
  }

  /** Begins the window of a delayed message's id again; returns whether it has such an id. */
  boolean released(long topicSerial, Message message, long visibleMillis) {
    if (!enabled || !DedupId.isChosenIn(message)) {
      return false;
    }
    List<DedupId> ids = DedupId.of(topicSerial, List.of(message));
    synchronized (this) {
      time.servedAt(visibleMillis);
      ids.forEach(id -> window.add(id, visibleMillis));
      aging = true;
    }
    return true;
  }

  /** Restores the ids of a checkpoint, or a mark. */
  public synchronized void recover(LogRecord.DedupIds record) {
    List<Long> numbers = record.ids();
    if (numbers.size() >= 3 && numbers.get(2) == DedupNote.SERVED) {
      time.recover(numbers);
    } else {
      window.recover(numbers);
    }
  }

  /**
   * Ends an outage: the broker has read its log, and is about to accept messages.
   *
   * @param nobody the listener of housekeeping; the first id or round repeats this mark
   */
  public void startServing(MessageLog.AppendListener nobody) {
    synchronized (this) {
      window.expire();
      aging = window.size() > 0;
      time.start(aging);
    }
    markIfAging(nobody);
  }

  /** Stores until when the broker has served, at a clean stop. */
  public void stopServing(MessageLog.AppendListener nobody) {
    markIfAging(nobody);
  }

  private void markIfAging(MessageLog.AppendListener listener) {
    LogRecord mark;
    synchronized (this) {
      if (!aging) {
        return;
      }
      mark = time.mark();
    }
    services.log().ifPresent(log -> log.append(mark, Durability.MEMORY, listener));
  }

  /** Stores that the broker still serves: now and then while ids age, and after the last one. */
  public void markIfDue() {
    synchronized (this) {
      if (!aging || (window.size() > 0 && services.nanos() < nextMarkNanos)) {
        return;
      }
    }
    mark();
  }

  private void mark() {
    LogRecord mark;
    synchronized (this) {
      long intervalMillis = Math.min(windowMillis / MARKS_PER_WINDOW, MAX_MARK_INTERVAL_MILLIS);
      nextMarkNanos = services.nanos() + intervalMillis * 1_000_000;
      aging = window.size() > 0;
      markMissing = false;
      mark = time.mark();
    }
    services.log().ifPresent(log -> log.append(mark, Durability.MEMORY, markListener));
  }

  /** Has a refused mark written again. */
  private final class MarkListener implements MessageLog.AppendListener {
    @Override
    public void appended(Durability durability) {}

    @Override
    public void failed(BlipException reason) {
      synchronized (IdDeduplication.this) {
        markMissing = true;
        aging = true;
      }
    }

    @Override
    public boolean isAwaited() {
      return false;
    }
  }

  private synchronized void remember(List<DedupId> ids, long sinceMillis) {
    time.servedAt(sinceMillis);
    for (DedupId id : ids) {
      endClaim(id);
      window.add(id, sinceMillis);
      aging = true;
    }
  }

  @GuardedBy("this")
  private void endClaim(DedupId id) {
    if (pending.remove(id) != null && !id.generated()) {
      pendingChosen--;
    }
  }

  /** Returns a checkpoint writer: each call appends a slice of ids, or returns false at the end. */
  public synchronized Predicate<Consumer<LogRecord>> checkpoint() {
    Iterator<Supplier<LogRecord.DedupIds>> slices = window.slices().iterator();
    return log -> {
      if (!slices.hasNext()) {
        return false;
      }
      LogRecord.DedupIds slice;
      synchronized (this) {
        slice = slices.next().get();
      }
      if (!slice.ids().isEmpty()) {
        log.accept(slice);
      }
      return true;
    };
  }

  /** Removes the ids whose window has ended, and releases their memory. */
  public synchronized void expire() {
    window.expire();
  }

  public synchronized DedupStats stats() {
    return new DedupStats(duplicates, window.size(), window.evicted());
  }

  /** Keeps a publication's ids pending until it is confirmed or refused. */
  private final class Claim implements PublishListener {
    private final List<DedupId> ids;
    private final PublishListener listener;
    private final long sinceMillis = services.millis();
    private final CompletableFuture<Void> stored = new CompletableFuture<>();

    Claim(List<DedupId> ids, PublishListener listener) {
      this.ids = ids;
      this.listener = listener;
    }

    /**
     * Claims all ids if they are free. Otherwise claims none, and returns each original's outcome,
     * or null if the window has no room for the ids.
     */
    @Nullable List<CompletableFuture<Void>> take(Set<DedupId> waiting) {
      List<CompletableFuture<Void>> originals = new ArrayList<>();
      synchronized (IdDeduplication.this) {
        for (DedupId id : ids) {
          CompletableFuture<Void> original = pending.get(id);
          if (original != null) {
            originals.add(original);
          } else if (waiting.contains(id) || window.contains(id, sinceMillis)) {
            originals.add(CompletableFuture.completedFuture(null));
          }
        }
        if (originals.isEmpty()) {
          int chosen = 0;
          for (DedupId id : ids) {
            chosen += id.generated() ? 0 : 1;
          }
          if (chosen > 0 && !window.hasRoomForChosen(pendingChosen + chosen)) {
            return null;
          }
          pendingChosen += chosen;
          ids.forEach(id -> pending.put(id, stored));
        }
      }
      return originals;
    }

    @Override
    public void stamped(long millis) {
      listener.stamped(millis);
    }

    @Override
    public void confirmed(int partition, long firstOffset, int count, Durability durability) {
      remember(ids, sinceMillis);
      listener.confirmed(partition, firstOffset, count, durability);
      stored.complete(null);
    }

    @Override
    public void refused(ErrorCode code, String message) {
      synchronized (IdDeduplication.this) {
        for (DedupId id : ids) {
          endClaim(id);
        }
      }
      listener.refused(code, message);
      stored.completeExceptionally(BlipException.of(code, message));
    }
  }
}

package io.blipmq.core.topic.delay;

import io.blipmq.api.BlipException;
import io.blipmq.api.Confirmation;
import io.blipmq.api.Durability;
import io.blipmq.api.ErrorCode;
import io.blipmq.api.JobId;
import io.blipmq.api.Message;
import io.blipmq.api.Routing;
import io.blipmq.api.Units;
import io.blipmq.api.internal.Patterns;
import io.blipmq.core.port.LogPage;
import io.blipmq.core.port.LogRecord;
import io.blipmq.core.port.LogRecord.DelayedPositions.Position;
import io.blipmq.core.port.MessageLog.AppendListener;
import io.blipmq.core.port.ReadRequest;
import io.blipmq.core.runtime.SortedBlocks;
import io.blipmq.core.topic.BrokerTopic;
import io.blipmq.core.topic.DelayStore;
import io.blipmq.core.topic.EngineServices;
import io.blipmq.core.topic.LogReads;
import io.blipmq.core.topic.Partition;
import io.blipmq.core.topic.Publication;
import io.blipmq.core.topic.PublishListener;
import io.blipmq.core.topic.StoredNames;
import io.blipmq.core.topic.memory.Share;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.function.ToIntFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

// style: every operation on the index of delayed messages, except their release
/**
 * The broker's delayed messages. They have no offset in their topic until they are due, and are
 * then appended like a new message. Any thread; methods that return a message may wait for the log.
 */
public final class DelayedMessages implements DelayStore {
  /** A message that is due this soon keeps its payload, within a sixteenth of the memory. */
  private static final long SHORT_MILLIS = 10_000;

  /** A change of the due time below this is only a rounding error. */
  private static final long CHANGE_MILLIS = 1_000;

  private static final int SLICE_ENTRIES = 1_024;

  /** Bounds the reads for one deduplication id. A second message with its hash is very rare. */
  private static final int MAX_NAMESAKES = 4;

  private final EngineServices services;
  private final DelayIndex index;
  private final Releases releases;
  private final DelayCheckpoint checkpoint;

  /** A message that is not due yet, and the name of the topic that stores it. */
  public record Waiting(long id, String storedIn, long dueMillis, Message message) {
    /** Returns the name to which the message was published. */
    public String topic() {
      return Objects.requireNonNullElse(message.nameOrNull(), storedIn);
    }
  }

  public DelayedMessages(EngineServices services) {
    this.services = services;
    this.index = new DelayIndex(services, this::due);
    this.releases = new Releases(services, index);
    this.checkpoint = new DelayCheckpoint(index);
  }

  private void due(Lane lane) {
    releases.due(lane);
  }

  public DelayCheckpoint checkpoint() {
    return checkpoint;
  }

  /** Returns the memory that the delayed messages take. */
  public long memoryBytes() {
    synchronized (index) {
      return index.chargedBytes();
    }
  }

  /** Returns the topics with delayed messages that the log does not have. */
  public List<BrokerTopic> unloggedTopics() {
    synchronized (index) {
      return index.unloggedTopics();
    }
  }

  @Override
  public void publish(Partition partition, Publication publication, PublishListener listener) {
    BrokerTopic topic = partition.topic();
    if (publication.messages().size() != 1) {
      listener.refused(
          ErrorCode.INVALID_REQUEST,
          "a delayed message can't be part of a batch; publish it alone");
      return;
    }
    long now = services.millis();
    Message message;
    try {
      message = withDelay(publication.messages().get(0), now);
      checkTtl(topic, message);
    } catch (BlipException.InvalidRequest e) {
      listener.refused(e.code(), String.valueOf(e.getMessage()));
      return;
    }
    long dueMillis = now + Math.min(message.delayMillis(), LogRecord.Delay.MAX_DELAY_MILLIS);
    long sinceNanos = services.nanos();
    // A job whose time has passed must still count as delayed, or its id would change.
    message = message.isDelayed() ? message : message.toBuilder().delayMillis(1).build();
    if (!services.takeMemoryForDelayed(message.memoryBytes())) {
      listener.refused(
          ErrorCode.QUEUE_FULL,
          "the broker's memory limit is reached; consume more, or raise memory_limit_bytes");
      return;
    }
    int chosen =
        publication.routing() instanceof Routing.ByKey ? LogRecord.Delay.BY_KEY : partition.index();
    long producer = publication.producer();
    long sequence = producer == 0 ? 0 : publication.sequence();
    boolean memoryOnly = partition.droppable(message);
    Publish publish;
    synchronized (index) {
      long id = ++index.last;
      long offset = memoryOnly ? 0 : id;
      var record =
          new LogRecord.Delay(
              topic.id(), chosen, id, dueMillis, producer, sequence, message, offset);
      publish = new Publish(topic, record, sinceNanos, dueMillis - now, listener);
      if (!memoryOnly) {
        services.log().orElseThrow().append(record, publication.atLeast(), publish);
      }
    }
    if (memoryOnly) {
      publish.appended(Durability.MEMORY);
    } else if (publish.answeredAtOnce != null) {
      publish.answeredAtOnce.run();
    }
  }

  /** Replaces a message's delivery time, if it has one, with the delay until then. */
  private static Message withDelay(Message message, long nowMillis) {
    String time = message.headers().getOrNull(Message.DELIVER_AT);
    if (time == null) {
      return message;
    }
    try {
      long dueMillis = Units.time(time).toEpochMilli();
      return message.toBuilder()
          .headers(message.headers().without(Message.DELIVER_AT))
          .delayMillis(Math.max(nowMillis, dueMillis) - nowMillis)
          .build();
    } catch (BlipException.InvalidRequest e) {
      throw new BlipException.InvalidRequest("the delivery time: " + e.getMessage());
    } catch (ArithmeticException e) {
      throw new BlipException.InvalidRequest(
          "the delivery time is \"%.64s\"; use one like 2030-01-31T09:00:00Z".formatted(time));
    }
  }

  private static void checkTtl(BrokerTopic topic, Message message) {
    long ttl = topic.ttlMillis(message);
    if (ttl > 0 && ttl <= message.delayMillis()) {
      throw new BlipException.InvalidRequest(
          "a delay of "
              + message.delayMillis()
              + " ms and a TTL of "
              + ttl
              + " ms: the message would expire before it is delivered; set a TTL longer than"
              + " the delay");
    }
  }

  /** Replays a delayed message. */
  public void recover(BrokerTopic topic, LogRecord.Delay record) {
    recover(topic, Delayed.position(topic, record), record.offset() == 0 ? record.message() : null);
  }

  /** Replays a position of a checkpoint. */
  public void recover(BrokerTopic topic, Position position) {
    recover(topic, position, null);
  }

  private void recover(BrokerTopic topic, Position position, @Nullable Message message) {
    synchronized (index) {
      Delayed known = index.get(position.delayed());
      if (known != null && known.position().equals(position)) {
        return;
      }
      forget(position.delayed());
      index.hold(index.add(topic, position, false), message);
      recoverLast(Math.max(position.delayed(), position.offset()));
    }
  }

  /** Notes that the numbers up to this one are in use. */
  public void recoverLast(long number) {
    synchronized (index) {
      index.last = Math.max(index.last, number);
    }
  }

  /** Returns the highest number so far. */
  public long last() {
    synchronized (index) {
      return index.last;
    }
  }

  /** Returns the highest number among a topic's messages; 0 if it has none. */
  public long lastOf(BrokerTopic topic) {
    synchronized (index) {
      return index.lastOf(topic.id());
    }
  }

  /** Removes a message whose release or cancellation has been replayed. */
  public void forget(long id) {
    synchronized (index) {
      Optional.ofNullable(index.get(id)).ifPresent(index::remove);
    }
  }

  /** Starts the timers of the recovered messages. */
  public void recovered() {
    long now = services.millis();
    long nowNanos = services.nanos();
    synchronized (index) {
      for (Delayed one : index.byTime.stream().toList()) {
        one.recovered = true;
        one.sinceNanos = nowNanos;
        // If the clock is behind, still wait no longer than the message's whole delay.
        one.dueNanos =
            nowNanos
                + Math.clamp(one.dueMillis - now, 0, one.delayMillis) * Delayed.NANOS_PER_MILLI;
        index.enqueue(one);
        if (!one.stored) {
          checkpoint.wantMove();
        }
      }
    }
  }

  /**
   * Makes each message due when its delay has passed or the wall clock reaches its time, whichever
   * is first.
   *
   * @return whether a due time differs from the one stored in the log
   */
  public boolean clockJumped() {
    long now = services.millis();
    long nowNanos = services.nanos();
    boolean changed = false;
    synchronized (index) {
      for (Delayed one : index.byTime.stream().toList()) {
        long leftMillis =
            Math.ceilDiv(Math.max(0, one.dueNanos - nowNanos), Delayed.NANOS_PER_MILLI);
        long leftByWall = Math.max(0, one.firstDueMillis - now);
        long due = Math.min(one.firstDueMillis, now + leftMillis);
        boolean queued = one.lane.queue.remove(one);
        if (leftByWall <= leftMillis) {
          one.dueNanos = Math.min(one.dueNanos, nowNanos + leftByWall * Delayed.NANOS_PER_MILLI);
        }
        if (Math.abs(due - one.dueMillis) >= CHANGE_MILLIS) {
          index.byTime.remove(one);
          one.dueMillis = due;
          index.byTime.add(one);
          changed |= !one.lane.memoryOnly;
        }
        if (queued) {
          index.enqueue(one);
        }
      }
    }
    return changed;
  }

  @Override
  public void topicDeleted(BrokerTopic topic) {
    synchronized (index) {
      for (Delayed one = index.firstOf(topic.id(), 0);
          one != null;
          one = index.firstOf(topic.id(), 0)) {
        index.remove(one);
      }
    }
  }

  /** A follower's log is ahead of its engine, so offsets that are not known yet count as needed. */
  @Override
  public boolean needs(int topic, long first, long last) {
    synchronized (index) {
      Delayed one = index.firstOf(topic, first);
      return last > index.last || (one != null && one.offset <= last);
    }
  }

  /** Returns the message with this id, if it is still waiting. */
  public Optional<Waiting> find(long id) {
    return entry(id).flatMap(this::load);
  }

  private Optional<Delayed> entry(long id) {
    synchronized (index) {
      return Optional.ofNullable(index.get(id));
    }
  }

  /** Returns the messages of a topic that may be the job with this id, or its original. */
  public Stream<Waiting> candidates(BrokerTopic topic, JobId id) {
    int undated = Delayed.hash(id.fingerprint(), 0);
    List<Delayed> found = new ArrayList<>();
    synchronized (index) {
      int dated = Delayed.hash(id.fingerprint(), id.createdMillis());
      found.addAll(withHash(index.byJob, one -> one.jobHash, undated));
      found.addAll(withHash(index.byJob, one -> one.jobHash, dated));
      found.addAll(withHash(index.byAlias, one -> one.aliasHash, undated));
      found.addAll(withHash(index.byAlias, one -> one.aliasHash, dated));
    }
    return found.stream()
        .filter(one -> one.topic() == topic.id())
        .flatMap(one -> load(one).stream());
  }

  @Override
  public CompletableFuture<List<Message>> namesakes(BrokerTopic topic, Message message) {
    List<Supplier<CompletableFuture<Optional<Message>>>> reads = new ArrayList<>();
    synchronized (index) {
      for (long fingerprint : new long[] {JobId.fingerprint(message), JobId.alias(message)}) {
        int hash = Delayed.hash(fingerprint, 0);
        Stream.concat(
                withHash(index.byJob, one -> one.jobHash, hash).stream(),
                withHash(index.byAlias, one -> one.aliasHash, hash).stream())
            .filter(one -> one.topic() == topic.id())
            .limit(MAX_NAMESAKES)
            .forEach(one -> reads.add(payloadOf(one)));
      }
    }
    var found = CompletableFuture.completedFuture(List.<Message>of());
    for (var read : reads) {
      found =
          found.thenCombine(
              read.get(), (all, next) -> Stream.concat(all.stream(), next.stream()).toList());
    }
    return found;
  }

  /**
   * Prepares to get a delayed message, which is empty if the log has lost it. Requires the index's
   * monitor; the supplier must be called without it.
   */
  private Supplier<CompletableFuture<Optional<Message>>> payloadOf(Delayed one) {
    Message held = one.message;
    var request =
        new ReadRequest(one.topic(), LogRecord.Delay.PARTITION, one.offset, one.offset + 1, 0, 1);
    return () ->
        held != null
            ? CompletableFuture.completedFuture(Optional.of(held))
            : services.reads().readHidden(request).thenApply(LogPage::first);
  }

  private static List<Delayed> withHash(
      SortedBlocks<Delayed> set, ToIntFunction<Delayed> of, int hash) {
    return set.from(one -> of.applyAsInt(one) >= hash)
        .takeWhile(one -> of.applyAsInt(one) == hash)
        .toList();
  }

  /**
   * Returns a page of messages, ordered by due time. The stream reads them one by one.
   *
   * @param topic only messages of this topic, or of these names in a pattern topic; empty for all
   * @param key only messages with this key; null for all
   * @param afterMillis only messages due after this time, or at it with an id above {@code afterId}
   */
  public Stream<Waiting> list(
      String topic, @Nullable String key, long afterMillis, long afterId, int most) {
    return after(afterMillis, afterId)
        .filter(one -> key == null || one.keyHash == key.hashCode())
        .filter(one -> topic.isEmpty() || stores(one.lane.topic, topic))
        .flatMap(one -> load(one).stream())
        .filter(one -> topic.isEmpty() || StoredNames.matches(topic, one.message()))
        .filter(one -> key == null || key.equals(one.message().keyOrNull()))
        .limit(most);
  }

  private static boolean stores(BrokerTopic topic, String names) {
    return topic.isPattern() ? Patterns.covers(topic.name(), names) : topic.name().equals(names);
  }

  /** Like {@link #list(String, String, long, long, int)}, for all messages of several topics. */
  public Stream<Waiting> list(Set<String> topics, long afterMillis, long afterId, int most) {
    return after(afterMillis, afterId)
        .filter(one -> topics.contains(one.lane.topic.name()))
        .flatMap(one -> load(one).stream())
        .limit(most);
  }

  /** Entries in the order of their due times, and the last one's due time when they were read. */
  private record Slice(List<Delayed> entries, long lastMillis) {}

  /** Streams the existing entries lazily. Holds the index's monitor for one slice at a time. */
  private Stream<Delayed> after(long millis, long id) {
    long newest = last();
    return Stream.iterate(
            slice(millis, id),
            slice -> !slice.entries().isEmpty(),
            slice -> slice(slice.lastMillis(), slice.entries().getLast().id))
        .flatMap(slice -> slice.entries().stream())
        .filter(one -> one.id <= newest);
  }

  private Slice slice(long afterMillis, long afterId) {
    synchronized (index) {
      List<Delayed> entries =
          index
              .byTime
              .from(one ->
                  one.dueMillis == afterMillis ? one.id > afterId : one.dueMillis > afterMillis)
              .limit(SLICE_ENTRIES)
              .toList();
      return new Slice(entries, entries.isEmpty() ? 0 : entries.getLast().dueMillis);
    }
  }

  private Optional<Waiting> load(Delayed one) {
    Supplier<CompletableFuture<Optional<Message>>> payload;
    Position position;
    synchronized (index) {
      if (one.removed) {
        return Optional.empty();
      }
      payload = payloadOf(one);
      position = one.position();
    }
    return LogReads.await(payload.get())
        .map(message -> new Waiting(one.id, one.lane.topic.name(), position.dueMillis(), message));
  }

  /**
   * Delivers a message now, before its due time. If the topic has no room, it keeps waiting.
   *
   * @param done called once the log has stored the release
   * @return false if the message is no longer waiting
   */
  public boolean release(Waiting waiting, AppendListener done) {
    Optional<Runnable> release =
        entry(waiting.id()).map(one -> releases.claim(one, waiting.message(), done));
    release.ifPresent(Runnable::run);
    return release.isPresent();
  }

  /** Cancels a message; the listener and result are those of {@link #release}. */
  public boolean cancel(Waiting waiting, AppendListener done) {
    Optional<Delayed> claimed;
    synchronized (index) {
      claimed = entry(waiting.id()).filter(index::claim);
    }
    var listener =
        new AppendListener() {
          @Override
          public void appended(Durability durability) {
            services.observers().delayCancelled(waiting.storedIn(), waiting.message());
            done.appended(durability);
          }

          @Override
          public void failed(BlipException reason) {
            done.failed(reason);
          }
        };
    claimed.ifPresent(one -> releases.cancel(one, listener));
    return claimed.isPresent();
  }

  /** Receives the journal's outcome for a delayed publish. */
  private final class Publish implements AppendListener {
    private final BrokerTopic topic;
    private final LogRecord.Delay record;
    private final long sinceNanos;
    private final long waitMillis;
    private final PublishListener listener;

    /** An outcome that was reported within the append; the publisher's thread passes it on. */
    @Nullable Runnable answeredAtOnce;

    Publish(
        BrokerTopic topic,
        LogRecord.Delay record,
        long sinceNanos,
        long waitMillis,
        PublishListener listener) {
      this.topic = topic;
      this.record = record;
      this.sinceNanos = sinceNanos;
      this.waitMillis = waitMillis;
      this.listener = listener;
    }

    @Override
    public void appended(Durability durability) {
      Position position = Delayed.position(topic, record);
      boolean memoryOnly = topic.partitions().getFirst().droppable(record.message());
      synchronized (index) {
        if (!topic.deleted()) {
          schedule(index.add(topic, position, memoryOnly));
        }
      }
      services.budget().release(record.message().memoryBytes());
      listener.confirmed(0, Confirmation.UNKNOWN_OFFSET, 1, durability);
    }

    private void schedule(Delayed one) {
      if (!one.stored
          || (waitMillis <= SHORT_MILLIS
              && index.payloadBytes() < services.budget().bytes(Share.DELAYED_PAYLOADS))) {
        index.hold(one, record.message());
      }
      if (!one.stored && !one.lane.memoryOnly) {
        checkpoint.wantMove();
      }
      one.sinceNanos = sinceNanos;
      one.dueNanos = sinceNanos + waitMillis * Delayed.NANOS_PER_MILLI;
      // Rounding and drift between the two clocks must not reorder messages with one due time.
      Delayed before = index.byTime.lower(one);
      if (before != null && before.dueMillis == one.dueMillis) {
        one.dueNanos =
            Math.clamp(
                before.dueNanos,
                one.dueNanos,
                one.dueNanos + 2 * CHANGE_MILLIS * Delayed.NANOS_PER_MILLI);
      }
      index.enqueue(one);
    }

    @Override
    public void failed(BlipException reason) {
      if (Thread.holdsLock(index)) {
        answeredAtOnce = () -> failed(reason);
        return;
      }
      services.budget().release(record.message().memoryBytes());
      listener.refused(reason.code(), String.valueOf(reason.getMessage()));
    }
  }
}

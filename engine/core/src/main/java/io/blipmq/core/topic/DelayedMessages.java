package io.blipmq.core.topic;

import io.blipmq.api.BlipException;
import io.blipmq.api.Confirmation;
import io.blipmq.api.Durability;
import io.blipmq.api.ErrorCode;
import io.blipmq.api.Message;
import io.blipmq.api.Routing;
import io.blipmq.api.Units;
import io.blipmq.api.spi.Logger;
import io.blipmq.core.port.LogRecord;
import io.blipmq.core.port.MessageLog.AppendListener;
import io.blipmq.core.timer.DueTimeout;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The broker's delayed messages. They have no offset until they are due, and are then appended to
 * their topic like a new message. They are charged to the memory budget from the start. Any thread.
 */
public final class DelayedMessages {
  private static final Logger LOG = Logger.of(DelayedMessages.class);
  private static final long FAR_MILLIS = Duration.ofDays(36_500).toMillis();
  private static final long RETRY_NANOS = 1_000_000_000;

  /** The overhead of one delayed message, in bytes. */
  private static final int DELAYED_BYTES = 112;

  private static final Comparator<Delayed> BY_TIME =
      Comparator.<Delayed>comparingLong(delayed -> delayed.dueMillis())
          .thenComparingLong(delayed -> delayed.id);

  private final EngineServices services;
  private final Map<Long, Delayed> waiting = new ConcurrentHashMap<>();
  private final AtomicLong lastId = new AtomicLong();

  public DelayedMessages(EngineServices services) {
    this.services = services;
  }

  /** Accepts a delayed message for the given partition, or for the partition of its key. */
  void publish(Partition partition, Publication publication, PublishListener listener) {
    BrokerTopic topic = partition.topic();
    if (publication.count() != 1) {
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
    if (!services.takeMemory(message.memoryBytes())) {
      listener.refused(
          ErrorCode.QUEUE_FULL,
          "the broker's memory limit is reached; consume more, or raise memory_limit_bytes");
      return;
    }
    long delayMillis = Math.min(message.delayMillis(), FAR_MILLIS);
    int chosen =
        publication.routing() instanceof Routing.ByKey ? LogRecord.Delay.BY_KEY : partition.index();
    Delayed delayed =
        new Delayed(lastId.incrementAndGet(), topic, chosen, message, now + delayMillis);
    if (partition.droppable(message)) {
      delayed.scheduleIn(delayMillis);
      listener.confirmed(0, Confirmation.UNKNOWN_OFFSET, 1, Durability.MEMORY);
      return;
    }
    var record =
        new LogRecord.Delay(
            topic.id(),
            chosen,
            delayed.id,
            delayed.dueMillis(),
            publication.producer(),
            publication.producer() == 0 ? 0 : publication.sequence(),
            message);
    services
        .log()
        .orElseThrow()
        .append(record, publication.atLeast(), new Stored(delayed, delayMillis, listener));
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

  /** When the broker received a delayed message, in milliseconds since 1970. */
  static long receivedMillis(LogRecord.Delay record) {
    return record.dueMillis() - Math.min(record.message().delayMillis(), FAR_MILLIS);
  }

  /** Replays a delayed message; checkpoints repeat the record. */
  public void recover(BrokerTopic topic, LogRecord.Delay record) {
    lastId.accumulateAndGet(record.delayed(), Math::max);
    Delayed delayed =
        new Delayed(
            record.delayed(), topic, record.partition(), record.message(), record.dueMillis());
    delayed.recovered = true;
    if (!record.isAgain() && DedupId.isInAny(List.of(record.message()))) {
      topic.gotDedupId(receivedMillis(record));
    }
    if (add(delayed)) {
      services.budget().take(record.message().memoryBytes());
    }
  }

  private boolean add(Delayed delayed) {
    boolean isNew = waiting.put(delayed.id, delayed) == null;
    services.budget().take(isNew ? DELAYED_BYTES : 0);
    delayed.topic.delayedCount().add(isNew ? 1 : 0);
    return isNew;
  }

  /** Returns false if the message has already been removed. */
  private boolean remove(long id) {
    Delayed removed = waiting.remove(id);
    if (removed != null) {
      services.budget().release(DELAYED_BYTES);
      removed.topic.delayedCount().add(-1);
    }
    return removed != null;
  }

  /** Notes that the ids up to this one are in use. */
  public void recoverLast(long number) {
    lastId.accumulateAndGet(number, Math::max);
  }

  /** Returns the highest id so far. */
  public long last() {
    return lastId.get();
  }

  /** Removes a message that was cancelled, or whose release has been replayed. */
  public void forget(long id) {
    Delayed delayed = waiting.get(id);
    if (delayed != null && remove(id)) {
      delayed.giveBack();
    }
  }

  /** Starts the timers of the recovered messages. */
  public void recovered() {
    long now = services.millis();
    for (Delayed delayed : byTime()) {
      delayed.sinceNanos = services.nanos();
      delayed.countDowntime(now);
      // If the clock is behind, still wait no longer than the message's whole delay.
      long wholeDelay = Math.min(delayed.message.delayMillis(), FAR_MILLIS);
      delayed.scheduleIn(Math.clamp(delayed.dueMillis() - now, 0, wholeDelay));
    }
  }

  private List<Delayed> byTime() {
    return waiting.values().stream().sorted(BY_TIME).toList();
  }

  /**
   * Makes each message due when its delay has passed or the wall clock reaches its time, whichever
   * is first. One thread at a time.
   *
   * @return whether a due time differs from the one stored in the log
   */
  public boolean clockJumped() {
    long now = services.millis();
    long nowNanos = services.nanos();
    boolean changed = false;
    for (Delayed delayed : byTime()) {
      if (delayed.recovered) {
        delayed.countDowntime(now);
      }
      changed |= delayed.clockJumped(services.timers(), now, nowNanos) && !delayed.isInMemoryOnly();
    }
    return changed;
  }

  /**
   * Returns one checkpoint writer for each message; it writes nothing if the message is gone by
   * then. A writer returns false while the message's release or cancellation waits for the log, and
   * must then be called again before the checkpoint is complete.
   */
  public List<Predicate<Consumer<LogRecord>>> checkpoint() {
    List<Predicate<Consumer<LogRecord>>> all = new ArrayList<>();
    for (Delayed delayed : waiting.values()) {
      all.add(delayed::checkpoint);
    }
    return all;
  }

  /** Removes the delayed messages of a deleted topic. */
  public void topicDeleted(BrokerTopic topic) {
    if (topic.delayed() == 0) {
      return;
    }
    for (Delayed delayed : List.copyOf(waiting.values())) {
      if (delayed.topic == topic && remove(delayed.id)) {
        services.timers().cancel(delayed);
        services.budget().release(delayed.message.memoryBytes());
      }
    }
  }

  /** A message that is not due yet. */
  public record Waiting(long id, String topic, long dueMillis, Message message) {}

  /** Returns the message with this id, if it is still waiting. */
  public Optional<Waiting> find(long id) {
    return Optional.ofNullable(waiting.get(id)).map(Delayed::shown);
  }

  /** Returns a delayed message of a topic that passes a test. */
  public Optional<Waiting> find(BrokerTopic topic, Predicate<Message> test) {
    return topic.delayed() == 0
        ? Optional.empty()
        : waiting.values().stream()
            .filter(delayed -> delayed.topic.id() == topic.id() && test.test(delayed.message))
            .findAny()
            .map(Delayed::shown);
  }

  /**
   * Returns a page of messages, ordered by due time.
   *
   * @param topic only messages of this topic; empty for all
   * @param key only messages with this key; null for all
   * @param afterMillis only messages due after this time, or at it with an id above {@code afterId}
   */
  public List<Waiting> list(
      String topic, @Nullable String key, long afterMillis, long afterId, int most) {
    var next = new PriorityQueue<>(BY_TIME.reversed());
    for (Delayed delayed : waiting.values()) {
      boolean behind =
          delayed.dueMillis() > afterMillis
              || (delayed.dueMillis() == afterMillis && delayed.id > afterId);
      if (behind
          && (topic.isEmpty() || delayed.topic.name().equals(topic))
          && (key == null || key.equals(delayed.message.keyOrNull()))) {
        next.add(delayed);
        if (next.size() > most) {
          next.remove();
        }
      }
    }
    return next.stream().sorted(BY_TIME).map(Delayed::shown).toList();
  }

  /**
   * Delivers a message now, before its due time. If the topic has no room, it keeps waiting.
   *
   * @param done called once the log has stored the release
   * @return false if no message with this id is waiting
   */
  public boolean release(long id, AppendListener done) {
    Delayed delayed = waiting.get(id);
    if (delayed == null || !services.timers().cancel(delayed)) {
      return false;
    }
    delayed.released = done;
    delayed.fire();
    return true;
  }

  /** Cancels a message; the listener and result are those of {@link #release}. */
  public boolean cancel(long id, AppendListener done) {
    Delayed delayed = waiting.get(id);
    if (delayed == null || !services.timers().cancel(delayed)) {
      return false;
    }
    delayed.cancel(done);
    return true;
  }

  /** One message and its timer. */
  private final class Delayed extends DueTimeout implements PublishListener {
    private final long id;
    private final BrokerTopic topic;
    private final int chosen;
    private final Message message;

    /** When the broker received the message. */
    private volatile long sinceNanos = services.nanos();

    private boolean recovered;

    /** Whether its release or cancellation is being written to the journal. Guarded by this. */
    private boolean releasing;

    /** The listener of an early release, or null. Set by the thread that releases it. */
    private volatile @Nullable AppendListener released;

    Delayed(long id, BrokerTopic topic, int chosen, Message message, long dueMillis) {
      super(dueMillis);
      this.id = id;
      this.topic = topic;
      this.chosen = chosen;
      this.message = message;
    }

    void scheduleIn(long delayMillis) {
      add(this);
      schedule(services.timers(), services.nanos() + delayMillis * 1_000_000);
    }

    /** Backdates a recovered message, so that its TTL counts from its creation. */
    void countDowntime(long nowMillis) {
      long ageMillis = services.clock().ageMillis(message.createdMillis(), nowMillis);
      sinceNanos =
          Math.min(sinceNanos, services.nanos() - Math.min(ageMillis, FAR_MILLIS) * 1_000_000);
    }

    void giveBack() {
      services.budget().release(message.memoryBytes());
    }

    @Override
    protected void fire() {
      synchronized (this) {
        releasing = true;
      }
      if (waiting.containsKey(id)) {
        partition().appender().release(message, id, services.nanos() - sinceNanos, this);
      }
    }

    Waiting shown() {
      return new Waiting(id, topic.name(), dueMillis(), message);
    }

    /** Schedules the message for its due time again, but at least a second from now. */
    private void waitAgain() {
      synchronized (this) {
        releasing = false;
      }
      long left = dueNanos() - services.nanos();
      services.timers().schedule(this, services.nanos() + Math.max(RETRY_NANOS, left));
    }

    /** Cancels the message; the caller has already cancelled its timer. */
    void cancel(AppendListener done) {
      synchronized (this) {
        releasing = true;
      }
      if (isInMemoryOnly()) {
        forget(id);
        done.appended(Durability.MEMORY);
        return;
      }
      var record = new LogRecord.DelayCancelled(id);
      services
          .log()
          .orElseThrow()
          .append(
              record,
              Durability.MEMORY,
              new AppendListener() {
                @Override
                public void appended(Durability durability) {
                  forget(id);
                  done.appended(durability);
                }

                @Override
                public void failed(BlipException reason) {
                  waitAgain();
                  done.failed(reason);
                }
              });
    }

    private boolean isInMemoryOnly() {
      return topic.partitions().get(0).droppable(message);
    }

    private Partition partition() {
      return chosen >= 0 && chosen < topic.partitions().size()
          ? topic.partitions().get(chosen)
          : topic.partition(message, Routing.byKey());
    }

    /**
     * Writes the message to a checkpoint. During a release, it writes nothing and returns false,
     * because this record must not come after the release's record.
     */
    synchronized boolean checkpoint(Consumer<LogRecord> log) {
      if (!waiting.containsKey(id) || isInMemoryOnly()) {
        return true;
      }
      if (!releasing) {
        log.accept(LogRecord.Delay.again(topic.id(), chosen, id, dueMillis(), message));
      }
      return !releasing;
    }

    @Override
    public void confirmed(int partition, long firstOffset, int count, Durability durability) {
      var ignored = remove(id);
      AppendListener told = released;
      if (told != null) {
        told.appended(durability);
      }
    }

    @Override
    public void refused(ErrorCode code, String text) {
      AppendListener told = released;
      if (told != null) {
        released = null;
        told.failed(BlipException.of(code, text));
      }
      if (code == ErrorCode.TOPIC_NOT_FOUND) {
        var ignored = remove(id);
        return;
      }
      if (code != ErrorCode.QUEUE_FULL) {
        LOG.warn(
            "event=delayed_message_held topic={} reason=\"{}\" retrying in 1 s",
            topic.name(),
            text);
      }
      services.budget().take(message.memoryBytes());
      waitAgain();
    }
  }

  /** Receives the journal's outcome for a delayed publish. */
  private record Stored(Delayed delayed, long delayMillis, PublishListener listener)
      implements AppendListener {
    @Override
    public void appended(Durability durability) {
      delayed.scheduleIn(delayMillis);
      listener.confirmed(0, Confirmation.UNKNOWN_OFFSET, 1, durability);
    }

    @Override
    public void failed(BlipException reason) {
      delayed.giveBack();
      listener.refused(reason.code(), String.valueOf(reason.getMessage()));
    }
  }
}

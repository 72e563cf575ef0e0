package io.blipmq.client;

import io.blipmq.api.Delivery;
import io.blipmq.api.Gap;
import io.blipmq.api.QoS;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.internal.GuardedBy;
import io.blipmq.api.internal.subscriber.ReceiveQueue;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.WeakHashMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

// style: one lock guards the buffer and what is known about its receivers
/**
 * Buffers deliveries until the application takes them; the credit bounds their number. The event
 * loop adds, and any thread takes. It also records how the application reads, for the {@link
 * Prefetch}, and how far, for the {@link Resumption}.
 */
final class Inbox extends ReceiveQueue {
  /** A receiver with at least this timeout has time for a fetch from the broker. */
  private static final long PATIENT_NANOS = 1_000_000_000;

  private final IntConsumer taken;
  private final Runnable wantsMore;
  private final Runnable firstStart;
  private final Consumer<Delivery> skipped;

  /** The messages that listeners hold, and whether a new connection will deliver each again. */
  private final Map<Held, Boolean> handling = new ConcurrentHashMap<>(0);

  /**
   * When each buffered delivery with a time to live arrived. It had at most that time left then,
   * whatever the clocks of the publisher and the broker say.
   */
  @GuardedBy("lock")
  private final Map<Delivery, Long> arrivedNanos = new WeakHashMap<>(0);

  /** Counts the lost connections, each of which may have taken deliveries out of the buffer. */
  final AtomicLong rewinds = new AtomicLong();

  /** Whether to report at once when the application next starts on a delivery. */
  private volatile boolean tellNextStart = true;

  /** QoS 1 deliveries taken since {@link #takeStarted}. */
  @GuardedBy("lock")
  private List<Delivery> started = new ArrayList<>();

  /** The number of active {@link #hold} calls. */
  @GuardedBy("lock")
  private int holds;

  /** The total number of deliveries that blocked receivers want. */
  @GuardedBy("lock")
  private long demand;

  /** Whether deliveries returned to the broker before the application began to read. */
  @GuardedBy("lock")
  private boolean releasedUnread;

  private volatile boolean begun;

  @GuardedBy("lock")
  private boolean ranDry;

  @GuardedBy("lock")
  private int shortBatch;

  @GuardedBy("lock")
  private Style style = Style.UNKNOWN;

  /** The credit that the broker has left, as last published by the event loop. */
  private volatile long brokerCredit = Long.MAX_VALUE;

  @GuardedBy("lock")
  private long resumeAt = -1;

  @GuardedBy("lock")
  private boolean severalPartitions;

  /**
   * The buffered bytes that no receiver has seen. Discarded ones count until a receiver runs dry.
   */
  @GuardedBy("lock")
  private long unofferedBytes;

  @GuardedBy("lock")
  private boolean bytesWatched;

  /**
   * Creates an empty inbox.
   *
   * @param taken receives the number of QoS 0 deliveries taken, which are never settled
   * @param wantsMore called when receivers want more than the broker has credit for; must not block
   * @param firstStart called for the first start after {@link #tellNextStart}; must not block
   * @param skipped settles a delivery that no receiver gets
   */
  Inbox(
      String pattern,
      SubscribeOptions options,
      IntConsumer taken,
      Runnable wantsMore,
      Runnable firstStart,
      Consumer<Delivery> skipped) {
    super(pattern, options);
    this.firstStart = firstStart;
    this.wantsMore = wantsMore;
    this.taken = taken;
    this.skipped = skipped;
  }

  /** How the application receives messages. */
  enum Style {
    /** The application has not called a receive method yet. */
    UNKNOWN,
    /** The application blocks, so messages can be fetched on demand. */
    WAITS,
    /** The application polls, and finds only prefetched messages. */
    POLLS,
    /** The application selects messages with a predicate, and needs to see many. */
    PICKS
  }

  /**
   * A snapshot of the buffer and its receivers.
   *
   * @param wanted the number of deliveries that waiting receivers want
   * @param ranDry whether a receiver has found the buffer empty since the last snapshot
   * @param shortBatch the size of a batch that was only partly filled since then, or 0
   */
  record Demand(int buffered, long wanted, boolean ranDry, int shortBatch, Style style) {}

  /** Takes a snapshot, and resets {@code ranDry} and {@code shortBatch}. Event loop. */
  Demand demand() {
    lock.lock();
    try {
      var now = new Demand(buffer.size(), demand + waitingFutures(), ranDry, shortBatch, style);
      ranDry = false;
      shortBatch = 0;
      return now;
    } finally {
      lock.unlock();
    }
  }

  Style style() {
    lock.lock();
    try {
      return style;
    } finally {
      lock.unlock();
    }
  }

  /**
   * Holds the inbox for a release, unless the style has changed since it was found stale. Event
   * loop.
   */
  boolean holdForRelease(Style staleAs) {
    lock.lock();
    try {
      if (style != staleAs) {
        return false;
      }
      holds++;
      releasedUnread |= style == Style.UNKNOWN;
      return true;
    } finally {
      lock.unlock();
    }
  }

  /**
   * Notes that the application begins to read with this timeout. Returns whether it has to fetch
   * the released deliveries first, because it would not wait long enough to find them.
   */
  boolean beginsTooLate(long timeoutNanos) {
    if (begun) {
      return false;
    }
    lock.lock();
    try {
      begun = true;
      boolean first = style == Style.UNKNOWN;
      style = first ? Style.WAITS : style;
      return first && releasedUnread && timeoutNanos < PATIENT_NANOS;
    } finally {
      lock.unlock();
    }
  }

  /** Sets the credit that the broker has left. Event loop. */
  void brokerCredit(long count) {
    brokerCredit = count;
  }

  /** Records a receive call, and asks for more credit if it is needed. */
  @GuardedBy("lock")
  private void receives(Style how) {
    style = style == Style.PICKS ? style : how;
    if (buffer.isEmpty() || how == Style.PICKS) {
      ranDry = true;
      if (Math.max(1, demand + waitingFutures()) > brokerCredit
          || (how == Style.PICKS && brokerCredit < Long.MAX_VALUE)) {
        wantsMore.run();
      }
    }
  }

  /** Returns the deliveries at QoS 1 that were taken since the last call. Event loop. */
  List<Delivery> takeStarted() {
    lock.lock();
    try {
      List<Delivery> since = started;
      if (since.isEmpty()) {
        return List.of();
      }
      started = new ArrayList<>(since.size());
      return since;
    } finally {
      lock.unlock();
    }
  }

  /** Requests an immediate report when the application next starts on a delivery. Event loop. */
  void tellNextStart() {
    tellNextStart = true;
  }

  /** Returns how many deliveries wait to be taken. */
  int size() {
    lock.lock();
    try {
      return buffer.size() - gaps.size();
    } finally {
      lock.unlock();
    }
  }

  /** Pauses receivers until {@link #resume}, because the broker is about to revoke deliveries. */
  void hold() {
    lock.lock();
    try {
      holds++;
    } finally {
      lock.unlock();
    }
  }

  /** Ends one {@link #hold}. */
  void resume() {
    lock.lock();
    try {
      holds--;
    } finally {
      lock.unlock();
    }
    signal();
  }

  /** Adds a gap after the buffered deliveries. Event loop. */
  void addGap(Gap gap) {
    lock.lock();
    try {
      bufferGap(gap);
    } finally {
      lock.unlock();
    }
    signal();
  }

  /** A broker that has lost messages reuses their offsets, but not their creation times. */
  private record Held(String topic, int partition, long offset, long createdMillis) {
    Held(Delivery one) {
      this(one.topic(), one.partition(), one.offset(), one.message().createdMillis());
    }
  }

  /** Notes whether a listener holds a delivery. Settling it will also settle a dropped repeat. */
  void handling(Delivery delivery, boolean held) {
    if (held) {
      handling.put(new Held(delivery), false);
    } else if (!handling.isEmpty()) {
      handling.remove(new Held(delivery));
    }
  }

  /** Discards a buffered redelivery of a message that has been settled. */
  void removeRetryOf(Delivery settled) {
    lock.lock();
    try {
      buffer.removeIf(other ->
          other.offset() == settled.offset()
              && other.message().qos() == QoS.AT_LEAST_ONCE
              && other.partition() == settled.partition()
              && other.topic().equals(settled.topic()));
    } finally {
      lock.unlock();
    }
  }

  /** Adds deliveries, but tells no receiver until {@link #signal}. Event loop. */
  void buffer(List<Delivery> batch) {
    lock.lock();
    try {
      for (Delivery one : batch) {
        if (ended == null
            && (handling.isEmpty()
                || one.isRetained()
                || !handling.replace(new Held(one), true, false))) {
          buffer.add(one);
          if (one.message().ttlMillis() > 0 && !one.isRetained()) {
            arrivedNanos.put(one, System.nanoTime());
          }
          unofferedBytes += one.size();
          severalPartitions |= one.partition() != 0;
        }
      }
    } finally {
      lock.unlock();
    }
  }

  /** Returns the bytes that no receiver has seen. If many, asks for credit once they are few. */
  long watchUnofferedBytes() {
    lock.lock();
    try {
      unofferedBytes = buffer.isEmpty() ? 0 : unofferedBytes;
      bytesWatched = unofferedBytes > ByteWindow.LOW_BYTES;
      return unofferedBytes;
    } finally {
      lock.unlock();
    }
  }

  @GuardedBy("lock")
  private void offered(long bytes) {
    unofferedBytes = Math.max(0, unofferedBytes - bytes);
    if (bytesWatched && unofferedBytes <= ByteWindow.LOW_BYTES) {
      bytesWatched = false;
      wantsMore.run();
    }
  }

  /** Notes that a receiver has seen the whole buffer, and wants something else. */
  @Override
  @GuardedBy("lock")
  protected boolean fetch(int count, boolean lingers) {
    offered(unofferedBytes);
    return false;
  }

  /** Waits, because a holder that has the client's other locks cannot complete futures. */
  @Override
  protected boolean lockForSignal() {
    lock.lock();
    return true;
  }

  @Override
  @GuardedBy("lock")
  protected boolean refresh() {
    return holds == 0;
  }

  @Override
  @GuardedBy("lock")
  protected void futureAdded() {
    receives(Style.WAITS);
  }

  @Override
  @GuardedBy("lock")
  @SuppressWarnings("GuardedBy") // the check takes super.lock for another lock
  protected @Nullable Delivery await(
      int count, @Nullable Predicate<? super Delivery> matching, long timeoutNanos)
      throws InterruptedException {
    if (matching != null) {
      receives(Style.PICKS);
      return super.await(count, matching, timeoutNanos);
    }
    demand += count;
    try {
      boolean patient = timeoutNanos >= PATIENT_NANOS;
      boolean ready = holds == 0 && !buffer.isEmpty();
      shortBatch = ready && buffer.size() < count ? count : shortBatch;
      receives(!patient && (timeoutNanos == 0 || style == Style.POLLS) ? Style.POLLS : Style.WAITS);
      Delivery found = super.await(count, null, timeoutNanos);
      if (!patient && !ready && style != Style.PICKS) {
        // A wait that is shorter than a round trip finds only prefetched messages.
        style = found != null ? Style.WAITS : Style.POLLS;
      }
      return found;
    } finally {
      demand -= count;
    }
  }

  @Override
  @GuardedBy("lock")
  @SuppressWarnings("GuardedBy") // the check takes super.lock for another lock
  protected Delivery took(Delivery delivery) {
    if (delivery.message().qos() == QoS.AT_LEAST_ONCE) {
      started.add(delivery);
      if (tellNextStart) {
        tellNextStart = false;
        firstStart.run();
      }
    }
    resumeAt = Math.max(resumeAt, delivery.offset() + 1);
    offered(delivery.size());
    return super.took(delivery);
  }

  /** Takes a delivery unless that would overtake a future. Unlike a receiver, it never waits. */
  @Nullable Delivery takeBuffered() {
    lock.lock();
    try {
      if (buffer.isEmpty() || waitingFutures() > 0) {
        return null;
      }
      receives(Style.WAITS);
      return poll(1, false);
    } finally {
      passOn();
      lock.unlock();
      serve();
    }
  }

  @Override
  protected void handOver(Delivery delivery, Runnable completion) {
    freeCredit(List.of(delivery));
    completion.run();
  }

  @Override
  protected void ack(Delivery delivery) {
    freeCredit(List.of(delivery));
    skipped.accept(delivery);
  }

  @Override
  @GuardedBy("lock")
  protected boolean hasExpired(Delivery delivery) {
    long ttlMillis = delivery.message().ttlMillis();
    Long arrived = ttlMillis == 0 ? null : arrivedNanos.remove(delivery);
    return arrived != null && (System.nanoTime() - arrived) / 1_000_000 >= ttlMillis;
  }

  /** Frees the credit of the QoS 0 deliveries that a receiver has taken. Call without the lock. */
  void freeCredit(List<Delivery> batch) {
    int atMostOnce = countAtMostOnce(batch);
    if (atMostOnce > 0) {
      taken.accept(atMostOnce);
    }
  }

  /** Returns how many buffered deliveries have QoS 0. */
  int countAtMostOnce() {
    lock.lock();
    try {
      return countAtMostOnce(buffer.stream().filter(entry -> !isGap(entry)).toList());
    } finally {
      lock.unlock();
    }
  }

  static int countAtMostOnce(Collection<Delivery> some) {
    int atMostOnce = 0;
    for (Delivery delivery : some) {
      atMostOnce += delivery.message().qos() == QoS.AT_MOST_ONCE ? 1 : 0;
    }
    return atMostOnce;
  }

  /** Returns how many more deliveries the limit allows, beyond those in the buffer. */
  long room() {
    lock.lock();
    try {
      return allowed();
    } finally {
      lock.unlock();
    }
  }

  /** Offsets that the broker has taken back, both ends included. */
  record RevokedRange(CursorState cursor, long from, long to) {}

  private record Partition(String topic, int number) {}

  /**
   * Discards revoked deliveries from the buffer. This is atomic, or a receiver could take a message
   * whose predecessor with the same key has already been revoked.
   *
   * @return whether a delivery remains that came after a discarded one
   */
  boolean revoked(List<RevokedRange> ranges) {
    Map<Partition, TreeMap<Long, Long>> ends = new HashMap<>();
    for (RevokedRange range : ranges) {
      ends.computeIfAbsent(
              new Partition(range.cursor().topic(), range.cursor().partition()),
              ignored -> new TreeMap<>())
          .merge(range.from(), range.to(), Math::max);
    }
    lock.lock();
    try {
      Predicate<Delivery> isRevoked =
          delivery -> {
            TreeMap<Long, Long> some =
                ends.get(new Partition(delivery.storedIn(), delivery.partition()));
            Map.Entry<Long, Long> range = some == null ? null : some.floorEntry(delivery.offset());
            return range != null
                && delivery.offset() <= range.getValue()
                && delivery.message().qos() == QoS.AT_LEAST_ONCE;
          };
      boolean leavesHole =
          buffer.stream()
              .dropWhile(isRevoked.negate())
              .anyMatch(later -> !isGap(later) && !isRevoked.test(later));
      buffer.removeIf(isRevoked);
      return leavesHole;
    } finally {
      lock.unlock();
    }
  }

  /** Empties the buffer after the connection is lost; returns what it had. */
  List<Delivery> discard() {
    lock.lock();
    try {
      return resumeBefore(removeAllButGaps());
    } finally {
      lock.unlock();
    }
  }

  /**
   * Like {@link #discard}, but only from the first QoS 1 delivery after the last gap or retained
   * value. The broker may not be able to send the entries before that again.
   */
  List<Delivery> discardUnsettledTail() {
    lock.lock();
    try {
      List<Delivery> all = new ArrayList<>(buffer);
      handling.replaceAll((held, repeats) -> true);
      int kept = all.size();
      for (int i = kept - 1; i >= 0 && !isGap(all.get(i)) && !all.get(i).isRetained(); i--) {
        kept = all.get(i).message().qos() == QoS.AT_LEAST_ONCE ? i : kept;
      }
      buffer.clear();
      buffer.addAll(all.subList(0, kept));
      for (Delivery entry : buffer) {
        resumeAt = Math.max(resumeAt, isGap(entry) ? -1 : entry.offset() + 1);
      }
      return resumeBefore(all.subList(kept, all.size()));
    } finally {
      lock.unlock();
    }
  }

  @GuardedBy("lock")
  private List<Delivery> resumeBefore(List<Delivery> discarded) {
    rewinds.incrementAndGet();
    for (Delivery delivery : discarded) {
      resumeAt = resumeAt < 0 ? delivery.offset() : Math.min(resumeAt, delivery.offset());
    }
    return discarded;
  }

  @GuardedBy("lock")
  private List<Delivery> removeAllButGaps() {
    List<Delivery> removed = buffer.stream().filter(entry -> !isGap(entry)).toList();
    buffer.removeIf(entry -> !isGap(entry));
    return removed;
  }

  /** Empties the buffer and forgets the resume position, after a seek; returns what it had. */
  List<Delivery> restart() {
    lock.lock();
    try {
      resumeAt = -1;
      sought();
      handling.clear();
      return removeAllButGaps();
    } finally {
      lock.unlock();
    }
  }

  /**
   * Returns the offset at which an unnamed subscription resumes after a reconnect: the one after
   * the last delivery taken. Empty unless all deliveries came from partition 0.
   */
  OptionalLong resumeAt() {
    lock.lock();
    try {
      return resumeAt < 0 || severalPartitions ? OptionalLong.empty() : OptionalLong.of(resumeAt);
    } finally {
      lock.unlock();
    }
  }

  /** Returns whether there is a resume position, since the start or the last seek. */
  boolean hasBegun() {
    lock.lock();
    try {
      return resumeAt >= 0;
    } finally {
      lock.unlock();
    }
  }

  boolean hasEnded() {
    lock.lock();
    try {
      return ended != null;
    } finally {
      lock.unlock();
    }
  }
}

package io.blipmq.core.topic;

import io.blipmq.api.Message;
import io.blipmq.api.Retention;
import io.blipmq.core.port.LogPage;
import io.blipmq.core.topic.PacedReads.Kind;
import java.util.function.LongPredicate;

/**
 * Enforces a retention, or the history's age, within the oldest {@link Stretch} by reading it from
 * the log. That is needed only where the index is too coarse: on a quiet topic, after a retention
 * was lowered, or with the index of an earlier release. One thread at a time.
 *
 * <p>The scan removes only messages that it has read, and the offsets before them. For a retention
 * by bytes, it first <em>measures</em> the stretch, because the index also counts messages that the
 * log lacks. Counting forward from the index would therefore keep too little.
 *
 * <p>A scan that fails is dropped, and a later maintenance round begins it again.
 */
final class StretchScan implements PacedReads.Task {
  /** A retention may keep this fraction more than requested. */
  private static final int STEP_DIVISOR = 16;

  /** The default history may keep this fraction more, because it gives way when space is short. */
  private static final int HISTORY_STEP_DIVISOR = 4;

  /** More than a chunk, so that a steady flow needs no scans. */
  private static final int MIN_STEP_BYTES = 512 << 10;

  private static final int FIRST_PAGE_BYTES = 16 << 10;
  private static final int MAX_PAGE_BYTES = 512 << 10;

  /** Further partitions are found again in a later round. */
  private static final int MAX_QUEUED = 2_048;

  private final Partition partition;
  private final ChunkChain chain;
  private final History history;
  private final Stretch stretch;
  private final boolean exact;
  private final Retention retention;

  /** The age limit; 0 for none. */
  private final long ageMillis;

  /** The byte limit; 0 if the scan does not enforce one. */
  private final long maxBytes;

  private boolean measuring;
  private long next;
  private long place;
  private int pageBytes = FIRST_PAGE_BYTES;

  /** The offset after the last message that may go. */
  private long cut;

  /** The partition's bytes before the cut; never too few once the stretch is measured. */
  private long cutBytes;

  private StretchScan(
      Partition partition,
      ChunkChain chain,
      History history,
      Stretch stretch,
      long ageMillis,
      long maxBytes) {
    this.partition = partition;
    this.chain = chain;
    this.history = history;
    this.stretch = stretch;
    this.exact = history.exact();
    this.retention = partition.topic().retention();
    this.ageMillis = ageMillis;
    this.maxBytes = maxBytes;
    this.measuring = maxBytes > 0;
    this.next = stretch.from();
    this.cut = stretch.from();
    this.cutBytes = measuring ? stretch.toBytes() : stretch.fromBytes();
  }

  /** Queues a scan if the partition may keep more than a step too much. Requires its lock. */
  static void queueIfDue(
      Partition partition, ChunkChain chain, History history, long historyAgeMillis) {
    Stretch first = history.firstStretch();
    if (first == null
        || first.from() >= first.to()
        || partition.scanning
        || partition.eviction().isEvicting()) {
      return;
    }
    BrokerTopic topic = partition.topic();
    long age = history.exact() ? topic.retention().age().toMillis() : historyAgeMillis;
    long most = history.exact() ? topic.retention().bytes() : 0;
    long stepMillis = age / (history.exact() ? STEP_DIVISOR : HISTORY_STEP_DIVISOR);
    boolean tooOld =
        age > 0
            && partition.services().clock().maySweep()
            && topic.ageMillis(first.fromMillis(), partition.services().millis()) - age
                > stepMillis;
    boolean tooLarge =
        most > 0
            && chain.bytes() - first.fromBytes() - first.firstBytes() - most > stepBytes(topic);
    PacedReads paced = partition.services().reads().paced();
    if ((tooOld || tooLarge) && paced.queued(Kind.RETENTION) < MAX_QUEUED) {
      var scan = new StretchScan(partition, chain, history, first, age, tooLarge ? most : 0);
      paced.add(scan, Kind.RETENTION);
      partition.scanning = true;
    }
  }

  /** Returns how many bytes a partition of a topic may keep beyond its retention. */
  static long stepBytes(BrokerTopic topic) {
    long least = topic.partitions().getFirst().services().environment().limit(MIN_STEP_BYTES);
    return Math.max(topic.retention().bytes() / STEP_DIVISOR, least);
  }

  @Override
  public PageRequest request(int mostBytes) {
    int bytes = Math.min(pageBytes, mostBytes);
    pageBytes = Math.min(MAX_PAGE_BYTES, 4 * bytes);
    return new PageRequest(partition, next, stretch.to(), place, bytes, false);
  }

  @Override
  public void read(long from, LogPage page) {
    boolean queued = false;
    try {
      if (take(page)) {
        partition.services().reads().paced().add(this, Kind.RETENTION);
        queued = true;
      } else if (!exact && cut > stretch.from()) {
        partition.evict(cut);
      }
    } finally {
      if (!queued) {
        partition.scanning = false;
      }
    }
  }

  @Override
  public void failed() {
    partition.scanning = false;
  }

  /** Returns whether the scan needs another page. */
  private boolean take(LogPage page) {
    next = page.nextOffset();
    place = page.place();
    if (measuring) {
      measure(page);
    }
    return partition.locked(() -> isCurrent() && (measuring ? endMeasuring() : remove(page)));
  }

  private void measure(LogPage page) {
    for (int i = 0; i < page.size(); i++) {
      cutBytes -= page.message(i).memoryBytes();
    }
  }

  private boolean endMeasuring() {
    if (next >= stretch.to()) {
      measuring = false;
      next = stretch.from();
      place = 0;
      // A size from the log can exceed the original one.
      cutBytes = Math.max(cutBytes, stretch.fromBytes());
    }
    return true;
  }

  private boolean isCurrent() {
    return !partition.isRemoved()
        && history.exact() == exact
        && history.firstLogged() < stretch.to()
        && partition.topic().retention().equals(retention);
  }

  private boolean remove(LogPage page) {
    LongPredicate old = partition.topic().olderThan(ageMillis == 0 ? Long.MAX_VALUE : ageMillis);
    for (int i = 0; i < page.size(); i++) {
      Message message = page.message(i);
      long rest = chain.bytes() - cutBytes - message.memoryBytes();
      if (!old.test(message.visibleMillis()) && (maxBytes == 0 || rest < maxBytes)) {
        passFreed(page.offset(i));
        return end(message.visibleMillis(), message.memoryBytes());
      }
      cut = page.offset(i) + 1;
      cutBytes += message.memoryBytes();
    }
    if (next >= stretch.to()) {
      passFreed(stretch.to());
      return end(stretch.toMillis(), 0);
    }
    if (exact) {
      history.moveTo(cut);
    }
    return true;
  }

  /**
   * Moves the cut over the offsets that the log lacks before this one. The log frees what a
   * retention has removed, and a crash can bring back an earlier first offset. Damaged messages may
   * still be repaired, and a reader may still hold QoS 0 messages of this run, so both stay.
   */
  private void passFreed(long before) {
    long end = Math.min(before, partition.recovery().replayedEnd());
    if (exact && cut < end) {
      cut = partition.firstLost(cut, end);
    }
  }

  private boolean end(long firstMillis, int firstBytes) {
    if (exact) {
      history.moveTo(cut);
      partition.services().clock().swept();
    }
    history.beginsWith(cut, cutBytes, firstMillis, firstBytes);
    return false;
  }
}

package io.blipmq.core.delivery.attempt;

import io.blipmq.core.port.LogRecord;
import io.blipmq.core.runtime.SortedBlocks;
import io.blipmq.core.topic.EngineServices;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;

/**
 * The stored {@link Attempts} of a group in one partition. Guarded by the subscription's lock.
 *
 * <p>A message that has come back has a <i>row</i>. Rows are charged as message memory, and are
 * never refused. Changed rows are written just before the group's next settlement record, and again
 * if the journal refuses that round. A recorded delivery has a {@link DeliveryEntry}, which is
 * written at once and overrides the row.
 *
 * <p>Both stay until the journal has stored the message's settlement; otherwise a crash in between
 * would reset its attempts.
 */
public final class AttemptTable {
  private static final int ROWS_PER_RECORD = 32;
  private static final Comparator<Attempts> BY_OFFSET = Comparator.comparingLong(row -> row.offset);

  /** Its small multiples are far apart in 16 bits, so ended leases do not make up for a seek. */
  private static final int GENERATIONS_PER_SEEK = 40_503;

  private final AttemptStore store;
  private final EngineServices services;
  private final int topic;
  private final int partition;
  private final Runnable changed;
  private final SortedBlocks<Attempts> rows = new SortedBlocks<>(BY_OFFSET);

  /** No row is beyond this offset, which spares new messages the search. */
  private long highest = -1;

  /** The offsets that have a {@link DeliveryEntry}, and those whose row is about to replace it. */
  private final TreeSet<Long> entries = new TreeSet<>();

  private final Set<Long> replaced = new LinkedHashSet<>();

  /** The holders from before the start, until their leases are restored. */
  private final TreeMap<Long, Holder> holders = new TreeMap<>();

  private Round next = new Round();
  private Round writing = new Round();

  /** Whether the journal may have rows that a seek must end. */
  private boolean hadRows;

  private int seeks;

  private record Range(long from, long to) {}

  /** The changes that go with one settlement record. */
  private static final class Round {
    final Set<Attempts> stored = new LinkedHashSet<>();
    final List<Range> settled = new ArrayList<>();
    boolean reset;

    /** Whether all rows are written, which takes less memory than a list of them. */
    boolean all;
  }

  /** Creates an empty table. {@code changed} must cause a settlement record for the partition. */
  public AttemptTable(AttemptStore store, int topic, int partition, Runnable changed) {
    this.store = store;
    this.services = store.services;
    this.topic = topic;
    this.partition = partition;
    this.changed = changed;
  }

  /** Returns the row of an offset, or null. */
  public @Nullable Attempts get(long offset) {
    Attempts row = ceiling(offset);
    return row != null && row.offset == offset ? row : null;
  }

  /** Returns the first row at or after an offset, or null. */
  public @Nullable Attempts ceiling(long offset) {
    return offset > highest ? null : rows.first(row -> row.offset >= offset);
  }

  /**
   * Returns the generation of a message, which rises whenever one of its leases ends, and with each
   * seek. Only its low 16 bits count.
   */
  public int generation(long offset) {
    Attempts row = get(offset);
    return seeks * GENERATIONS_PER_SEEK + (row == null ? 0 : row.endedLeases);
  }

  /** Starts a new generation of all messages, after a seek has cleared the table. */
  public void sought() {
    seeks++;
    recordSeeks();
  }

  /** Returns whether the number of seeks is all that it has, and the journal has that. */
  public boolean isEmpty() {
    return rows.first() == null && entries.isEmpty() && !next.reset && !writing.reset;
  }

  public int seeks() {
    return seeks;
  }

  /** Sets the number of seeks, which a row has kept. */
  public void seeks(int count) {
    seeks = count;
  }

  /** Has the next round end all earlier rows, after a seek that the journal does not have yet. */
  public void recordSeeks() {
    next.reset = true;
    store.changed(this);
  }

  /** Returns the holders from before the start by offset. The caller removes those it restores. */
  public NavigableMap<Long, Holder> holders() {
    return holders;
  }

  /** Keeps a row in memory, without writing it. */
  public void keep(Attempts row) {
    if (!row.listed) {
      row.listed = true;
      hadRows = true;
      highest = Math.max(highest, row.offset);
      rows.add(row);
      store.errors().retain(row.error);
      services.budget().take(Attempts.BYTES);
    }
  }

  /** Stores that nobody holds a message, and how long it waits. */
  public void store(Attempts row, long waitNanos) {
    keep(row);
    row.storedMillis = services.millis();
    row.backoffMillis = Math.max(0, waitNanos / 1_000_000);
    next.stored.add(row);
    if (entries.contains(row.offset)) {
      replaced.add(row.offset);
    }
    store.changed(this);
    changed.run();
  }

  /** Stores that no message waits for a backoff, or for its holder from before the start. */
  public void endLeasesAndBackoffs() {
    for (Attempts row = ceiling(0); row != null; row = ceiling(row.offset + 1)) {
      if (holders.remove(row.offset) != null) {
        row.leaseEnded(false);
        store(row, 0);
      } else if (row.backoffMillis > 0) {
        row.backoffMillis = 0;
        next.all = true;
      }
    }
    if (next.all) {
      store.changed(this);
      changed.run();
    }
  }

  /** Stores the row of a message that stays with its holder. */
  public void storeHeld(Attempts row) {
    keep(row);
    row.backoffMillis = 0;
    next.stored.add(row);
    store.changed(this);
    changed.run();
  }

  /** Replaces a message's last error. {@link #store} must follow. */
  public void failed(Attempts row, Failure failure) {
    keep(row);
    store.errors().release(row.error);
    row.error = store.errors().append(name(row.offset), failure);
  }

  /** Reads a message's last error. Completes on any thread. */
  public CompletableFuture<Optional<Failure>> lastFailure(long offset) {
    Attempts row = get(offset);
    return store.errors().read(row == null ? 0 : row.error, name(offset));
  }

  /**
   * Records a delivery; returns false if there is no memory for that.
   *
   * @param holder null for an embedded consumer
   */
  public boolean delivered(Attempts attempts, @Nullable Holder holder) {
    attempts.storedMillis = services.millis();
    attempts.backoffMillis = 0;
    return put(attempts.offset, DeliveryEntry.of(attempts, holder, holder == null));
  }

  /** Returns whether a delivery is recorded, and its end is not. */
  public boolean isHeld(long offset) {
    return entries.contains(offset) && !replaced.contains(offset);
  }

  /** Returns the offsets of a range that are {@link #isHeld}, in order. The end is exclusive. */
  public List<Long> heldBetween(long from, long to) {
    return entries.subSet(from, to).stream().filter(this::isHeld).toList();
  }

  private boolean put(long offset, DeliveryEntry entry) {
    boolean written = store.put(name(offset), entry.value());
    if (written) {
      entries.add(offset);
      replaced.remove(offset);
    }
    // Force a settlement record after this entry, so that waiting for that record covers both.
    changed.run();
    return written;
  }

  /** Notes that a range of offsets is settled. The end is exclusive. */
  public void settled(long from, long to) {
    Long entry = entries.isEmpty() ? null : entries.ceiling(from);
    Attempts row = ceiling(from);
    if ((entry != null && entry < to) || (row != null && row.offset < to)) {
      if (!holders.isEmpty()) {
        holders.subMap(from, to).clear();
      }
      next.settled.add(new Range(from, to));
      store.changed(this);
    }
  }

  /** Writes the changed rows, with those of a refused round. */
  void recording() {
    writing.reset |= next.reset;
    writing.all |= next.all;
    writing.stored.addAll(next.stored);
    writing.settled.addAll(next.settled);
    next = new Round();
    if (writing.reset) {
      store.append(record(true, List.of()));
    }
    for (Iterator<Attempts> each = writing.stored.iterator(); each.hasNext(); ) {
      List<Long> numbers = new ArrayList<>();
      for (int i = 0; i < ROWS_PER_RECORD && each.hasNext(); i++) {
        each.next().encode(numbers);
      }
      store.append(record(false, numbers));
    }
    for (long from = writing.all ? 0 : -1; from >= 0; ) {
      from = checkpoint(from, store::append);
    }
    while (!replaced.isEmpty()) {
      removeEntry(replaced.iterator().next());
    }
  }

  /** Removes the rows and entries of the settlements that the journal has now stored. */
  void recorded() {
    Round done = writing;
    writing = new Round();
    done.settled.forEach(range -> remove(range.from(), range.to()));
  }

  /** Removes a range at once. The end is exclusive. */
  private void remove(long from, long to) {
    for (Attempts row = ceiling(from); row != null && row.offset < to; row = ceiling(from)) {
      assert row.slot < 0 : "a settled message waits for a retry: " + row.offset;
      rows.remove(row);
      next.stored.remove(row);
      row.listed = false;
      store.errors().release(row.error);
      row.error = 0;
      services.budget().release(Attempts.BYTES);
    }
    for (Long at = entries.ceiling(from); at != null && at < to; at = entries.ceiling(from)) {
      removeEntry(at);
    }
  }

  private void removeEntry(long offset) {
    entries.remove(offset);
    replaced.remove(offset);
    store.remove(name(offset));
  }

  /** Forgets everything, because the cursor has moved or is gone. */
  public void clear() {
    boolean reset = hadRows && store.isLoaded();
    remove(0, Long.MAX_VALUE);
    holders.clear();
    writing = new Round();
    next = new Round();
    next.reset = reset;
    if (reset) {
      store.changed(this);
    }
  }

  // ---- checkpoints and recovery

  /** Appends the next rows from an offset on; returns where to go on, or -1 at the end. */
  long checkpoint(long from, Consumer<LogRecord> log) {
    List<Long> numbers = new ArrayList<>();
    Attempts row = ceiling(from);
    for (int i = 0; i < ROWS_PER_RECORD && row != null; i++) {
      row.encode(numbers);
      row = ceiling(row.offset + 1);
    }
    if (!numbers.isEmpty() || seeks != 0) {
      log.accept(record(false, numbers));
    }
    return row == null ? -1 : row.offset;
  }

  /** Replays rows. */
  public void recover(LogRecord.AttemptRows record) {
    seeks = record.seeks();
    if (record.reset()) {
      remove(0, Long.MAX_VALUE);
    }
    for (Iterator<Long> numbers = record.rows().iterator(); numbers.hasNext(); ) {
      Attempts row = Attempts.decode(numbers);
      remove(row.offset, row.offset + 1);
      keep(row);
    }
  }

  /** Replays a settlement, which ends the rows that it covers. */
  public void recover(LogRecord.Settle record) {
    remove(0, record.floor());
    for (int i = 0; i < record.ranges().size(); i += 2) {
      remove(record.ranges().get(i), record.ranges().get(i + 1));
    }
  }

  /** Applies a recovered entry of the table. */
  void recover(long offset, DeliveryEntry entry) {
    Attempts known = get(offset);
    if (known != null && entry.isOlderThan(known)) {
      removeEntry(offset);
      return;
    }
    Attempts row = known == null ? new Attempts(offset) : known;
    entry.copyTo(row);
    keep(row);
    entries.add(offset);
    Holder holder = entry.holder(services.millis());
    if (holder != null) {
      holders.put(offset, holder);
    }
    if (entry.wasRunning()) {
      row.workerLost(row.isSuspect());
      store(row, 0);
    }
  }

  /** Visits the offsets of the rows from an offset on. */
  public void forEachFrom(long offset, LongConsumer visitor) {
    for (Attempts row = ceiling(offset); row != null; row = ceiling(row.offset + 1)) {
      visitor.accept(row.offset);
    }
  }

  /** Ends recovery by removing the rows and entries of settled messages. */
  public void recovered(LongPredicate isSettled) {
    for (Attempts row = ceiling(0); row != null; row = ceiling(row.offset + 1)) {
      if (isSettled.test(row.offset)) {
        holders.remove(row.offset);
        remove(row.offset, row.offset + 1);
      }
    }
  }

  private LogRecord record(boolean reset, List<Long> numbers) {
    return store.record(topic, partition, reset, seeks, numbers);
  }

  private String name(long offset) {
    return topic + "/" + partition + "/" + offset;
  }
}

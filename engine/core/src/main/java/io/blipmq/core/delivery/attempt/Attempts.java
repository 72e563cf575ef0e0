package io.blipmq.core.delivery.attempt;

import io.blipmq.core.port.LogRecord;
import io.blipmq.core.runtime.EngineClock;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The history of a message that has come back from a consumer. While the message waits long,
 * nothing else of it is in memory. Guarded by the subscription's lock.
 *
 * <p>The broker cannot see which of a dead worker's messages killed it. So a message that was held
 * by {@value #LOSSES_OF_A_SUSPECT} workers when they were lost becomes a <i>suspect</i>, and is
 * delivered alone. A lost worker counts against a message only if the message ran alone.
 */
public final class Attempts {
  /** The memory of an instance, with its slots in an index and in a schedule. */
  public static final int BYTES = 108;

  private static final int LOSSES_OF_A_SUSPECT = 2;
  private static final int OVERDUE = 1;
  private static final int CANCELED = 2;

  public final long offset;

  /** How often the message had been delivered when it last came back. */
  int deliveries;

  /** Negative acknowledgements and missed deadlines; these count against the retry limit. */
  int failures;

  /** How many workers were lost while they held the message. */
  int losses;

  /** How many workers were lost while they held only this message, as a suspect. */
  int blames;

  /** Whether an ack deadline has passed, so that a late acknowledgement may still arrive. */
  boolean overdue;

  /** Whether the message was canceled while a worker held it, and ends with that delivery. */
  boolean canceled;

  // The following fields are set when the payload leaves memory, and are not stored.

  /** The number of the consumer that held the message last; 0 if unknown. */
  int lastConsumer;

  /** Whether the message was returned unstarted, so that its next delivery is not counted. */
  boolean released;

  /** The key that the message blocks while it waits for a retry. */
  @Nullable String key;

  long visibleMillis;

  /** When the backoff ends, on the monotonic clock. */
  long dueNanos;

  /** The place in a schedule of retries; negative if it is in none. */
  int slot = -1;

  /** Whether an {@link AttemptTable} contains this object. */
  boolean listed;

  long storedMillis;
  long backoffMillis;

  /** The offset of the last error in the {@link ErrorLog}; 0 for none. */
  long error;

  /** Counts the leases on the message that have ended, and wraps around. */
  short endedLeases;

  /** One bit for each of the last 16 leases, the latest lowest: whether it expired. */
  private short expiredLeases;

  public Attempts(long offset) {
    this.offset = offset;
  }

  public int deliveries() {
    return deliveries;
  }

  public int failures() {
    return failures;
  }

  public int losses() {
    return losses;
  }

  public int blames() {
    return blames;
  }

  public boolean overdue() {
    return overdue;
  }

  public boolean canceled() {
    return canceled;
  }

  public boolean released() {
    return released;
  }

  public long visibleMillis() {
    return visibleMillis;
  }

  public long dueNanos() {
    return dueNanos;
  }

  public int lastConsumer() {
    return lastConsumer;
  }

  public @Nullable String key() {
    return key;
  }

  /** Returns whether the message is in a {@link RetrySchedule}. */
  public boolean isScheduled() {
    return slot >= 0;
  }

  /** Notes how often the message has been delivered, before this row is stored. */
  public void delivered(int times) {
    deliveries = times;
  }

  /** Counts a negative acknowledgement or a missed deadline. */
  public void failed() {
    failures++;
  }

  public void deadlinePassed() {
    overdue = true;
  }

  public void cancel() {
    canceled = true;
  }

  /** Takes over the facts of an entry that becomes a position. */
  public void deferred(int times, boolean unstarted, long messageVisibleMillis) {
    deliveries = times;
    released = unstarted;
    visibleMillis = messageVisibleMillis;
  }

  public void lastConsumer(int number) {
    lastConsumer = number;
  }

  public void key(@Nullable String blocked) {
    key = blocked;
  }

  public boolean isSuspect() {
    return losses >= LOSSES_OF_A_SUSPECT;
  }

  /** Returns whether no worker has been lost with the message since it became a suspect. */
  public boolean isNewSuspect() {
    return losses == LOSSES_OF_A_SUSPECT;
  }

  /** Counts a worker that was lost with the message; {@code alone} if it ran as a suspect. */
  public void workerLost(boolean alone) {
    blames += alone ? 1 : 0;
    losses++;
  }

  /** Notes that a lease has ended: it has expired, or its owner has returned the message. */
  public void leaseEnded(boolean expired) {
    endedLeases++;
    expiredLeases = (short) ((expiredLeases << 1) | (expired ? 1 : 0));
  }

  /** Returns whether a lease has expired; 1 is the last one that ended, 2 the one before it. */
  public boolean hasExpired(int leasesAgo) {
    return leasesAgo >= 1
        && leasesAgo <= Short.SIZE
        && ((expiredLeases >> (leasesAgo - 1)) & 1) != 0;
  }

  /** Returns the history of the leases as it is stored. */
  int leases() {
    return (endedLeases << Short.SIZE) | Short.toUnsignedInt(expiredLeases);
  }

  void leases(int stored) {
    endedLeases = (short) (stored >> Short.SIZE);
    expiredLeases = (short) stored;
  }

  /** Returns the rest of the stored backoff. A change of the wall clock never makes it longer. */
  public long waitMillis(EngineClock clock) {
    long now = clock.millis();
    long since = Math.max(now - storedMillis, clock.ageMillis(storedMillis, now));
    return Math.max(0, backoffMillis - since);
  }

  /** Appends the numbers of a row of {@link LogRecord.AttemptRows}. */
  void encode(List<Long> rows) {
    Collections.addAll(
        rows,
        offset,
        pair(deliveries, failures),
        pair(losses, blames),
        storedMillis,
        backoffMillis,
        error,
        pair(leases(), (overdue ? OVERDUE : 0) | (canceled ? CANCELED : 0)));
  }

  /** Reads the next row. */
  static Attempts decode(Iterator<Long> rows) {
    var attempts = new Attempts(rows.next());
    long counts = rows.next();
    attempts.deliveries = (int) (counts >> Integer.SIZE);
    attempts.failures = (int) counts;
    long workers = rows.next();
    attempts.losses = (int) (workers >> Integer.SIZE);
    attempts.blames = (int) workers;
    attempts.storedMillis = rows.next();
    attempts.backoffMillis = rows.next();
    attempts.error = rows.next();
    long last = rows.next();
    attempts.leases((int) (last >> Integer.SIZE));
    attempts.overdue = (last & OVERDUE) != 0;
    attempts.canceled = (last & CANCELED) != 0;
    return attempts;
  }

  private static long pair(int high, int low) {
    return ((long) high << Integer.SIZE) | Integer.toUnsignedLong(low);
  }
}

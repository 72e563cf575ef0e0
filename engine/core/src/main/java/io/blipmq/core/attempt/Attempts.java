package io.blipmq.core.attempt;

import io.blipmq.core.port.LogRecord;
import io.blipmq.core.timer.EngineClock;
import java.nio.charset.StandardCharsets;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.zip.CRC32;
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
  public int deliveries;

  /** Negative acknowledgements and missed deadlines; these count against the retry limit. */
  public int failures;

  /** How many workers were lost while they held the message. */
  public int losses;

  /** How many workers were lost while they held only this message, as a suspect. */
  public int blames;

  /** Whether an ack deadline has passed, so that a late acknowledgement may still arrive. */
  public boolean overdue;

  /** Whether the message was canceled while a worker held it, and ends with that delivery. */
  public boolean canceled;

  // The following fields are set when the payload leaves memory, and are not stored.

  /** The number of the consumer that held the message last; 0 if unknown. */
  public int lastConsumer;

  /** Whether the message was returned unstarted, so that its next delivery is not counted. */
  public boolean released;

  /** The key that the message blocks while it waits for a retry. */
  public @Nullable String key;

  public long createdMillis;

  /** When the backoff ends, on the monotonic clock. */
  public long dueNanos;

  /** The place in a schedule of retries; negative if it is in none. */
  public int slot = -1;

  /** Whether an {@link AttemptTable} contains this object. */
  boolean listed;

  long storedMillis;
  long backoffMillis;

  /** The offset of the last error in the {@link ErrorLog}; 0 for none. */
  long error;

  /** The hash of the lease owner that last returned the message; 0 for none. */
  private int returnedBy;

  public Attempts(long offset) {
    this.offset = offset;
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

  /** Notes that a lease owner has returned the message, which uses up its receipt. */
  public void returnedBy(String owner) {
    returnedBy = hash(owner);
  }

  /** Returns whether any lease owner has returned the message. */
  public boolean wasReturned() {
    return returnedBy != 0;
  }

  /** Returns whether this lease owner was the last to return the message. */
  public boolean wasReturnedBy(String owner) {
    return returnedBy == hash(owner);
  }

  /** Owners of requests have consecutive numbers, for which String.hashCode often collides. */
  private static int hash(String owner) {
    var crc = new CRC32();
    crc.update(owner.getBytes(StandardCharsets.UTF_8));
    return crc.getValue() == 0 ? 1 : (int) crc.getValue();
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
        pair(returnedBy, (overdue ? OVERDUE : 0) | (canceled ? CANCELED : 0)));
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
    attempts.returnedBy = (int) (last >> Integer.SIZE);
    attempts.overdue = (last & OVERDUE) != 0;
    attempts.canceled = (last & CANCELED) != 0;
    return attempts;
  }

  private static long pair(int high, int low) {
    return ((long) high << Integer.SIZE) | Integer.toUnsignedLong(low);
  }
}

package io.blipmq.core.subscription;

import io.blipmq.api.BlipException;
import io.blipmq.api.Headers;
import io.blipmq.api.Message;
import io.blipmq.core.table.Table;
import io.blipmq.core.timer.EngineClock;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.IntPredicate;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the {@link Attempts} of a group's messages in a table of the journal, so that they survive
 * a restart and a change of leader. A message that succeeds at once has no entry, unless its group
 * has {@link KeptLeases}. Guarded by the subscription's lock.
 *
 * <p>A job that kills a program with an embedded broker kills the broker too, which then cannot
 * record the loss. So the table marks a group while it has embedded consumers. If the broker finds
 * that mark at startup, it records each of the next {@value #WATCHED_DELIVERIES} deliveries before
 * the program gets it. After another crash, it then knows which messages were running.
 */
public final class AttemptStore {
  /** The table's name. Keys are {@code group/topic/partition/offset}, all numbers. */
  public static final String TABLE = "attempts";

  private static final String EMBEDDED = "embedded";
  private static final int WATCHED_DELIVERIES = 4_096;

  /** An entry that was recovered at startup, and whose message the cursor has not reached yet. */
  record Restored(
      int attempt, long storedMillis, long dueMillis, Attempts attempts, @Nullable Holder holder) {
    /** Returns the remaining backoff. A change of the wall clock never makes it longer. */
    long waitMillis(EngineClock clock) {
      long now = clock.millis();
      long since = Math.max(now - storedMillis, clock.ageMillis(storedMillis, now));
      return Math.max(0, dueMillis - storedMillis - since);
    }
  }

  /**
   * The holder of an in-flight message, in a group that keeps its leases across restarts.
   *
   * @param peer the protocol, as in {@link Leases.Terms}
   * @param deadlineMillis its ack deadline, which begins again after a restart
   * @param untilMillis the end of an extension, since 1970; 0 if there is none
   */
  record Holder(String peer, String owner, long deadlineMillis, long untilMillis) {}

  private final Subscription subscription;
  private final Table table;
  private final String prefix;
  private final Map<Cursor, Map<Long, Restored>> restored = new HashMap<>(0);

  /** The keys of settled messages: those not yet sent to the journal, and those being written. */
  private final List<String> settled = new ArrayList<>(0);

  private final List<String> recording = new ArrayList<>(0);
  private int embeddedConsumers;
  private int watched;

  AttemptStore(Subscription subscription, Table table) {
    this.subscription = subscription;
    this.table = table;
    this.prefix = subscription.id() + "/";
  }

  /** Removes the entries of groups that no longer exist. */
  public static void removeOrphans(Table table, IntPredicate groupExists) {
    for (String key : table.entries().keySet()) {
      if (!groupExists.test(Integer.parseInt(key.substring(0, key.indexOf('/'))))) {
        table.remove(key, Table.NOBODY);
      }
    }
  }

  /** Reads the group's entries, once its cursors are at their recovered positions. */
  void load(List<Cursor> cursors) {
    Map<String, Message> entries = under(prefix);
    if (entries.isEmpty()) {
      return;
    }
    Map<String, Cursor> byPrefix = new HashMap<>();
    cursors.forEach(cursor -> byPrefix.put(prefix(cursor), cursor));
    entries.forEach((key, value) -> {
      int last = key.lastIndexOf('/') + 1;
      Cursor cursor = byPrefix.get(key.substring(0, last));
      if (key.equals(prefix + EMBEDDED)) {
        watched = WATCHED_DELIVERIES;
        table.remove(key, Table.NOBODY);
      } else if (cursor == null || cursor.isSettled(Long.parseLong(key.substring(last)))) {
        table.remove(key, Table.NOBODY);
      } else {
        restore(cursor, Long.parseLong(key.substring(last)), value);
      }
    });
  }

  private void restore(Cursor cursor, long offset, Message value) {
    Headers stored = value.headers();
    Attempts attempts = new Attempts();
    attempts.failures = (int) number(stored, "failures");
    attempts.losses = (int) number(stored, "losses");
    attempts.blames = (int) number(stored, "blames");
    attempts.stored = true;
    // A clock that was set back must not make an extension longer than it was.
    long setBack = Math.max(0, value.createdMillis() - subscription.services().millis());
    String peer = stored.getOrNull("peer");
    Holder holder =
        peer == null
            ? null
            : new Holder(
                peer, value.text(), number(stored, "deadline"), number(stored, "until") - setBack);
    var entry =
        new Restored(
            (int) number(stored, "attempt"),
            value.createdMillis(),
            number(stored, "due"),
            attempts,
            holder);
    if (number(stored, "running") != 0) {
      attempts.workerLost(attempts.isSuspect());
      write(cursor, offset, entry);
    }
    restored.computeIfAbsent(cursor, ignored -> new HashMap<>()).put(offset, entry);
  }

  private static long number(Headers stored, String name) {
    String text = stored.getOrNull(name);
    return text == null ? 0 : Long.parseLong(text);
  }

  /** Returns the restored entry of a message that the cursor has not reached yet, or null. */
  @Nullable Restored peek(Cursor cursor, long offset) {
    return restored.getOrDefault(cursor, Map.of()).get(offset);
  }

  /** Removes and returns the restored entry of a message, or null. */
  @Nullable Restored take(Cursor cursor, long offset) {
    Map<Long, Restored> some = restored.isEmpty() ? null : restored.get(cursor);
    if (some == null) {
      return null;
    }
    Restored entry = some.remove(offset);
    if (some.isEmpty()) {
      restored.remove(cursor);
    }
    return entry;
  }

  /** Stores a message's attempts, and the end of its backoff. */
  void store(UnackedMessage unacked, long waitNanos) {
    long now = subscription.services().millis();
    long due = waitNanos <= 0 ? 0 : now + waitNanos / 1_000_000;
    var entry = new Restored(unacked.attempt, now, due, unacked.attempts(), null);
    write(unacked.cursor, unacked.offset, entry);
  }

  /** Stores the holder of an in-flight message. */
  void store(UnackedMessage unacked, Holder holder) {
    var entry =
        new Restored(
            unacked.attempt, subscription.services().millis(), 0, unacked.attempts(), holder);
    if (!write(unacked.cursor, unacked.offset, entry)) {
      subscription.failureLog().leaseNotRecorded(unacked);
    }
  }

  boolean isRestored(Cursor cursor, long offset) {
    return restored.getOrDefault(cursor, Map.of()).containsKey(offset);
  }

  /** Returns the offsets of the restored entries that were in flight before the restart. */
  List<Long> held(Cursor cursor) {
    return restored.getOrDefault(cursor, Map.of()).entrySet().stream()
        .filter(entry -> entry.getValue().holder() != null)
        .map(Map.Entry::getKey)
        .sorted()
        .toList();
  }

  /** Returns false if there is no memory for the entry. */
  private boolean write(Cursor cursor, long offset, Restored entry) {
    Attempts attempts = entry.attempts();
    Holder holder = entry.holder();
    Message.Builder value =
        Message.builder(holder == null ? "" : holder.owner())
            .header("attempt", Integer.toString(entry.attempt()))
            .header("failures", Integer.toString(attempts.failures))
            .header("losses", Integer.toString(attempts.losses))
            .header("blames", Integer.toString(attempts.blames))
            .header("running", attempts.running ? "1" : "0")
            .header("due", Long.toString(entry.dueMillis()))
            .createdMillis(entry.storedMillis());
    if (holder != null) {
      value
          .header("peer", holder.peer())
          .header("deadline", Long.toString(holder.deadlineMillis()))
          .header("until", Long.toString(holder.untilMillis()));
    }
    boolean written = put(prefix(cursor) + offset, value.build());
    attempts.stored |= written;
    // Force a settlement record after this entry, so that waiting for that record covers both.
    subscription.changed(cursor);
    return written;
  }

  private boolean put(String key, Message value) {
    try {
      table.put(key, value, Table.NOBODY);
      return true;
    } catch (BlipException.QueueFull e) {
      // There is no memory for the entry. The attempts are then lost only if the broker restarts.
      return false;
    }
  }

  /**
   * Notes that a message was settled. Its entry stays until the journal has stored the settlement;
   * otherwise a crash in between would reset the message's attempts.
   */
  void settled(Cursor cursor, long offset) {
    settled.add(prefix(cursor) + offset);
  }

  /** Notes that the journal has begun to write the settlements so far. */
  void recording() {
    recording.addAll(settled);
    settled.clear();
  }

  /** Removes the entries of the settlements that the journal has now stored. */
  void recorded() {
    List<String> keys = List.copyOf(recording);
    recording.clear();
    keys.forEach(key -> table.remove(key, Table.NOBODY));
  }

  /** Removes the entries of messages that were settled before the cursor came to them. */
  void discard(Cursor cursor, long from, long to) {
    for (long offset : List.copyOf(restored.getOrDefault(cursor, Map.of()).keySet())) {
      if (offset >= from && offset < to && take(cursor, offset) != null) {
        settled(cursor, offset);
      }
    }
  }

  /** Removes the entries of a cursor that has moved or is gone. */
  void forget(Cursor cursor) {
    restored.remove(cursor);
    String start = prefix(cursor);
    settled.removeIf(key -> key.startsWith(start));
    recording.removeIf(key -> key.startsWith(start));
    under(start).keySet().forEach(key -> table.remove(key, Table.NOBODY));
  }

  /** Notes that an embedded consumer has attached. */
  void embeddedAttached() {
    if (embeddedConsumers++ == 0) {
      put(prefix + EMBEDDED, Message.of(""));
    }
  }

  /** Notes that an embedded consumer has closed normally. */
  void embeddedLeft() {
    if (--embeddedConsumers == 0) {
      table.remove(prefix + EMBEDDED, Table.NOBODY);
    }
  }

  /** Returns whether first deliveries are recorded too, as they are for a while after a crash. */
  boolean isWatching() {
    return watched > 0;
  }

  /** Returns whether a delivery to an embedded consumer has to be recorded before it runs. */
  boolean watches(UnackedMessage unacked) {
    if (watched > 0) {
      watched--;
      return true;
    }
    return unacked.history != null && unacked.history.losses > 0;
  }

  private String prefix(Cursor cursor) {
    return prefix + cursor.brokerTopic().id() + "/" + cursor.partitionIndex() + "/";
  }

  private Map<String, Message> under(String start) {
    return table.entries().subMap(start, start + Character.MAX_VALUE);
  }
}

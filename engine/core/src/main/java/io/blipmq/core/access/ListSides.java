package io.blipmq.core.access;

import io.blipmq.api.BlipException;
import io.blipmq.api.Durability;
import io.blipmq.api.Message;
import io.blipmq.api.internal.GuardedBy;
import io.blipmq.core.port.MessageLog;
import io.blipmq.core.port.Serials;
import io.blipmq.core.topic.memory.MemoryBudget;
import io.blipmq.core.topic.table.Table;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Records each message's <i>side</i>: whether it was pushed at the left or the right end of a list.
 * A message that was published in another way has no side. Any thread. This object's lock is taken
 * after the partition's, so the class calls nothing but its table.
 *
 * <p>The table is written only when the side changes, just before the push. A row's key is the
 * group's serial and the row's first offset, in hexadecimal. Its value lists the <i>runs</i>,
 * consecutive offsets with the same side, from that offset on: {@code L12 N1 R} means 12 left
 * pushes, one message without a side, and right pushes up to the next row. A restart closes the
 * last run at the end of the partition. So after a crash, the last few seconds of messages from
 * other protocols may have the side of the push before them.
 */
final class ListSides implements MessageLog.AppendListener {
  private static final char LEFT = 'L';
  private static final char RIGHT = 'R';
  private static final char NONE = 'N';
  private static final char UNKNOWN = '?';
  private static final int MAX_ROW_CHARS = 160;
  private static final long RUN_BYTES = 40;
  private static final HexFormat HEX = HexFormat.of();

  /** Consecutive offsets: {@code from} is inclusive and {@code to} exclusive. */
  record Run(long from, long to) {}

  private final Table table;
  private final MemoryBudget budget;
  private final String prefix;

  @GuardedBy("this")
  private final List<Run> lefts = new ArrayList<>(0);

  @GuardedBy("this")
  private final List<Run> rights = new ArrayList<>(0);

  private final StringBuilder row = new StringBuilder(0);

  @GuardedBy("this")
  private long rowStart;

  @GuardedBy("this")
  private long runStart;

  @GuardedBy("this")
  private char side = NONE;

  @GuardedBy("this")
  private long end;

  @GuardedBy("this")
  private boolean deleted;

  private volatile int countedRuns;
  private volatile long leftEnd;
  private volatile long rightEnd;

  /** Whether the current row has changes that still have to be written to the journal. */
  private volatile boolean unwritten;

  ListSides(Table table, MemoryBudget budget, long group) {
    this.table = table;
    this.budget = budget;
    this.prefix = prefix(group);
  }

  /** Returns how the keys of the group with this serial begin. */
  static String prefix(long group) {
    return (Serials.lap(group) == 0 ? HEX.toHexDigits((int) group) : HEX.toHexDigits(group)) + "/";
  }

  /** Loads the runs from the table; {@code visible} is the partition's end offset. */
  synchronized void load(long visible) {
    NavigableMap<Long, Message> rows = rows();
    for (Map.Entry<Long, Message> entry : rows.entrySet()) {
      Long next = rows.higherKey(entry.getKey());
      long limit = next == null ? visible : Math.min(next, visible);
      long at = entry.getKey();
      for (String run : entry.getValue().text().split(" ", -1)) {
        long to =
            run.length() == 1 ? limit : Math.min(limit, at + Long.parseLong(run.substring(1)));
        if (run.charAt(0) != NONE && at < to) {
          add(run.charAt(0) == LEFT, at, to);
        }
        at = to;
      }
    }
    end = visible;
    if (!rows.isEmpty()) {
      startOver(visible);
      begin(visible, NONE);
      // Without a listener, a lone start can defer it. The next message has the row written again.
      table.putBack(key(rowStart), Message.of(row.toString()), Table.NOBODY);
    }
  }

  private NavigableMap<Long, Message> rows() {
    NavigableMap<Long, Message> rows = new TreeMap<>();
    table
        .entries()
        .subMap(prefix, prefix + "g")
        .forEach((key, row) ->
            rows.put(HexFormat.fromHexDigitsToLong(key, prefix.length(), key.length()), row));
    return rows;
  }

  /** Records the side of a push, once the partition has assigned its offsets. */
  synchronized void placed(long first, int count, boolean left) {
    if (deleted) {
      return;
    }
    if (first < end) {
      takeBack(first);
    } else if (first > end) {
      begin(end, NONE);
    }
    begin(first, left ? LEFT : RIGHT);
    end = first + count;
    add(left, first, end);
    write();
  }

  /** Records that the messages between the last push and the partition's end have no side. */
  synchronized void closeAt(long visible) {
    if (visible > end && !deleted) {
      begin(end, NONE);
      end = visible;
      write();
    }
  }

  @GuardedBy("this")
  private void begin(long offset, char next) {
    if (next == side) {
      return;
    }
    if (row.length() > MAX_ROW_CHARS) {
      write();
      row.setLength(0);
    }
    if (row.isEmpty()) {
      rowStart = offset;
    } else {
      row.append(offset - runStart).append(' ');
    }
    row.append(next);
    side = next;
    runStart = offset;
    unwritten = true;
  }

  @GuardedBy("this")
  private void write() {
    if (unwritten && !row.isEmpty()) {
      unwritten = false;
      table.putBack(key(rowStart), Message.of(row.toString()), this);
    }
  }

  private String key(long start) {
    return prefix + HEX.toHexDigits(start);
  }

  /** Forgets the runs from this offset on: the journal refused them, so the offsets are reused. */
  @GuardedBy("this")
  private void takeBack(long offset) {
    for (List<Run> runs : List.of(lefts, rights)) {
      while (!runs.isEmpty() && runs.getLast().to() > offset) {
        Run last = runs.removeLast();
        if (last.from() < offset) {
          runs.add(new Run(last.from(), offset));
        }
      }
    }
    if (offset < runStart) {
      startOver(offset);
    }
  }

  @GuardedBy("this")
  private void startOver(long offset) {
    rows().tailMap(offset, false).keySet().forEach(start -> table.remove(key(start), Table.NOBODY));
    row.setLength(0);
    side = UNKNOWN;
  }

  @GuardedBy("this")
  private void add(boolean left, long from, long to) {
    List<Run> runs = left ? lefts : rights;
    if (!runs.isEmpty() && runs.getLast().to() == from) {
      runs.set(runs.size() - 1, new Run(runs.getLast().from(), to));
    } else {
      runs.add(new Run(from, to));
    }
    if (left) {
      leftEnd = to;
    } else {
      rightEnd = to;
    }
    count();
  }

  @GuardedBy("this")
  private void count() {
    int runs = lefts.size() + rights.size();
    if (runs != countedRuns) {
      budget.state().take((runs - countedRuns) * RUN_BYTES);
      countedRuns = runs;
    }
  }

  int runCount() {
    return countedRuns;
  }

  /** Returns the offset after the last left or right push; 0 if there was none. Takes no lock. */
  long end(boolean left) {
    return left ? leftEnd : rightEnd;
  }

  /** Returns the last run of left or right pushes that starts before an offset, or null. */
  synchronized @Nullable Run before(boolean left, long offset) {
    List<Run> runs = left ? lefts : rights;
    int found = search(runs, offset);
    int index = (found < 0 ? -found - 1 : found) - 1;
    return index < 0 ? null : runs.get(index);
  }

  synchronized List<Run> runs(boolean left) {
    return List.copyOf(left ? lefts : rights);
  }

  /** Forgets a run that is settled, unless it has grown since. */
  synchronized void forget(boolean left, Run run) {
    List<Run> runs = left ? lefts : rights;
    int index = search(runs, run.from());
    if (index >= 0 && runs.get(index).equals(run)) {
      runs.remove(index);
      count();
    }
  }

  private static int search(List<Run> runs, long from) {
    return Collections.binarySearch(runs, new Run(from, from), Comparator.comparingLong(Run::from));
  }

  /** Returns the range of offsets that each table row covers, except for the last row. */
  List<Run> closedRows() {
    List<Long> starts = List.copyOf(rows().keySet());
    List<Run> closed = new ArrayList<>();
    for (int i = 1; i < starts.size(); i++) {
      closed.add(new Run(starts.get(i - 1), starts.get(i)));
    }
    return closed;
  }

  /** Removes rows whose offsets are settled, with their runs. */
  synchronized void removeRows(List<Run> settled) {
    settled.forEach(gone -> table.remove(key(gone.from()), Table.NOBODY));
    for (List<Run> runs : List.of(lefts, rights)) {
      runs.removeIf(run -> {
        int found = search(settled, run.from());
        int index = found < 0 ? -found - 2 : found;
        return index >= 0 && run.to() <= settled.get(index).to();
      });
    }
    count();
  }

  /** Removes all rows and runs, because the list was deleted. */
  synchronized void delete() {
    deleted = true;
    rows().keySet().forEach(start -> table.remove(key(start), Table.NOBODY));
    lefts.clear();
    rights.clear();
    count();
  }

  @Override
  public void appended(Durability durability) {}

  @Override
  public void failed(BlipException reason) {
    unwritten = true;
  }
}

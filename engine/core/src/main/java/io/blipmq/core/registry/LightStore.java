package io.blipmq.core.registry;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blipmq.api.Message;
import io.blipmq.api.Retention;
import io.blipmq.api.TopicName;
import io.blipmq.core.port.Blocking;
import io.blipmq.core.registry.LightTable.Row;
import io.blipmq.core.registry.LightTopics.Path;
import io.blipmq.core.topic.EngineServices;
import io.blipmq.core.topic.HistoryBudget;
import io.blipmq.core.topic.LightEntry;
import io.blipmq.core.topic.LightState;
import io.blipmq.core.topic.LightTopic;
import io.blipmq.core.topic.PatternScan;
import io.blipmq.core.topic.TopicRules;
import io.blipmq.core.topic.memory.MemoryPressure;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the light topics within the memory for history. A change takes the registry lock and {@code
 * lock}, so reading takes either.
 *
 * <p>Each topic has the same share of the {@link HistoryBudget} as an awake one, so a busy topic
 * overwrites only its own history. Topics are deleted only when they are so many that their latest
 * messages alone nearly fill the budget. A hand then goes round the table, and spares the topics
 * that have had a further message since it last passed.
 */
public final class LightStore {
  /** A history grows by this factor. Each step leaves an array for the collector. */
  private static final int GROWTH = 3;

  /** Deleted topics wait for new names in at most this fraction of the budget, uncounted. */
  private static final int SPARE_DIVISOR = 64;

  private static final int PREFETCHED_SLOTS = 32;
  private static final int VISITS_PER_ROUND = 20_000;
  private static final int VISITS_PER_LOCK = 1_000;

  final Object lock;
  final LightTable table;
  private volatile boolean used;

  private final Registry registry;
  private final EngineServices services;
  private final HistoryBudget budget;
  private final int maxMessages;
  private final long maxCapacity;
  private final ArrayDeque<Row> spares = new ArrayDeque<>(0);

  private volatile int size;
  private volatile long bytes;
  private long minimumBytes;
  private long spareBytes;
  private long published;
  private long lastArrival;
  private boolean hasDeleted;

  /** The next slots for a deletion, and for the round. */
  private int hand;

  private int visit;

  /** Creates an empty store. Topics change their form under {@code lock}. */
  LightStore(Registry registry, Object lock, Retention history) {
    this.registry = registry;
    this.lock = lock;
    this.services = registry.services();
    this.budget = services.historyBudget();
    this.table = new LightTable(services.nanos());
    boolean keeps = !history.equals(TopicRules.NO_HISTORY);
    long messages = history.messages() == 0 ? Integer.MAX_VALUE : history.messages();
    this.maxMessages = keeps ? Math.clamp(messages, 1, Integer.MAX_VALUE) : 0;
    this.maxCapacity = history.bytes() / services.environment().limitDivisor();
  }

  /** Returns the number of topics. Takes no lock. */
  int size() {
    return size;
  }

  /** Returns their memory. Takes no lock. */
  public long bytes() {
    return bytes;
  }

  /** Returns the messages that were published to light topics since the start. Any thread. */
  long published() {
    synchronized (lock) {
      return published;
    }
  }

  // ---- finding

  @Nullable Row find(String name) {
    return table.get(name);
  }

  /** Sorts the new topics a few at a time, so that publishers need not wait for all. Any thread. */
  void sort() {
    for (int left = size; left > 0; left -= VISITS_PER_LOCK) {
      synchronized (lock) {
        if (!table.sort(VISITS_PER_LOCK)) {
          return;
        }
      }
    }
  }

  /** Returns the first topic whose name is not before this one, or null. Requires {@code lock}. */
  @Nullable LightEntry ceiling(String name) {
    Iterator<Map.Entry<String, Row>> rows = table.from(name);
    return rows.hasNext() ? rows.next().getValue().topic.entry() : null;
  }

  /** Returns the topics of a name or pattern that have had a message from an arrival number on. */
  List<Row> matching(String pattern, long fromArrival) {
    if (size == 0 || lastArrival < fromArrival) {
      return List.of();
    }
    synchronized (lock) {
      Stream<Row> matching =
          TopicName.isPattern(pattern)
              ? PatternScan.scan(table::from, pattern, "").map(Map.Entry::getValue)
              : Stream.ofNullable(find(pattern));
      return matching.filter(row -> row.topic.lastArrival() >= fromArrival).toList();
    }
  }

  /** Returns some topics with a prefix: those with the highest rates. Any thread. */
  public List<LightEntry> busiest(String prefix, int most) {
    var first = new PriorityQueue<>(Comparator.comparingDouble(LightEntry::messagesPerSecond));
    synchronized (lock) {
      for (int slot = 0; slot < table.slots() && most > 0; slot++) {
        Row row = table.at(slot);
        if (row != null
            && (first.size() < most
                || row.topic.messagesPerSecond() > first.element().messagesPerSecond())
            && row.topic.name().startsWith(prefix)) {
          first.add(row.topic.entry());
          if (first.size() > most) {
            first.remove();
          }
        }
      }
    }
    return List.copyOf(first);
  }

  // ---- publishing, under both locks

  /** Adds a topic that has room for its first message. */
  Row add(byte[] name, int hash, long offset, Message first, long nowNanos) {
    Row row = spares.pollLast();
    if (row == null) {
      row = new Row(new LightTopic(services.arrivals()));
    } else {
      spareBytes -= row.topic.bytes();
    }
    row.topic.begin(name, offset, maxMessages == 0 ? 0 : first.memoryBytes(), nowNanos);
    row.used = false;
    enter(row, hash, row.topic.capacity());
    Blocking.reached(Path.BORN_LIGHT);
    return row;
  }

  /** Adds a topic that has been awake. */
  void add(String name, LightTopic topic, LightState state) {
    byte[] utf8 = name.getBytes(UTF_8);
    topic.resume(utf8, state, services.nanos());
    lastArrival = Math.max(lastArrival, topic.lastArrival());
    int latest =
        state.messages().isEmpty() ? 0 : state.messages().getLast().message().memoryBytes();
    enter(new Row(topic), table.hash(utf8), latest);
  }

  /** Returns whether it has ever had a topic. Any thread. */
  boolean wasUsed() {
    return used;
  }

  private void enter(Row row, int hash, int latestBytes) {
    if (!used) {
      used = true;
    }
    table.add(row, hash);
    size = table.size();
    count(row, latestBytes, false);
  }

  /** Resizes a history for its next message, if its share has changed or it has not reached it. */
  void makeRoom(Row row, Message next) {
    row.used = true;
    LightTopic topic = row.topic;
    int needed = next.memoryBytes();
    if (maxMessages == 0 || topic.hasRoom(needed)) {
      return;
    }
    int capacity = topic.capacity();
    long share = budget.shareBytes();
    // The share moves a little all the time, so a history stays where it is within a margin.
    long wanted = Math.min(maxCapacity, share - share / 4);
    boolean grows =
        capacity < wanted - wanted / 4
            && topic.count() < maxMessages
            && services.budget().pressure() == MemoryPressure.NONE;
    if (grows || capacity < needed || capacity > Math.max(share, 2L * needed)) {
      long asked = grows ? Math.max((long) GROWTH * capacity, capacity + needed) : capacity;
      topic.resize((int) Math.max(needed, Math.min(wanted, asked)));
      count(row, needed, true);
    } else {
      Blocking.reached(Path.OVERWROTE_HISTORY);
    }
  }

  /** Appends a message for which a topic has room, and returns its offset. */
  long append(Row row, Message message, long arrival) {
    published++;
    lastArrival = arrival;
    return row.topic.append(message, arrival, maxMessages);
  }

  /** Brings the budgets up to date with a topic's size. A growing history asks for more. */
  private void count(Row row, int latestBytes, boolean growing) {
    int now = row.topic.bytes();
    count(row, now, now - row.topic.capacity() + latestBytes, growing ? (long) GROWTH * now : now);
  }

  @SuppressWarnings("NonAtomicVolatileUpdate") // only the holder of the registry lock writes
  private void count(Row row, int counted, int minimum, long demand) {
    int more = counted - row.countedBytes;
    services.budget().take(more);
    budget.report(row.demandBytes, demand, more, Math.max(0, more));
    bytes += more;
    minimumBytes += minimum - row.minimumBytes;
    row.countedBytes = counted;
    row.minimumBytes = minimum;
    row.demandBytes = demand;
  }

  // ---- giving way, under the registry lock

  /** Deletes topics if they are too many. While memory is short, they may not take more of it. */
  void trim(long bytesBefore) {
    while (minimumBytes > budget.limitBytes() - budget.limitBytes() / 4) {
      delete(nextUnused());
    }
    while (bytes > bytesBefore && services.budget().pressure() != MemoryPressure.NONE) {
      giveWay();
    }
  }

  /** Halves a long history, or deletes a topic if none is long. Returns the freed memory. */
  long giveWay() {
    long before = bytes;
    while (size > 0 && bytes == before) {
      if (bytes <= 2 * minimumBytes) {
        delete(nextUnused());
      } else {
        Row row = next();
        if (row.countedBytes > 2 * row.minimumBytes) {
          shorten(row, row.topic.capacity() / 2);
        }
      }
    }
    return before - bytes;
  }

  private void shorten(Row row, long capacity) {
    int latest = row.minimumBytes - (row.countedBytes - row.topic.capacity());
    synchronized (lock) {
      row.topic.resize((int) Math.max(latest, capacity));
      count(row, latest, false);
    }
  }

  private Row nextUnused() {
    Row row = next();
    for (; row.used; row = next()) {
      row.used = false;
    }
    return row;
  }

  /** Moves the hand to the next topic. There must be one. */
  private Row next() {
    Row row;
    do {
      hand = hand + 1 < table.slots() ? hand + 1 : 0;
      if (hand % PREFETCHED_SLOTS == 0) {
        table.prefetchSlots(hand, hand + PREFETCHED_SLOTS);
      }
      row = table.at(hand);
    } while (row == null);
    return row;
  }

  /** Takes a topic out, before it wakes or is deleted. Requires {@code lock} too. */
  void remove(Row row) {
    table.remove(row);
    size = table.size();
    count(row, 0, 0, 0);
  }

  /** Deletes a topic. A new one of its name continues after its offsets. */
  void delete(Row row) {
    LightTopic topic = row.topic;
    LightEntry entry = topic.entry();
    synchronized (lock) {
      remove(row);
    }
    HistoryWalks.left(row, null, null);
    hasDeleted = true;
    registry.topics().floors().raise(entry.name(), entry.endOffset());
    registry.epochs().deleted(entry, topic.removal(), topic.newestMillis());
    if (topic.isReusable() && spareBytes + topic.bytes() <= budget.limitBytes() / SPARE_DIVISOR) {
      spares.addLast(row);
      spareBytes += topic.bytes();
    }
    Blocking.reached(Path.DELETED_LIGHT);
  }

  /** Deletes all topics at a clean stop. Returns whether any has been deleted since the start. */
  public boolean deleteAll() {
    return registry.locked(() -> {
      while (size > 0) {
        delete(next());
      }
      return hasDeleted;
    });
  }

  // ---- the regular round

  /** Measures the next topics' rates, and ends what idle ones keep. Runs on the timer thread. */
  void round() {
    int left =
        registry.locked(() -> {
          spares.clear();
          spareBytes = 0;
          synchronized (lock) {
            table.shrink();
          }
          return Math.min(VISITS_PER_ROUND, table.slots());
        });
    for (; left > 0; left -= VISITS_PER_LOCK) {
      int visits = Math.min(left, VISITS_PER_LOCK);
      var ignored = registry.locked(() -> visitNext(visits));
    }
  }

  private boolean visitNext(int visits) {
    long nowNanos = services.nanos();
    for (int i = 0; i < visits; i++) {
      visit = visit + 1 < table.slots() ? visit + 1 : 0;
      Row row = table.at(visit);
      if (row != null) {
        visit(row, nowNanos);
      }
    }
    return true;
  }

  private void visit(Row row, long nowNanos) {
    LightTopic topic = row.topic;
    long idleMillis;
    synchronized (lock) {
      idleMillis = TimeUnit.NANOSECONDS.toMillis(topic.sample(nowNanos));
    }
    if (row.filtersVersion != registry.subscriptions().tails().version()) {
      row.forgetTails();
    }
    long ageMillis = registry.config().historyAge().toMillis();
    if ((ageMillis > 0 && idleMillis >= ageMillis)
        || (topic.count() == 0 && idleMillis >= TopicExpiry.QUIET_MILLIS)) {
      delete(row);
    } else if (budget.isExceeded()
        && row.countedBytes > Math.max(budget.shareBytes(), row.minimumBytes)) {
      shorten(row, Math.min(topic.capacity(), budget.shareBytes() / 2));
    } else if (idleMillis >= TopicExpiry.QUIET_MILLIS && row.demandBytes > row.countedBytes) {
      count(row, row.countedBytes, row.minimumBytes, row.countedBytes);
    }
  }
}

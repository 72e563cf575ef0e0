package io.blipmq.core;

import io.blipmq.api.BlipException;
import io.blipmq.api.Durability;
import io.blipmq.api.Message;
import io.blipmq.core.port.LogNeeds;
import io.blipmq.core.port.LogPage;
import io.blipmq.core.port.LogRecord;
import io.blipmq.core.port.LogStats;
import io.blipmq.core.port.MessageLog;
import io.blipmq.core.port.ReadRequest;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A log in memory that answers when the test says so, in order, and can refuse. What has been
 * answered survives {@link #crash}; what has not may or may not. Any thread; answers are given by
 * the thread that calls {@link #answer}.
 */
public final class MemoryLog implements MessageLog {
  private record Waiting(LogRecord record, AppendListener listener) {}

  private final List<LogRecord> stored;
  private final Map<Integer, List<LogRecord>> messagesByTopic = new HashMap<>();
  private int indexedRecords;
  private final ArrayDeque<Waiting> waiting = new ArrayDeque<>();
  private volatile boolean automatic = true;
  private volatile @Nullable BlipException failure;
  private volatile @Nullable BlipException refusal;
  private volatile @Nullable BlipException readFailure;
  private volatile @Nullable RuntimeException reclaimFault;
  private volatile BiConsumer<LogRecord, Runnable> aroundAppend = (_, append) -> append.run();
  private volatile Predicate<LogRecord> unwanted = _ -> false;
  private volatile boolean checkpointDue;
  private volatile boolean oldMember;
  private volatile long damagedOffset = -1;
  private volatile Executor readExecutor = Runnable::run;
  private int reads;
  private int messagesRead;
  private volatile Durability durability = Durability.LOG;
  private int replayFrom;

  /** What follows the log in a replay. */
  private Consumer<Reader> rest = reader -> {};

  public MemoryLog() {
    this(List.of());
  }

  public MemoryLog(List<LogRecord> stored) {
    this.stored = new ArrayList<>(stored);
  }

  /** A log of a follower: its replay goes on with what the source shows, until that returns. */
  public static MemoryLog following(Consumer<Reader> source) {
    MemoryLog log = new MemoryLog();
    log.rest = source;
    return log;
  }

  /** Whether appends are answered by {@link #settle} without a call of {@link #answer}. */
  public void automatic(boolean on) {
    automatic = on;
  }

  public void failWith(@Nullable BlipException reason) {
    failure = reason;
  }

  /** What a broker finds that starts after this one was killed, with so many unanswered records. */
  public synchronized MemoryLog crash(int unanswered) {
    List<LogRecord> left = new ArrayList<>(stored);
    waiting.stream().limit(unanswered).forEach(one -> left.add(one.record()));
    return new MemoryLog(left);
  }

  public synchronized int unanswered() {
    return waiting.size();
  }

  public synchronized List<LogRecord> records() {
    return List.copyOf(stored);
  }

  /** Answers everything that waits, and what that brings. */
  public void settle() {
    while (automatic && answer()) {}
  }

  /** Answers the oldest append; false if there is none. */
  public boolean answer() {
    Waiting next;
    BlipException refused;
    synchronized (this) {
      next = waiting.poll();
      refused = failure;
      if (next != null && refused == null) {
        stored.add(next.record());
      }
    }
    if (next == null) {
      return false;
    }
    if (refused == null) {
      boolean unsynced = durability == Durability.SYNCED && !next.listener().isAwaited();
      next.listener().appended(unsynced ? Durability.LOG : durability);
    } else {
      next.listener().failed(refused);
    }
    return true;
  }

  @Override
  public void replay(Reader reader) {
    List<LogRecord> all = records();
    for (LogRecord record : all.subList(replayFrom, all.size())) {
      reader.read(record, 64);
    }
    rest.accept(
        new Reader() {
          @Override
          public void read(LogRecord record, long bytes) {
            synchronized (MemoryLog.this) {
              stored.add(record);
            }
            reader.read(record, bytes);
          }

          @Override
          public LogNeeds pause() {
            return reader.pause();
          }
        });
  }

  /** Reads at once; so what a page holds is what the log holds at the call. */
  @Override
  public void read(ReadRequest request, PageListener listener) {
    readExecutor.execute(() -> readNow(request, listener));
  }

  /** Lets a test decide when reads happen. */
  public void readOn(Executor executor) {
    readExecutor = executor;
  }

  private void readNow(ReadRequest request, PageListener listener) {
    BlipException unreadable = readFailure;
    if (unreadable != null) {
      listener.failed(unreadable);
      return;
    }
    reads++;
    List<Long> offsets = new ArrayList<>();
    List<Message> messages = new ArrayList<>();
    List<Long> arrivals = new ArrayList<>();
    List<Long> lost = List.of();
    long bytes = 0;
    for (LogRecord record : messageRecords(request.topic())) {
      if (record instanceof LogRecord.Publish publish && publish.firstOffset() == damagedOffset) {
        lost = List.of(damagedOffset, damagedOffset + publish.messages().size());
      } else if (bytes < request.maxBytes()) {
        int before = messages.size();
        collect(record, request, offsets, messages);
        for (Message message : messages.subList(before, messages.size())) {
          bytes += message.memoryBytes();
          arrivals.add(arrival(record));
        }
      }
    }
    messagesRead += messages.size();
    long next = bytes < request.maxBytes() ? request.to() : offsets.getLast() + 1;
    listener.read(
        new LogPage(
            offsets.stream().mapToLong(Long::longValue).toArray(),
            messages.toArray(Message[]::new),
            arrivals.stream().mapToLong(Long::longValue).toArray(),
            messages.size(),
            next,
            1,
            lost));
  }

  /** Returns the records that hold messages of a topic. */
  private synchronized List<LogRecord> messageRecords(int topic) {
    while (indexedRecords < stored.size()) {
      LogRecord record = stored.get(indexedRecords++);
      switch (record) {
        case LogRecord.Publish publish -> indexOf(publish.topic()).add(record);
        case LogRecord.Release release -> indexOf(release.topic()).add(record);
        case LogRecord.Delay delay -> indexOf(delay.topic()).add(record);
        default -> {}
      }
    }
    return List.copyOf(indexOf(topic));
  }

  private List<LogRecord> indexOf(int topic) {
    return messagesByTopic.computeIfAbsent(topic, _ -> new ArrayList<>());
  }

  /** Makes the record that begins at an offset unreadable. For a log with one partition. */
  public void damage(long offset) {
    damagedOffset = offset;
  }

  private static long arrival(LogRecord record) {
    return switch (record) {
      case LogRecord.Publish publish -> publish.arrival();
      case LogRecord.Release release -> release.arrival();
      default -> 0;
    };
  }

  private static void collect(
      LogRecord record, ReadRequest request, List<Long> offsets, List<Message> messages) {
    switch (record) {
      case LogRecord.Publish publish
          when publish.topic() == request.topic() && publish.partition() == request.partition() -> {
        for (int i = 0; i < publish.messages().size(); i++) {
          collect(publish.firstOffset() + i, publish.messages().get(i), request, offsets, messages);
        }
      }
      case LogRecord.Release release
          when release.topic() == request.topic() && release.partition() == request.partition() ->
          collect(release.offset(), release.message(), request, offsets, messages);
      case LogRecord.Delay delay
          when delay.topic() == request.topic()
              && request.partition() == LogRecord.Delay.PARTITION ->
          collect(delay.offset(), delay.message(), request, offsets, messages);
      default -> {}
    }
  }

  private static void collect(
      long offset,
      Message message,
      ReadRequest request,
      List<Long> offsets,
      List<Message> messages) {
    if (offset >= request.from() && offset < request.to()) {
      offsets.add(offset);
      messages.add(message);
    }
  }

  /** Whether pages can't be read now, and why. */
  public void failReadsWith(@Nullable BlipException reason) {
    readFailure = reason;
  }

  /** How many messages all pages have held. */
  public int messagesRead() {
    return messagesRead;
  }

  /** How many pages have been read. */
  public int reads() {
    return reads;
  }

  /** Asks the engine what it needs of every partition that has records, and keeps the rest. */
  @Override
  public void reclaim(LogNeeds needs) {
    RuntimeException fault = reclaimFault;
    if (fault != null) {
      throw fault;
    }
    needs.pinned(List.of());
  }

  /** Makes {@link #reclaim} throw, as a bug in it would. */
  public void failReclaimWith(RuntimeException fault) {
    reclaimFault = fault;
  }

  /** Says that it is time for a checkpoint, or not. */
  public void checkpointDue(boolean due) {
    checkpointDue = due;
  }

  /** What a broker finds that starts from the last complete checkpoint. */
  public synchronized MemoryLog crashAfterCheckpoint() {
    int end = -1;
    int begin = 0;
    for (int i = stored.size() - 1; i >= 0 && begin == 0; i--) {
      if (end < 0 && stored.get(i) instanceof LogRecord.CheckpointEnd) {
        end = i;
      } else if (end >= 0 && stored.get(i) instanceof LogRecord.CheckpointBegin) {
        begin = i;
      }
    }
    MemoryLog next = new MemoryLog(stored);
    next.replayFrom = begin;
    return next;
  }

  @Override
  public void append(LogRecord record, Durability atLeast, AppendListener listener) {
    BlipException refused = refusal;
    if (refused == null && unwanted.test(record)) {
      refused = new BlipException.StorageFull("no space for this record");
    }
    if (refused != null) {
      listener.failed(refused);
      return;
    }
    aroundAppend.accept(
        record,
        () -> {
          synchronized (this) {
            waiting.add(new Waiting(record, listener));
          }
        });
  }

  /** Lets a test act, or hold the thread up, before and after a record takes its place. */
  public void aroundAppend(BiConsumer<LogRecord, Runnable> around) {
    aroundAppend = around;
  }

  /** Whether delayed messages are refused within the call. */
  public void refuseDelays(boolean on) {
    refuseOnly(
        one -> on && (one instanceof LogRecord.Delay || one instanceof LogRecord.DelayedPositions));
  }

  /** Refuses some records within the call, for lack of space. */
  public void refuseOnly(Predicate<LogRecord> records) {
    unwanted = records;
  }

  /** Whether appends are refused within the call, as a closed log does. */
  public void refuseAtOnce(@Nullable BlipException reason) {
    refusal = reason;
  }

  /** Makes the log act as a journal with the default policy. */
  public MemoryLog syncedOnlyWhenAwaited() {
    durability = Durability.SYNCED;
    return this;
  }

  /** Sets whether a member of the cluster has only the oldest format level, or is silent. */
  public void hasOldMember(boolean has) {
    oldMember = has;
  }

  @Override
  public boolean supports(LogRecord record) {
    return !oldMember;
  }

  /** Makes the log act as the log of a cluster. */
  public MemoryLog replicated() {
    durability = Durability.REPLICATED;
    return this;
  }

  @Override
  public Durability durability() {
    return durability;
  }

  @Override
  public Health health() {
    BlipException reason = failure;
    return reason == null ? Health.OK : new Health(false, String.valueOf(reason.getMessage()));
  }

  @Override
  public LogStats stats() {
    return new LogStats(
        0,
        0,
        0,
        0,
        0,
        0,
        0,
        0,
        checkpointDue ? 1L << 30 : 0,
        checkpointDue,
        LogStats.Compactions.NONE);
  }

  @Override
  public void close() {
    settle();
  }
}

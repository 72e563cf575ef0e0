package io.blipmq.journal;

import io.blipmq.api.BlipException;
import io.blipmq.api.Durability;
import io.blipmq.api.FsyncPolicy;
import io.blipmq.api.spi.Logger;
import io.blipmq.core.port.EventLoopThread;
import io.blipmq.core.port.LogNeeds;
import io.blipmq.core.port.LogRecord;
import io.blipmq.core.port.LogSnapshot;
import io.blipmq.core.port.LogStats;
import io.blipmq.core.port.LogThread;
import io.blipmq.core.port.MessageLog;
import io.blipmq.core.port.ReadRequest;
import io.blipmq.journal.disk.Disk;
import io.blipmq.journal.disk.DiskFailures;
import io.blipmq.journal.disk.FileDisk;
import io.blipmq.journal.format.RecordDescriptor;
import io.blipmq.journal.format.RecordEncoder;
import io.blipmq.journal.recovery.Damage;
import io.blipmq.journal.recovery.JournalHealth;
import io.blipmq.journal.recovery.RecoveryPolicy;
import io.blipmq.journal.recovery.Replay;
import io.blipmq.journal.recovery.TopicNames;
import io.blipmq.journal.segment.Checkpoints;
import io.blipmq.journal.segment.LogEnd;
import io.blipmq.journal.segment.LogSegments;
import io.blipmq.journal.segment.StoredSegment;
import java.io.IOException;
import java.util.List;
import java.util.Optional;

/**
 * The write-ahead log on a local disk. Any thread may append; listeners are called in the order of
 * the appends, by the journal's own thread, {@code blipmq-journal}, or by an event loop that writes
 * what it has appended itself, where no append waits for a sync.
 *
 * <p>An append is refused on the spot, by the calling thread and before {@link #append} returns,
 * where no disk is needed to know it: the journal is closed, the record is larger than {@value
 * RecordDescriptor#MAX_PAYLOAD_BYTES} bytes, more is asked than a single disk can give, or too much
 * waits already.
 */
public final class Journal implements MessageLog {
  private static final Logger LOG = Logger.of(Journal.class);

  /** How long the writer looks for more before it parks, where every append waits for a sync. */
  private static final long SPIN_NANOS = 20_000;

  private final JournalConfig config;
  private final JournalContext context;
  private final SegmentWriter segments;
  private final JournalWriter writer;
  private final ReadingThread reading;
  private final PageReads pageReads;
  private final Snapshots snapshots;
  private final Reclaimer reclaimer;
  private final SpaceLimit space;
  private final Runnable writeHere;

  /** The writer's; empty if whoever has the journal steps it. */
  private final Optional<Thread> thread;

  /** Guarded by this. */
  private State state = State.OPENED;

  private enum State {
    OPENED,
    RUNNING,
    CLOSED
  }

  private Journal(JournalConfig config, Disk disk, boolean threaded) {
    this.config = config;
    var counters = new JournalCounters();
    var syncer = new Syncer(disk, counters);
    boolean waitsForSync = config.policy() instanceof FsyncPolicy.EveryN;
    var log = new LogSegments();
    var checkpoints = new Checkpoints();
    var reserve = new Reserve(disk, checkpoints, config.segmentBytes());
    space = new SpaceLimit(config, log, checkpoints, reserve);
    Optional<IntervalSync> intervalSync =
        config.policy() instanceof FsyncPolicy.Interval interval
            ? Optional.of(
                new IntervalSync(syncer, interval.interval(), config.nanos(), this::syncFailed))
            : Optional.empty();
    var queue =
        new AppendQueue(
            config.outstandingBytes(), space, waitsForSync && threaded ? SPIN_NANOS : 0);
    context =
        new JournalContext(
            disk,
            syncer,
            log,
            checkpoints,
            new TopicNames(),
            counters,
            queue,
            intervalSync,
            new JournalHealth(disk.place()),
            reserve);
    segments = new SegmentWriter(config, context, waitsForSync);
    writer = new JournalWriter(config, context, segments);
    writeHere = writer::writeHere;
    reading = new ReadingThread(threaded);
    pageReads = new PageReads(config, context, reading);
    snapshots = new Snapshots(context, writer, config.nanos());
    reclaimer = new Reclaimer(context, pageReads.indexes(), space, snapshots, this::syncFailed);
    thread = threaded ? Optional.of(new LogThread("blipmq-journal", writer)) : Optional.empty();
  }

  /**
   * Opens the journal in a folder, which is made if it is missing, and locks it. {@link #replay}
   * has to follow before the first append.
   *
   * @throws BlipException.StorageFailed if that fails, or if another journal has the folder
   */
  public static Journal open(JournalConfig config) {
    try {
      return open(config, FileDisk.open(config.folder()));
    } catch (IOException e) {
      throw DiskFailures.notOpened(config.folder(), e);
    }
  }

  static Journal open(JournalConfig config, Disk disk) {
    return new Journal(config, disk, true);
  }

  /**
   * A journal without threads, for tests that replay: nothing happens but in {@link #stepWriter},
   * {@link #stepSync}, {@link #stepReading} and {@link #close}, on the thread that calls them, by
   * the same code. One thread.
   */
  static Journal openStepped(JournalConfig config, Disk disk) {
    return new Journal(config, disk, false);
  }

  /** The writer stores one group: all that wait, as a thread would; false if nothing waits. */
  boolean stepWriter() {
    return writer.step();
  }

  /** An event loop stores what waits, if that is quick; else it waits for {@link #stepWriter}. */
  void stepEventLoop() {
    if (durability() == Durability.LOG) {
      writeHere.run();
    }
  }

  /** The interval is over: syncs, if that policy is configured and anything was written. */
  boolean stepSync() {
    return context.intervalSync().isPresent() && context.intervalSync().get().step();
  }

  /** What the last complete checkpoint took. */
  long checkpointBytes() {
    return context.checkpoints().lastBytes();
  }

  /** Reads one page or looks for space once; false if nothing of that waits. */
  boolean stepReading() {
    return reading.step();
  }

  @Override
  public synchronized void replay(Reader reader) {
    if (state != State.OPENED) {
      throw new IllegalStateException("a journal is replayed once, before anything else");
    }
    long start = System.nanoTime();
    try {
      LogEnd end =
          new Replay(
                  context.disk(),
                  context.health(),
                  context.checkpoints(),
                  context.names(),
                  config.recovery(),
                  reader)
              .run();
      segments.resume(end);
      LOG.debug(
          "event=journal_open folder={} policy={} bytes={} next_record={} millis={}",
          context.disk().place(),
          config.policy(),
          end.storedBytes(),
          end.nextId(),
          (System.nanoTime() - start) / 1_000_000);
    } catch (IOException e) {
      throw DiskFailures.notReplayed(context.disk(), e);
    }
    state = State.RUNNING;
    if (thread.isPresent()) {
      context.intervalSync().ifPresent(IntervalSync::start);
      thread.get().start();
    }
  }

  @Override
  public void append(LogRecord record, Durability atLeast, AppendListener listener) {
    long payload = RecordEncoder.bytes(record);
    if (payload > RecordDescriptor.MAX_PAYLOAD_BYTES) {
      listener.failed(
          new BlipException.TooLarge(
              "a record of %d bytes exceeds the journal's limit of %d; publish less at once"
                  .formatted(payload, RecordDescriptor.MAX_PAYLOAD_BYTES)));
      return;
    }
    if (atLeast == Durability.REPLICATED) {
      listener.failed(
          new BlipException.InvalidRequest(
              "durability replicated requires a cluster; a single broker offers synced at most"));
      return;
    }
    boolean synced = atLeast == Durability.SYNCED;
    // A consumer gets new messages for what it settles. If the journal had that only after they are
    // delivered, a crash would bring back more than the consumer may hold.
    boolean here =
        durability() == Durability.LOG
            && !(record instanceof LogRecord.Settle)
            && Thread.currentThread() instanceof EventLoopThread loop
            && loop.afterTasks(writeHere);
    Optional<BlipException> refused =
        context.queue().offer(record, (int) payload, synced, listener, here);
    if (refused.isPresent()) {
      listener.failed(refused.get());
    }
  }

  /**
   * Appends what the nodes of a cluster have agreed on, as a unit. No limit refuses it; if the disk
   * does, then one of the records and all behind it.
   *
   * @param listener told of each record, in order
   */
  public void appendAgreed(List<LogRecord> records, AppendListener listener) {
    if (!context.queue().offerAgreed(records, listener)) {
      var closed = new BlipException.ShuttingDown("the journal is closed; connect again later");
      records.forEach(ignored -> listener.failed(closed));
    }
  }

  /** Why an append would be refused for want of space, if it would. */
  public Optional<BlipException> refusal(LogRecord record) {
    return space.refuse(record, 0, RecordEncoder.bytes(record));
  }

  @Override
  public void read(ReadRequest request, PageListener listener) {
    pageReads.submit(request, listener);
  }

  @Override
  public void reclaim(LogNeeds needs) {
    reclaimer.submit(needs, reading);
  }

  /**
   * {@inheritDoc} Segments that it holds count as the journal's, and are given up if the journal
   * runs short of space.
   */
  @Override
  public LogSnapshot snapshot() {
    synchronized (this) {
      if (state != State.RUNNING) {
        throw new BlipException.ShuttingDown("the journal is not open; connect again later");
      }
    }
    return snapshots.take();
  }

  @Override
  public Durability durability() {
    return config.policy() instanceof FsyncPolicy.EveryN ? Durability.SYNCED : Durability.LOG;
  }

  @Override
  public Health health() {
    return space.health(context.health().health());
  }

  @Override
  public LogStats stats() {
    return context.counters().stats(context.log(), space);
  }

  /** How long syncs took. Any thread, does not block. */
  public SyncLatency syncLatency() {
    return context.counters().syncLatency();
  }

  /** What there is on disk, oldest first. */
  public List<StoredSegment> segments() {
    return context.log().stored();
  }

  /** Whether the replay failed because of damage, which {@link RecoveryPolicy#STRICT} refuses. */
  public boolean refusesDamage() {
    return context.health().refusesDamage();
  }

  /** What was found damaged, in this start or an earlier one, and not yet moved away since. */
  public List<Damage> damages() {
    return context.health().damages();
  }

  @Override
  public void close() {
    State before;
    synchronized (this) {
      before = state;
      state = State.CLOSED;
    }
    snapshots.close();
    context.queue().close();
    reading.close();
    if (before == State.OPENED) {
      closeUnused();
    } else if (thread.isEmpty()) {
      if (before == State.RUNNING) {
        writer.run();
      }
    } else if (!writer.isWriting()) {
      Uninterruptibly.join(thread.get());
    }
  }

  private void closeUnused() {
    try {
      context.syncer().closeAll();
      context.disk().close();
    } catch (IOException e) {
      LOG.error("event=journal_unlock_failed folder={}", context.disk().place(), e);
    }
  }

  private void syncFailed(IOException cause) {
    LOG.error("event=journal_failed folder={}", context.disk().place(), cause);
    context.health().fail(DiskFailures.failed(context.disk(), cause));
  }
}

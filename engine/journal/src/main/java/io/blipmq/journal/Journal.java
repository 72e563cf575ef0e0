package io.blipmq.journal;

import io.blipmq.api.BlipException;
import io.blipmq.api.Durability;
import io.blipmq.api.FsyncPolicy;
import io.blipmq.api.internal.JournalMarker;
import io.blipmq.api.internal.Supervisor;
import io.blipmq.api.spi.Logger;
import io.blipmq.core.port.EventLoopThread;
import io.blipmq.core.port.Heartbeat;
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
import io.blipmq.journal.recovery.CleanEnd;
import io.blipmq.journal.recovery.Damage;
import io.blipmq.journal.recovery.JournalHealth;
import io.blipmq.journal.recovery.RecoveryPolicy;
import io.blipmq.journal.recovery.Replay;
import io.blipmq.journal.recovery.TopicNames;
import io.blipmq.journal.segment.Checkpoints;
import io.blipmq.journal.segment.LogEnd;
import io.blipmq.journal.segment.LogSegments;
import io.blipmq.journal.segment.Markers;
import io.blipmq.journal.segment.StoredSegment;
import java.io.IOException;
import java.security.SecureRandom;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/**
 * The write-ahead log on a local disk. Any thread may append. Listeners are called in the order of
 * the appends, by the journal's thread, {@code blipmq-journal}. If appends do not wait for a sync,
 * an event loop may write its own records and call the listeners itself.
 *
 * <p>Some appends are refused on the calling thread, before {@link #append} returns: if the journal
 * is closed, the record is larger than {@value RecordDescriptor#MAX_PAYLOAD_BYTES} bytes, the
 * append asks for replication, or too many bytes are already waiting.
 */
public final class Journal implements MessageLog {
  private static final Logger LOG = Logger.of(Journal.class);

  /** How long the writer spins before it parks, if every append waits for a sync. */
  private static final long SPIN_NANOS = 20_000;

  private final JournalConfig config;
  private final JournalContext context;
  private final SegmentWriter segments;
  private final JournalWriter writer;
  private final ReadingThread reading;
  private final PageReads pageReads;
  private final Snapshots snapshots;
  private final Reclaimer reclaimer;
  private final Compactor compactor;
  private final Scrubber scrubber;
  private volatile Consumer<Supervisor.Failure> owner = failure -> {};
  private final Identity identity;
  private final DefinitionSaver definitions;
  private final SpaceLimit space;
  private final Runnable writeHere;

  /** The writer's thread; empty if the caller steps the journal by hand. */
  private final Optional<Thread> thread;

  /** Guarded by this. */
  private State state = State.OPENED;

  private enum State {
    OPENED,
    RUNNING,
    CLOSED
  }

  private Journal(JournalConfig config, Disk disk, boolean threaded, JournalHealth health) {
    this.config = config;
    var counters = new JournalCounters();
    var syncer = new Syncer(disk, counters);
    boolean waitsForSync = config.policy() instanceof FsyncPolicy.EveryN;
    var log = new LogSegments();
    var checkpoints = new Checkpoints();
    var reserve = new Reserve(disk, checkpoints, config.segmentBytes());
    space = new SpaceLimit(config, log, checkpoints, reserve);
    Optional<IntervalSync> intervalSync =
        IntervalSync.interval(config.policy())
            .map(interval ->
                new IntervalSync(
                    syncer, interval, config.nanos(), this::syncFailed, this::threadFailed));
    var queue = new AppendQueue(config, space, waitsForSync && threaded ? SPIN_NANOS : 0);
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
            health,
            reserve);
    segments = new SegmentWriter(config, context);
    var listeners = new ListenerFailures(failure -> owner.accept(failure));
    writer = new JournalWriter(config, context, segments, listeners);
    writeHere = writer::writeHere;
    reading = new ReadingThread(threaded, this::threadFailed);
    pageReads = new PageReads(config, context, reading, listeners);
    // A stepped journal must be repeatable.
    identity = new Identity(disk, threaded ? () -> new SecureRandom().nextLong() : config.nanos());
    definitions = new DefinitionSaver(context, identity, reading, config.nanos());
    snapshots = new Snapshots(context, writer, identity, config.nanos());
    var remover =
        new SegmentRemover(context, pageReads.indexes(), space, snapshots, this::syncFailed);
    compactor = new Compactor(context, pageReads.indexes(), remover, reading, config.nanos());
    reclaimer = new Reclaimer(context, pageReads.indexes(), space, remover, compactor, reading);
    scrubber = new Scrubber(config, context, pageReads.indexes(), reading);
    thread =
        threaded
            ? Optional.of(
                new LogThread("blipmq-journal", Supervisor.essential(writer, this::threadFailed)))
            : Optional.empty();
  }

  /**
   * Opens and locks the journal in a folder, creating the folder if necessary. Call {@link #replay}
   * before the first append.
   *
   * @throws BlipException.StorageFailed if that fails, or if another journal has locked the folder
   */
  public static Journal open(JournalConfig config) {
    try {
      return open(config, FileDisk.open(config.folder()));
    } catch (IOException e) {
      throw DiskFailures.notOpened(config.folder(), e);
    }
  }

  static Journal open(JournalConfig config, Disk disk) {
    return new Journal(config, disk, true, new JournalHealth(disk.place()));
  }

  /**
   * Opens a journal without threads, for deterministic tests. The same code runs, but only in
   * {@link #stepWriter}, {@link #stepSync}, {@link #stepReading} and {@link #close}, on the calling
   * thread. Not thread-safe.
   */
  static Journal openStepped(JournalConfig config, Disk disk) {
    return openStepped(config, disk, new JournalHealth(disk.place()));
  }

  /** Opens a journal without threads that reports its damage to the given health. */
  static Journal openStepped(JournalConfig config, Disk disk, JournalHealth health) {
    return new Journal(config, disk, false, health);
  }

  /** Writes all waiting records as one group; returns false if there were none. */
  boolean stepWriter() {
    return writer.step();
  }

  /**
   * Acts as an event loop of a busy journal: writes a small batch, and leaves others to {@link
   * #stepWriter}.
   */
  void stepEventLoop() {
    if (durability() == Durability.LOG) {
      writer.assumeBusy();
      writeHere.run();
    }
  }

  /** Acts as if the sync interval had passed; returns whether a sync ran. */
  boolean stepSync() {
    return context.intervalSync().isPresent() && context.intervalSync().get().step();
  }

  /** Returns the size of the last complete checkpoint. */
  long checkpointBytes() {
    return context.checkpoints().lastBytes();
  }

  /** Runs one page read or reclaim round; returns false if none is waiting. */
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
      CleanEnd.check(context.disk(), end, context.health());
      definitions.resume(end.nextId());
      if (end.nextId() == 1) {
        // Whatever the folder held is gone, and another journal begins.
        Markers.clear(context.disk(), JournalMarker.IDENTITY);
      }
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
    // Leave settlements to the journal's thread. Settling frees credit for new deliveries; an event
    // loop would write the settlement only after those, so a crash would redeliver more messages
    // than the consumer may hold.
    boolean here =
        durability() == Durability.LOG
            && Thread.currentThread() instanceof EventLoopThread loop
            && (record instanceof LogRecord.Settle
                ? loop.beforeSending(writeHere)
                : loop.afterTasks(writeHere));
    context.queue().offer(record, (int) payload, synced, listener, here);
  }

  /**
   * Appends records that a cluster has committed, as a unit and regardless of limits. If the disk
   * fails, one record and all later ones fail.
   *
   * @param listener notified of each record, in order
   */
  public void appendAgreed(List<LogRecord> records, AppendListener listener) {
    if (!context.queue().offerAgreed(records, listener)) {
      var closed = new BlipException.ShuttingDown("the journal is closed; connect again later");
      records.forEach(ignored -> listener.failed(closed));
    }
  }

  /** Returns the error with which an append would be refused for lack of space, if any. */
  public Optional<BlipException> refusal(LogRecord record, Margin margin) {
    return space.refuse(record, 0, RecordEncoder.bytes(record), margin);
  }

  @Override
  public boolean needsCurrentThread() {
    return thread.equals(Optional.of(Thread.currentThread())) || writer.isWriting();
  }

  @Override
  public void read(ReadRequest request, PageListener listener) {
    pageReads.submit(request, listener);
  }

  @Override
  public void reclaim(LogNeeds needs) {
    reclaimer.submit(needs);
    scrubber.tick();
    scrubber.checkDamageFiles();
    definitions.tick();
  }

  @Override
  public boolean makesRoomFor(long bytes) {
    return space.makesRoomFor(bytes, context.queue().outstandingBytes());
  }

  /**
   * Sets the journal's identity. The nodes of a cluster share one, so that any of them can update a
   * backup. Any thread; does not block.
   */
  public void identifyAs(long number) {
    if (identity.assign(number)) {
      definitions.invalidate();
    }
  }

  /**
   * Checks the confirmed records of one of the {@link #segments}, and adds what it finds to {@link
   * #damages}. The future completes on the reading thread. It fails if the segment cannot be read,
   * or the journal is closed.
   */
  public CompletableFuture<Void> check(long segment) {
    return scrubber.check(segment);
  }

  /**
   * Returns a snapshot of all confirmed records. Its segments count toward the journal's size, and
   * it is cancelled if the journal runs short of space.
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
    return context
        .queue()
        .stall()
        .map(reason -> new Health(false, String.valueOf(reason.getMessage())))
        .orElseGet(() -> space.health(context.health().health()));
  }

  @Override
  public LogStats stats() {
    return context.counters().stats(context.log(), space);
  }

  /** Returns the heartbeats of writing and syncing. Any thread; does not block. */
  public List<Heartbeat> heartbeats() {
    return List.of(writer.heartbeat, context.syncer().heartbeat);
  }

  /** Returns the heartbeat of the thread that reads, reclaims and compacts. */
  public Heartbeat readerHeartbeat() {
    return reading.heartbeat;
  }

  @Override
  public void whenFailed(Consumer<Supervisor.Failure> listener) {
    owner = listener;
  }

  /** Returns the distribution of sync times. Any thread; does not block. */
  public SyncLatency syncLatency() {
    return context.counters().syncLatency();
  }

  /** Returns the segments on disk, oldest first. */
  public List<StoredSegment> segments() {
    return context.log().stored();
  }

  /** Returns whether the replay failed on damage, under {@link RecoveryPolicy#STRICT}. */
  public boolean refusesDamage() {
    return context.health().refusesDamage();
  }

  /**
   * Returns the {@link #damages} whose files have not been moved away, which degrade the health.
   */
  public List<Damage> reportedDamages() {
    return context.health().reportedDamages();
  }

  /** Returns the damage that this run has found, or whose file was in the folder at its start. */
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
    context.syncer().disk().stopWaiting();
    snapshots.close();
    // The writer unlocks the folder when it ends, so no file may be replaced after that.
    reading.close();
    compactor.close();
    if (before == State.RUNNING) {
      definitions.save();
    }
    context.queue().close();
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

  private void threadFailed(Supervisor.Failure failure) {
    context.health().fail(DiskFailures.failed(context.disk(), failure.cause()));
    owner.accept(failure);
  }

  private void syncFailed(IOException cause) {
    LOG.error("event=journal_failed folder={}", context.disk().place(), cause);
    context.health().fail(DiskFailures.failed(context.disk(), cause));
  }
}

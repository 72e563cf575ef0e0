package io.blipmq.core.subscription;

import io.blipmq.api.BlipException;
import io.blipmq.api.Delivery;
import io.blipmq.api.GroupSettings;
import io.blipmq.api.Message;
import io.blipmq.api.Position;
import io.blipmq.api.Settlement;
import io.blipmq.api.StartPosition;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.SubscriptionStats;
import io.blipmq.core.attempt.AttemptStore;
import io.blipmq.core.attempt.Attempts;
import io.blipmq.core.attempt.Failure;
import io.blipmq.core.port.LogNeeds;
import io.blipmq.core.port.LogRecord;
import io.blipmq.core.port.Outcome;
import io.blipmq.core.table.Table;
import io.blipmq.core.topic.BrokerTopic;
import io.blipmq.core.topic.EngineServices;
import io.blipmq.core.topic.Partition;
import io.blipmq.core.topic.Publication;
import io.blipmq.core.topic.PublishListener;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

// style: one lock guards all of this state; its parts are already separate classes
/**
 * A subscription: cursors over the partitions of its topics, shared by its consumers. Any thread.
 *
 * <p>One lock guards all state. Calls to other components are deferred with {@link
 * DeferringLock#later} until the lock is free. {@link Dispatcher} decides which consumer to signal,
 * and {@link SettlementRecorder} writes settlements to the journal.
 */
public final class Subscription {
  /** The memory charged for a cursor, without its unsettled messages, in bytes. */
  public static final long CURSOR_BYTES = 1_200;

  /** The memory charged for a consumer and its state in the connection, in bytes. */
  public static final long CONSUMER_BYTES = 512;

  /** {@link ConsumerState#pollAndLinger} takes effect only with at most this many cursors. */
  private static final int MAX_LINGERING = 4;

  private volatile Identity identity;
  private final EngineServices services;
  private final DeadLetterPublisher deadLetters;
  final DeferringLock lock = new DeferringLock(this::flush);
  final Dispatcher dispatcher = new Dispatcher(this);
  final DeliveryAdmission admission = new DeliveryAdmission(this);
  final WaitingSuspects suspects = new WaitingSuspects(this);
  private final BacklogScheduler backlogs = new BacklogScheduler(this);
  private final Cursors cursors = new Cursors(this);
  private final List<ConsumerState> consumers = new ArrayList<>();
  private final Map<String, Leases> leases = new HashMap<>(0);
  private final KeptLeases keptLeases = new KeptLeases(this);
  final StallTracker stalls;
  private final @Nullable SettlementRecorder recorder;
  private @Nullable AttemptStore attempts;
  private @Nullable FailureLog failureLog;

  /** The settings in force: {@code defaults}, overridden by {@code own}. */
  private volatile SubscriptionSettings settings;

  private SubscriptionSettings defaults;
  private boolean ownDeadline;
  private volatile boolean keepsLeases;
  private volatile GroupSettings own = GroupSettings.unchanged();

  /** How many messages of this poll were released unstarted earlier, and so already counted. */
  private int deliveredAgain;

  private int lastConsumerNumber;

  private MessageFilter filter;
  private MessageFilter.@Nullable Mismatch mismatch;

  /** Whether the only consumers are restored lease owners, whose filters were not stored. */
  private boolean filterUnclaimed;

  private List<Integer> partitions = List.of();
  private @Nullable BlipException ended;

  /** Creates a subscription without cursors and consumers. */
  public Subscription(
      Identity identity,
      SubscriptionSettings settings,
      EngineServices services,
      DeadLetterPublisher deadLetters) {
    this.identity = identity;
    this.settings = settings;
    this.defaults = settings;
    this.filter = MessageFilter.parse(identity.filter());
    this.services = services;
    this.deadLetters = deadLetters;
    this.recorder =
        named() ? services.log().map(log -> new SettlementRecorder(this, log)).orElse(null) : null;
    this.stalls = new StallTracker(this);
  }

  public Identity identity() {
    return identity;
  }

  public int id() {
    return identity.id();
  }

  /** The topic or pattern. */
  public String pattern() {
    return identity.pattern();
  }

  /** The group's name, or {@code #} and a number. */
  public String name() {
    return identity.group().orElse("#" + id());
  }

  /** Returns whether this subscription is a group. */
  public boolean named() {
    return identity.group().isPresent();
  }

  /** Returns whether this subscription's settlements are written to the journal. */
  boolean durable() {
    return recorder != null;
  }

  EngineServices services() {
    return services;
  }

  public SubscriptionSettings settings() {
    return settings;
  }

  /** Returns the settings that were set on this subscription, without the defaults. */
  public GroupSettings ownSettings() {
    return own;
  }

  /** Returns this subscription's own settings, with the broker's defaults for the rest. */
  public GroupSettings settingsInForce() {
    SubscriptionSettings now = settings;
    return own.withAckDeadline(now.ackDeadline())
        .withMaxRetries(now.maxRetries())
        .withRetryBackoff(now.retryBackoff())
        .withMaxLostWorkers(now.maxLostWorkers());
  }

  /** Replaces this subscription's own settings; they apply at once. */
  public void alter(GroupSettings replacement) {
    lock.run(() -> {
      own = replacement;
      ownDeadline = replacement.ackDeadline().isPresent();
      keepsLeases = replacement.keepLeases().orElse(false);
      settings = defaults.with(replacement);
    });
  }

  /** Keeps the attempts of failed messages in a table, if this is a group with a journal. */
  public void storeAttemptsIn(Table table) {
    lock.run(() ->
        attempts =
            durable() && !pattern().isEmpty() ? new AttemptStore(id(), table, services) : null);
  }

  @Nullable AttemptStore attempts() {
    return attempts;
  }

  /** Forgets the attempts of a cursor that has moved or is gone, except during a shutdown. */
  void forgetAttempts(Cursor cursor) {
    if (cursor.attempts != null && !(ended instanceof BlipException.ShuttingDown)) {
      cursor.attempts.clear();
    }
  }

  /** Returns whether running jobs stay with their workers across a restart. */
  public boolean keepsLeases() {
    return keepsLeases;
  }

  boolean hasEnded() {
    return ended != null;
  }

  KeptLeases keptLeases() {
    return keptLeases;
  }

  boolean hasOwnDeadline() {
    return ownDeadline;
  }

  boolean countsLostWorkers() {
    return named() && settings.maxLostWorkers() > 0;
  }

  void embeddedAttached() {
    if (attempts != null) {
      attempts.embeddedAttached();
      // Forces a journal record that the consumer can wait for.
      cursors.all().stream().limit(1).forEach(this::changed);
    }
  }

  void embeddedLeft() {
    if (attempts != null) {
      attempts.embeddedLeft();
    }
  }

  FailureLog failureLog() {
    if (failureLog == null) {
      failureLog = new FailureLog(this);
    }
    return failureLog;
  }

  // ---- consumers

  /**
   * Attaches a consumer. If it is the only one, its settings and filter apply to the subscription.
   */
  public ConsumerState attach(
      SubscribeOptions options, SubscriptionSettings wanted, Runnable signal) {
    return attach(options, wanted, signal, false);
  }

  private ConsumerState attach(
      SubscribeOptions options, SubscriptionSettings wanted, Runnable signal, boolean restored) {
    MessageFilter parsed = MessageFilter.parse(options.filter());
    ConsumerState consumer = new ConsumerState(this, options, signal);
    lock.run(() -> {
      if (ended != null) {
        throw ended;
      }
      services.budget().take(CONSUMER_BYTES);
      if (consumers.isEmpty()) {
        defaults = wanted;
        settings = wanted.with(own);
        cursors.all().forEach(Cursor::limitChanged);
      }
      if (restored) {
        filterUnclaimed |= consumers.isEmpty();
      } else {
        requestFilter(parsed);
      }
      consumers.add(consumer);
      backlogs.attached();
    });
    return consumer;
  }

  /** Attaches the consumer of a lease owner, which asks for the stored filter unless restored. */
  ConsumerState attachOwner(SubscriptionSettings wanted, boolean restored) {
    var options = SubscribeOptions.unnamed().withFilter(identity.filter());
    return attach(options, wanted, () -> {}, restored);
  }

  private void requestFilter(MessageFilter requested) {
    boolean applies = consumers.isEmpty() || (filterUnclaimed && !requested.isEmpty());
    filterUnclaimed = false;
    if (!requested.isSameAs(filter)) {
      mismatch =
          new MessageFilter.Mismatch(
              filter.describe(), requested.describe(), applies, services.nanos());
      if (applies) {
        filter = requested;
      }
    }
  }

  /** Notes that a lease owner takes new messages, and so relies on the filter. The lock is held. */
  void claimFilter() {
    filterUnclaimed = false;
  }

  /** Replaces the stored filter; it applies at once to the messages that have not been read. */
  public void declareFilter(String text) {
    MessageFilter parsed = MessageFilter.parse(text);
    lock.run(() -> {
      identity = new Identity(id(), pattern(), identity.group(), text);
      filter = parsed;
      mismatch = null;
    });
  }

  /** Throws {@link BlipException.Conflict} unless the group stores and would apply this filter. */
  public void requireFilter(String text) {
    MessageFilter requested = MessageFilter.parse(text);
    MessageFilter stored = MessageFilter.parse(identity.filter());
    MessageFilter present =
        lock.call(() -> consumers.isEmpty() || !requested.isSameAs(stored) ? stored : filter);
    if (!requested.isSameAs(present)) {
      throw new BlipException.Conflict(
          "group %s has %s, but the request has %s; use one group for each filter"
              .formatted(name(), present.describe(), requested.describe()));
    }
  }

  /** Returns the latest request for a different filter, unless it is older than {@code within}. */
  public Optional<MessageFilter.Mismatch> filterMismatch(Duration within) {
    return lock.call(() -> Optional.ofNullable(mismatch))
        .filter(found -> services.nanos() - found.nanos() < within.toNanos());
  }

  /**
   * Returns the leases of the protocol named in the terms.
   *
   * @param wanted the settings that apply if a lease owner is the first consumer
   */
  public Leases leases(Leases.Terms terms, Supplier<SubscriptionSettings> wanted) {
    return lock.call(() -> {
      Leases found = leases(terms.peer());
      found.use(terms, wanted);
      var ignored = keptLeases.readAll();
      return found;
    });
  }

  /** Returns a protocol's leases, and creates them if the protocol has not asked for them yet. */
  Leases leases(String peer) {
    return leases.computeIfAbsent(peer, absent -> new Leases(this, peer, () -> defaults));
  }

  /** Returns the cursor for a partition, or null. Requires the lock. */
  @Nullable Cursor cursor(String topic, int partition) {
    return cursors.of(topic, partition);
  }

  /** Returns the cursors. Requires the lock. */
  List<Cursor> cursors() {
    return cursors.all();
  }

  /** Returns the cursor for a partition, or null. Requires the lock. */
  @Nullable Cursor cursor(Partition partition) {
    return cursors.of(partition);
  }

  /** Wakes the consumers that wait for higher-priority messages, once their disk read has ended. */
  void pageSettled() {
    dispatcher.pageSettled();
  }

  /** Returns whether an unsettled message has been delivered since the broker started. */
  public boolean wasDelivered(Partition partition, long offset) {
    return lock.call(() -> {
      Cursor cursor = cursors.of(partition);
      return cursor != null && cursor.taken.deliveries(offset) >= 0;
    });
  }

  public boolean hasConsumers() {
    return lock.call(() -> !consumers.isEmpty());
  }

  int poll(Poller poller, DeliverySink sink, int max, boolean lingers) {
    ConsumerState consumer = poller.consumer;
    ConnectedConsumer connection = consumer.connection;
    return lock.call(() -> {
      consumer.showRevoked(sink);
      dispatcher.linger(lingers && consumers.size() == 1 && cursors.all().size() <= MAX_LINGERING);
      if (consumer.ended != null) {
        return 0;
      }
      if (keepsLeases && connection.gate == null && keptLeases.isConnection(consumer)) {
        connection.gate = new DeliveryGate(consumer);
      }
      return connection.gate == null
          ? dispatch(poller, sink, max)
          : connection.gate.poll(sink, max);
    });
  }

  /** Delivers the messages that a consumer may take now. The lock is held. */
  int dispatch(Poller poller, DeliverySink sink, int max) {
    int taken = dispatcher.poll(poller, sink, max);
    if (taken > 0) {
      services.tally().delivered(taken - deliveredAgain);
      deliveredAgain = 0;
    }
    return taken;
  }

  /**
   * Creates an entry for each message in the consumers' {@link InFlightRuns}. Requires the lock.
   */
  void expandRuns() {
    consumers.forEach(consumer -> consumer.runs.expand());
  }

  void polled(boolean byRequests) {
    stalls.polled = byRequests;
  }

  /**
   * Signals the consumers that were blocked by a suspect (see {@link Attempts}), now that it has
   * left the queue and they may take the messages after it.
   */
  void suspectLeftQueue() {
    for (ConsumerState consumer : consumers) {
      if (consumer.refusedSuspect) {
        consumer.refusedSuspect = false;
        consumer.signalPollers();
      }
    }
  }

  void deliveredAgain() {
    deliveredAgain++;
  }

  int nextConsumerNumber() {
    return ++lastConsumerNumber;
  }

  /** Returns the lag divided by the number of consumers. Requires the lock. */
  long lagPerConsumer() {
    return lag() / Math.max(1, consumers.size());
  }

  /** Detaches a consumer, and returns its unsettled messages to the subscription. */
  void detach(ConsumerState consumer, BlipException reason) {
    lock.run(() -> {
      if (consumer.ended != null) {
        return;
      }
      consumer.ended = reason;
      consumer.runs.expand();
      consumers.remove(consumer);
      stalls.left(consumers.isEmpty());
      polled(consumer.oneRequest);
      services.budget().release(CONSUMER_BYTES);
      dispatcher.stopWaiting(consumer.poller);
      services.timers().cancel(consumer.inFlight);
      consumer.leave();
      consumer.owed.clear();
      if (consumers.isEmpty()) {
        backlogs.abandoned(consumer.role.owner() != null && named() && ended == null);
      }
      consumer.poller.signal();
    });
  }

  /** Notes that a cursor has messages whose key binds them to this consumer. */
  void owes(ConsumerState consumer, Cursor cursor) {
    dispatcher.owes(consumer, cursor);
  }

  BacklogScheduler backlogs() {
    return backlogs;
  }

  void wake(Cursor cursor) {
    lock.run(() -> look(cursor));
  }

  /** Checks whether a cursor is ready, after it has moved or its messages have changed. */
  void look(Cursor cursor) {
    dispatcher.look(cursor);
  }

  public boolean isPaused() {
    return lock.call(admission::isPaused);
  }

  /** Pauses or resumes delivery to all consumers. */
  public void pause(boolean pause) {
    lock.run(() -> {
      admission.pause(pause);
      if (!pause) {
        dispatcher.signalAll();
      }
    });
  }

  // ---- settling

  /**
   * Settles an inclusive range of offsets; returns how many the consumer did not have in flight.
   */
  int settle(ConsumerState consumer, int cursorId, long from, long to, Disposition how) {
    return lock.call(() -> {
      Cursor cursor = cursors.byId(cursorId);
      int done = cursor == null ? 0 : cursor.taken.dispose(consumer, from, to, how);
      long span = to - from;
      long asked = span < 0 || span >= Integer.MAX_VALUE ? Integer.MAX_VALUE : span + 1;
      int missed = (int) (Math.max(asked, done) - done);
      return Disposition.ACCEPT.equals(how) ? missedAcks(consumer, missed) : missed;
    });
  }

  int settle(ConsumerState consumer, Settlement settlement, String reason) {
    return lock.call(() -> {
      int missed = cursors.settle(consumer, settlement, reason);
      return settlement instanceof Settlement.Accept ? missedAcks(consumer, missed) : missed;
    });
  }

  int settle(ConsumerState consumer, List<Delivery> deliveries, Disposition how) {
    return lock.call(() -> cursors.settle(consumer, deliveries, how));
  }

  private int missedAcks(ConsumerState consumer, int missed) {
    if (missed > 0 && consumer.wasOverdue) {
      failureLog().lateAcknowledgement(false);
    }
    return missed;
  }

  boolean isInFlight(ConsumerState consumer, Delivery delivery) {
    return lock.call(() -> {
      Cursor cursor = cursors.of(delivery.topic(), delivery.partition());
      return cursor != null
          && cursor.taken.isInFlight(consumer, delivery.offset(), delivery.attempt());
    });
  }

  /** Returns the subscription's positions in the partitions that a consumer reads. */
  List<Position> positions(ConsumerState consumer) {
    return lock.call(() -> {
      consumer.throwIfEnded();
      return SubscriptionReport.positions(this, cursors.all(), consumer.poller::reads);
    });
  }

  void ackDeadlinePassed(ConsumerState consumer) {
    lock.run(() -> {
      long now = services.nanos();
      UnackedMessage unacked = consumer.inFlight.overdue(now);
      while (unacked != null) {
        stalls.deadlinePassed(unacked);
        if (unacked.started) {
          consumer.wasOverdue = true;
          if (consumer.isLostAtDeadline()) {
            unacked.cursor.taken.fail(unacked, DeadLetters.Cause.WORKER_LOST, "", 0);
          } else {
            unacked.cursor.taken.fail(unacked, DeadLetters.Cause.DEADLINE, "", -1);
          }
        } else {
          consumer.connection.bufferExpired(unacked);
        }
        unacked = consumer.inFlight.overdue(now);
      }
      consumer.inFlight.rewatch();
    });
  }

  long backoffNanos(int failures) {
    return settings.backoffNanos(failures, services.environment().random().nextDouble());
  }

  /** Returns the key that orders a message; only groups order by key. */
  @Nullable String laneKey(Message message) {
    return named() ? message.keyOrNull() : null;
  }

  boolean wants(Cursor cursor, Message message) {
    if (message.headers().size() > 0) {
      String only = message.headers().getOrNull(Publication.ONLY_FOR);
      if (only != null && !only.equals(DeadLetters.owner(this)) && !cursor.readsDeadLetters()) {
        return false;
      }
    }
    return filter.isEmpty() || filter.test(message);
  }

  void changed(Cursor cursor) {
    if (recorder != null) {
      recorder.changed(cursor);
    }
  }

  /** Calls the listener once the journal has stored all settlements so far; maybe at once. */
  public void afterRecorded(ConsumerState.RecordedListener listener) {
    lock.run(() -> {
      if (recorder == null || recorder.isRecorded(listener)) {
        lock.later(listener::recorded);
      }
    });
  }

  /** Publishes a dead letter; completes once it is stored and the original is settled. */
  CompletableFuture<?> sendDeadLetter(
      UnackedMessage unacked, DeadLetters.Cause cause, String detail) {
    String owner = DeadLetters.owner(this);
    Message letter =
        DeadLetters.letter(unacked, owner, cause, detail, services.environment().wall().instant());
    String topic = DeadLetters.topic(unacked.cursor.topic(), owner);
    var sent = new DeadLetters.Sent(unacked, new CompletableFuture<>());
    lock.later(() -> deadLetters.send(topic, letter, sent));
    return sent.stored();
  }

  /** Restricts the topics that are added later to these partitions; an empty list means all. */
  public void only(List<Integer> numbers) {
    lock.run(() -> partitions = numbers);
  }

  /** Adds a cursor for each partition of a topic, at a start position. */
  public void addTopic(BrokerTopic topic, StartPosition start) {
    lock.run(() -> {
      for (Partition partition : topic.partitions()) {
        if (ended == null && (partitions.isEmpty() || partitions.contains(partition.index()))) {
          Cursor cursor = cursors.add(partition, start);
          cursors.order(cursor).ifPresent(this::beginMerge);
          changed(cursor);
          partition.follow(cursor, settings.holdsPublishersBack());
          cursor.followed();
          look(cursor);
        }
      }
    });
  }

  private void beginMerge(ArrivalMerge merge) {
    dispatcher.merge(merge);
    look(cursors.all().getFirst());
  }

  /** Returns the next offset to read in a partition; negative if there is no cursor for it. */
  public long position(Partition partition) {
    return lock.call(() -> {
      Cursor cursor = cursors.of(partition);
      return cursor == null ? -1 : cursor.position();
    });
  }

  /** Returns whether this subscription has read all messages of its topics. */
  public boolean isCaughtUp() {
    return lock.call(cursors::areCaughtUp);
  }

  /** Removes the cursors of a topic, and forgets their messages in flight. */
  public void removeTopic(BrokerTopic topic) {
    for (Cursor cursor : lock.call(() -> cursors.of(topic))) {
      // Stop the polling first, because unfollowing lets the cursor's chunks leave memory.
      lock.run(() -> dispatcher.forget(cursor));
      cursor.partition().unfollow(cursor);
      topicDeleted(cursor);
    }
  }

  /** Returns the partitions that this subscription reads, ordered by topic and number. */
  public List<Partition> partitions() {
    return lock.call(() -> cursors.inOrder().stream().map(Cursor::partition).toList());
  }

  /** Returns the effect that a seek to an offset would have in one partition. */
  public SeekPreview preview(Partition partition, long offset) {
    return lock.call(() -> cursors.require(partition).preview(offset));
  }

  /** Moves each cursor to an offset, in the order of {@link #partitions}. */
  public void seek(List<Long> offsets) {
    lock.run(() -> {
      List<Cursor> all = cursors.inOrder();
      if (all.size() != offsets.size()) {
        throw new BlipException.Conflict(
            "there are "
                + offsets.size()
                + " positions, but the group reads "
                + all.size()
                + " partitions; repeat the dry run");
      }
      for (int i = 0; i < all.size(); i++) {
        all.get(i).seek(new StartPosition.Offset(offsets.get(i)));
      }
    });
  }

  /** Settles a range of offsets that the cursor has not read. The end is exclusive. */
  public void settleAhead(Partition partition, long from, long to) {
    lock.run(() -> cursors.require(partition).settleAhead(from, to, Outcome.ACKNOWLEDGED));
  }

  /**
   * Settles a range of offsets in any state: unread, in flight with any consumer, or waiting for a
   * retry. The end is exclusive. Returns how many were not settled before.
   */
  public long discard(Partition partition, long from, long to) {
    return discard(partition, from, to, Outcome.DISCARDED);
  }

  /** Like {@link #discard(Partition, long, long)}, with another outcome. */
  public long discard(Partition partition, long from, long to, Outcome outcome) {
    return lock.call(() -> {
      Cursor cursor = cursors.of(partition);
      return cursor == null ? 0L : cursor.discard(from, to, outcome);
    });
  }

  /** Returns the offset below which everything is settled. */
  public long committed(Partition partition) {
    return lock.call(() -> cursors.require(partition).committed());
  }

  /** Returns how many offsets of a range are not settled. The end is exclusive. */
  public long unsettled(Partition partition, long from, long to) {
    return lock.call(() -> cursors.require(partition).settled().missing(from, to));
  }

  /** Moves the cursors of all partitions but the first to the latest message. */
  public void skipLaterPartitions() {
    lock.run(() ->
        cursors.all().stream()
            .filter(cursor -> cursor.partitionIndex() > 0)
            .forEach(cursor -> cursor.seek(new StartPosition.Latest())));
  }

  /** Moves every cursor, and forgets the messages in flight. */
  public void seek(StartPosition position) {
    lock.run(() -> cursors.seek(position));
  }

  void topicDeleted(Cursor cursor) {
    lock.run(() -> {
      cursors.remove(cursor);
      cursor.forget();
      dispatcher.forget(cursor);
      consumers.forEach(consumer -> consumer.cursorGone(cursor));
      if (recorder != null) {
        recorder.forget(cursor);
      }
    });
  }

  /** Ends the subscription: releases its cursors, and gives its consumers the reason. */
  public void end(BlipException reason) {
    List<ConsumerState> attached = new ArrayList<>();
    List<Cursor> followed = new ArrayList<>();
    lock.run(() -> {
      ended = reason;
      attached.addAll(consumers);
      followed.addAll(cursors.all());
    });
    attached.forEach(consumer -> detach(consumer, reason));
    followed.forEach(cursor -> cursor.partition().unfollow(cursor));
    lock.run(() -> {
      followed.forEach(Cursor::forget);
      cursors.release();
    });
  }

  // ---- recovery and upkeep

  /** Begins or ends recovery. Settlements that are read from the journal are not written again. */
  public void recovering(boolean reading) {
    if (recorder != null) {
      lock.run(() -> {
        if (!reading) {
          cursors.all().forEach(Cursor::recovered);
        }
        recorder.pause(reading);
        if (reading && attempts != null) {
          attempts.recovering();
        } else if (attempts != null) {
          cursors.loadAttempts(attempts);
          keptLeases.started();
        }
        cursors.all().forEach(this::look);
      });
    }
  }

  /** Appends the settled offsets of each cursor to a checkpoint. */
  public void checkpoint(java.util.function.Consumer<LogRecord> log) {
    lock.run(() -> cursors.all().forEach(cursor -> log.accept(cursor.wholeRecord())));
  }

  /** Returns a writer of attempts for a checkpoint; see {@link AttemptStore#checkpoint}. */
  public Predicate<java.util.function.Consumer<LogRecord>> checkpointAttempts() {
    AttemptStore store = attempts;
    if (store == null) {
      return log -> false;
    }
    var slices =
        lock.call(() ->
            store.checkpoint(
                cursors.all().stream().flatMap(one -> Stream.ofNullable(one.attempts)).toList()));
    return log -> lock.call(() -> slices.test(log));
  }

  /** Applies a record of attempts from the journal. */
  public void recover(Partition partition, LogRecord.AttemptRows rows) {
    lock.run(() -> {
      Cursor cursor = cursors.of(partition);
      if (cursor != null && attempts != null) {
        cursor.requireAttempts().recover(rows);
      }
    });
  }

  /** Notes that the journal has errors of this group up to just before an offset. */
  public void recoverErrors(long end) {
    lock.run(() -> {
      if (attempts != null) {
        attempts.errors().recover(end);
      }
    });
  }

  /** Returns whether the journal must keep any of this group's errors in an inclusive range. */
  public boolean needsErrors(long first, long last) {
    return lock.call(() -> attempts != null && attempts.errors().needs(first, last));
  }

  /** Reads how an unsettled message's last failed attempt ended. Completes on any thread. */
  public CompletableFuture<Optional<Failure>> lastFailure(Partition partition, long offset) {
    return lock.call(() -> {
      Cursor cursor = cursors.of(partition);
      if (cursor != null && cursor.attempts != null) {
        return cursor.attempts.lastFailure(offset);
      }
      UnackedMessage unacked = cursor == null ? null : cursor.taken.findDelivered(offset);
      return CompletableFuture.completedFuture(
          Optional.ofNullable(unacked).map(one -> one.failure));
    });
  }

  /** Returns whether the journal is still being read, so that positions are not final. */
  boolean isRecovering() {
    return recorder != null && recorder.isPaused();
  }

  /** Applies a settlement record from the journal. */
  public void recover(Partition partition, LogRecord.Settle settle) {
    lock.run(() -> {
      Cursor cursor = cursors.of(partition);
      if (cursor != null) {
        cursor.recover(settle);
      }
    });
  }

  /** Notes that a consumer has settled a message, so the subscription is not stalled. */
  void answered() {
    stalls.end();
  }

  /** Returns the lag, and how long this subscription has been stalled or without consumers. */
  public Progress progress() {
    return lock.call(() -> stalls.progress(cursors.all(), consumers));
  }

  /** Returns the failed messages that wait for another attempt. */
  public Retries retries() {
    return lock.call(() -> Retries.of(cursors.all(), services().nanos()));
  }

  /** Returns why no consumer gets a message now; empty if a message is ready for one. */
  public Optional<Refusal> refusal() {
    return lock.call(() -> Optional.ofNullable(admission.ofAll(consumers)));
  }

  /** Returns how many attempts have failed since the broker started. */
  public long failedAttempts() {
    return lock.call(() -> stalls.failed);
  }

  /** Returns how many attempts have succeeded since the broker started. */
  public long successfulAttempts() {
    return lock.call(() -> stalls.succeeded);
  }

  /** Returns the delivered, unsettled messages in memory before an offset, by offset. */
  public Map<Long, Message> heldBefore(Partition partition, long end) {
    return lock.call(() ->
        Optional.ofNullable(cursors.of(partition)).stream()
            .flatMap(cursor -> cursor.taken.delivered().stream())
            .filter(one -> one.offset < end)
            .collect(Collectors.toMap(one -> one.offset, one -> one.message)));
  }

  /** Returns the status of each consumer. */
  public List<ConsumerState.Status> consumers() {
    return lock.call(() -> consumers.stream().map(ConsumerState::status).toList());
  }

  /**
   * Returns the status of a message; empty if it does not read that partition.
   *
   * @param message null if it cannot be read any more
   */
  public Optional<MessageStatus> status(
      Partition partition, long offset, @Nullable Message message) {
    return lock.call(() -> {
      Cursor cursor = cursors.of(partition);
      return Optional.ofNullable(cursor)
          .map(found -> new MessageLocator(found, offset, message).locate());
    });
  }

  /** Returns the memory of the messages that have been read and not settled, in bytes. */
  public long heldBytes() {
    return lock.call(() -> cursors.all().stream().mapToLong(one -> one.taken.heldBytes()).sum());
  }

  /** Returns whether messages that are given up on go to a dead-letter topic. */
  public boolean keepsDeadLetters() {
    return settings.deadLetters();
  }

  /** Returns how many deliveries are not settled. */
  public long inFlight() {
    return lock.call(() -> consumers.stream().mapToLong(one -> one.inFlight.size()).sum());
  }

  /** Returns this subscription's counters and positions for one topic. */
  public SubscriptionStats stats(BrokerTopic topic) {
    return lock.call(() -> new SubscriptionReport(this, cursors.of(topic), consumers).of(topic));
  }

  /** Returns how many messages are not settled, including those in flight. */
  public long lag() {
    return lock.call(() -> cursors.all().stream().mapToLong(Cursor::lag).sum());
  }

  /** Returns how many messages wait for a consumer: neither settled nor in flight. */
  public long waiting() {
    return waitingBefore(Long.MAX_VALUE);
  }

  /** Like {@link #waiting}, but does not count unread messages at or after {@code end}. */
  public long waitingBefore(long end) {
    return lock.call(() -> {
      long waiting = 0;
      for (Cursor cursor : cursors.all()) {
        waiting += cursor.unsettledBefore(end);
      }
      for (ConsumerState consumer : consumers) {
        waiting -= consumer.inFlight.size();
      }
      return waiting;
    });
  }

  /**
   * Returns a partition's waiting offsets, as rising pairs of from (inclusive) and to (exclusive).
   */
  public List<Long> waitingRanges(Partition partition) {
    return lock.call(() -> {
      Cursor cursor = cursors.of(partition);
      return cursor == null ? List.of() : new WaitingOffsets(cursor).ranges(0, Long.MAX_VALUE);
    });
  }

  /** Returns the highest waiting offset of a range, or -1. The end is exclusive. */
  public long lastWaiting(Partition partition, long from, long to) {
    return lock.call(() -> {
      Cursor cursor = cursors.of(partition);
      if (cursor == null) {
        return -1L;
      }
      cursor.backlog().applyPolicies();
      look(cursor);
      return new WaitingOffsets(cursor).last(from, to);
    });
  }

  /** Settles the waiting offsets of a range; returns how many. The end is exclusive. */
  public long discardWaiting(Partition partition, long from, long to) {
    return lock.call(() -> {
      Cursor cursor = cursors.of(partition);
      return cursor == null ? 0L : new WaitingOffsets(cursor).discard(from, to);
    });
  }

  /** Returns how many separate ranges are settled above the first unsettled offset. */
  public int settledRanges(Partition partition) {
    return lock.call(() -> {
      Cursor cursor = cursors.of(partition);
      return cursor == null ? 0 : cursor.settled().rangeCount();
    });
  }

  /** Returns the size of the log segments that its unsettled messages of a topic keep on disk. */
  public long pinnedBytes(BrokerTopic topic) {
    return lock.call(
        () -> new SubscriptionReport(this, cursors.of(topic), consumers).pinnedBytes(topic));
  }

  /** Returns whether its unsettled messages keep a log segment on disk. */
  public boolean pins(LogNeeds.Pin pin) {
    return lock.call(() -> new SubscriptionReport(this, cursors.all(), consumers).pins(pin));
  }

  private void flush() {
    if (recorder != null) {
      recorder.flush();
    }
  }

  /**
   * Identifies a subscription.
   *
   * @param id its number in the journal
   * @param pattern the topic or pattern
   * @param group the name, if it has one
   * @param filter the stored filter: the one that it was created with, or last declared
   */
  public record Identity(int id, String pattern, Optional<String> group, String filter) {}

  /** Publishes to a dead-letter topic. Called without locks. */
  public interface DeadLetterPublisher {
    /** Publishes a dead letter, creating the topic if needed. The listener gets the result. */
    void send(String topic, Message letter, PublishListener listener);
  }
}

package io.blipmq.core.registry.recovery;

import io.blipmq.api.BlipException;
import io.blipmq.core.delivery.Subscription;
import io.blipmq.core.delivery.SubscriptionSettings;
import io.blipmq.core.port.LogNeeds;
import io.blipmq.core.port.LogRecord;
import io.blipmq.core.port.MessageLog;
import io.blipmq.core.registry.Epochs;
import io.blipmq.core.registry.Numbering;
import io.blipmq.core.registry.OffsetFloors;
import io.blipmq.core.registry.Registry;
import io.blipmq.core.registry.SubscriptionRegistry;
import io.blipmq.core.registry.TopicRegistry;
import io.blipmq.core.registry.TopicRounds;
import io.blipmq.core.topic.BrokerTopic;
import io.blipmq.core.topic.EngineServices;
import io.blipmq.core.topic.IdDeduplication;
import io.blipmq.core.topic.NumberedTopic;
import io.blipmq.core.topic.ProducerDeduplication;
import io.blipmq.core.topic.TopicRow;
import io.blipmq.core.topic.delay.DelayedMessages;
import io.blipmq.core.topic.memory.MemoryBudget;
import io.blipmq.core.topic.memory.MemoryPressure;
import io.blipmq.core.topic.schedule.Scheduler;
import io.blipmq.core.topic.table.Table;
import io.blipmq.core.topic.table.Tables;
import java.util.List;
import java.util.Optional;

/**
 * Rebuilds a broker from its log. The opening thread reads the records in order, and skips those of
 * deleted topics and groups.
 *
 * <p>A cluster's follower may read its log for days before the broker opens. So settled messages
 * leave memory during recovery, and the log's own thread asks meanwhile which segments are needed.
 * That is why recovery takes the usual locks, although no client is connected yet.
 *
 * <p>On a follower, time decides only the age of a configured retention and of deduplication ids.
 * Everything else that expires or becomes due arrives as a record of the leader. {@code
 * FollowerPropertyTest} compares a follower with a broker restarted from the same log.
 */
public final class Recovery implements MessageLog.Reader {
  /** Memory is reclaimed again once its use exceeds {@code leftBytes} by 1/GROWTH. */
  private static final int GROWTH = 8;

  private final TopicRegistry topics;
  private final SubscriptionRegistry subscriptions;
  private final SubscriptionSettings settings;
  private final DelayedMessages delayed;
  private final IdDeduplication dedup;
  private final ProducerDeduplication producers;
  private final Tables tables;
  private final Epochs epochs;
  private final Numbering numbering;
  private final Scheduler scheduler;
  private final EngineServices services;
  private final EngineNeeds needs;
  private final OwedSettlements owed;
  private final TopicRounds rounds = new TopicRounds();
  private long lastCheckpoint;
  private long records;
  private long messages;
  private volatile boolean finished;
  private boolean endsWithEpochs;
  private boolean inCheckpoint;

  /** The value of {@link #records} at the end of a cluster's last entry. */
  private long agreedRecords = -1;

  /** The offset after the highest one among the messages of unknown topics. */
  private long orphanEnd;

  /** The bytes in use after memory was last reclaimed. */
  private long leftBytes;

  public Recovery(Registry registry, Scheduler scheduler) {
    this.services = registry.services();
    this.topics = registry.topics();
    this.subscriptions = registry.subscriptions();
    this.settings = registry.config().subscriptions();
    this.delayed = registry.delayed();
    this.producers = registry.producers();
    this.dedup = registry.dedup();
    this.tables = registry.tables();
    this.epochs = registry.topics().epochs();
    this.numbering = topics.numbering();
    this.scheduler = scheduler;
    this.owed = new OwedSettlements(registry);
    this.needs = new EngineNeeds(topics, subscriptions, tables, services.pins());
    services.arrivals().replaying();
  }

  @Override
  public void read(LogRecord record, long bytes) {
    records++;
    endsWithEpochs = false;
    owed.read(record);
    if (isKnownToRow(record) || topics.deadLetters().restingGroups().recover(record)) {
      return;
    }
    switch (record) {
      case LogRecord.Publish error when error.topic() == LogRecord.Publish.ERRORS ->
          subscriptions
              .byId(error.partition())
              .ifPresent(group -> group.journal().recoverErrors(error.firstOffset() + 1));
      case LogRecord.Publish publish -> publish(publish);
      case LogRecord.Delay delay -> delay(delay);
      case LogRecord.DelayedPositions stored -> stored.positions().forEach(this::delay);
      case LogRecord.Release release -> release(release);
      case LogRecord.Settle settle -> settle(settle);
      case LogRecord.TopicCreated created -> create(created);
      case LogRecord.TopicAltered altered -> topics.recover(altered);
      case LogRecord.TopicDeleted deleted -> delete(deleted);
      case LogRecord.TopicPurged purged ->
          topics.byId(purged.topic()).ifPresent(topic -> topic.recover(purged));
      case LogRecord.SubscriptionPaused paused ->
          subscriptions.byId(paused.subscription()).ifPresent(one -> one.pause(paused.paused()));
      case LogRecord.DelayCancelled cancelled -> delayed.forget(cancelled.delayed());
      case LogRecord.SubscriptionOpened opened -> open(opened);
      case LogRecord.MessageFilterChanged changed -> subscriptions.recover(changed);
      case LogRecord.SubscriptionAltered altered -> subscriptions.recover(altered);
      case LogRecord.FilterAdded added -> subscriptions.recover(added);
      case LogRecord.FilterRemoved removed -> subscriptions.recover(removed);
      case LogRecord.TablePut put when put.table().equals(OffsetFloors.TABLE) ->
          topics.floors().recover(put);
      case LogRecord.TablePut put when put.table().equals(LogRecord.TablePut.EPOCHS) -> {
        tables.recover(put);
        epochs.recover(put);
        endsWithEpochs = true;
      }
      case LogRecord.TablePut put when put.table().equals(LogRecord.TablePut.SERIALS) ->
          numbering.recover(put);
      case LogRecord.TablePut put -> put(put);
      case LogRecord.TableRemoved removed -> {
        tables.recover(removed);
        scheduler.recover(removed);
      }
      case LogRecord.SubscriptionClosed closed ->
          subscriptions.byId(closed.subscription()).ifPresent(this::close);
      case LogRecord.CheckpointBegin begin -> begin(begin);
      case LogRecord.CheckpointEnd ignored -> inCheckpoint = false;
      case LogRecord.Applied entry -> agreedRecords = records + entry.count();
      case LogRecord.AttemptRows rows -> attempts(rows);
      case LogRecord.PartitionState state when !inCheckpoint ->
          topics
              .partition(state.topic(), state.partition())
              .ifPresent(partition -> partition.recovery().recoverBetweenCheckpoints(state));
      case LogRecord.PartitionState state ->
          topics
              .partition(state.topic(), state.partition())
              .ifPresent(partition -> partition.recover(state));
      case LogRecord.History state ->
          topics
              .partition(state.topic(), state.partition())
              .ifPresent(partition -> partition.recover(state));
      case LogRecord.Stamped state ->
          topics
              .partition(state.topic(), state.partition())
              .ifPresent(partition -> partition.recover(state));
      case LogRecord.ProducerState state -> producers.recover(state);
      case LogRecord.DedupIds ids -> dedup.recover(ids);
    }
    findMemory();
  }

  /** A follower reads every checkpoint, and its resting topics do not wake for that. */
  private boolean isKnownToRow(LogRecord record) {
    int topic =
        switch (record) {
          case LogRecord.PartitionState state -> state.topic();
          case LogRecord.History history -> history.topic();
          case LogRecord.TopicPurged purged -> purged.topic();
          default -> 0;
        };
    return topic != 0 && topics.entry(topic) instanceof TopicRow row && row.knows(record);
  }

  /** A topic with a retained value stays awake, because each new subscriber needs it. */
  private void put(LogRecord.TablePut put) {
    tables.recover(put);
    if (put.table().equals(Tables.RETAINED)
        && !services.budget().state().isShort()
        && topics.entry(put.key()) instanceof TopicRow row) {
      var ignored = topics.byId(row.id());
    }
  }

  /**
   * Evicts messages that do not fit in memory; they stay in the log. Each pass visits every topic,
   * so the next pass waits until memory use has grown enough to be worth it.
   */
  private void findMemory() {
    MemoryBudget budget = services.budget();
    if (budget.pressure() != MemoryPressure.NONE
        && budget.usedBytes() > leftBytes + leftBytes / GROWTH) {
      topics.all().forEach(topic -> topic.maintain(MemoryPressure.OUT));
      leftBytes = budget.usedBytes();
    }
  }

  @Override
  public LogNeeds pause() {
    dedup.expire();
    rounds.next(topics, false, topic -> topic.maintain(services.budget().pressure()));
    leftBytes = Math.min(leftBytes, services.budget().usedBytes());
    return new FollowerNeeds(
        needs,
        numbering.topics().highestNumber(),
        numbering.subscriptions().last(),
        numbering.freshOffset(),
        () -> !finished);
  }

  @Override
  public void lost(int topic, int partition, long from, long to) {
    topics
        .partition(topic, partition)
        .filter(found -> !found.topic().isOfEarlierLap(to - 1))
        .ifPresent(found -> {
          // If these were its last messages, their offsets must not go to new ones.
          found.skipTo(to);
          found.lost(from, to);
        });
  }

  /** Returns whether a cluster wrote the last record. */
  public boolean endsInCluster() {
    return records <= agreedRecords;
  }

  /** Ends recovery, after the last record. */
  public void finish() {
    finished = true;
    dedup.startServing(Table.NOBODY);
    topics.expiry().finishRecovery();
    numbering.retireOffsets(orphanEnd);
    for (BrokerTopic topic : topics.all()) {
      topic.partitions().forEach(partition -> partition.arrivals().refresh());
    }
    epochs.begin(endsWithEpochs);
    delayed.recovered();
    subscriptions.recovered();
    topics.deadLetters().restingGroups().recovered();
    owed.settle();
  }

  /** The number of the last checkpoint, complete or not. */
  public long lastCheckpoint() {
    return lastCheckpoint;
  }

  public long records() {
    return records;
  }

  /** Returns how many messages were read, including those that were deleted later. */
  public long messages() {
    return messages;
  }

  /**
   * Returns the serial of a record's topic. If damage has taken the topic's creation, this keeps a
   * new topic from inheriting its records.
   */
  private long noteTopic(int number, long endOffset) {
    NumberedTopic known = topics.entry(number);
    if (known != null) {
      return known.serial();
    }
    numbering.topics().avoid(number);
    orphanEnd = Math.max(orphanEnd, endOffset);
    return number;
  }

  private void publish(LogRecord.Publish publish) {
    long serial = noteTopic(publish.topic(), publish.firstOffset() + publish.messages().size());
    producers.recover(publish.producer(), publish.sequence());
    dedup.recover(serial, publish);
    scheduler.recover(publish);
    if (publish.dedupMillis() != 0) {
      topics
          .byId(publish.topic())
          .ifPresent(topic -> {
            topic.gotDedupId(publish.dedupMillis());
            dedup.recoverForHeir(topic, publish);
          });
    }
    messages += publish.messages().size();
    topics
        .partition(publish.topic(), publish.partition())
        .ifPresent(partition ->
            partition.recover(publish.firstOffset(), publish.messages(), publish.arrival()));
  }

  private void delay(LogRecord.Delay delay) {
    long serial = noteTopic(delay.topic(), 0);
    producers.recover(delay.producer(), delay.sequence());
    dedup.recover(serial, delay);
    messages++;
    topics
        .byId(delay.topic())
        .ifPresent(topic -> {
          topic.recover(delay);
          delayed.recover(topic, delay);
        });
    delayed.recoverLast(Math.max(delay.delayed(), delay.offset()));
  }

  private void delay(LogRecord.DelayedPositions.Position position) {
    messages++;
    topics.byId(position.topic()).ifPresent(topic -> delayed.recover(topic, position));
  }

  private void release(LogRecord.Release release) {
    delayed.forget(release.delayed());
    topics
        .byId(release.topic())
        .ifPresent(topic -> topic.released(release.message(), release.message().visibleMillis()));
    topics
        .partition(release.topic(), release.partition())
        .ifPresent(partition ->
            partition.recover(release.offset(), List.of(release.message()), release.arrival()));
  }

  private void settle(LogRecord.Settle settle) {

    Optional<Subscription> subscription = subscriptions.byId(settle.subscription());

    if (subscription.isEmpty()) {
      numbering.subscriptions().avoid(settle.subscription());
    } else if (!topics.rowReaders().recover(subscription.get(), settle)) {
      topics
          .partition(settle.topic(), settle.partition())
          .ifPresent(partition -> subscription.get().journal().recover(partition, settle));
    }
  }

  private void attempts(LogRecord.AttemptRows rows) {
    Subscription group = subscriptions.byId(rows.subscription()).orElse(null);
    if (group != null) {
      group.journal().recoverErrors(rows.nextError());
      if (topics.rowReaders().recover(group, rows)) {
        return;
      }
      topics
          .partition(rows.topic(), rows.partition())
          .ifPresent(one -> group.journal().recover(one, rows));
    }
  }

  private void begin(LogRecord.CheckpointBegin begin) {
    lastCheckpoint = begin.number();
    inCheckpoint = true;
    topics.expiry().checkpointBegun();
    numbering.topics().reach(begin.lastTopic());
    numbering.subscriptions().reach(begin.lastSubscription());
    delayed.recoverLast(begin.lastDelayed());
  }

  private void open(LogRecord.SubscriptionOpened opened) {
    // Damage may have taken the deletion of the number's last owner.
    subscriptions
        .byId(opened.subscription())
        .filter(known -> known.serial() != opened.serial())
        .ifPresent(this::close);

    subscriptions.recover(opened, settings);
  }

  private void create(LogRecord.TopicCreated created) {
    NumberedTopic known = topics.entry(created.topic());
    if (known != null && known.lap() != created.lap()) {
      // Damage has taken the deletion of the number's last owner.
      delete(new LogRecord.TopicDeleted(known.id()));
    } else if (known != null) {
      if (!created.settings().isEmpty()) {
        // A checkpoint supplies the settings that a leader left out during a rolling upgrade.
        topics.recover(
            new LogRecord.TopicAltered(created.topic(), created.options(), created.settings()));
      }
      return;
    }
    if (topics.entry(created.name()) instanceof NumberedTopic namesake) {
      // Damage has taken the deletion of the name's last owner.
      delete(new LogRecord.TopicDeleted(namesake.id()));
    }
    topics.expiry().makeRoom();
    BrokerTopic topic = topics.recover(created);
    for (Subscription subscription : subscriptions.reading(topic.name())) {
      subscription.addNewTopic(topic);
    }
  }

  private void delete(LogRecord.TopicDeleted deleted) {
    NumberedTopic entry = topics.entry(deleted.topic());
    if (entry != null) {
      boolean passesOn = entry instanceof BrokerTopic topic && topic.heir() != null;
      topics.floors().raise(entry.name(), deleted.nextOffset());
      numbering.retireOffsets(entry.endOffset());
      topics.expiry().removed();
      topics.remove(entry);
      // The groups of a topic that has passed its name on to a pattern topic read that from now on.
      if (!passesOn) {
        subscriptions.of(entry.name()).forEach(this::close);
      }
    }
    if (entry instanceof BrokerTopic topic) {
      topic.delete();
      delayed.topicDeleted(topic);
    }
  }

  private void close(Subscription subscription) {
    subscriptions.forget(subscription);
    subscription.end(new BlipException.SubscriptionNotFound("deleted"));
  }
}

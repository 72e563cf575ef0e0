package io.blipmq.core.topic;

import io.blipmq.api.BlipException;
import io.blipmq.api.Durability;
import io.blipmq.api.Message;
import io.blipmq.core.port.CreationTimes;
import io.blipmq.core.port.LogRecord;
import io.blipmq.core.port.MessageLog;
import io.blipmq.core.topic.arrival.Removal;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Writes a partition's state to a checkpoint, and restores it from the log. One thread recovers,
 * while others at most ask which records are still needed. Shares the partition's lock.
 */
public final class PartitionRecovery implements MessageLog.AppendListener {
  private final Partition partition;
  private final BrokerTopic topic;
  private final ChunkChain chain;
  private final History history;
  private final PartitionMemory memory;

  /** The highest end offset that a checkpoint has recorded. */
  private long checkpointed;

  /** Whether a checkpoint's state has been restored. */
  private boolean restored;

  /** The TTLs of the messages before this offset were derived from the wall clock. */
  private long recoveredEnd;

  /** The end offset that the log has shown, by a message or by a state. */
  private long replayedEnd;

  private long countAtRest;

  /** Whether the log does not show yet where the offsets after the last restart begin. */
  private volatile boolean restartUnrecorded;

  PartitionRecovery(
      Partition partition, ChunkChain chain, History history, PartitionMemory memory) {
    this.partition = partition;
    this.topic = partition.topic();
    this.chain = chain;
    this.history = history;
    this.memory = memory;
  }

  /** Returns the highest end offset that a checkpoint has recorded. Requires the lock. */
  long checkpointed() {
    return checkpointed;
  }

  /** Returns the offset before which every message has come from the log. Requires the lock. */
  long replayedEnd() {
    return replayedEnd;
  }

  /**
   * Appends the state at a clean stop, if the last message is memory-only and no checkpoint has its
   * offset. Where publishers are limited, such offsets would take the room of messages. A stream
   * would count them as entries.
   */
  public void recordEnd(MessageLog log) {
    partition.runLocked(() -> {
      long end = chain.next();
      if (end > checkpointed
          && partition.arrivals().unloggedRemoval().offset() == end - 1
          && partition.stamps() == null
          && !partition.limitsPublishers()) {
        log.append(isMemoryOnly() ? state(end) : state(), Durability.MEMORY, this);
      }
    });
  }

  /** Returns whether all kept messages are in memory, and the log has none of them. */
  private boolean isMemoryOnly() {
    for (Chunk chunk = history.head(); chunk != null; chunk = chunk.next) {
      if (chunk.loggable) {
        return false;
      }
    }
    return history.firstKept() >= history.head().base;
  }

  /** Requires the lock. */
  CreationTimes times() {
    return chain.times();
  }

  /** Returns whether the message at an offset certainly had another creation time. */
  public boolean excludes(long offset, long createdMillis) {
    return partition.locked(() -> times().excludes(offset, createdMillis));
  }

  /** See {@link CreationTimes#latestBefore}. */
  public long latestBefore(long offset) {
    return partition.locked(() -> times().latestBefore(offset));
  }

  /** Returns whether {@link #excludes} knows anything about an offset. */
  public boolean isBounded(long offset) {
    return partition.locked(() -> times().excludes(offset, Long.MIN_VALUE));
  }

  /** Appends the partition's state. */
  public void checkpoint(Consumer<LogRecord> log) {
    partition.runLocked(() -> {
      history.trim(partition.visible(), chain.bytes(), topic);
      if (partition.isRemoved()) {
        return;
      }
      log.accept(state());
      partition.eviction().checkpoint(log);
      Stamps stamps = partition.stamps();
      if (stamps != null && stamps.from() != Long.MAX_VALUE) {
        log.accept(stamps.state());
      }
    });
    partition.unloggedTail().close();
  }

  private LogRecord.PartitionState state() {
    return state(partition.eviction().firstForCheckpoint());
  }

  private LogRecord.PartitionState state(long firstKept) {
    checkpointed = chain.next();
    return state(firstKept, partition.arrivals().landmarks(false));
  }

  private LogRecord.PartitionState state(long firstKept, List<Long> arrivals) {
    List<Long> landmarks = history.allLandmarks(chain.next(), chain.bytes());
    // Without a configured retention, a restart begins the history at the first landmark.
    long first = history.exact() ? 0 : landmarks.isEmpty() ? chain.next() : landmarks.getFirst();
    return new LogRecord.PartitionState(
        topic.id(),
        partition.index(),
        chain.next(),
        firstKept,
        chain.bytes(),
        landmarks,
        chain.earliestMillis(),
        chain.times().stored(),
        arrivals,
        chain.leadMillis(),
        history.allUnlogged(Math.max(first, firstKept), chain.next()));
  }

  /**
   * Appends the state before the first logged message after a restart. Otherwise the next replay
   * could merge the spans of {@link CreationTimes} across this restart. Requires the lock.
   */
  void recordRestart() {
    if (restartUnrecorded) {
      restartUnrecorded = false;
      times().beginAfterRestart(chain.next());
      partition.services().log().ifPresent(log -> log.append(state(), Durability.MEMORY, this));
    }
  }

  @Override
  public void appended(Durability durability) {}

  @Override
  public void failed(BlipException reason) {
    restartUnrecorded = true;
  }

  /** Returns the topic as a row without positions; null if the log's state of it is changing. */
  public @Nullable TopicRow row() {
    return partition.<@Nullable TopicRow>locked(() -> {
      if (partition.hasLost() || partition.scanning || partition.eviction().isEvicting()) {
        return null;
      }
      long first = history.firstLogged();
      var row =
          new PartitionRow(
              state(first, partition.arrivals().landmarks(true)),
              partition.purged(),
              partition.arrivals().removedMoment(),
              countAtRest + chain.count(),
              restartUnrecorded,
              expiresNanos());
      List<Long> read = partition.eviction().currentMarks().toList(first);
      return new TopicRow(
          topic.id(),
          topic.lap(),
          topic.name(),
          topic.firstOffset(),
          row,
          read,
          RowPositions.NONE,
          0,
          0);
    });
  }

  /** A TTL from the log does not count, because it depends on a wall clock that may be wrong. */
  private long expiresNanos() {
    boolean atHand = recoveredEnd == 0 && history.firstStretch() == null;
    long latest = 0;
    for (Chunk chunk = atHand ? history.head() : null; chunk != null; chunk = chunk.next) {
      for (long at = chunk.base; at < Math.min(chunk.end, chain.next()); at++) {
        long deadline = chunk.deadline(at);
        if (deadline == 0) {
          return 0;
        }
        latest = latest == 0 ? deadline : Math.max(latest, deadline);
      }
    }
    return latest;
  }

  /** Continues in a new partition where a resting topic left off. Waking removes nothing. */
  public void wake(TopicRow row) {
    PartitionRow kept = row.partition();
    partition.runLocked(() -> {
      recover(kept.state());
      partition.recover(row.history());
      partition.recoverPurge(kept.purged());
      partition.arrivals().woken(kept.removedMoment());
      countAtRest = kept.count();
      restartUnrecorded = kept.restarted();
      chain.times().restarted(kept.restarted());
    });
  }

  /** Continues in a new partition where a light topic left off. */
  void wake(LightTopic light, boolean read) {
    partition.runLocked(() -> {
      Removal lost = light.lost();
      partition.skipTo(lost.offset() + 1);
      history.moveTo(chain.next());
      partition.arrivals().woken(lost);
      partition.unloggedTail().add(topic.firstOffset());
      light.forEach((message, arrival) -> {
        chain.put(message, 0, arrival);
        partition.arrivals().unlogged(arrival, 1);
        chain.counted(1, true);
      });
      partition.services().budget().take(light.usedBytes());
      partition.show(chain.next());
      partition.markRead(0, read ? chain.next() : 0);
      countAtRest = light.published() - light.count();
    });
  }

  /** Returns a closed topic's state for a light one; null if it has more than that can keep. */
  public @Nullable LightState lightState() {
    return partition.<@Nullable LightState>locked(() -> {
      Removal lost = partition.arrivals().lostBeforeHistory();
      // After a crash, a light topic would reuse offsets that somebody may have stored.
      boolean known = partition.unloggedTail().isDisabled() || chain.droppable() < chain.count();
      if (lost == null
          || known
          || partition.hasLost()
          || partition.purged() > 0
          || !isMemoryOnly()) {
        return null;
      }
      List<LightState.Kept> kept = new ArrayList<>();
      for (Chunk chunk = history.head(); chunk != null; chunk = chunk.next) {
        long end = Math.min(chunk.end, chain.next());
        for (long at = Math.max(chunk.base, history.firstKept()); at < end; at++) {
          Message message = chunk.message(at);
          if (message == null || !LightTopic.accepts(message)) {
            return null;
          }
          kept.add(new LightState.Kept(message, chunk.arrival(at)));
        }
      }
      var state = new LightState(topic.firstOffset(), lost, kept, countAtRest + chain.count());
      return state.endOffset() == chain.next() ? state : null;
    });
  }

  /** Returns how many messages it had got since the broker started when its topic last rested. */
  long countAtRest() {
    return countAtRest;
  }

  /** Puts messages from the log back at their offsets. */
  void recover(long firstOffset, List<Message> messages, long arrival) {
    EngineServices services = partition.services();
    partition.runLocked(() -> {
      partition.arrivals().recover(arrival);
      partition.skipTo(firstOffset);
      if (replayedEnd == 0) {
        partition.forgetNamesBefore(firstOffset);
      }
      partition.scanNames(messages, true);
      for (Message message : messages) {
        chain.replay(
            message, topic.recoveredDeadlineNanos(message), arrival, partition.stamps() != null);
        services.budget().take(message.memoryBytes());
      }
      Stamps stamps = partition.stamps();
      if (stamps != null && !messages.isEmpty()) {
        stamps.recover(messages.getLast().createdMillis());
      }
      chain.counted(messages.size(), false);
      partition.show(chain.next());
      recoveredEnd = chain.next();
      replayedEnd = chain.next();
      restartUnrecorded = true;
    });
    if (chain.rolled()) {
      partition.maintain(services.budget().pressure());
    }
  }

  /**
   * Restores a checkpoint's state. At startup, all its messages are only in the log. A broker that
   * has read the log since an earlier checkpoint keeps its messages in memory, and only skips the
   * offsets of messages that were never logged.
   */
  void recover(LogRecord.PartitionState state) {
    partition.runLocked(() -> {
      partition.arrivals().recover(state);
      chain.noteLead(state.leadMillis());
      if (state.bytes() > 0) {
        chain.created(state.earliestMillis());
      }
      if (state.nextOffset() > chain.next() && !restored) {
        memory.releaseAll();
        chain.restore(state.nextOffset(), state.bytes());
        memory.restored();
        partition.show(chain.next());
        history.restore(chain.tail(), state.firstKept(), state.landmarks(), state.unlogged());
        partition.markRead(0, state.firstKept());
      } else {
        partition.skipTo(state.nextOffset());
        if (history.exact()) {
          history.moveTo(state.firstKept());
        }
      }
      if (state.nextOffset() == chain.next() && !state.creationTimes().isEmpty()) {
        chain.times().restore(state.creationTimes());
      }
      chain.times().restarted(true);
      replayedEnd = chain.next();
      if (!restored) {
        partition.forgetNamesBefore(chain.next());
      }
      restartUnrecorded = true;
      restored = true;
    });
  }

  /** Replays a state that is no part of a checkpoint, so no logged message before it was missed. */
  public void recoverBetweenCheckpoints(LogRecord.PartitionState state) {
    partition.runLocked(() -> {
      boolean empty = history.firstKept() >= chain.next();
      restored |= recoveredEnd > 0;
      recover(state);
      if (empty) {
        history.moveTo(state.firstKept());
      }
    });
  }

  /** Shortens TTLs by the downtime that went unnoticed because the clock was behind at startup. */
  public void shortenTtls() {
    partition.runLocked(() -> {
      for (Chunk chunk = memory.first(); chunk != null; chunk = chunk.next()) {
        for (long at = chunk.base; at < Math.min(chunk.end, recoveredEnd); at++) {
          Message message = chunk.message(at);
          if (message != null && chunk.deadline(at) != 0 && topic.expires(message)) {
            long derived = topic.recoveredDeadlineNanos(message);
            chunk.putDeadline(at, Math.min(chunk.deadline(at), derived));
          }
        }
      }
    });
  }
}

package io.blipmq.core.topic;

import io.blipmq.api.Message;
import io.blipmq.core.topic.memory.MemoryBudget;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;

/**
 * Indexes the readers of a pattern topic's partition that want only some of its names. Guarded by
 * the partition's lock, which the public methods take.
 *
 * <p>Each message is looked up as it is stored, and its offset is added to the {@link NameMatches}
 * of the readers that want its name. Only they are woken, and they jump from match to match. A name
 * that nobody reads takes no memory.
 */
public final class NameIndex {
  private static final int READER_BYTES = 400;
  private static final int FILTER_BYTES = 250;

  /** Maintenance visits every reader, so it waits for this many messages for each of them. */
  private static final int MESSAGES_PER_READER = 8;

  /** But it waits for at most this fraction of the memory that a backlog may take. */
  private static final int BACKLOG_DIVISOR = 4;

  private final Partition partition;
  private final ChunkChain chain;
  private final WaitingReaders toWake;
  private final MemoryBudget budget;
  private final Set<NameMatches> members = new LinkedHashSet<>(0);
  private final Map<String, List<NameMatches>> byFilter = new HashMap<>(0);
  private final FilterShapes shapes = new FilterShapes();
  private volatile long dueOffset;
  private volatile long dueBytes;

  NameIndex(Partition partition, ChunkChain chain, WaitingReaders toWake) {
    this.partition = partition;
    this.chain = chain;
    this.toWake = toWake;
    this.budget = partition.services().budget();
  }

  /** Adds a reader without filters. */
  public NameMatches join(PartitionReader reader) {
    var matches = new NameMatches(reader, budget);
    partition.runLocked(() -> {
      members.add(matches);
      budget.take(READER_BYTES);
      reader.matches = matches;
    });
    return matches;
  }

  /**
   * Adds a filter to a reader, and returns the offset from which the filter applies.
   *
   * @param fromNow whether it applies only to the messages that are not visible yet
   */
  public long add(NameMatches matches, String filter, boolean fromNow) {
    return partition.locked(() -> {
      if (members.contains(matches) && matches.filters.add(filter)) {
        byFilter.computeIfAbsent(filter, _ -> new ArrayList<>(1)).add(matches);
        shapes.add(filter);
        budget.take(FILTER_BYTES);
        if (!fromNow) {
          forget(matches);
        }
        for (long offset = partition.visible(); fromNow && offset < chain.next(); offset++) {
          note(matches, offset, true);
        }
      }
      return fromNow ? partition.visible() : 0;
    });
  }

  /** Lets any stored message match, because a filter applies to messages that it has not seen. */
  public void forget(NameMatches matches) {
    partition.runLocked(() -> matches.forgetBefore(chain.next(), chain.droppable() > 0));
  }

  /** Removes a filter from a reader. */
  public void remove(NameMatches matches, String filter) {
    partition.runLocked(() -> {
      if (matches.filters.remove(filter)) {
        List<NameMatches> others = Objects.requireNonNull(byFilter.get(filter));
        others.remove(others.lastIndexOf(matches));
        byFilter.remove(filter, List.of());
        shapes.remove(filter);
        budget.take(-FILTER_BYTES);
      }
    });
  }

  /** Removes a reader, which any message wakes from its next wait on. */
  public void leave(PartitionReader reader) {
    partition.runLocked(() -> {
      NameMatches matches = reader.matches;
      if (matches != null && members.remove(matches)) {
        List.copyOf(matches.filters).forEach(filter -> remove(matches, filter));
        matches.close();
        budget.take(-READER_BYTES);
        reader.matches = null;
      }
    });
  }

  /** Looks up the messages that are about to be stored at the partition's end. */
  void scan(List<Message> messages, boolean journaled) {
    for (int i = 0; i < messages.size() && !members.isEmpty(); i++) {
      String name = partition.topic().nameOf(messages.get(i));
      List<String> filters = shapes.candidates(name);
      for (int f = 0; f < filters.size(); f++) {
        List<NameMatches> wanting = byFilter.get(filters.get(f));
        for (int m = 0; wanting != null && m < wanting.size(); m++) {
          note(wanting.get(m), chain.next() + i, !journaled);
          claim(wanting.get(m), chain.next() + i);
        }
      }
    }
  }

  /**
   * Notes that a message has a reader, whose position holds it from now on. Requires the lock. In a
   * topic of dead letters, the marks mean something else.
   */
  public void claim(NameMatches matches, long offset) {
    if (!matches.reader.isPassive() && !partition.topic().hasDeadLetters()) {
      partition.eviction().marks().add(offset, offset + 1);
    }
  }

  /** Returns the first offset from this one on that no reader has claimed or read. */
  long firstUnclaimed(long from) {
    return partition.eviction().marks().firstUnread(from);
  }

  private void note(NameMatches matches, long offset, boolean memoryOnly) {
    if (matches.add(offset, memoryOnly)) {
      toWake.add(matches.reader);
      matches.reader.arrived();
    }
  }

  /** Notes that the log may have messages before an offset which were not looked up. */
  void forgetBefore(long offset) {
    members.forEach(one -> one.forgetBefore(offset, false));
  }

  /** Notes that the partition is being maintained. */
  void maintained() {
    dueOffset = chain.next() + (long) MESSAGES_PER_READER * members.size();
    dueBytes = chain.bytes() + budget.backlogShareBytes() / BACKLOG_DIVISOR;
  }

  /** Returns whether a full chunk is a reason to maintain the partition. Any thread. */
  boolean isMaintenanceDue() {
    return partition.visible() >= dueOffset || chain.bytesAppended() >= dueBytes;
  }
}

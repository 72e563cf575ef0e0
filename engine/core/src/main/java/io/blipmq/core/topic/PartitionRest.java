package io.blipmq.core.topic;

import io.blipmq.core.port.Blocking;
import io.blipmq.core.port.PackedFields;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Lets a partition with one publication rest: it keeps its chunk and the numbers of its {@link
 * PartitionParts}, and drops the parts. Any thread. It takes no other lock while it holds its own.
 *
 * <p>A thread <i>visits</i> the partition while it holds the partition's lock, or between {@link
 * #enter} and {@link #leave}. A visitor gets new parts with the old numbers, and must not keep them.
 * Every other use of the parts, and a second visitor at the same time, <i>settles</i> the partition:
 * it keeps its parts for good. So no two threads ever hold different parts, and settling is always
 * safe.
 */
public final class PartitionRest {
  /** The paths that a simulation must reach. */
  public enum Path {
    VISITED_WHILE_RESTING,
    SETTLED_WHILE_RESTING
  }

  private static final int USUAL_BYTES = 112;

  private final Partition partition;

  /** Null while it rests. */
  private volatile @Nullable PartitionParts awake;

  /** The visitor's id, or 0. Only a thread itself stores its id here, and it clears it again. */
  private long visitor;

  private int depth;
  private boolean settled;

  /** The partition's first chunk; null once it has settled. */
  private @Nullable Chunk chunk;

  private byte @Nullable [] numbers;

  // While it rests, statistics need no parts.
  private int count;
  private int droppable;

  PartitionRest(Partition partition) {
    this.partition = partition;
    this.chunk = ChunkChain.firstChunk(partition.topic().firstOffset());
  }

  synchronized void enter() {
    long thread = Thread.currentThread().threadId();
    if (visitor != 0 && visitor != thread) {
      settle();
    } else {
      visitor = thread;
      depth++;
    }
  }

  synchronized void leave() {
    if (settled || --depth > 0) {
      return;
    }
    visitor = 0;
    PartitionParts parts = awake;
    // The first publication is still to come, or the journal has yet to answer it.
    if (parts == null || parts.chain.count() == 0 || parts.appender.awaitsLog()) {
      return;
    }
    if (chunk != null && parts.areOnlyNumbers(chunk) && partition.hasOnlyIndexes(parts)) {
      rest(parts);
    } else {
      settle();
    }
  }

  private void rest(PartitionParts parts) {
    var fields = PackedFields.writing(numbers == null ? new byte[USUAL_BYTES] : numbers);
    parts.transfer(fields);
    if (numbers != fields.bytes()) {
      numbers = fields.bytes();
    }
    count = (int) parts.chain.count();
    droppable = (int) parts.chain.droppable();
    awake = null;
  }

  /** Returns the parts for a visitor. For any other thread, it settles the partition. */
  PartitionParts parts() {
    if (visitor != Thread.currentThread().threadId()) {
      return settle();
    }
    PartitionParts parts = awake;
    return parts != null ? parts : wake(Path.VISITED_WHILE_RESTING);
  }

  /** Returns the parts, which stay from now on. */
  synchronized PartitionParts settle() {
    PartitionParts parts = wake(Path.SETTLED_WHILE_RESTING);
    settled = true;
    chunk = null;
    numbers = null;
    partition.settled(parts);
    return parts;
  }

  private synchronized PartitionParts wake(Path path) {
    PartitionParts parts = awake;
    if (parts == null) {
      parts = partition.newParts(Objects.requireNonNull(chunk));
      if (numbers != null) {
        parts.transfer(PackedFields.reading(numbers));
        parts.readers.addAll(partition.indexingReaders());
        Blocking.reached(path);
      }
      awake = parts;
    }
    return parts;
  }

  synchronized long count() {
    PartitionParts parts = awake;
    return parts == null ? count : parts.chain.count();
  }

  synchronized long published() {
    PartitionParts parts = awake;
    return parts == null ? count : parts.chain.published();
  }

  synchronized long droppable() {
    PartitionParts parts = awake;
    return parts == null ? droppable : parts.chain.droppable();
  }

  synchronized Chunk lastChunk() {
    PartitionParts parts = awake;
    return parts == null ? Objects.requireNonNull(chunk) : parts.chain.tail();
  }
}

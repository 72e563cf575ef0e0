package io.blipmq.core.delivery.attempt;

import io.blipmq.api.Message;
import io.blipmq.core.port.LogRecord;
import io.blipmq.core.port.MessageLog;
import io.blipmq.core.port.ReadRequest;
import io.blipmq.core.port.Serials;
import io.blipmq.core.topic.EngineServices;
import io.blipmq.core.topic.LogReads;
import io.blipmq.core.topic.memory.MemoryBudget;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;

/**
 * The last errors of a group's messages. They are messages of a partition that only the journal
 * has, so they take no memory, and no checkpoint repeats them. A full journal refuses an error once
 * a small margin is used up; it then waits in {@link UnwrittenErrors}. Guarded by the
 * subscription's lock.
 */
public final class ErrorLog {
  /** The rare paths, for simulations. Their subject is {@code topic/partition/offset}. */
  public enum Path {
    ERROR_REFUSED,
    ERROR_DROPPED
  }

  private static final String CAUSE = "cause";

  /** The journal keeps errors in blocks of this many, until all of a block are unused. */
  private static final int BLOCK = 16;

  private static final int BLOCK_BYTES = 64;

  /**
   * A group can get the number of a deleted one. The high bits of an offset hold the number's lap,
   * which is higher after each reuse, so the two groups' errors never have the same offset.
   */
  private static final int LAP_SHIFT = 44;

  private final int group;
  private final LogReads reads;
  private final MemoryBudget budget;

  /** How many errors of each block are in use. */
  private final TreeMap<Long, Integer> used = new TreeMap<>();

  private final UnwrittenErrors unwritten;

  private long next;

  ErrorLog(long serial, EngineServices services) {
    this.group = Serials.number(serial);
    this.next = ((long) Serials.lap(serial) << LAP_SHIFT) + 1;
    this.unwritten = new UnwrittenErrors(services);
    this.reads = services.reads();
    this.budget = services.budget();
  }

  /** Returns the lap of the group that wrote the error at an offset. */
  public static int lap(long offset) {
    return (int) (offset >> LAP_SHIFT);
  }

  long next() {
    return next;
  }

  /** Notes, during recovery, that the offsets before this one have been given out. */
  public void recover(long end) {
    next = Math.max(next, end);
  }

  /** Returns whether the journal must keep any error of an inclusive range. */
  public boolean needs(long first, long last) {
    Long block = used.ceilingKey(first / BLOCK);
    return last >= next || (block != null && block <= last / BLOCK);
  }

  /** Appends the error of the message with this key, and returns its offset, which is in use. */
  long append(String key, Failure failure) {
    long offset = next++;
    retain(offset);
    Message message =
        Message.builder(failure.detail())
            .key(key)
            .header(CAUSE, failure.cause())
            .createdMillis(failure.timeMillis())
            .build();
    unwritten.append(
        new LogRecord.Publish(LogRecord.Publish.ERRORS, group, offset, 0, 0, List.of(message)));
    return offset;
  }

  void retain(long offset) {
    if (offset != 0 && used.merge(offset / BLOCK, 1, Integer::sum) == 1) {
      budget.take(BLOCK_BYTES);
    }
  }

  /** Writes the refused errors even beyond the journal's limit. */
  void stopped() {
    unwritten.appendRefused(MessageLog.Margin.UNLIMITED);
  }

  void release(long offset) {
    unwritten.remove(offset);
    if (offset != 0 && used.merge(offset / BLOCK, -1, Integer::sum) == 0) {
      used.remove(offset / BLOCK);
      budget.release(BLOCK_BYTES);
    }
  }

  /** Reads an error; empty if it was lost. Completes on any thread. */
  CompletableFuture<Optional<Failure>> read(long offset, String key) {
    Message recent = unwritten.get(offset);
    if (recent != null || offset == 0) {
      return CompletableFuture.completedFuture(Optional.ofNullable(recent).map(ErrorLog::decode));
    }
    return reads
        .readHidden(new ReadRequest(LogRecord.Publish.ERRORS, group, offset, offset + 1, 0, 1))
        // A repaired journal can give an offset out twice, so compare the key.
        .thenApply(
            page -> page.first().filter(one -> key.equals(one.keyOrNull())).map(ErrorLog::decode));
  }

  private static Failure decode(Message message) {
    return new Failure(
        message.headers().get(CAUSE).orElse(""), message.text(), message.createdMillis());
  }
}

package io.blipmq.core.delivery.attempt;

import io.blipmq.api.BlipException;
import io.blipmq.api.Durability;
import io.blipmq.api.Message;
import io.blipmq.core.port.Blocking;
import io.blipmq.core.port.LogRecord;
import io.blipmq.core.port.MessageLog;
import io.blipmq.core.port.ReadRequest;
import io.blipmq.core.port.Serials;
import io.blipmq.core.topic.EngineServices;
import io.blipmq.core.topic.LogReads;
import io.blipmq.core.topic.memory.MemoryBudget;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The last errors of a group's messages. They are messages of a partition that only the journal
 * has, so they take no memory, and no checkpoint repeats them. A full journal refuses an error once
 * a small margin is used up; the attempt still counts. Guarded by the subscription's lock.
 */
public final class ErrorLog {
  /** The rare path, for simulations. */
  public enum Path {
    ERROR_REFUSED
  }

  private static final String CAUSE = "cause";

  /** The journal keeps errors in blocks of this many, until all of a block are unused. */
  private static final int BLOCK = 16;

  private static final int BLOCK_BYTES = 64;

  /** Each lap of a group's number has offsets of its own, above those of the earlier laps. */
  private static final int LAP_SHIFT = 44;

  private final int group;
  private final MessageLog log;
  private final LogReads reads;
  private final MemoryBudget budget;

  /** How many errors of each block are in use. */
  private final TreeMap<Long, Integer> used = new TreeMap<>();

  /** The errors that the journal has not answered yet. Its thread removes them. */
  private final Map<Long, Failure> unwritten = new ConcurrentHashMap<>();

  private long next;

  ErrorLog(long serial, EngineServices services) {
    this.group = Serials.number(serial);
    this.next = ((long) Serials.lap(serial) << LAP_SHIFT) + 1;
    this.log = services.log().orElseThrow();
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
    unwritten.put(offset, failure);
    Message message =
        Message.builder(failure.detail())
            .key(key)
            .header(CAUSE, failure.cause())
            .createdMillis(failure.timeMillis())
            .build();
    log.append(
        new LogRecord.Publish(LogRecord.Publish.ERRORS, group, offset, 0, 0, List.of(message)),
        Durability.MEMORY,
        new MessageLog.AppendListener() {
          @Override
          public void appended(Durability durability) {
            unwritten.remove(offset);
          }

          @Override
          public void failed(BlipException reason) {
            Blocking.reached(Path.ERROR_REFUSED);
            unwritten.remove(offset);
          }

          @Override
          public boolean isAwaited() {
            return false;
          }
        });
    return offset;
  }

  void retain(long offset) {
    if (offset != 0 && used.merge(offset / BLOCK, 1, Integer::sum) == 1) {
      budget.take(BLOCK_BYTES);
    }
  }

  void release(long offset) {
    if (offset != 0 && used.merge(offset / BLOCK, -1, Integer::sum) == 0) {
      used.remove(offset / BLOCK);
      budget.release(BLOCK_BYTES);
    }
  }

  /** Reads an error; empty if the journal refused it. Completes on any thread. */
  CompletableFuture<Optional<Failure>> read(long offset, String key) {
    Failure recent = unwritten.get(offset);
    if (recent != null || offset == 0) {
      return CompletableFuture.completedFuture(Optional.ofNullable(recent));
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

package io.blipmq.core.registry;

import io.blipmq.api.Message;
import io.blipmq.core.port.LogRecord;
import io.blipmq.core.port.Serials;
import java.nio.ByteBuffer;
import java.util.function.Consumer;

/**
 * Lets topics and subscriptions reuse the numbers of deleted ones; see {@link Serials}. Guarded by
 * the registry lock.
 *
 * <p>The records of a deleted topic can stay on disk for years, and each node of a cluster keeps
 * other ones. So nothing here waits for them to go. Two rules make them harmless instead:
 *
 * <ul>
 *   <li>After lap 0, a topic begins above every offset of every deleted topic. A number and an
 *       offset together therefore name one message forever, in records, indexes and receipts. A
 *       group's error texts begin at an offset that follows from its lap.
 *   <li>Anything that outlasts its topic or group and has no offset names the serial: table rows,
 *       deduplication ids and the signatures of receipts.
 * </ul>
 */
public final class Numbering {
  /** Stands for the offsets of the topics that releases up to 1.2.0 deleted without a note. */
  public static final long MIN_FRESH_OFFSET = 1_000_000_000_000L;

  private static final String KEY = "last";
  private static final byte VERSION = 1;

  private final SerialCounter topics = new SerialCounter();
  private final SerialCounter subscriptions = new SerialCounter();
  private long freshOffset = MIN_FRESH_OFFSET;

  public SerialCounter topics() {
    return topics;
  }

  public SerialCounter subscriptions() {
    return subscriptions;
  }

  /** Returns an offset that no deleted topic has used. */
  public long freshOffset() {
    return freshOffset;
  }

  /** Notes that a topic that is gone has used the offsets before this one. */
  public void retireOffsets(long end) {
    freshOffset = Math.max(freshOffset, end);
  }

  /** Appends the state that a checkpoint's first record cannot hold, if there is any. */
  public void checkpoint(Consumer<LogRecord> parts) {
    if (Math.max(topics.last(), subscriptions.last()) > Serials.PER_LAP
        || freshOffset > MIN_FRESH_OFFSET) {
      parts.accept(entry());
    }
  }

  private LogRecord entry() {
    ByteBuffer out = ByteBuffer.allocate(1 + 3 * Long.BYTES).put(VERSION);
    out.putLong(topics.last()).putLong(subscriptions.last()).putLong(freshOffset);
    Message value = Message.builder(out.array()).createdMillis(0).build();
    return new LogRecord.TablePut(LogRecord.TablePut.SERIALS, KEY, value);
  }

  /** Replays a checkpoint's entry. Later versions may only append fields. */
  public void recover(LogRecord.TablePut entry) {
    ByteBuffer in = entry.value().buffer();
    in.get();
    topics.reach(in.getLong());
    subscriptions.reach(in.getLong());
    retireOffsets(in.getLong());
  }
}

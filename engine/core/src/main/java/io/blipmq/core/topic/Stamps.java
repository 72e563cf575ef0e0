package io.blipmq.core.topic;

import io.blipmq.api.BlipException;
import io.blipmq.api.Durability;
import io.blipmq.api.ErrorCode;
import io.blipmq.api.Message;
import io.blipmq.core.port.LogRecord;
import io.blipmq.core.port.MessageLog;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The clock of a partition that stamps its messages: from an offset on, the creation time of each
 * message is the later of now and the previous stamp. Changed under the partition's lock; any
 * thread may read it.
 *
 * <p>The log has the first stamped offset before it has a stamped message: the record is appended
 * under the same lock, and again before the next message if the log refused it. Recovery reads the
 * last stamp from a checkpoint and from the messages after it.
 */
final class Stamps implements MessageLog.AppendListener {
  /** No timestamp is below this, which leaves 0 and 1 for readers to mark unstamped messages. */
  private static final long FIRST_MILLIS = 2;

  private final Partition partition;
  private volatile long from = Long.MAX_VALUE;
  private volatile long lastMillis;

  /** Why the log refused the record that timestamps begin; null if it is stored or pending. */
  private volatile @Nullable BlipException refusal;

  Stamps(Partition partition) {
    this.partition = partition;
  }

  long from() {
    return from;
  }

  long lastMillis() {
    return lastMillis;
  }

  /** Returns why the log cannot take a stamped message now, or null. */
  @Nullable BlipException refusal() {
    return refusal;
  }

  LogRecord.Stamped state() {
    return new LogRecord.Stamped(partition.topic().id(), partition.index(), from, lastMillis);
  }

  /**
   * Records in the log that timestamps begin at an offset. The first offset can decrease: offsets
   * are reused if their messages were refused, or had QoS 0 before a restart.
   */
  void begin(long offset) {
    if (offset < from || refusal != null) {
      from = Math.min(from, offset);
      refusal = null;
      partition.services().log().ifPresent(log -> log.append(state(), Durability.MEMORY, this));
    }
  }

  /** Returns stamped copies of messages that are stored from an offset on. */
  List<Message> stamp(long offset, List<Message> messages, PublishListener listener) {
    begin(offset);
    long millis = Math.max(partition.services().millis(), Math.max(lastMillis, FIRST_MILLIS));
    lastMillis = millis;
    if (listener instanceof Reporting reporting) {
      reporting.millis = millis;
    }
    List<Message> stamped = new ArrayList<>(messages.size());
    long minMillis = millis;
    long maxMillis = millis;
    for (Message message : messages) {
      if (!message.isDelayed()) {
        minMillis = Math.min(minMillis, message.createdMillis());
        maxMillis = Math.max(maxMillis, message.createdMillis());
      }
      stamped.add(
          message.toBuilder()
              .createdMillis(millis)
              .brokerTimes(message.receivedMillis(), message.visibleMillis())
              .build());
    }
    // A job's id holds either the publisher's time or the stamp.
    partition.recovery().times().add(offset, minMillis, maxMillis);
    return stamped;
  }

  void recover(LogRecord.Stamped state) {
    from = state.fromOffset();
    recover(state.lastMillis());
  }

  void recover(long stampMillis) {
    lastMillis = Math.max(lastMillis, stampMillis);
  }

  @Override
  public void appended(Durability durability) {}

  @Override
  public void failed(BlipException reason) {
    refusal = reason;
  }

  /** Holds a publication's timestamp until it is reported to the publisher, outside the lock. */
  static final class Reporting implements PublishListener {
    private final PublishListener listener;
    private volatile long millis;

    Reporting(PublishListener listener) {
      this.listener = listener;
    }

    @Override
    public void confirmed(int partition, long firstOffset, int count, Durability durability) {
      listener.stamped(millis);
      listener.confirmed(partition, firstOffset, count, durability);
    }

    @Override
    public void refused(ErrorCode code, String message) {
      listener.refused(code, message);
    }
  }
}

package io.blipmq.core.topic;

import io.blipmq.api.BlipException;
import io.blipmq.api.Confirmation;
import io.blipmq.api.Durability;
import io.blipmq.api.ErrorCode;
import io.blipmq.api.QoS;
import io.blipmq.core.port.LogRecord;
import io.blipmq.core.port.MessageLog;
import java.util.List;

/** A repeated publication, which is answered but not stored. Holds no messages. Any thread. */
final class Duplicate implements MessageLog.AppendListener {
  private final int count;
  private final QoS qos;
  private final Durability atLeast;
  private final long producer;
  private final long sequence;
  private final PublishListener listener;

  Duplicate(Publication publication, PublishListener listener) {
    this.count = publication.count();
    this.qos = publication.messages().get(0).qos();
    this.atLeast = publication.atLeast();
    this.producer = publication.producer();
    this.sequence = publication.sequence();
    this.listener = listener;
  }

  /**
   * Confirms the duplicate once a record appended after the original is durable. The original is
   * stored, but possibly less durably than this publish or the fsync policy requires.
   */
  void confirmStored(EngineServices services) {
    if (!services.journaled() || qos == QoS.AT_MOST_ONCE) {
      confirm(Durability.MEMORY);
      return;
    }
    LogRecord record =
        producer == 0
            ? new LogRecord.DedupIds(List.of())
            : new LogRecord.ProducerState(producer, 0, List.of(sequence));
    services.log().orElseThrow().append(record, atLeast, this);
  }

  void refuse(ErrorCode code, String message) {
    listener.refused(code, message);
  }

  void confirm(Durability durability) {
    listener.duplicated();
    listener.confirmed(0, Confirmation.UNKNOWN_OFFSET, count, durability);
  }

  @Override
  public void appended(Durability durability) {
    confirm(durability);
  }

  /** Never reports "storage full", which would tell the publisher that nothing was stored. */
  @Override
  public void failed(BlipException reason) {
    boolean full = reason.code() == ErrorCode.STORAGE_FULL;
    listener.refused(
        full ? ErrorCode.STORAGE_FAILED : reason.code(),
        "the message was stored earlier, but the journal cannot confirm its durability"
            + " now: "
            + reason.getMessage());
  }
}

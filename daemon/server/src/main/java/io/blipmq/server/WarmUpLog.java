package io.blipmq.server;

import io.blipmq.api.BlipException;
import io.blipmq.api.Durability;
import io.blipmq.core.port.LogNeeds;
import io.blipmq.core.port.LogRecord;
import io.blipmq.core.port.LogStats;
import io.blipmq.core.port.MessageLog;
import io.blipmq.core.port.ReadRequest;
import io.blipmq.journal.format.RecordCodec;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;

/**
 * Makes the {@link WarmUp}'s broker take the paths of a broker with a journal, without touching the
 * disk. It encodes each record and discards it. It confirms nothing, which messages at QoS 0 do not
 * need. Any thread.
 */
final class WarmUpLog implements MessageLog {
  @Override
  public void replay(Reader reader) {}

  @Override
  public void append(LogRecord record, Durability atLeast, AppendListener listener) {
    ByteBuffer buffer = ByteBuffer.allocate(Math.toIntExact(RecordCodec.bytes(record)));
    new RecordCodec().encode(record, buffer.order(ByteOrder.LITTLE_ENDIAN));
  }

  @Override
  public void read(ReadRequest request, PageListener listener) {
    listener.failed(new BlipException.InvalidRequest("the warm-up stores no messages"));
  }

  @Override
  public void reclaim(LogNeeds needs) {}

  @Override
  public Durability durability() {
    return Durability.MEMORY;
  }

  @Override
  public Health health() {
    return Health.OK;
  }

  @Override
  public LogStats stats() {
    return LogStats.NONE;
  }

  @Override
  public void close() {}
}

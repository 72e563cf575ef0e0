package io.blipmq.gateway;

import io.blipmq.api.Durability;
import io.blipmq.api.Message;
import io.blipmq.core.port.LogNeeds;
import io.blipmq.core.port.LogPage;
import io.blipmq.core.port.LogRecord;
import io.blipmq.core.port.LogStats;
import io.blipmq.core.port.MessageLog;
import io.blipmq.core.port.ReadRequest;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.LongStream;

/** A log of which a test says what becomes of messages; everything else it takes at once. */
abstract class ScriptedLog implements MessageLog {
  /** The delayed messages by their offset, which are all that this log reads back. */
  private final Map<Long, Message> delayed = new ConcurrentHashMap<>();

  /** A publish record has been appended. */
  void published(AppendListener listener) {
    listener.appended(Durability.LOG);
  }

  /** Any other record has been appended. */
  void changed(AppendListener listener) {
    listener.appended(Durability.LOG);
  }

  @Override
  public void replay(Reader reader) {}

  @Override
  public void append(LogRecord record, Durability atLeast, AppendListener listener) {
    if (record instanceof LogRecord.Delay delay) {
      delayed.put(delay.offset(), delay.message());
    }
    if (record instanceof LogRecord.Publish) {
      published(listener);
    } else {
      changed(listener);
    }
  }

  @Override
  public void read(ReadRequest request, PageListener listener) {
    long[] offsets =
        delayed.keySet().stream()
            .filter(_ -> request.partition() == LogRecord.Delay.PARTITION)
            .mapToLong(Long::longValue)
            .filter(offset -> offset >= request.from() && offset < request.to())
            .sorted()
            .toArray();
    Message[] messages = LongStream.of(offsets).mapToObj(delayed::get).toArray(Message[]::new);
    listener.read(new LogPage(offsets, messages, offsets.length, request.to(), 0, List.of()));
  }

  @Override
  public void reclaim(LogNeeds needs) {}

  @Override
  public Durability durability() {
    return Durability.LOG;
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

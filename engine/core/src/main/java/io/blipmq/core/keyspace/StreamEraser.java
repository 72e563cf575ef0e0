package io.blipmq.core.keyspace;

import io.blipmq.core.access.BrokerAccess;
import io.blipmq.core.access.Completion;
import io.blipmq.core.port.RecordedListener;
import java.util.List;
import java.util.function.Supplier;

/**
 * Removes entries from a stream, for a caller that may destroy them. Any thread. Removals may read
 * from the journal, as {@link EntryReader} does.
 */
public final class StreamEraser {
  private final Streams streams;
  private final BrokerAccess access;
  private final Stream stream;

  StreamEraser(Streams streams, BrokerAccess access, Stream stream) {
    this.streams = streams;
    this.access = access;
    this.stream = stream;
  }

  /** Removes the oldest entries, audits that, and returns how many there were. */
  public long trim(TrimRule rule, Supplier<RecordedListener> recorded) {
    long count = stream.trim(rule.offset(stream, stream.reader().end()));
    access.afterPurged(stream.topic().name(), count, recorded.get());
    return count;
  }

  /**
   * Makes a topic of another protocol a stream, which {@link #delete} needs.
   *
   * @throws Postponed if the command must run again later
   */
  public StreamEraser stamped() {
    return new StreamEraser(streams, access, streams.of(streams.create(stream.topic().name())));
  }

  /**
   * Deletes entries, and returns how many existed. This is not audited, because workers delete each
   * entry that they have finished, which would drown the audit trail.
   */
  public int delete(List<StreamId> ids, Supplier<Completion> recorded) {
    return stream.delete(ids.stream().filter(stream.reader()::has).toList(), recorded);
  }
}

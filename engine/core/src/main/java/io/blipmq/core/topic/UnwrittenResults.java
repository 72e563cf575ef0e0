package io.blipmq.core.topic;

import io.blipmq.api.Message;
import io.blipmq.api.Requester;
import io.blipmq.api.internal.GuardedBy;
import io.blipmq.api.spi.Logger;
import io.blipmq.core.port.MessageLog.Margin;
import io.blipmq.core.topic.memory.Share;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SequencedMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The results of jobs that wait for room in the log. A worker whose result a full log has refused
 * sends it again at QoS 0, so that it can settle its job. That message is readable at once, and is
 * held here until a QoS 1 copy of it is stored. Any thread; its lock is taken last.
 *
 * <p>The copy has a new offset, because the log keeps a partition's messages in order. It must not
 * overtake a newer result, so each later message with the same {@link #subject} ends the wait. The
 * stored copy is such a message too.
 */
public final class UnwrittenResults {
  private static final Logger LOG = Logger.of(UnwrittenResults.class);

  /** For this long after a refusal, a topic's results at QoS 0 count as sent again. */
  private static final long RESEND_NANOS = 60_000_000_000L;

  /** Half of what may wait for the disk, so that a stop can append all results at once. */
  private static final long MAX_BYTES = 64 << 20;

  private static final int MAX_RESULTS = 10_000;

  /** A round passes over this many results that do not fit, for the sake of smaller ones. */
  private static final int MAX_REFUSALS = 16;

  @GuardedBy("this")
  private final SequencedMap<Id, Result> results = new LinkedHashMap<>();

  /** When the log last refused a result of each topic. A topic stays while its results wait. */
  @GuardedBy("this")
  private final Map<BrokerTopic, Long> refusedNanos = new HashMap<>();

  private volatile boolean idle = true;

  @GuardedBy("this")
  private long bytes;

  @GuardedBy("this")
  private long abandoned;

  private record Id(BrokerTopic topic, String subject) {}

  /** A result at QoS 0, its place, and when it arrived. */
  record Result(Partition partition, long offset, Message message, String subject, long nanos) {
    private Id id() {
      return new Id(partition.topic(), subject);
    }

    private boolean isRemoved() {
      BrokerTopic topic = partition.topic();
      return topic.deleted() || partition.purged() > offset || topic.isExpired(message);
    }
  }

  /** Returns what a result is about: its job's token, or else its key. */
  static @Nullable String subject(Message message) {
    String token = message.headers().getOrNull(Requester.CORRELATION_DATA);
    return token == null ? message.keyOrNull() : token;
  }

  /** Notes that a full log has refused a result. */
  synchronized void refused(BrokerTopic topic, long nowNanos) {
    refusedNanos.put(topic, nowNanos);
    idle = false;
  }

  /** Returns whether a topic has unwritten results, or may get some. */
  boolean watches(BrokerTopic topic) {
    if (idle) {
      return false;
    }
    synchronized (this) {
      return refusedNanos.containsKey(topic);
    }
  }

  /** Holds results at QoS 0 of a watched topic. Requires the partition's lock. */
  synchronized void hold(Partition partition, long first, List<Message> messages) {
    replace(partition, first, messages);
    EngineServices services = partition.services();
    refusedNanos.putIfAbsent(partition.topic(), services.nanos());
    idle = false;
    for (int i = 0; i < messages.size(); i++) {
      Message message = messages.get(i);
      String subject = subject(message);
      if (subject != null) {
        var result = new Result(partition, first + i, message, subject, services.nanos());
        remove(results.get(result.id()));
        results.put(result.id(), result);
        bytes += message.memoryBytes();
        services.budget().take(message.memoryBytes());
      }
    }
    long maxBytes = Math.min(MAX_BYTES, services.budget().bytes(Share.UNWRITTEN_RESULTS));
    while (results.size() > MAX_RESULTS || (bytes > maxBytes && results.size() > 1)) {
      remove(results.firstEntry().getValue());
      abandoned++;
    }
  }

  /** Ends the wait of the results that these messages replace. Requires the partition's lock. */
  synchronized void replace(Partition partition, long first, List<Message> messages) {
    for (Message message : messages) {
      String subject = subject(message);
      Result older = subject == null ? null : results.get(new Id(partition.topic(), subject));
      if (older != null && (!older.partition().equals(partition) || older.offset() < first)) {
        remove(older);
      }
    }
  }

  synchronized boolean isWaiting(Result result) {
    return result.equals(results.get(result.id()));
  }

  private synchronized void remove(@Nullable Result result) {
    if (result != null && results.remove(result.id(), result)) {
      bytes -= result.message().memoryBytes();
      result.partition().services().budget().release(result.message().memoryBytes());
    }
  }

  /** Appends the results for which the log has room. Call it regularly. */
  public void round(long nowNanos) {
    if (!idle) {
      write(Margin.HALF, MAX_REFUSALS);
      forgetRefusals(nowNanos);
      reportAbandoned();
    }
  }

  /** Appends all results regardless of the log's limit, because the broker is stopping. */
  public void writeAll() {
    write(Margin.UNLIMITED, Integer.MAX_VALUE);
  }

  /** Reports the results that were not stored. Call it after the log has been closed. */
  public synchronized void close() {
    abandoned += results.size();
    List.copyOf(results.values()).forEach(this::remove);
    reportAbandoned();
  }

  private void write(Margin margin, int maxRefusals) {
    int refusals = 0;
    for (Result result : waiting()) {
      if (result.isRemoved()) {
        remove(result);
      } else if (refusals < maxRefusals && !result.partition().appender().copy(result, margin)) {
        refusals++;
      }
    }
  }

  private synchronized List<Result> waiting() {
    return List.copyOf(results.values());
  }

  private synchronized void forgetRefusals(long nowNanos) {
    var waiting = results.keySet().stream().map(Id::topic).collect(Collectors.toSet());
    refusedNanos
        .entrySet()
        .removeIf(
            one -> nowNanos - one.getValue() > RESEND_NANOS && !waiting.contains(one.getKey()));
    idle = refusedNanos.isEmpty();
  }

  private synchronized void reportAbandoned() {
    if (abandoned > 0) {
      LOG.warn(
          "event=results_not_stored count={} the journal is full, so a restart loses these results",
          abandoned);
      abandoned = 0;
    }
  }
}

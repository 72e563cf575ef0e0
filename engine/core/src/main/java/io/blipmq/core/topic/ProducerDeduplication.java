package io.blipmq.core.topic;

import io.blipmq.api.Durability;
import io.blipmq.api.ErrorCode;
import io.blipmq.core.port.LogRecord;
import io.blipmq.core.port.SettledRanges;
import io.blipmq.core.topic.memory.Share;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Remembers each producer's stored sequence numbers, so that a publication that is resent after a
 * reconnect is stored only once. Sequence numbers increase; a refused one may be used again. A
 * duplicate is confirmed without an offset, once its original is confirmed.
 *
 * <p>Only the {@value #MAX_PRODUCERS} most recent producers are remembered, or fewer if they would
 * take more than an eighth of the memory limit. The duplicates of a forgotten producer are stored.
 * Any thread.
 */
public final class ProducerDeduplication {
  private static final int MAX_PRODUCERS = 10_000;
  private static final int PRODUCER_BYTES = 500;
  private static final int RANGE_BYTES = 80;

  private final EngineServices services;
  private final long maxBytes;

  /** The number of sequence ranges of all producers together. */
  private final AtomicLong ranges = new AtomicLong();

  /** Ordered from the least to the most recently used. */
  private final LinkedHashMap<Long, Producer> producers = new LinkedHashMap<>(16, 0.75f, true);

  public ProducerDeduplication(EngineServices services) {
    this.services = services;
    this.maxBytes = services.budget().bytes(Share.PRODUCERS);
  }

  /**
   * Checks whether a publication is new.
   *
   * @return the listener to publish with; null for a duplicate, whose listener has been or will be
   *     answered
   */
  @Nullable PublishListener admit(Publication publication, PublishListener listener) {
    if (publication.producer() == 0) {
      return listener;
    }
    return producer(publication.producer()).admit(publication, listener);
  }

  /** Returns whether a producer has stored or begun a number from the first up to the end. */
  boolean knowsAny(long producer, long first, long end) {
    return producer != 0 && producer(producer).knowsAny(first, end);
  }

  /** Replays the sequence number of a stored publication. */
  public void recover(long producer, long sequence) {
    if (producer != 0) {
      producer(producer).recover(sequence);
    }
  }

  /** Restores a producer's state from a checkpoint. */
  public void recover(LogRecord.ProducerState state) {
    producer(state.producer()).recover(state);
  }

  /** Returns one checkpoint writer for each producer. */
  public List<Consumer<Consumer<LogRecord>>> checkpoint() {
    List<Consumer<Consumer<LogRecord>>> all = new ArrayList<>();
    synchronized (producers) {
      producers.forEach((id, producer) -> all.add(log -> producer.checkpoint(id, log)));
    }
    return all;
  }

  private Producer producer(long id) {
    synchronized (producers) {
      Producer producer = producers.computeIfAbsent(id, key -> new Producer());
      while (producers.size() > MAX_PRODUCERS || (producers.size() > 1 && bytes() > maxBytes)) {
        producers.pollFirstEntry().getValue().forget();
      }
      return producer;
    }
  }

  private long bytes() {
    return producers.size() * (long) PRODUCER_BYTES + ranges.get() * RANGE_BYTES;
  }

  /**
   * One producer. Guarded by its own monitor, which is never held while a listener is called.
   *
   * <p>Whole batches merge into a few ranges of sequence numbers. A split batch adds one or more
   * ranges while only some of its parts are stored.
   */
  private final class Producer {
    /** The number of ranges that are always kept for a producer, and the maximum number. */
    private static final int FEW_RANGES = 256;

    private static final int MAX_RANGES = 16_384;

    /** Beyond {@value #FEW_RANGES} ranges, only those of this many recent batches are kept. */
    private static final long BATCHES = 32;

    /** The highest sequence that a range can hold; the next one means the same batch anyway. */
    private static final long LAST = Long.MAX_VALUE - 1;

    /** Null while nothing is under way. Most remembered producers are idle or gone. */
    private @Nullable Map<Long, List<Duplicate>> underWay;

    /** The stored numbers while they form a single range; the end is exclusive. */
    private long start;

    private long end;

    /** Replaces that range once the stored numbers have a gap. */
    private @Nullable SettledRanges scattered;

    private boolean forgotten;

    synchronized void recover(long sequence) {
      stored(sequence);
    }

    synchronized void recover(LogRecord.ProducerState state) {
      add(0, state.allBelow());
      long first = 0;
      for (long number : state.stored()) {
        if (number < 0) {
          add(first, ~number + 1);
        } else {
          stored(number);
          first = number;
        }
      }
    }

    synchronized void checkpoint(long id, Consumer<LogRecord> log) {
      SettledRanges stored = asRanges();
      List<Long> all = stored.toList();
      List<Long> numbers = new ArrayList<>(all.size());
      for (int i = 0; i < all.size(); i += 2) {
        long last = all.get(i + 1) - 1;
        numbers.add(all.get(i));
        if (last > all.get(i)) {
          numbers.add(~last);
        }
      }
      log.accept(new LogRecord.ProducerState(id, stored.floor(), numbers));
    }

    /** Stops counting this producer's ranges, because it has been evicted. */
    synchronized void forget() {
      forgotten = true;
      ranges.addAndGet(scattered == null ? 0 : -scattered.size());
    }

    synchronized boolean knowsAny(long from, long to) {
      boolean stored =
          scattered == null ? start < to && from < end : scattered.missing(from, to) < to - from;
      return stored
          || (underWay != null
              && underWay.keySet().stream().anyMatch(number -> number >= from && number < to));
    }

    @Nullable PublishListener admit(Publication publication, PublishListener listener) {
      long sequence = publication.sequence();
      Duplicate duplicate = new Duplicate(publication, listener);
      synchronized (this) {
        List<Duplicate> copies = underWay == null ? null : underWay.get(sequence);
        if (copies != null) {
          copies.add(duplicate);
          return null;
        }
        if (!isStored(Math.min(sequence, LAST))) {
          underWay = underWay == null ? new HashMap<>(2) : underWay;
          underWay.put(sequence, new ArrayList<>(0));
          return new Recording(this, sequence, listener);
        }
      }
      duplicate.confirmStored(services);
      return null;
    }

    void confirmed(long sequence, Durability durability) {
      List<Duplicate> copies;
      synchronized (this) {
        copies = answered(sequence);
        stored(sequence);
      }
      if (copies != null) {
        copies.forEach(copy -> copy.confirm(durability));
      }
    }

    void refused(long sequence, ErrorCode code, String message) {
      List<Duplicate> copies;
      synchronized (this) {
        copies = answered(sequence);
      }
      if (copies != null) {
        copies.forEach(copy -> copy.refuse(code, message));
      }
    }

    /**
     * Notes a stored sequence number. An unsplit batch also claims the numbers that its parts would
     * have had, so that a resend in parts is a duplicate too.
     */
    private void stored(long sequence) {
      long last = Math.min(sequence, LAST);
      add(Publication.isWhole(sequence) ? sequence - Publication.WHOLE : last, last + 1);
    }

    private @Nullable List<Duplicate> answered(long sequence) {
      if (underWay == null) {
        return null;
      }
      List<Duplicate> copies = underWay.remove(sequence);
      underWay = underWay.isEmpty() ? null : underWay;
      return copies;
    }

    private boolean isStored(long sequence) {
      return scattered == null
          ? sequence < 0 || (sequence >= start && sequence < end)
          : scattered.contains(sequence);
    }

    private SettledRanges asRanges() {
      if (scattered != null) {
        return scattered;
      }
      var single = new SettledRanges(0);
      single.add(start, end);
      return single;
    }

    private void add(long from, long to) {
      if (to <= Math.max(0, from)) {
        return;
      }
      if (scattered == null && (start == end || (from <= end && to >= start))) {
        start = start == end ? from : Math.min(start, from);
        end = Math.max(end, to);
        return;
      }
      int before = scattered == null ? 0 : scattered.size();
      SettledRanges stored = asRanges();
      scattered = stored;
      stored.add(from, to);
      while (stored.size() > MAX_RANGES || (stored.size() > FEW_RANGES && isFirstOld(stored))) {
        stored.forgetFirst();
      }
      if (!forgotten) {
        ranges.addAndGet(stored.size() - before);
      }
    }

    private static boolean isFirstOld(SettledRanges stored) {
      return stored.end() - stored.firstEnd() > BATCHES << Publication.PART_BITS;
    }
  }

  /** Forwards the outcome, and records it in the producer's state. */
  private record Recording(Producer producer, long sequence, PublishListener listener)
      implements PublishListener {
    @Override
    public void duplicated() {
      listener.duplicated();
    }

    @Override
    public void stamped(long millis) {
      listener.stamped(millis);
    }

    @Override
    public void confirmed(int partition, long firstOffset, int count, Durability durability) {
      listener.confirmed(partition, firstOffset, count, durability);
      producer.confirmed(sequence, durability);
    }

    @Override
    public void refused(ErrorCode code, String message) {
      listener.refused(code, message);
      producer.refused(sequence, code, message);
    }
  }
}

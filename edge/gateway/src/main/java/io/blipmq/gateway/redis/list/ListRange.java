package io.blipmq.gateway.redis.list;

import io.blipmq.api.ErrorCode;
import io.blipmq.api.Message;
import io.blipmq.core.topic.MessageScan;
import io.blipmq.core.topic.Partition;
import io.blipmq.gateway.redis.resp.RedisError;
import java.util.ArrayList;
import java.util.List;

/** The elements between two indexes, as LRANGE names them. For threads that may wait. */
final class ListRange {
  private final long start;
  private final long stop;
  private final long maxBytes;
  private final List<Message> found = new ArrayList<>();
  private long bytes;

  /** Both indexes are inclusive, and count from the right if they are negative. */
  ListRange(long start, long stop, long maxBytes) {
    this.start = start;
    this.stop = stop;
    this.maxBytes = maxBytes;
  }

  List<Message> of(List<Message> view) {
    for (long i = from(view.size()); i < to(view.size()); i++) {
      add(view.get((int) i));
    }
    return found;
  }

  /**
   * Reads only the messages that are asked for, however long the list is.
   *
   * @param ranges the list's offsets, as pairs of from (inclusive) and to (exclusive)
   */
  List<Message> of(Partition partition, List<Long> ranges, boolean newestFirst) {
    long size = 0;
    for (int i = 0; i < ranges.size(); i += 2) {
      size += ranges.get(i + 1) - ranges.get(i);
    }
    long skip = newestFirst ? size - to(size) : from(size);
    long wanted = to(size) - from(size);
    for (int i = 0; i < ranges.size() && wanted > 0; i += 2) {
      long length = ranges.get(i + 1) - ranges.get(i);
      if (skip < length) {
        long first = ranges.get(i) + skip;
        long part = Math.min(wanted, length - skip);
        var ignored =
            MessageScan.run(
                partition,
                first,
                first + part,
                (offset, message) -> partition.topic().isExpired(message) || add(message));
        wanted -= part;
      }
      skip = Math.max(0, skip - length);
    }
    return newestFirst ? found.reversed() : found;
  }

  private long from(long size) {
    return Math.clamp(start < 0 ? size + start : start, 0, size);
  }

  private long to(long size) {
    return Math.clamp(stop < 0 ? size + stop : stop, -1, size - 1) + 1;
  }

  private boolean add(Message message) {
    bytes += message.memoryBytes();
    if (bytes > maxBytes && !found.isEmpty()) {
      throw RedisError.of(
          ErrorCode.TOO_LARGE,
          "this range takes more than %d bytes; ask for at most %d elements at a time"
              .formatted(maxBytes, found.size()));
    }
    return found.add(message);
  }
}

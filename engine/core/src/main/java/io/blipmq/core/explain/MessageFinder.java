package io.blipmq.core.explain;

import io.blipmq.api.JobId;
import io.blipmq.api.KeptResults;
import io.blipmq.api.Message;
import io.blipmq.core.subscription.DeadLetters;
import io.blipmq.core.topic.MemoryBudget;
import io.blipmq.core.topic.MessageScan;
import io.blipmq.core.topic.Partition;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Finds messages by a hash of their contents. For any thread that may wait for the log.
 *
 * <p>Publishing pays nothing for this. The first search reads the messages and caches four bytes
 * for each, in pages; later searches read only new messages and the candidates. The cache takes at
 * most 1/64 of the memory limit, and drops the pages that were used least recently.
 */
public final class MessageFinder {
  private static final int PAGE_MESSAGES = 1_024;
  private static final long PAGE_BYTES = (long) PAGE_MESSAGES * Integer.BYTES + 128;
  private static final int MEMORY_SHARE = 64;

  /** What is hashed. */
  public enum Kind {
    JOB,
    RESULT,
    DEAD_LETTER;

    ToLongFunction<Message> hash() {
      return switch (this) {
        case JOB -> JobId::fingerprint;
        case RESULT -> KeptResults::fingerprint;
        case DEAD_LETTER ->
            letter -> letter.headers().get(DeadLetters.OFFSET).orElse("").hashCode();
      };
    }
  }

  /** A message and its position. */
  public record Found(Partition partition, long offset, Message message) {}

  private record PageKey(int topic, int partition, long firstOffset, Kind kind) {}

  private final MemoryBudget budget;

  /** A page holds the hashes from its first offset on, and is replaced when it grows. */
  private final LinkedHashMap<PageKey, int[]> pages = new LinkedHashMap<>(16, 0.75f, true);

  MessageFinder(MemoryBudget budget) {
    this.budget = budget;
  }

  /** Returns the message at an offset, if it is still stored. */
  public static Optional<Found> at(Partition partition, long offset) {
    @Nullable Found[] found = new Found[1];
    var ignored =
        MessageScan.run(
            partition,
            offset,
            offset + 1,
            (at, message) -> {
              found[0] = at == offset ? new Found(partition, at, message) : null;
              return false;
            });
    return Optional.ofNullable(found[0]);
  }

  /** Returns the newest message from an offset on that has this hash and passes a test. */
  public Optional<Found> newest(
      Partition partition, long from, Kind kind, long hash, Predicate<Message> test) {
    long end = partition.visible();
    long lowest = Math.max(from, partition.first());
    long first = Math.floorDiv(end - 1, PAGE_MESSAGES) * PAGE_MESSAGES;
    for (; first >= 0 && first + PAGE_MESSAGES > lowest; first -= PAGE_MESSAGES) {
      int[] hashes = page(partition, first, (int) Math.min(PAGE_MESSAGES, end - first), kind);
      for (int i = hashes.length - 1; i >= 0 && first + i >= lowest; i--) {
        if (hashes[i] == (int) hash) {
          Optional<Found> found =
              at(partition, first + i)
                  .filter(one -> kind.hash().applyAsLong(one.message()) == hash)
                  .filter(one -> test.test(one.message()));
          if (found.isPresent()) {
            return found;
          }
        }
      }
    }
    return Optional.empty();
  }

  /** Returns the newest dead letter of the message at a position. */
  public Optional<Found> deadLetter(Partition letters, int partition, long offset) {
    String index = Integer.toString(partition);
    String position = Long.toString(offset);
    return newest(
        letters,
        0,
        Kind.DEAD_LETTER,
        position.hashCode(),
        letter ->
            index.equals(letter.headers().getOrNull(DeadLetters.PARTITION))
                && position.equals(letter.headers().getOrNull(DeadLetters.OFFSET)));
  }

  private int[] page(Partition partition, long first, int length, Kind kind) {
    PageKey key = new PageKey(partition.topic().id(), partition.index(), first, kind);
    int[] known = cached(key);
    if (known.length >= length) {
      return known;
    }
    int[] hashes = Arrays.copyOf(known, length);
    var ignored =
        MessageScan.run(
            partition,
            first + known.length,
            first + length,
            (offset, message) -> {
              hashes[(int) (offset - first)] = (int) kind.hash().applyAsLong(message);
              return true;
            });
    cache(key, hashes);
    return hashes;
  }

  private synchronized int[] cached(PageKey key) {
    return pages.getOrDefault(key, new int[0]);
  }

  private synchronized void cache(PageKey key, int[] hashes) {
    if (pages.put(key, hashes) != null) {
      return;
    }
    if (pages.size() * PAGE_BYTES > budget.limitBytes() / MEMORY_SHARE
        || !budget.tryTake(PAGE_BYTES)) {
      pages.pollFirstEntry();
    }
  }
}

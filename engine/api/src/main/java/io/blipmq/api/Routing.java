package io.blipmq.api;

/**
 * Determines which partition a message goes to. The broker makes the choice, so the result is the
 * same for embedded publishers, remote publishers and clients in other languages. A whole batch
 * goes to the partition chosen for its first message.
 *
 * <p>Only {@link ByKey} keeps the messages of a key in order by itself. The other strategies ignore
 * the key, so its messages can end up in several partitions, and with several consumers of a group
 * at once.
 */
public sealed interface Routing {
  /**
   * Routes by the {@linkplain #partitionOf hash of the key}, and round-robin for messages without a
   * key. This is the default.
   */
  static Routing byKey() {
    return ByKey.INSTANCE;
  }

  /**
   * Routes to each partition in turn, ignoring the key. All publishers of a topic share one
   * rotation.
   */
  static Routing roundRobin() {
    return RoundRobin.INSTANCE;
  }

  /** Routes to a random partition, ignoring the key. */
  static Routing random() {
    return Random.INSTANCE;
  }

  /**
   * Routes to the given partition, ignoring the key.
   *
   * @param partition the zero-based partition number; if the topic has no such partition,
   *     publishing fails with {@link BlipException.InvalidRequest}
   * @throws BlipException.InvalidRequest if the number is negative, or not less than {@value
   *     TopicOptions#MAX_PARTITIONS}
   */
  static Routing toPartition(int partition) {
    return new ToPartition(partition);
  }

  /** See {@link #byKey}. */
  record ByKey() implements Routing {
    private static final Routing INSTANCE = new ByKey();
  }

  /** See {@link #roundRobin}. */
  record RoundRobin() implements Routing {
    private static final Routing INSTANCE = new RoundRobin();
  }

  /** See {@link #random}. */
  record Random() implements Routing {
    private static final Routing INSTANCE = new Random();
  }

  /** See {@link #toPartition}. */
  record ToPartition(int partition) implements Routing {
    public ToPartition {
      if (partition < 0 || partition >= TopicOptions.MAX_PARTITIONS) {
        throw new BlipException.InvalidRequest(
            "partition " + partition + "; use 0 to " + (TopicOptions.MAX_PARTITIONS - 1));
      }
    }
  }

  /**
   * Returns the partition that {@link #byKey} chooses for a key.
   *
   * <p>Let {@code h} be the key's {@link String#hashCode} multiplied by {@code 0x9E3779B9}, in
   * signed 32-bit arithmetic. The partition is {@code Math.floorMod(h ^ (h >>> 16), partitions)},
   * which is never negative. To compute the hash code in another language, start with 0 and apply
   * {@code hash = 31 * hash + c} for each UTF-16 code unit {@code c} of the key.
   *
   * @param partitions the number of partitions, at least 1
   */
  static int partitionOf(String key, int partitions) {
    int h = key.hashCode() * 0x9E3779B9;
    return Math.floorMod(h ^ (h >>> 16), partitions);
  }
}

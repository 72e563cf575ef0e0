package io.blipmq.core.admin;

import io.blipmq.api.BlipException;
import io.blipmq.api.JobId;
import io.blipmq.api.Message;
import io.blipmq.core.registry.Registry;
import io.blipmq.core.topic.BrokerTopic;
import io.blipmq.core.topic.MessageScan;
import io.blipmq.core.topic.Partition;
import io.blipmq.core.topic.Publication;
import java.util.List;
import java.util.Optional;

/**
 * Remembers the positions of the last delayed jobs that a purge has removed from their topic. Their
 * ids have no position, so only the message could lead to the outcome that a group has recorded.
 * For threads that may wait for the log.
 */
record PurgedDelays(Registry registry) {
  /** How much one purge reads at most, so that it stays quick. */
  private static final int MAX_MESSAGES = 10_000;

  private static final long MAX_BYTES = 32 << 20;

  /** Returns the position of a job, as an id. */
  Optional<JobId> position(BrokerTopic topic, JobId id) {
    return entries().get(name(topic, id)).map(JobId::parse);
  }

  /**
   * Notes the delayed jobs among the last messages before these offsets, one for each partition.
   */
  void beforePurge(BrokerTopic topic, List<Long> ends) {
    // A purge may be what frees a full disk, and must not compete with these records.
    if (!registry.services().log().map(log -> log.health().healthy()).orElse(true)) {
      return;
    }
    int count = Math.ceilDiv(Math.min(MAX_MESSAGES, entries().capacity()), ends.size());
    try {
      for (Partition partition : topic.partitions()) {
        long end = ends.get(partition.index());
        note(partition, Math.max(0, end - count), end, MAX_BYTES / ends.size());
      }
    } catch (BlipException.QueueFull | BlipException.StorageFailed | BlipException.TimedOut e) {
      // The purge goes ahead. The jobs that could not be read become unknown.
    }
  }

  private void note(Partition partition, long from, long to, long maxBytes) {
    long[] bytes = {0};
    var ignored =
        MessageScan.run(
            partition,
            from,
            to,
            (offset, message) -> {
              if (offset < to && isDelayedOriginal(message)) {
                String name = name(partition.topic(), JobId.of(message, partition.index(), offset));
                var unused = entries().put(name, partition.index() + "-" + offset);
              }
              bytes[0] += message.size();
              return bytes[0] < maxBytes;
            });
  }

  private static boolean isDelayedOriginal(Message message) {
    return message.isDelayed() && message.headers().getOrNull(Publication.ONLY_FOR) == null;
  }

  /** A topic that is created again has another serial, so it does not inherit the entries. */
  private static String name(BrokerTopic topic, JobId id) {
    return topic.serial() + "/" + id.text();
  }

  private RecentEntries entries() {
    return new RecentEntries(registry, "delayed/purged");
  }
}

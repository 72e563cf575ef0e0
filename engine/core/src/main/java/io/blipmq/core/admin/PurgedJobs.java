package io.blipmq.core.admin;

import io.blipmq.api.BlipException;
import io.blipmq.api.JobId;
import io.blipmq.api.Message;
import io.blipmq.core.delivery.Subscription;
import io.blipmq.core.delivery.SubscriptionReport;
import io.blipmq.core.delivery.status.MessageStatus;
import io.blipmq.core.registry.Registry;
import io.blipmq.core.topic.BrokerTopic;
import io.blipmq.core.topic.MessageScan;
import io.blipmq.core.topic.Partition;
import io.blipmq.core.topic.Publication;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Remembers the positions of the last delayed and resent jobs that a purge has removed from their
 * topic. Their ids lack that position, so only the message could lead to the outcome that a group
 * has recorded. For threads that may wait for the log.
 */
record PurgedJobs(Registry registry) {
  /** How much one purge reads at most, so that it stays quick. */
  private static final int MAX_MESSAGES = 10_000;

  private static final long MAX_BYTES = 32 << 20;

  /** A copy has its id in a header, which could hold any text. */
  private static final int MAX_ID_LENGTH = 100;

  /** Begins the key of a copy, and gives its version. A key without it has the same meaning. */
  private static final String COPY = "copy-1/";

  /** Returns the position of a job, as an id. */
  Optional<JobId> position(BrokerTopic topic, String of, JobId id) {
    return entries().get(name(topic, of, id)).map(JobId::parse);
  }

  /** Returns the position of a job's copy that a group had not settled at the purge. */
  Optional<JobId> positionOfCopy(BrokerTopic topic, String of, String jobId, String group) {
    String name = nameOfCopy(topic, of, jobId, group);
    return entries().get(COPY + name).or(() -> entries().get(name)).map(JobId::parse);
  }

  /** Forgets a purged copy, because the job is resent again. */
  void forgetCopy(BrokerTopic topic, String of, String jobId, String group) {
    String name = nameOfCopy(topic, of, jobId, group);
    entries().remove(COPY + name);
    entries().remove(name);
  }

  /**
   * Notes the delayed and resent jobs among the last messages before these offsets, one for each
   * partition.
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
    List<Subscription> groups = JobSearch.groups(registry, partition.topic().name(), "");
    var ignored =
        MessageScan.run(
            partition,
            from,
            to,
            (offset, message) -> {
              String name = offset < to ? nameToNote(partition, offset, message, groups) : null;
              if (name != null) {
                var _ = entries().put(name, partition.index() + "-" + offset);
              }
              bytes[0] += message.size();
              return bytes[0] < maxBytes;
            });
  }

  private static @Nullable String nameToNote(
      Partition partition, long offset, Message message, List<Subscription> groups) {
    BrokerTopic topic = partition.topic();
    String of = topic.nameOf(message);
    String group = message.headers().getOrNull(Publication.ONLY_FOR);
    if (group == null) {
      return message.isDelayed()
          ? name(topic, of, JobId.of(message, partition.index(), offset))
          : null;
    }
    String jobId = message.headers().getOrNull(JobId.HEADER);
    boolean unsettled =
        groups.stream()
            .filter(one -> one.name().equals(group))
            .flatMap(one -> new SubscriptionReport(one).status(partition, offset, null).stream())
            .anyMatch(status ->
                !(status instanceof MessageStatus.Acknowledged
                    || status instanceof MessageStatus.Passed));
    return jobId != null && jobId.length() <= MAX_ID_LENGTH && unsettled
        ? COPY + nameOfCopy(topic, of, jobId, group)
        : null;
  }

  private static String nameOfCopy(BrokerTopic topic, String of, String jobId, String group) {
    return NamedTopics.key(topic, of) + "/" + jobId + "/" + group;
  }

  private static String name(BrokerTopic topic, String of, JobId id) {
    return NamedTopics.key(topic, of) + "/" + id.text();
  }

  private RecentEntries entries() {
    return new RecentEntries(registry, "delayed/purged");
  }
}

package io.blipmq.journal.workload;

import io.blipmq.api.GroupSettings;
import io.blipmq.api.Retention;
import io.blipmq.api.TopicOptions;
import java.time.Duration;
import java.util.Random;

/**
 * The settings that a seed gives its queue.
 *
 * @param twoTopics whether the group reads two topics
 * @param priorities whether the first of those topics is more urgent
 * @param retention how many messages a partition keeps; 0 for no limit
 * @param keys how many keys the jobs share; 0 for none
 */
record QueuePlan(
    GroupSettings settings,
    boolean twoTopics,
    boolean priorities,
    boolean filtered,
    int partitions,
    int retention,
    int keys) {
  static QueuePlan random(Random random) {
    GroupSettings settings = GroupSettings.jobs().withAckDeadline(Duration.ofSeconds(30));
    if (random.nextInt(3) > 0) {
      settings =
          settings
              .withKeepLeases(random.nextInt(3) > 0)
              .withMaxRetries(random.nextInt(5))
              .withMaxLostWorkers(1 + random.nextInt(2))
              .withRetryBackoffMax(Duration.ofSeconds(1 + random.nextInt(20)))
              .withAckDeadline(Duration.ofSeconds(2L << random.nextInt(8)));
    }
    int shape = random.nextInt(4);
    return new QueuePlan(
        settings,
        shape <= 1,
        shape == 0,
        random.nextInt(5) == 0,
        random.nextInt(4) == 0 ? 2 : 1,
        random.nextInt(6) == 0 ? 10 + random.nextInt(30) : 0,
        random.nextInt(5));
  }

  boolean keepsLeases() {
    return settings.keepLeases().orElseThrow();
  }

  long deadlineMillis() {
    return settings.ackDeadline().orElseThrow().toMillis();
  }

  int maxRetries() {
    return settings.maxRetries().orElseThrow();
  }

  /** Two lost workers make a suspect, and only later ones count. */
  int fatalLosses() {
    return 2 + settings.maxLostWorkers().orElseThrow();
  }

  /** Returns the longest backoff after this many failures, with its jitter. */
  long backoffMillis(int failures) {
    long max = settings.retryBackoffMax().orElseThrow().toMillis();
    return Math.min(max, 1_000L << Math.clamp(failures - 1, 0, 20)) * 6 / 5;
  }

  TopicOptions topicOptions() {
    TopicOptions options = TopicOptions.defaults().withPartitions(partitions);
    return retention == 0 ? options : options.withRetention(Retention.ofMessages(retention));
  }
}

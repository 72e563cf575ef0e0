package io.blipmq.core.admin;

import io.blipmq.api.JobId;
import io.blipmq.api.Message;
import io.blipmq.core.delivery.Subscription;
import io.blipmq.core.delivery.SubscriptionReport;
import io.blipmq.core.delivery.status.MessageStatus;
import io.blipmq.core.registry.Registry;
import io.blipmq.core.search.MessageFinder;
import io.blipmq.core.search.MessageFinder.Found;
import io.blipmq.core.search.MessageFinder.Kind;
import io.blipmq.core.topic.BrokerTopic;
import io.blipmq.core.topic.Partition;
import io.blipmq.core.topic.StoredNames;
import java.nio.charset.StandardCharsets;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Finds a topic's jobs by their key, including those that the journal keeps only because they are
 * unsettled. For threads that may wait for the log.
 */
record KeySearch(
    Registry registry, MessageFinder finder, BrokerTopic topic, String names, String key) {
  private static final Comparator<Found> BY_AGE =
      Comparator.comparingLong(found -> found.message().createdMillis());

  /**
   * Returns the job that was published last, or nothing if that was canceled while it was delayed.
   * Remembers the job, because the key must not name an older one once this one is gone.
   */
  Optional<JobId> newestJob(boolean includesDelayed) {
    var named = new RecentEntries(registry, "jobs/named");
    String name =
        NamedTopics.key(topic, names)
            + "/"
            + UUID.nameUUIDFromBytes(key.getBytes(StandardCharsets.UTF_8));
    Optional<JobId> before = named.get(name).map(JobId::parse);
    List<Subscription> groups = groups();
    Optional<JobId> stored =
        topic.partitions().stream()
            .flatMap(partition -> publishedLast(partition, groups).stream())
            .max(BY_AGE)
            .map(found -> JobId.of(found.message(), found.partition().index(), found.offset()));
    Optional<JobId> newest =
        Stream.of(
                before.filter(id -> stored.filter(other -> follows(other, id)).isEmpty()),
                includesDelayed ? newestDelayed() : Optional.<JobId>empty(),
                stored)
            .flatMap(Optional::stream)
            .max(Comparator.comparingLong(JobId::createdMillis));
    if (newest.isPresent() && !newest.map(JobId::text).equals(before.map(JobId::text))) {
      // The journal keeps its order, so no cancellation that follows outlasts this entry.
      var ignored = named.put(name, newest.get().text());
    }
    return newest.filter(id -> !new CanceledDelays(registry).contains(names, id));
  }

  /** Within a partition, offsets tell the order better than the publishers' clocks. */
  private static boolean follows(JobId later, JobId earlier) {
    return earlier.hasPosition()
        && later.partition() == earlier.partition()
        && later.offset() > earlier.offset();
  }

  private Optional<JobId> newestDelayed() {
    return registry
        .delayed()
        .list(names, key, -1, -1, Integer.MAX_VALUE)
        .map(CanceledDelays::id)
        .reduce((first, next) -> next.createdMillis() >= first.createdMillis() ? next : first);
  }

  /**
   * Returns the key's newest message from an offset on, if it is older than the topic's history and
   * a group has not settled it.
   */
  Optional<Found> unsettledBeforeHistory(long from) {
    List<Subscription> groups = groups();
    return topic.partitions().stream()
        .filter(one -> Math.max(from, JobSearch.firstStored(one, groups)) < historyStart(one))
        .flatMap(partition -> newest(partition, groups, from).stream())
        .filter(found -> found.offset() < historyStart(found.partition()))
        .filter(found -> groups.stream().anyMatch(group -> isUnsettled(group, found)))
        .max(BY_AGE);
  }

  private static long historyStart(Partition partition) {
    return Math.max(partition.first(), partition.retentionFloor());
  }

  private static boolean isUnsettled(Subscription group, Found job) {
    return new SubscriptionReport(group)
        .status(job.partition(), job.offset(), job.message())
        .filter(status ->
            !(status instanceof MessageStatus.Passed
                || status instanceof MessageStatus.Acknowledged))
        .isPresent();
  }

  /**
   * A delayed job gets its offset when it is due, so it can follow jobs that were published later.
   */
  private Optional<Found> publishedLast(Partition partition, List<Subscription> groups) {
    Optional<Found> last = newest(partition, groups, 0);
    if (last.isEmpty() || !last.get().message().isDelayed()) {
      return last;
    }
    long first = JobSearch.firstStored(partition, groups);
    var latest = new AtomicLong(Long.MIN_VALUE);
    Predicate<Message> endsSearch =
        job -> {
          long published = latest.accumulateAndGet(job.createdMillis(), Math::max);
          // The jobs before this one were published before it came due.
          return !job.isDelayed()
              || (job.delayMillis() > 0 && job.createdMillis() + job.delayMillis() < published);
        };
    var ignored = search(partition, first, endsSearch);
    return search(partition, first, job -> job.createdMillis() == latest.get());
  }

  /** Tests the key's unexpired messages from the newest back, and returns the first that passes. */
  private Optional<Found> search(Partition partition, long first, Predicate<Message> test) {
    return finder.newestFrom(
        partition, first, Kind.KEY, key.hashCode(), job -> matches(job) && test.test(job));
  }

  private Optional<Found> newest(Partition partition, List<Subscription> groups, long from) {
    long first = Math.max(from, JobSearch.firstStored(partition, groups));
    return search(partition, first, any -> true);
  }

  private boolean matches(Message message) {
    return key.equals(message.keyOrNull())
        && StoredNames.matches(names, message)
        && !topic.isExpired(message);
  }

  private List<Subscription> groups() {
    return JobSearch.groups(registry, names, "");
  }
}

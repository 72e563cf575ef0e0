package io.blipmq.core.admin;

import io.blipmq.api.JobId;
import io.blipmq.api.KeptResults;
import io.blipmq.api.Message;
import io.blipmq.api.internal.Patterns;
import io.blipmq.core.delivery.DeadLetters;
import io.blipmq.core.delivery.KeptLeases;
import io.blipmq.core.delivery.Subscription;
import io.blipmq.core.delivery.SubscriptionReport;
import io.blipmq.core.port.Blocking;
import io.blipmq.core.port.LogRecord;
import io.blipmq.core.registry.Registry;
import io.blipmq.core.runtime.EngineClock;
import io.blipmq.core.search.MessageFinder;
import io.blipmq.core.search.MessageFinder.Found;
import io.blipmq.core.search.MessageFinder.Kind;
import io.blipmq.core.topic.BrokerTopic;
import io.blipmq.core.topic.Partition;
import io.blipmq.core.topic.Publication;
import io.blipmq.core.topic.ResultTokens;
import io.blipmq.core.topic.StoredNames;
import io.blipmq.core.topic.delay.DelayedMessages;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Finds the messages that belong to a job's id: its original, its resent copies and its result. For
 * threads that may wait for the log.
 *
 * <p>Jobs that use one deduplication id, each after the window of the last, have the same
 * fingerprint. Their creation times tell them apart.
 *
 * @param topic the job's name; the messages of a pattern topic's other names are never found
 */
record JobSearch(Registry registry, MessageFinder finder, String topic, JobId id) {
  /** Clients set creation times, so a result can look this much older than its job. */
  private static final long CLOCK_SKEW_MILLIS = 3_600_000;

  /**
   * Of two concurrent publishes with one deduplication id, the later one can become the original.
   */
  private static final long RACE_MILLIS = 1_000;

  /** How a message's creation time relates to the id's, from the best match to the worst. */
  enum Match {
    SAME_TIME,
    /** The id is that of a duplicate. */
    EARLIER_IN_WINDOW,
    /**
     * The id is that of a duplicate which was overtaken, or published after a jump of the clock.
     */
    LATER_IN_WINDOW,
    /** The broker has replaced the message's creation time. */
    STAMPED
  }

  /** Returns whether the message at the id's position is its job. */
  boolean isAtPosition(BrokerTopic jobs, Message message) {
    // A delayed job's id has no position, and that of a job with a kept result has a fingerprint.
    if (id.hasPosition()
        && id.createdMillis() != 0
        && (message.isDelayed() || (id.fingerprint() == 0 && KeptResults.isWanted(message)))) {
      return false;
    }
    return (id.fingerprint() == 0 || id.fingerprint() == JobId.fingerprint(message))
        && (id.createdMillis() == 0
            || id.createdMillis() == message.createdMillis()
            || jobs.settings().brokerTimestamps());
  }

  /** Returns whether a message that still waits is the job of an id without a position. */
  boolean isWaitingOriginal(Message message, Match match) {
    long waited = registry.services().clock().ageMillis(message.receivedMillis());
    return isOriginal(message, Math.max(waited, message.delayMillis()), match);
  }

  /** A release can come before or after the due time. A jump back of the clock hides the wait. */
  private static long waitedMillis(Message visible) {
    long waited = visible.visibleMillis() - visible.receivedMillis();
    return !visible.isDelayed() || waited < 0 ? visible.delayMillis() : waited;
  }

  private boolean isOriginal(Message message, long waitedMillis, Match match) {
    if (message.headers().getOrNull(Publication.ONLY_FOR) != null
        || !StoredNames.matches(topic, message)
        || (JobId.fingerprint(message) != id.fingerprint()
            && JobId.alias(message) != id.fingerprint())) {
      return false;
    }
    OptionalLong dated =
        KeptResults.isWanted(message)
            ? KeptResults.jobCreatedMillis(message)
            : OptionalLong.empty();
    boolean deduplicated = !message.headers().get(Message.DEDUP_ID).orElse("").isEmpty();
    return switch (match) {
      case SAME_TIME ->
          message.createdMillis() == id.createdMillis()
              || matches(dated.orElse(message.createdMillis()), waitedMillis, match);
      case EARLIER_IN_WINDOW, LATER_IN_WINDOW ->
          deduplicated && matches(dated.orElse(message.createdMillis()), waitedMillis, match);
      case STAMPED -> dated.isEmpty();
    };
  }

  private boolean matches(long createdMillis, long waitedMillis, Match match) {
    long window = registry.config().dedupWindow().toMillis();
    // A delayed job's id holds while it waits, and then for the window.
    long releasedMillis = createdMillis + Math.min(waitedMillis, LogRecord.Delay.MAX_DELAY_MILLIS);
    long earlier = id.createdMillis() - createdMillis;
    EngineClock clock = registry.services().clock();
    return switch (match) {
      case SAME_TIME -> earlier == 0;
      case EARLIER_IN_WINDOW ->
          earlier > 0 && registry.dedup().covers(releasedMillis, id.createdMillis());
      case LATER_IN_WINDOW -> {
        // Only a jump back between the two needs their ages.
        boolean jumpedBack =
            clock.hasJumped()
                && id.createdMillis() <= clock.millis()
                && clock.millis() < createdMillis;
        long older =
            jumpedBack
                ? clock.ageMillis(createdMillis) - clock.ageMillis(id.createdMillis())
                : earlier;
        yield older > -Math.min(RACE_MILLIS, window) && older < window;
      }
      case STAMPED -> false;
    };
  }

  Optional<Found> original(BrokerTopic jobs, Kind kind, Match match) {
    return newest(
        jobs, kind, id.fingerprint(), message -> isOriginal(message, waitedMillis(message), match));
  }

  /** Returns each partition's newest copy of a job that was resent to a group. */
  List<Found> copies(BrokerTopic jobs, String group, String jobId) {
    return newestOfEach(
        jobs,
        Kind.JOB,
        jobId.hashCode(),
        copy -> isFor(copy, group) && jobId.equals(copy.headers().getOrNull(JobId.HEADER)));
  }

  /** Finds a copy that an earlier release has resent, without the job's id. */
  Optional<Found> copyWithoutId(BrokerTopic jobs, String group, Message letter) {
    long died =
        letter
            .headers()
            .get(DeadLetters.TIME)
            .map(time -> Instant.parse(time).toEpochMilli())
            .orElse(0L);
    return newest(
        jobs,
        Kind.JOB,
        JobId.fingerprint(letter),
        copy -> isFor(copy, group) && copy.createdMillis() >= died);
  }

  private static boolean isFor(Message copy, String group) {
    return group.equals(copy.headers().getOrNull(Publication.ONLY_FOR));
  }

  /** Returns the result of a job, which is null if it is no longer stored. */
  Optional<Found> result(BrokerTopic results, @Nullable Found job) {
    if (job != null) {
      Message message = job.message();
      Predicate<Message> inTime =
          ResultTokens.isShared(message) && JobId.alias(message) != 0
              ? betweenNamesakes(job)
              : reply -> true;
      return reply(
          results,
          JobId.fingerprint(message),
          inTime.and(reply -> ResultTokens.answers(reply, message)));
    }
    for (Match match : id.hasPosition() ? List.of(Match.SAME_TIME) : List.of(Match.values())) {
      Optional<Found> found = reply(results, id.fingerprint(), reply -> answersId(reply, match));
      if (found.isPresent()) {
        return found;
      }
    }
    return Optional.empty();
  }

  private boolean answersId(Message reply, Match match) {
    OptionalLong dated = KeptResults.jobCreatedMillis(reply);
    if (dated.isPresent()) {
      return matches(dated.getAsLong(), 0, match);
    }
    return ResultTokens.answers(reply, null)
        && (!ResultTokens.isShared(reply)
            || reply.createdMillis() >= id.createdMillis() - CLOCK_SKEW_MILLIS
            || registry.services().clock().hasJumped());
  }

  /**
   * Earlier clients give all jobs with one deduplication id the same token. If there are several, a
   * reply counts for the job that was created last before it.
   */
  private Predicate<Message> betweenNamesakes(Found job) {
    long created = job.message().createdMillis();
    long[] next = {Long.MAX_VALUE};
    Predicate<Message> isEarlier =
        other -> {
          boolean namesake =
              ResultTokens.isShared(other)
                  && other.headers().getOrNull(Publication.ONLY_FOR) == null;
          if (namesake && other.createdMillis() > created) {
            next[0] = Math.min(next[0], other.createdMillis());
          }
          return namesake && other.createdMillis() < created;
        };
    boolean first =
        newest(job.partition().topic(), Kind.JOB, JobId.fingerprint(job.message()), isEarlier)
            .isEmpty();
    return reply -> (first || reply.createdMillis() >= created) && reply.createdMillis() < next[0];
  }

  private Optional<Found> reply(BrokerTopic results, long fingerprint, Predicate<Message> test) {
    return newest(results, Kind.RESULT, fingerprint, test.and(reply -> !results.isExpired(reply)));
  }

  private Optional<Found> newest(BrokerTopic in, Kind kind, long hash, Predicate<Message> test) {
    return newestOfEach(in, kind, hash, test).stream()
        .max(Comparator.comparingLong(found -> found.message().createdMillis()));
  }

  private List<Found> newestOfEach(BrokerTopic in, Kind kind, long hash, Predicate<Message> also) {
    List<Subscription> groups = groups(in.isPattern() ? topic : in.name(), "");
    Predicate<Message> test = message -> StoredNames.matches(topic, message) && also.test(message);
    return in.partitions().stream()
        .flatMap(partition ->
            finder
                .newestFrom(partition, firstStored(partition, groups), kind, hash, test)
                .or(() ->
                    held(
                        partition,
                        groups,
                        message -> kind.hash().applyAsLong(message) == hash && test.test(message)))
                .stream())
        .toList();
  }

  /** Returns the message at a position. In a pattern topic, even a held one must show its name. */
  Optional<Message> at(Partition partition, long offset) {
    Optional<Message> stored = MessageFinder.at(partition, offset).map(Found::message);
    return stored.isPresent() || !partition.topic().isPattern()
        ? stored
        : groups(topic, "").stream()
            .flatMap(
                group -> Stream.ofNullable(heldBefore(group, partition, offset + 1).get(offset)))
            .findAny();
  }

  /** Returns the job's name if {@link #topic} is a pattern and has the job; otherwise the topic. */
  String name() {
    BrokerTopic jobs = Patterns.hasWildcard(topic) ? NamedTopics.find(registry, topic) : null;
    if (jobs == null || id.partition() >= jobs.partitions().size()) {
      return topic;
    }
    Optional<Message> job =
        id.hasPosition()
            ? at(jobs.partitions().get(id.partition()), id.offset())
            : registry
                .delayed()
                .candidates(jobs, id)
                .map(DelayedMessages.Waiting::message)
                .filter(one -> isWaitingOriginal(one, Match.SAME_TIME))
                .findFirst()
                .or(() -> original(jobs, Kind.JOB, Match.SAME_TIME).map(Found::message));
    return job.filter(one -> StoredNames.matches(topic, one)).map(jobs::nameOf).orElse(topic);
  }

  /** A worker can hold a message that was purged, or has left a topic without a journal. */
  private static Optional<Found> held(
      Partition partition, List<Subscription> groups, Predicate<Message> test) {
    long readable = partition.resume(0).offset();
    return groups.stream()
        .filter(group -> readable > 0)
        .flatMap(group -> heldBefore(group, partition, readable).entrySet().stream())
        .filter(one -> test.test(one.getValue()))
        .map(one -> new Found(partition, one.getKey(), one.getValue()))
        .max(Comparator.comparingLong(Found::offset));
  }

  private static Map<Long, Message> heldBefore(Subscription group, Partition partition, long end) {
    CompletableFuture<?> restored = KeptLeases.of(group).restored();
    Blocking.beforeWaiting(restored);
    restored.join();
    return new SubscriptionReport(group).heldBefore(partition, end);
  }

  /** The log keeps unsettled messages even before the topic's history. */
  static long firstStored(Partition partition, List<Subscription> groups) {
    return groups.stream()
        .filter(group -> group.positions().position(partition) >= 0)
        .mapToLong(group -> group.positions().committed(partition))
        .reduce(partition.first(), Math::min);
  }

  /** Returns the groups of a topic that have this name, or all of them if it is empty. */
  List<Subscription> groups(String topic, String name) {
    return groups(registry, topic, name);
  }

  static List<Subscription> groups(Registry registry, String topic, String name) {
    return registry.locked(() ->
        registry.subscriptions().reading(topic).stream()
            .filter(one -> one.named() && (name.isEmpty() || one.name().equals(name)))
            .toList());
  }
}

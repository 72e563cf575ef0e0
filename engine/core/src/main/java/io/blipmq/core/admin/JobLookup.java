package io.blipmq.core.admin;

import io.blipmq.api.Headers;
import io.blipmq.api.JobId;
import io.blipmq.api.JobStatus;
import io.blipmq.api.JobStatus.State;
import io.blipmq.api.KeptResults;
import io.blipmq.api.Message;
import io.blipmq.core.explain.MessageFinder;
import io.blipmq.core.explain.MessageFinder.Found;
import io.blipmq.core.explain.MessageFinder.Kind;
import io.blipmq.core.port.LogRecord;
import io.blipmq.core.port.LogThread;
import io.blipmq.core.port.Outcome;
import io.blipmq.core.registry.Registry;
import io.blipmq.core.result.ResultTokens;
import io.blipmq.core.subscription.DeadLetters;
import io.blipmq.core.subscription.MessageStatus;
import io.blipmq.core.subscription.Subscription;
import io.blipmq.core.topic.BrokerTopic;
import io.blipmq.core.topic.DelayedMessages;
import io.blipmq.core.topic.Partition;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.ObjLongConsumer;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Works out one job's status from what the broker stores anyway: the delayed messages, the groups'
 * positions, the dead letters and the replies. The answer therefore holds after a restart. For
 * threads that may wait for the log.
 *
 * @param located receives each position of the job before its state there is read
 */
record JobLookup(
    Registry registry,
    MessageFinder finder,
    Caller caller,
    String topic,
    JobId id,
    ObjLongConsumer<Partition> located) {
  /** Clients set creation times, so a result can look this much older than its job. */
  private static final long CLOCK_SKEW_MILLIS = 3_600_000;

  /**
   * Of two concurrent publishes with one deduplication id, the later one can become the original.
   * This is the tolerance for that race.
   */
  private static final long RACE_MILLIS = 1_000;

  /** If groups are in different states, the job reports the one that comes first in this list. */
  private static final List<State> PRECEDENCE =
      List.of(
          State.RETRYING,
          State.RUNNING,
          State.WAITING,
          State.DEAD,
          State.DROPPED,
          State.UNKNOWN,
          State.DONE);

  /** Returns the status in one group, or in all groups if the name is empty. */
  JobStatus status(String group) {
    // A search by fingerprint would let a caller who only watches confirm a guessed payload.
    if (!caller.mayRead(topic) && !(caller.mayWatch() && id.hasPosition())) {
      caller.checkPublish(topic);
    }
    LogThread.checkMayWait();
    BrokerTopic jobs = registry.topics().find(topic);
    if (jobs == null) {
      return withResult(unknown("there is no topic " + topic), null);
    }
    return id.hasPosition() ? atPosition(jobs, group) : searched(jobs, group);
  }

  private JobStatus atPosition(BrokerTopic jobs, String group) {
    if (id.partition() >= jobs.partitions().size()
        || id.offset() >= jobs.partitions().get(id.partition()).visible()) {
      return unknown("the topic has no message at this position");
    }
    Partition partition = jobs.partitions().get(id.partition());
    Message message = MessageFinder.at(partition, id.offset()).map(Found::message).orElse(null);
    if (message != null && id.createdMillis() != 0 && !hasTimeOfId(jobs, message)) {
      return unknown("another message has taken this position");
    }
    return stored(partition, id.offset(), message, group);
  }

  private boolean hasTimeOfId(BrokerTopic jobs, Message message) {
    return message.createdMillis() == id.createdMillis() || jobs.settings().brokerTimestamps();
  }

  /**
   * Finds a job by its fingerprint. Searches the delayed messages first, because a message is
   * removed from them only after it has become visible in the topic.
   */
  private JobStatus searched(BrokerTopic jobs, String group) {
    long earliest = id.createdMillis() - registry.config().dedupWindow().toMillis() - RACE_MILLIS;
    Predicate<Message> isOriginal =
        message ->
            !isResent(message)
                && (hasTimeOfId(jobs, message)
                    || (!message.headers().get(Message.DEDUP_ID).orElse("").isEmpty()
                        && message.createdMillis() >= earliest
                        && message.createdMillis() <= id.createdMillis() + RACE_MILLIS));
    Optional<DelayedMessages.Waiting> delayed =
        registry
            .delayed()
            .find(jobs, isOriginal.and(one -> JobId.fingerprint(one) == id.fingerprint()));
    if (delayed.isPresent()) {
      return JobStatus.of(State.SCHEDULED).withDue(Instant.ofEpochMilli(delayed.get().dueMillis()));
    }
    return newest(jobs, earliest, Kind.JOB, id.fingerprint(), isOriginal)
        .map(found -> stored(found.partition(), found.offset(), found.message(), group))
        .orElseGet(() -> withResult(unknown("it was cancelled, or is no longer stored"), null));
  }

  private JobStatus stored(
      Partition partition, long offset, @Nullable Message message, String group) {
    located.accept(partition, offset);
    List<Subscription> groups =
        registry.locked(() ->
            registry.subscriptions().reading(topic).stream()
                .filter(one -> one.named() && (group.isEmpty() || one.name().equals(group)))
                .toList());
    JobStatus status =
        groups.stream()
            .flatMap(one -> inGroup(one, partition, offset, message).stream())
            .min(Comparator.comparingInt(one -> PRECEDENCE.indexOf(one.state())))
            .orElseGet(() ->
                message == null || partition.topic().isExpired(message)
                    ? unknown("no group has received it, and it is no longer stored")
                    : JobStatus.of(State.WAITING).withDetail("no group reads it yet"));
    boolean wanted = message == null ? id.fingerprint() != 0 : KeptResults.isWanted(message);
    return wanted ? withResult(status, message) : status;
  }

  /** Returns nothing if the message is not meant for the group. */
  private Optional<JobStatus> inGroup(
      Subscription group, Partition partition, long offset, @Nullable Message message) {
    return group
        .status(partition, offset, message)
        .filter(status ->
            !(status instanceof MessageStatus.Passed(Outcome reason)
                && (reason == Outcome.FILTERED || reason == Outcome.BEFORE_START)))
        .map(status ->
            switch (status) {
              case MessageStatus.Unread ignored -> JobStatus.of(State.WAITING);
              case MessageStatus.BehindKey ignored -> JobStatus.of(State.WAITING);
              case MessageStatus.Ready(int attempts, boolean failed) ->
                  failed
                      ? JobStatus.of(State.RETRYING).withAttempts(attempts)
                      : JobStatus.of(State.WAITING);
              case MessageStatus.InFlight held ->
                  JobStatus.of(State.RUNNING).withAttempts(held.attempt());
              case MessageStatus.Waiting failed ->
                  JobStatus.of(State.RETRYING)
                      .withAttempts(failed.attempts())
                      .withDue(
                          Instant.ofEpochMilli(registry.services().millis()).plus(failed.left()));
              // The job counts as running until its dead letter, which has the error, is stored.
              case MessageStatus.GivenUp(int attempts) ->
                  JobStatus.of(State.RUNNING).withAttempts(attempts);
              case MessageStatus.Acknowledged ignored -> JobStatus.of(State.DONE);
              case MessageStatus.Passed(Outcome reason) ->
                  passed(group, partition, offset, message, reason);
            });
  }

  private JobStatus passed(
      Subscription group,
      Partition partition,
      long offset,
      @Nullable Message message,
      Outcome why) {
    JobStatus dropped = JobStatus.of(State.DROPPED);
    return switch (why) {
      case EXPIRED -> dropped.withDetail("its time to live ran out");
      case CAPACITY -> dropped.withDetail("the group's backlog was full");
      case RETENTION -> dropped.withDetail("the topic's retention removed it");
      case MEMORY -> dropped.withDetail("it was evicted from memory");
      case DAMAGE -> dropped.withDetail("the journal could not read it");
      case FILTERED, BEFORE_START, SKIPPED -> dropped.withDetail("the group has skipped it");
      case PURGED -> dropped.withDetail("its topic was purged");
      case DISCARDED -> dropped.withDetail("a client deleted it");
      case ACKNOWLEDGED -> JobStatus.of(State.DONE);
      case REJECTED, RETRIES ->
          dead(group, partition, offset)
              .orElse(JobStatus.of(State.DEAD).withDetail("its dead letter is not stored"));
      case FORGOTTEN ->
          dead(group, partition, offset)
              .orElse(unknown("it has ended, but the broker no longer knows how"));
      case UNRECORDED ->
          dead(group, partition, offset)
              .orElseGet(() ->
                  message != null && !mayHaveFailed(group, partition, message)
                      ? JobStatus.of(State.DONE)
                      : unknown("it has ended, but the broker no longer knows how"));
    };
  }

  /** Returns whether a settled message can have failed without leaving a dead letter. */
  private boolean mayHaveFailed(Subscription group, Partition partition, Message message) {
    BrokerTopic letters = letters(group);
    return partition.topic().isExpired(message)
        || !group.keepsDeadLetters()
        || (letters != null && hasLostLettersSince(letters.partitions().getFirst(), message));
  }

  private static boolean hasLostLettersSince(Partition letters, Message message) {
    return letters.first() > 0
        && MessageFinder.at(letters, letters.first())
            .map(oldest -> oldest.message().createdMillis() > message.createdMillis())
            .orElse(true);
  }

  private @Nullable BrokerTopic letters(Subscription group) {
    return registry.topics().find(DeadLetters.topic(topic, DeadLetters.owner(group)));
  }

  /** Derives the status from the message's dead letter, or from the copy if that was resent. */
  private Optional<JobStatus> dead(Subscription group, Partition partition, long offset) {
    BrokerTopic letters = letters(group);
    if (letters == null) {
      return Optional.empty();
    }
    return finder
        .deadLetter(letters.partitions().getFirst(), partition.index(), offset)
        .map(letter -> resent(group, partition, offset, letter).orElseGet(() -> dead(letter)));
  }

  private Optional<JobStatus> resent(
      Subscription group, Partition origin, long offset, Found letter) {
    if (DeadLetterQueue.isOpen(registry, letter.partition(), letter.offset())) {
      return Optional.empty();
    }
    long died =
        letter
            .message()
            .headers()
            .get(DeadLetters.TIME)
            .map(Instant::parse)
            .map(Instant::toEpochMilli)
            .orElse(0L);
    Predicate<Message> isCopy =
        copy ->
            group.name().equals(copy.headers().getOrNull(LogRecord.Publish.ONLY_FOR))
                && copy.createdMillis() >= died;
    return newest(origin.topic(), died, Kind.JOB, JobId.fingerprint(letter.message()), isCopy)
        .filter(copy -> copy.partition().index() != origin.index() || copy.offset() > offset)
        .flatMap(copy -> {
          located.accept(copy.partition(), copy.offset());
          return inGroup(group, copy.partition(), copy.offset(), copy.message());
        });
  }

  /**
   * Returns a dead letter's status. The worker's error can quote the job, so it is shown only to
   * callers who may read the job or its result.
   */
  private JobStatus dead(Found letter) {
    Headers headers = letter.message().headers();
    boolean seesError =
        caller.seesPayloads()
            && Stream.of(topic, letter.partition().topic().name(), KeptResults.topic(topic))
                .anyMatch(caller::mayRead);
    return JobStatus.of(State.DEAD)
        .withAttempts(headers.get(DeadLetters.ATTEMPTS).map(Integer::parseInt).orElse(0))
        .withDetail(
            headers
                .get(DeadLetters.DETAIL)
                .filter(ignored -> seesError)
                .or(() -> headers.get(DeadLetters.CAUSE))
                .orElse(""));
  }

  /** A worker replies before it acknowledges, so a result also proves that a job is done. */
  private JobStatus withResult(JobStatus status, @Nullable Message job) {
    long fingerprint = job == null ? id.fingerprint() : JobId.fingerprint(job);
    if (fingerprint == 0 || (status.state() != State.DONE && status.state() != State.UNKNOWN)) {
      return status;
    }
    BrokerTopic results = registry.topics().find(KeptResults.topic(topic));
    if (results == null) {
      return status;
    }
    long since = id.createdMillis() - CLOCK_SKEW_MILLIS;
    Optional<Found> result =
        newest(
            results,
            since,
            Kind.RESULT,
            fingerprint,
            reply -> !results.isExpired(reply) && ResultTokens.answers(reply, job));
    if (result.isEmpty()) {
      return status;
    }
    JobStatus done = JobStatus.of(State.DONE);
    return caller.mayRead(results.name()) && caller.seesPayloads()
        ? done.withResult(result.get().message())
        : done.withDetail("reading the result needs permission to subscribe to " + results.name());
  }

  private Optional<Found> newest(
      BrokerTopic in, long sinceMillis, Kind kind, long hash, Predicate<Message> test) {
    return in.partitions().stream()
        .flatMap(partition -> {
          long from = partition.placeAt(sinceMillis).offset();
          // Times are indexed only within the history, but a backlog can be older.
          from = from > partition.firstKept() ? from : 0;
          return finder.newest(partition, from, kind, hash, test).stream();
        })
        .max(Comparator.comparingLong(found -> found.message().createdMillis()));
  }

  private static boolean isResent(Message message) {
    return message.headers().getOrNull(LogRecord.Publish.ONLY_FOR) != null;
  }

  private static JobStatus unknown(String detail) {
    return JobStatus.of(State.UNKNOWN).withDetail(detail);
  }
}

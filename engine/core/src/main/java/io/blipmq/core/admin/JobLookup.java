package io.blipmq.core.admin;

import io.blipmq.api.Headers;
import io.blipmq.api.JobId;
import io.blipmq.api.JobStatus;
import io.blipmq.api.JobStatus.State;
import io.blipmq.api.KeptResults;
import io.blipmq.api.Message;
import io.blipmq.api.internal.Patterns;
import io.blipmq.api.internal.Reasons;
import io.blipmq.core.admin.JobSearch.Match;
import io.blipmq.core.delivery.Cursor;
import io.blipmq.core.delivery.DeadLetters;
import io.blipmq.core.delivery.JobControl;
import io.blipmq.core.delivery.Subscription;
import io.blipmq.core.delivery.SubscriptionReport;
import io.blipmq.core.delivery.status.MessageStatus;
import io.blipmq.core.port.LogThread;
import io.blipmq.core.port.Outcome;
import io.blipmq.core.registry.Registry;
import io.blipmq.core.runtime.EngineClock;
import io.blipmq.core.search.MessageFinder;
import io.blipmq.core.search.MessageFinder.Found;
import io.blipmq.core.search.MessageFinder.Kind;
import io.blipmq.core.topic.BrokerTopic;
import io.blipmq.core.topic.LogReads;
import io.blipmq.core.topic.Partition;
import io.blipmq.core.topic.StoredNames;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.ObjLongConsumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

// style: every fact from which a status can follow, in the order of their precedence
/**
 * Reads one job's status from stored facts: the delayed messages, the groups' positions and
 * outcomes, the dead letters and the replies. The answer therefore holds after a restart. For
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

  /** An id that is further in the future comes from before a change of the clock. */
  private static final long MAX_AHEAD_MILLIS = 3_600_000;

  private static final JobStatus RESENT = unknown("it was resent, and is no longer stored");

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
    if (!(caller.mayWatch() && id.hasPosition())) {
      if (Patterns.hasWildcard(topic)) {
        caller.checkSubscribe(topic);
      } else if (!caller.mayRead(topic)) {
        caller.checkPublish(topic);
      }
    }
    LogThread.checkMayWait();
    String name = search().name();
    if (!name.equals(topic)) {
      return new JobLookup(registry, finder, caller, name, id, located).status(group);
    }
    if (!group.isEmpty() && !seesAllGroups()) {
      caller.checkGroup(group);
    }
    BrokerTopic jobs = NamedTopics.find(registry, topic);
    if (jobs == null) {
      return withResult(unknown("there is no topic " + topic), null);
    }
    return id.hasPosition() ? atPosition(jobs, group) : searched(jobs, group);
  }

  /** A publisher follows its job through whichever groups run it. */
  private boolean seesAllGroups() {
    return (!Patterns.hasWildcard(topic) && caller.mayPublish(topic)) || caller.mayWatch();
  }

  private List<Subscription> groups(String name) {
    return search().groups(topic, name).stream()
        .filter(one -> caller.mayUseGroup(one.name()) || seesAllGroups())
        .toList();
  }

  private JobStatus atPosition(BrokerTopic jobs, String group) {
    if (id.partition() >= jobs.partitions().size()
        || id.offset() >= jobs.partitions().get(id.partition()).visible()) {
      return missing(jobs, group, "the topic has no message at this position");
    }
    Partition partition = jobs.partitions().get(id.partition());
    Message message = search().at(partition, id.offset()).orElse(null);
    // An id that is older than all messages of the partition belongs to a deleted topic.
    boolean older = id.createdMillis() != 0 && id.createdMillis() < partition.earliestMillis();
    boolean excluded =
        id.createdMillis() != 0 && partition.recovery().excludes(id.offset(), id.createdMillis());
    if (excluded || (message == null ? older : !isJob(jobs, message))) {
      return missing(jobs, group, "another message has taken this position");
    }
    // An outcome has no name, so it may be that of a job which the caller must not see.
    if (message == null
        && jobs.isPattern()
        && !caller.mayWatch()
        && !NamedTopics.mayRead(caller, jobs.name())) {
      return slowest(
              groups(group).stream()
                  .flatMap(one -> dead(one, partition, id.offset(), null, true).stream()))
          .orElseGet(() -> missing(jobs, group, "it is no longer stored"));
    }
    JobStatus status = stored(partition, id.offset(), message, group);
    // A dead letter has the message, but an outcome has only the offset.
    if (message == null
        && id.createdMillis() != 0
        && (status.state() == State.DONE || status.state() == State.DROPPED)
        && !partition.recovery().isBounded(id.offset())) {
      return missing(jobs, group, "it is no longer stored");
    }
    // After the clock was set back, the times no longer show that.
    return message == null && isAheadOfClock() && status.state() == State.DONE
        ? missing(jobs, group, "it is no longer stored")
        : status;
  }

  private boolean isJob(BrokerTopic jobs, Message message) {
    return StoredNames.matches(topic, message) && search().isAtPosition(jobs, message);
  }

  private boolean isAheadOfClock() {
    EngineClock clock = registry.services().clock();
    return id.createdMillis() > clock.millis() + (clock.hasJumped() ? 0 : MAX_AHEAD_MILLIS);
  }

  private JobSearch search() {
    return new JobSearch(registry, finder, topic, id);
  }

  /**
   * Finds a job by its fingerprint. Searches the delayed messages first, because a message is
   * removed from them only after it has become visible in the topic.
   */
  private JobStatus searched(BrokerTopic jobs, String group) {
    for (Kind kind : List.of(Kind.JOB, Kind.JOB_ALIAS)) {
      for (Match match : Match.values()) {
        if (match == Match.STAMPED && !jobs.settings().brokerTimestamps()) {
          continue;
        }
        Optional<JobStatus> status =
            registry
                .delayed()
                .candidates(jobs, id)
                .filter(one ->
                    match != Match.STAMPED && search().isWaitingOriginal(one.message(), match))
                .findFirst()
                .map(one ->
                    JobStatus.of(State.SCHEDULED).withDue(Instant.ofEpochMilli(one.dueMillis())))
                .or(() ->
                    search()
                        .original(jobs, kind, match)
                        .map(found ->
                            stored(found.partition(), found.offset(), found.message(), group)));
        if (status.isPresent()) {
          return status.get();
        }
      }
    }
    if (new CanceledDelays(registry).contains(topic, id)) {
      return JobStatus.of(State.DROPPED).withDetail(Reasons.CANCELED);
    }
    return new PurgedJobs(registry)
        .position(jobs, topic, id)
        .filter(at -> at.offset() < jobs.partitions().get(at.partition()).purged())
        .map(at -> stored(jobs.partitions().get(at.partition()), at.offset(), null, group))
        .orElseGet(() -> missing(jobs, group, "it was cancelled, or is no longer stored"));
  }

  /** Returns the status of a job whose original is gone. A resent copy or a result may be left. */
  private JobStatus missing(BrokerTopic jobs, String group, String detail) {
    boolean clockChanged = registry.services().clock().hasJumped() || isAheadOfClock();
    Stream<JobStatus> copies =
        groups(group).stream()
            .filter(one -> letters(one) != null || clockChanged)
            .flatMap(one -> resent(one, jobs, id.text()).stream());
    return withResult(slowest(copies).orElse(unknown(detail)), null);
  }

  private static Optional<JobStatus> slowest(Stream<JobStatus> statuses) {
    return statuses.min(Comparator.comparingInt(one -> PRECEDENCE.indexOf(one.state())));
  }

  private JobStatus stored(
      Partition partition, long offset, @Nullable Message message, String group) {
    if (message != null || !partition.topic().isPattern()) {
      located.accept(partition, offset);
    }
    List<Subscription> groups = groups(group);
    JobStatus status =
        slowest(
                groups.stream()
                    .flatMap(one -> inGroup(one, partition, offset, message, true).stream()))
            .orElseGet(() -> withoutGroup(groups, partition, offset, message));
    if (message == null) {
      return withResult(status, null);
    }
    return KeptResults.isWanted(message)
        ? withResult(status, new Found(partition, offset, message))
        : status;
  }

  /** Returns the status of a job that none of the groups takes. */
  private static JobStatus withoutGroup(
      List<Subscription> groups, Partition partition, long offset, @Nullable Message message) {
    // Without the message, a group reports only what it has recorded; its filter may still change.
    List<MessageStatus> recorded =
        groups.stream()
            .flatMap(one -> new SubscriptionReport(one).status(partition, offset, null).stream())
            .toList();
    if (recorded.contains(new MessageStatus.Passed(Outcome.FILTERED))
        && recorded.stream().allMatch(MessageStatus.Passed.class::isInstance)) {
      return JobStatus.of(State.DROPPED).withDetail("the group's filter has passed over it");
    }
    return message == null || partition.topic().isExpired(message)
        ? unknown("no group has received it, and it is no longer stored")
        : JobStatus.of(State.WAITING).withDetail("no group reads it yet");
  }

  /**
   * Returns nothing if the message is not meant for the group.
   *
   * @param follow whether to look for a resent copy of a dead job
   */
  private Optional<JobStatus> inGroup(
      Subscription group,
      Partition partition,
      long offset,
      @Nullable Message message,
      boolean follow) {
    var report = new SubscriptionReport(group);
    Optional<MessageStatus> found =
        message == null
            ? report.statusOfMissing(partition, offset)
            : report.status(partition, offset, message);
    return found
        .filter(status ->
            !(status instanceof MessageStatus.Passed(Outcome reason)
                && (reason == Outcome.FILTERED || reason == Outcome.BEFORE_START)))
        .map(status ->
            switch (status) {
              case MessageStatus.Unread ignored -> JobStatus.of(State.WAITING);
              case MessageStatus.BehindKey behind ->
                  behind.failed()
                      ? JobStatus.of(State.RETRYING).withAttempts(behind.attempts())
                      : JobStatus.of(State.WAITING);
              case MessageStatus.Ready(int attempts, boolean failed) ->
                  failed
                      ? JobStatus.of(State.RETRYING).withAttempts(attempts)
                      : JobStatus.of(State.WAITING);
              case MessageStatus.InFlight held ->
                  JobStatus.of(State.RUNNING)
                      .withAttempts(held.attempt())
                      .withDetail(isCanceled(group, partition, offset) ? Reasons.CANCELED : "");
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
                  passed(group, partition, offset, message, reason, follow);
            })
        .map(status -> withLastError(status, group, partition, offset));
  }

  private static boolean isCanceled(Subscription group, Partition partition, long offset) {
    return group.lock.call(() -> {
      Cursor cursor = group.cursor(partition);
      return cursor != null && new JobControl(cursor, offset).isCanceled();
    });
  }

  private JobStatus withLastError(
      JobStatus status, Subscription group, Partition partition, long offset) {
    if (status.state().hasEnded()) {
      return status;
    }
    return LogReads.await(new SubscriptionReport(group).lastFailure(partition, offset))
        .map(last ->
            status.withLastError(
                seesError(group) && !last.detail().isEmpty() ? last.detail() : last.cause(),
                Instant.ofEpochMilli(last.timeMillis())))
        .orElse(status);
  }

  private JobStatus passed(
      Subscription group,
      Partition partition,
      long offset,
      @Nullable Message message,
      Outcome why,
      boolean follow) {
    JobStatus dropped = JobStatus.of(State.DROPPED);
    return switch (why) {
      case EXPIRED -> dropped.withDetail("its time to live ran out");
      case CAPACITY -> dropped.withDetail("the group's backlog was full");
      case RETENTION -> dropped.withDetail("the topic's retention removed it");
      case MEMORY -> dropped.withDetail("it was evicted from memory");
      case DAMAGE -> dropped.withDetail("the journal could not read it");
      case FILTERED, BEFORE_START, SKIPPED -> dropped.withDetail("the group has skipped it");
      case PURGED -> dropped.withDetail("its topic was purged");
      case CANCELED -> dropped.withDetail(Reasons.CANCELED);
      case DISCARDED -> dropped.withDetail("a client deleted it");
      case ACKNOWLEDGED -> JobStatus.of(State.DONE);
      case REJECTED, RETRIES ->
          dead(group, partition, offset, message, follow)
              .orElse(
                  (message == null || mayHaveLostCopy(partition, offset))
                          && group.keepsDeadLetters()
                      ? unknown("it failed, may have been resent, and is no longer stored")
                      : JobStatus.of(State.DEAD).withDetail("its dead letter is not stored"));
      case FORGOTTEN ->
          dead(group, partition, offset, message, follow)
              .orElse(unknown("it has ended, but the broker no longer knows how"));
      case UNRECORDED ->
          dead(group, partition, offset, message, follow)
              .orElseGet(() ->
                  message != null && !mayHaveFailed(group, partition, message)
                      ? JobStatus.of(State.DONE)
                      : unknown("it has ended, but the broker no longer knows how"));
    };
  }

  /** A resent copy follows its original, unless it has gone to another partition. */
  private static boolean mayHaveLostCopy(Partition partition, long offset) {
    return partition.topic().partitions().stream()
        .anyMatch(one -> one.firstKept() > (one.index() == partition.index() ? offset : 0));
  }

  /** Earlier releases recorded no outcomes. Returns whether a failure can have left no trace. */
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
    return NamedTopics.find(registry, DeadLetters.topic(topic, DeadLetters.owner(group)));
  }

  /** Derives the status from the message's dead letter, or from the copy if that was resent. */
  private Optional<JobStatus> dead(
      Subscription group,
      Partition partition,
      long offset,
      @Nullable Message message,
      boolean follow) {
    BrokerTopic jobs = partition.topic();
    // Dead letters outlast their topic, so an earlier topic's job can have had this position.
    Found letter =
        Optional.ofNullable(letters(group))
            .map(letters -> letters.partitions().getFirst())
            .flatMap(
                all -> finder.deadLetter(all, DeadLetters.owner(group), topic, partition, offset))
            .filter(found ->
                message == null
                    ? search().isAtPosition(jobs, found.message())
                    : found.message().createdMillis() == message.createdMillis()
                        || found.partition().topic().settings().brokerTimestamps())
            .orElse(null);
    if (letter == null) {
      JobId own = message == null ? id : JobId.of(message, partition.index(), offset);
      return follow ? resent(group, jobs, own.text()) : Optional.empty();
    }
    if (DeadLetterQueue.isOpen(registry, letter.partition(), letter.offset())) {
      return Optional.of(dead(group, letter));
    }
    if (!follow) {
      return Optional.of(resentOrDiscarded(group, letter));
    }
    return resent(group, jobs, DeadLetters.jobId(letter.message()))
        .or(() ->
            search()
                .copyWithoutId(jobs, group.name(), letter.message())
                .filter(
                    copy -> copy.partition().index() != partition.index() || copy.offset() > offset)
                .flatMap(copy -> ofCopy(group, copy, true)))
        .or(() -> Optional.of(resentOrDiscarded(group, letter)));
  }

  private JobStatus resentOrDiscarded(Subscription group, Found letter) {
    return registry.deadLetters().wasResent(letter.partition(), letter.offset())
        ? RESENT
        : dead(group, letter);
  }

  /** Returns the status of a job's last copy. All earlier copies are dead. */
  private Optional<JobStatus> resent(Subscription group, BrokerTopic jobs, String jobId) {
    Optional<JobStatus> stored =
        search().copies(jobs, group.name(), jobId).stream()
            .sorted(Comparator.comparingLong(copy -> -copy.message().createdMillis()))
            .flatMap(copy -> ofCopy(group, copy, false).stream())
            .min(
                Comparator.<JobStatus, Boolean>comparing(RESENT::equals)
                    .thenComparing(status -> status.state() == State.DEAD));
    return stored
        .filter(status -> !status.equals(RESENT))
        .or(() -> pendingLetter(group, jobs, jobId))
        .or(() -> purgedCopy(group, jobs, jobId))
        .or(() -> stored);
  }

  /** A copy that a worker held during the purge may be done; any other was dropped. */
  private Optional<JobStatus> purgedCopy(Subscription group, BrokerTopic jobs, String jobId) {
    return new PurgedJobs(registry)
        .positionOfCopy(jobs, topic, jobId, group.name())
        .filter(at -> at.offset() < jobs.partitions().get(at.partition()).purged())
        .flatMap(
            at -> inGroup(group, jobs.partitions().get(at.partition()), at.offset(), null, false))
        .filter(status -> status.state() == State.DROPPED || status.state() == State.DONE);
  }

  /** A pending dead letter shows that a job is dead, even if the topic has lost all its copies. */
  private Optional<JobStatus> pendingLetter(Subscription group, BrokerTopic jobs, String jobId) {
    return Optional.ofNullable(letters(group))
        .map(letters -> letters.partitions().getFirst())
        .flatMap(all -> finder.deadLetter(all, DeadLetters.owner(group), topic, jobId))
        .filter(letter -> DeadLetterQueue.isOpen(registry, letter.partition(), letter.offset()))
        .filter(letter -> hasFailedLast(group, jobs, letter.message().headers()))
        .map(letter -> dead(group, letter));
  }

  /** A seek can run a dead letter's message again, which then has another outcome. */
  private static boolean hasFailedLast(Subscription group, BrokerTopic jobs, Headers letter) {
    String index = letter.get(DeadLetters.PARTITION).orElse("");
    String offset = letter.get(DeadLetters.OFFSET).orElse("");
    return offset.matches("[0-9]{1,18}")
        && jobs.partitions().stream()
            .filter(partition -> index.equals(Integer.toString(partition.index())))
            .flatMap(partition ->
                new SubscriptionReport(group)
                    .status(partition, Long.parseLong(offset), null).stream())
            .anyMatch(status ->
                status instanceof MessageStatus.Passed(Outcome why)
                    && (why == Outcome.REJECTED || why == Outcome.RETRIES));
  }

  private Optional<JobStatus> ofCopy(Subscription group, Found copy, boolean follow) {
    located.accept(copy.partition(), copy.offset());
    return inGroup(group, copy.partition(), copy.offset(), copy.message(), follow)
        .or(() ->
            Optional.of(
                withoutGroup(List.of(group), copy.partition(), copy.offset(), copy.message())));
  }

  /** A worker's error can quote the job, so only readers of the group or the result see it. */
  private boolean seesError(Subscription group) {
    return caller.seesPayloads()
        && ((mayRead(topic) && caller.mayUseGroup(group.name()))
            || mayRead(DeadLetters.topic(topic, DeadLetters.owner(group)))
            || mayRead(KeptResults.topic(topic)));
  }

  private boolean mayRead(String names) {
    return NamedTopics.mayRead(caller, names);
  }

  private JobStatus dead(Subscription group, Found letter) {
    Headers headers = letter.message().headers();
    return JobStatus.of(State.DEAD)
        .withAttempts(headers.get(DeadLetters.ATTEMPTS).map(Integer::parseInt).orElse(0))
        .withDetail(
            headers
                .get(DeadLetters.DETAIL)
                .filter(ignored -> seesError(group))
                .or(() -> headers.get(DeadLetters.CAUSE))
                .orElse(""));
  }

  /** A worker replies before it acknowledges, so a result also proves that a job is done. */
  private JobStatus withResult(JobStatus status, @Nullable Found job) {
    if ((job == null && id.fingerprint() == 0)
        || (status.state() != State.DONE && status.state() != State.UNKNOWN)) {
      return status;
    }
    BrokerTopic results = registry.topics().find(KeptResults.topic(topic));
    if (results == null) {
      return status;
    }
    Optional<Found> result = search().result(results, job);
    if (result.isEmpty()) {
      return status;
    }
    JobStatus done = JobStatus.of(State.DONE);
    return caller.mayRead(results.name()) && caller.seesPayloads()
        ? done.withResult(result.get().message())
        : done.withDetail("reading the result needs permission to subscribe to " + results.name());
  }

  private static JobStatus unknown(String detail) {
    return JobStatus.of(State.UNKNOWN).withDetail(detail);
  }
}

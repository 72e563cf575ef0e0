package io.blipmq.core.admin;

import io.blipmq.api.BlipException;
import io.blipmq.api.Cancellation;
import io.blipmq.api.JobId;
import io.blipmq.api.JobStatus;
import io.blipmq.api.Message;
import io.blipmq.core.delivery.Cursor;
import io.blipmq.core.delivery.JobControl;
import io.blipmq.core.delivery.Subscription;
import io.blipmq.core.delivery.SubscriptionReport;
import io.blipmq.core.delivery.status.MessageStatus;
import io.blipmq.core.port.LogThread;
import io.blipmq.core.registry.RecordedFuture;
import io.blipmq.core.registry.Registry;
import io.blipmq.core.search.MessageFinder;
import io.blipmq.core.topic.BrokerTopic;
import io.blipmq.core.topic.Partition;
import io.blipmq.core.topic.Publication;
import io.blipmq.core.topic.delay.DelayedMessages;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;

/**
 * Finds a job by its id, and cancels or retries it. For threads that may wait for the log.
 *
 * @param group a group's name; empty for all groups
 */
record JobChange(
    Registry registry, MessageFinder finder, Caller caller, String topic, JobId id, String group) {
  private record Place(Partition partition, long offset) {}

  Cancellation cancel(LongPredicate cancelDelayed) {
    return onJob(job -> job.cancelAwake(cancelDelayed));
  }

  /** Runs an action on the job under its own name, while its topic is awake. */
  private <T> T onJob(Function<JobChange, T> action) {
    caller.checkSubscribe(topic);
    LogThread.checkMayWait();
    var job = new JobChange(registry, finder, caller, search().name(), id, group);
    return registry.topics().resting().holding(topic, () -> action.apply(job));
  }

  private JobSearch search() {
    return new JobSearch(registry, finder, topic, id);
  }

  private Cancellation cancelAwake(LongPredicate cancelDelayed) {
    Cancellation found =
        change(
            "job.canceled",
            cancelDelayed,
            Cancellation.NOT_STARTED,
            JobChange::cancel,
            Cancellation.ENDED);
    return found == Cancellation.NOT_STARTED && hasRunInAnotherGroup()
        ? Cancellation.MAY_HAVE_STARTED
        : found;
  }

  private boolean hasRunInAnotherGroup() {
    List<Subscription> groups = search().groups(topic, group);
    var lookup = new JobLookup(registry, finder, caller, topic, id, (partition, offset) -> {});
    return groups.size() > 1
        && groups.stream()
            .map(one -> lookup.status(one.name()).state())
            .anyMatch(state -> state == JobStatus.State.DONE || state == JobStatus.State.DEAD);
  }

  /** A resent job has been delivered before, at another offset. */
  private static Cancellation cancel(JobControl job, @Nullable Message message) {
    Cancellation found = job.cancel();
    boolean first = message != null && message.headers().getOrNull(Publication.ONLY_FOR) == null;
    return found == Cancellation.NOT_STARTED && !first ? Cancellation.MAY_HAVE_STARTED : found;
  }

  boolean retry(LongPredicate deliverDelayed) {
    return onJob(
        one -> one.change("job.retried", deliverDelayed, true, (job, _) -> job.retryNow(), false));
  }

  /** Returns the greatest result of any group, once the log has stored the changes. */
  private <T extends Comparable<T>> T change(
      String action,
      LongPredicate changeDelayed,
      T ifDelayed,
      BiFunction<JobControl, @Nullable Message, T> change,
      T unchanged) {
    if (!group.isEmpty()) {
      caller.checkGroup(group);
    }
    Set<Place> places = new LinkedHashSet<>();
    var lookup =
        new JobLookup(
            registry,
            finder,
            caller,
            topic,
            id,
            (partition, offset) -> places.add(new Place(partition, offset)));
    if (lookup.status(group).state() == JobStatus.State.SCHEDULED) {
      if (delayed().filter(found -> changeDelayed.test(found.id())).isPresent()) {
        return ifDelayed;
      }
      if (lookup.status(group).state() == JobStatus.State.SCHEDULED) {
        throw new BlipException.Conflict(
            "job " + id.text() + " is just becoming due; repeat the request");
      }
    }
    List<Subscription> groups = search().groups(topic, group);
    if (groups.isEmpty()) {
      throw group.isEmpty()
          ? new BlipException.SubscriptionNotFound(
              "no group reads topic " + topic + "; create the group first")
          : registry.subscriptions().noGroup(topic, group);
    }
    groups.forEach(this::checkMaySettle);
    List<T> results = new ArrayList<>();
    for (Subscription one : groups) {
      T result =
          places.stream()
              .flatMap(place -> apply(one, place, change).stream())
              .max(Comparator.naturalOrder())
              .orElse(unchanged);
      var recorded = new RecordedFuture();
      one.afterRecorded(recorded);
      var event = new AuditEvent(action, topic, Map.of("group", one.name(), "job", id.text()));
      new PendingChange(
              recorded, caller, result.equals(unchanged) ? Optional.empty() : Optional.of(event))
          .finish();
      results.add(result);
    }
    return results.stream().max(Comparator.naturalOrder()).orElseThrow();
  }

  /** A session has no pattern, and belongs to one client. */
  private void checkMaySettle(Subscription reader) {
    if (!caller.mayUseGroup(reader.name())) {
      // The message leaves out the name, which belongs to another login.
      throw new BlipException.NotPermitted(
          "topic " + topic + " also has a group that this login may not use; name your group");
    }
    if (!reader.pattern().isEmpty()) {
      caller.checkSubscribe(reader.pattern());
    } else if (!caller.mayManage()) {
      throw new BlipException.NotPermitted(
          "changing a message in an MQTT session requires the permission to manage; name a group");
    }
  }

  private Optional<DelayedMessages.Waiting> delayed() {
    BrokerTopic jobs = NamedTopics.require(registry, topic);
    var search = search();
    Optional<DelayedMessages.Waiting> found = Optional.empty();
    for (JobSearch.Match match : JobSearch.Match.values()) {
      if (found.isEmpty() && match != JobSearch.Match.STAMPED) {
        found =
            registry
                .delayed()
                .candidates(jobs, id)
                .filter(one -> search.isWaitingOriginal(one.message(), match))
                .findFirst();
      }
    }
    return found;
  }

  /** Applies a change, unless the message has ended in the group or is not meant for it. */
  private static <T> Optional<T> apply(
      Subscription group, Place place, BiFunction<JobControl, @Nullable Message, T> change) {
    Message message =
        MessageFinder.at(place.partition(), place.offset())
            .map(found -> found.message())
            .orElse(null);
    return group.lock.call(() -> {
      Cursor cursor = group.cursor(place.partition());
      MessageStatus status =
          new SubscriptionReport(group)
              .status(place.partition(), place.offset(), message)
              .orElse(null);
      boolean ended =
          status instanceof MessageStatus.Passed || status instanceof MessageStatus.Acknowledged;
      return cursor == null || ended
          ? Optional.empty()
          : Optional.of(change.apply(new JobControl(cursor, place.offset()), message));
    });
  }
}

package io.blipmq.core.admin;

import io.blipmq.api.BlipException;
import io.blipmq.api.Confirmation;
import io.blipmq.api.JobId;
import io.blipmq.api.JobPage;
import io.blipmq.api.JobQuery;
import io.blipmq.api.JobStatus;
import io.blipmq.api.JobStatus.State;
import io.blipmq.api.ListedJob;
import io.blipmq.api.Message;
import io.blipmq.api.internal.Printable;
import io.blipmq.core.delivery.ActiveJobs;
import io.blipmq.core.delivery.Subscription;
import io.blipmq.core.delivery.SubscriptionReport;
import io.blipmq.core.delivery.WorkerProcesses;
import io.blipmq.core.delivery.attempt.Failure;
import io.blipmq.core.registry.Registry;
import io.blipmq.core.search.MessageFinder;
import io.blipmq.core.topic.BrokerTopic;
import io.blipmq.core.topic.LogReads;
import io.blipmq.core.topic.Partition;
import io.blipmq.core.topic.StoredNames;
import io.blipmq.core.topic.delay.DelayedMessages;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Builds one page of a group's jobs, as far as the caller may see them. It reads one payload at a
 * time, and keeps none. For one thread, which may wait for the log.
 */
final class JobListing {
  private static final int MAX_ERROR_SAMPLES = 100;
  private static final int MAX_WORKERS = 200;
  private static final int MAX_KEY_LENGTH = 256;
  private static final Pattern PLACE = Pattern.compile("([0-2])-([0-9]{1,18})-([0-9]{1,18})");

  private final Registry registry;
  private final Caller caller;
  private final Subscription group;
  private final ActiveJobs active;
  private final List<Partition> partitions;

  /**
   * A place in the listing, which stays valid when jobs end.
   *
   * @param state an index into {@link JobQuery#STATES}
   * @param major the partition's rank, or the due time of a scheduled job
   * @param minor the offset, or the number of a scheduled job
   */
  private record Place(int state, long major, long minor) {
    static Place parse(String text) {
      Matcher parts = PLACE.matcher(text);
      if (!parts.matches()) {
        throw new BlipException.InvalidRequest(
            "after is \"%.64s\"; use the previous page's next".formatted(text));
      }
      return new Place(
          Integer.parseInt(parts.group(1)),
          Long.parseLong(parts.group(2)),
          Long.parseLong(parts.group(3)));
    }

    String text() {
      return state + "-" + major + "-" + minor;
    }
  }

  /**
   * A job that the group's filter rejects takes its place too, which bounds the work for a page.
   */
  private record Row(Place place, Optional<ListedJob> job) {}

  JobListing(Registry registry, Caller caller, Subscription group) {
    this.registry = registry;
    this.caller = caller;
    this.group = group;
    this.active = new ActiveJobs(group);
    this.partitions =
        group.positions().partitions().stream()
            .sorted(Comparator.comparingLong(JobListing::rank))
            .toList();
  }

  private static long rank(Partition partition) {
    return ((long) partition.topic().id() << Short.SIZE) + partition.index();
  }

  JobPage page(JobQuery query) {
    Place after = query.after().isEmpty() ? new Place(0, -1, -1) : Place.parse(query.after());
    List<Row> rows = new ArrayList<>();
    for (int i = after.state(); i < JobQuery.STATES.size() && rows.size() <= query.max(); i++) {
      State state = JobQuery.STATES.get(i);
      if (query.status().map(state.text()::equals).orElse(true)) {
        Place from = i == after.state() ? after : new Place(i, -1, -1);
        int room = query.max() + 1 - rows.size();
        rows.addAll(
            state == State.SCHEDULED
                ? scheduled(from, room)
                : delivered(from, room).stream().map(one -> row(from.state(), one)).toList());
      }
    }
    Optional<String> next =
        rows.size() > query.max()
            ? Optional.of(rows.get(query.max() - 1).place().text())
            : Optional.empty();
    List<ListedJob> jobs =
        rows.stream().limit(query.max()).flatMap(row -> row.job().stream()).toList();
    if (!query.after().isEmpty()) {
      return JobPage.of(jobs, next, Map.of(), false, Map.of());
    }
    List<ActiveJobs.Entry> retries =
        delivered(
            new Place(JobQuery.STATES.indexOf(State.RETRYING), -1, -1), MAX_ERROR_SAMPLES + 1);
    boolean sampled = retries.size() > MAX_ERROR_SAMPLES;
    return JobPage.of(jobs, next, errors(sampled ? sample() : retries), sampled, workers());
  }

  private List<ActiveJobs.Entry> delivered(Place after, int max) {
    List<ActiveJobs.Entry> found = new ArrayList<>();
    for (Partition partition : partitions) {
      if (rank(partition) >= after.major() && found.size() < max) {
        long from = rank(partition) == after.major() ? after.minor() + 1 : 0;
        found.addAll(
            active.list(partition, JobQuery.STATES.get(after.state()), from, max - found.size()));
      }
    }
    return found;
  }

  private Row row(int state, ActiveJobs.Entry entry) {
    Partition partition = entry.partition();
    var failure = lastFailure(entry);
    Optional<Message> message =
        Optional.ofNullable(entry.message())
            .or(() ->
                MessageFinder.at(partition, entry.offset()).map(MessageFinder.Found::message));
    Place place = new Place(state, rank(partition), entry.offset());
    if (message.filter(one -> active.hasEnded(entry, one)).isPresent()) {
      return new Row(place, Optional.empty());
    }
    String topic = message.map(partition.topic()::nameOf).orElse(partition.topic().name());
    boolean reads = message.isPresent() ? caller.mayRead(topic) : mayRead(partition);
    // A whole id can contain a hash of the payload.
    Optional<Message> readable = message.filter(_ -> reads);
    String id =
        readable
            .map(one -> JobId.of(one, partition.index(), entry.offset()).text())
            .orElse(partition.index() + "-" + entry.offset());
    JobStatus status =
        LogReads.await(failure)
            .map(last ->
                entry
                    .status()
                    .withLastError(error(reads, last), Instant.ofEpochMilli(last.timeMillis())))
            .orElse(entry.status());
    Optional<String> worker =
        status.state() == State.RUNNING
            ? Optional.of(name(entry.worker(), entry.peer(), reads))
            : Optional.empty();
    ListedJob job =
        ListedJob.of(
            topic,
            id,
            status,
            message.map(this::age).orElse(Duration.ZERO),
            readable.flatMap(JobListing::key),
            worker);
    return new Row(place, Optional.of(job));
  }

  private List<Row> scheduled(Place after, int max) {
    Map<String, Partition> byTopic = new HashMap<>();
    for (Partition partition : partitions) {
      BrokerTopic topic = partition.topic();
      if (partition.index() == 0
          && topic.delayed() > 0
          && (topic.isPattern() || mayRead(partition))) {
        byTopic.put(topic.name(), partition);
      }
    }
    if (byTopic.isEmpty()) {
      return List.of();
    }
    return registry
        .delayed()
        .list(byTopic.keySet(), after.major(), after.minor(), max)
        .map(one -> {
          Partition partition = Objects.requireNonNull(byTopic.get(one.storedIn()));
          return new Row(
              new Place(after.state(), one.dueMillis(), one.id()),
              active.wants(partition, one.message()) && caller.mayRead(one.topic())
                  ? Optional.of(scheduledJob(one))
                  : Optional.empty());
        })
        .toList();
  }

  private ListedJob scheduledJob(DelayedMessages.Waiting job) {
    return ListedJob.of(
        job.topic(),
        JobId.of(job.message(), 0, Confirmation.UNKNOWN_OFFSET).text(),
        JobStatus.of(State.SCHEDULED).withDue(Instant.ofEpochMilli(job.dueMillis())),
        age(job.message()),
        key(job.message()),
        Optional.empty());
  }

  private static Optional<String> key(Message message) {
    return message
        .key()
        .map(
            key -> key.length() <= MAX_KEY_LENGTH ? key : Printable.cut(key, MAX_KEY_LENGTH) + "…");
  }

  private Duration age(Message message) {
    return Duration.ofMillis(registry.services().clock().ageMillis(message.receivedMillis()));
  }

  /** Takes an equal share from each partition that has retries. */
  private List<ActiveJobs.Entry> sample() {
    List<Partition> failing =
        partitions.stream()
            .filter(one -> !active.list(one, State.RETRYING, 0, 1).isEmpty())
            .limit(MAX_ERROR_SAMPLES)
            .toList();
    return failing.stream()
        .flatMap(one -> active.sample(one, MAX_ERROR_SAMPLES / failing.size()).stream())
        .toList();
  }

  private Map<String, Integer> errors(List<ActiveJobs.Entry> retries) {
    var reads =
        retries.stream()
            .map(entry -> {
              boolean readable = mayRead(entry.partition());
              return lastFailure(entry).thenApply(last -> last.map(one -> error(readable, one)));
            })
            .toList();
    Map<String, Integer> counts = new TreeMap<>();
    reads.forEach(
        read -> LogReads.await(read).ifPresent(error -> counts.merge(error, 1, Integer::sum)));
    return largest(counts, MAX_ERROR_SAMPLES);
  }

  private CompletableFuture<Optional<Failure>> lastFailure(ActiveJobs.Entry entry) {
    return new SubscriptionReport(group).lastFailure(entry.partition(), entry.offset());
  }

  /** A worker's error can quote the payload. */
  private String error(boolean reads, Failure failure) {
    boolean visible = caller.seesPayloads() && reads;
    return visible && !failure.detail().isEmpty() ? failure.detail() : failure.cause();
  }

  /** Returns whether the caller may read all names that the group reads in a partition. */
  private boolean mayRead(Partition partition) {
    String topic = partition.topic().name();
    return NamedTopics.mayRead(
        caller, group.pattern().isEmpty() ? topic : StoredNames.common(group.pattern(), topic));
  }

  private Map<String, Integer> workers() {
    boolean reads = partitions.stream().anyMatch(this::mayRead);
    Map<String, Integer> held = new TreeMap<>();
    WorkerProcesses.of(group)
        .forEach(
            one -> held.merge(name(one.worker(), one.peer(), reads), one.inFlight(), Integer::sum));
    return largest(held, MAX_WORKERS);
  }

  private static String name(String worker, String peer, boolean reads) {
    if (reads && !worker.isEmpty()) {
      return worker;
    }
    return peer.isEmpty() ? "embedded" : peer;
  }

  private static Map<String, Integer> largest(Map<String, Integer> counts, int max) {
    Map<String, Integer> sorted = new LinkedHashMap<>();
    counts.entrySet().stream()
        .sorted(Map.Entry.<String, Integer>comparingByValue().reversed())
        .limit(max)
        .forEachOrdered(one -> sorted.put(one.getKey(), one.getValue()));
    return sorted;
  }
}

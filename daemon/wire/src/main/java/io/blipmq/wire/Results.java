package io.blipmq.wire;

import static io.blipmq.wire.Arguments.DELAYED_ID;
import static io.blipmq.wire.Arguments.GROUP;
import static io.blipmq.wire.Arguments.JOB;
import static io.blipmq.wire.Arguments.MESSAGE;
import static io.blipmq.wire.Arguments.PATTERN;
import static io.blipmq.wire.Arguments.SCHEDULE;
import static io.blipmq.wire.Arguments.TOPIC;
import static io.blipmq.wire.Property.bit;
import static io.blipmq.wire.Property.duration;
import static io.blipmq.wire.Property.flag;
import static io.blipmq.wire.Property.integer;
import static io.blipmq.wire.Property.mark;
import static io.blipmq.wire.Property.number;
import static io.blipmq.wire.Property.numbers;
import static io.blipmq.wire.Property.text;
import static io.blipmq.wire.Property.time;

import io.blipmq.api.Cancellation;
import io.blipmq.api.ConnectionInfo;
import io.blipmq.api.DeadLetterSummary;
import io.blipmq.api.DelayedMessage;
import io.blipmq.api.Explanation;
import io.blipmq.api.Explanation.Finding;
import io.blipmq.api.JobPage;
import io.blipmq.api.JobStatus;
import io.blipmq.api.ListedJob;
import io.blipmq.api.Message;
import io.blipmq.api.MessagePage;
import io.blipmq.api.Purge;
import io.blipmq.api.ScheduleStatus;
import io.blipmq.api.SeekPlan;
import io.blipmq.api.SessionInfo;
import io.blipmq.api.SubscriptionStats;
import io.blipmq.api.internal.BackupSource.Snapshot;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The shapes of the results of {@link Operations}. */
public final class Results {
  /** The result of a method that returns nothing. */
  static final Shape<Boolean> NOTHING = Shape.of((_, _) -> {}, _ -> true, (_, _) -> {});

  static final Shape<Boolean> CHANGED = flag("changed");

  /** A number of dead letters. */
  public static final Shape<Long> COUNT = number("count");

  static final Shape<Cancellation> OUTCOME =
      choice("outcome", Cancellation.MAY_HAVE_STARTED, Cancellation::text);

  static final Shape<byte[]> BLOCK =
      Shape.ofTags(
          bytes -> Tags.NONE.with("bytes", bytes),
          row -> row.bytes("bytes").orElseThrow(),
          (_, _) -> {});

  /** The result of a purge, or of its preview. */
  public static final Shape<Purge> PURGE =
      Shape.of(f ->
          Purge.of(
                  f.field(number("messages"), Purge::messages),
                  f.field(number("bytes"), Purge::bytes),
                  f.field(numbers("up_to"), Purge::upTo))
              .withDelayed(f.field(number("delayed").or(0L), Purge::delayed)));

  /** The preview of a seek. */
  public static final Shape<SeekPlan> SEEK_PLAN =
      Shape.of(f ->
          SeekPlan.of(
              f.field(number("again"), SeekPlan::again),
              f.field(number("skipped"), SeekPlan::skipped),
              f.field(times("from_ms", "from"), SeekPlan::from),
              f.field(numbers("positions"), SeekPlan::positions)));

  private static final Shape<MessagePage.Entry> BROWSED =
      Shape.of(f -> {
        Message message = f.field(MESSAGE, MessagePage.Entry::message);
        return MessagePage.Entry.of(
            f.field(integer("partition"), MessagePage.Entry::partition),
            f.field(number("offset"), MessagePage.Entry::offset),
            message.named(f.field(TOPIC.optional(), MessagePage.Entry::name).orElse(null)));
      });

  static final Shape<MessagePage> MESSAGE_PAGE =
      Shape.of(f ->
          MessagePage.of(
              f.field(BROWSED.list("messages", "offset"), MessagePage::messages),
              f.field(numbers("before"), MessagePage::before),
              f.field(numbers("after"), MessagePage::after),
              f.field(number("searched"), MessagePage::searched)));

  static final Shape<Map.Entry<String, Message>> RETAINED =
      Shape.of(f -> {
        Message message = f.field(MESSAGE, Map.Entry::getValue);
        return Map.entry(f.field(TOPIC, Map.Entry::getKey), message);
      });

  /** A delayed message. Its JSON lacks the message, which depends on the reader's permissions. */
  public static final Shape<DelayedMessage> DELAYED =
      Shape.of(f -> {
        Message message = f.field(MESSAGE, DelayedMessage::message);
        return DelayedMessage.of(
            f.field(DELAYED_ID, DelayedMessage::id),
            f.field(TOPIC, DelayedMessage::topic),
            f.field(time("due_ms", "due"), DelayedMessage::due),
            f.field(integer("size").tagsOnly(), DelayedMessage::size),
            message);
      });

  static final Shape<ConnectionInfo> CONNECTION =
      Shape.of(f ->
          new ConnectionInfo(
              f.field(number("id"), ConnectionInfo::id),
              f.field(text("protocol"), ConnectionInfo::protocol),
              f.field(text("client"), ConnectionInfo::client),
              f.field(text("principal"), ConnectionInfo::principal),
              f.field(text("peer"), ConnectionInfo::peer),
              f.field(time("since_ms", "since"), ConnectionInfo::since)));

  static final Shape<SessionInfo> SESSION =
      Shape.of(f ->
          new SessionInfo(
              f.field(text("id"), SessionInfo::id),
              f.field(text("client"), SessionInfo::client),
              f.field(text("principal"), SessionInfo::principal),
              f.field(bit("connected"), SessionInfo::connected),
              f.field(number("queued"), SessionInfo::queued)));

  /** The statistics of a subscription, without its positions. A missing figure is 0. */
  public static final Shape<SubscriptionStats> GROUP_STATS =
      Shape.of(
          (rows, group) -> {
            PATTERN.encode(rows, group.pattern());
            GROUP.encode(rows, group.name());
            StatsFields.of(group).forEach((name, figure) -> number(name).encode(rows, figure));
            bit("paused").encode(rows, group.paused());
          },
          rows ->
              StatsFields.subscription(
                  (name, _) -> number(name).or(0L).decode(rows),
                  PATTERN.decode(rows),
                  GROUP.decode(rows),
                  bit("paused").decode(rows),
                  List.of()),
          (json, group) -> {
            json.name("pattern").value(group.pattern()).name("group").value(group.name());
            json.fields(StatsFields.of(group)).name("paused").value(group.paused());
          });

  /** A schedule and its state. */
  public static final Shape<ScheduleStatus> SCHEDULE_STATUS =
      Shape.of(f -> {
        ScheduleStatus status =
            ScheduleStatus.of(
                f.field(SCHEDULE, ScheduleStatus::schedule),
                f.field(time("next_ms", "next_due"), ScheduleStatus::next));
        var last = f.field(time("last_ms", "last_due").optional(), ScheduleStatus::last);
        status = last.map(status::withLast).orElse(status);
        var problem = f.field(text("problem").optional(), ScheduleStatus::problem);
        status = problem.map(status::withProblem).orElse(status);
        f.json((json, one) -> text("warning").optional().members(json, one.schedule().warning()));
        status = f.field(mark("paused"), ScheduleStatus::paused) ? status.asPaused() : status;
        if (f.field(mark("message_hidden").tagsOnly(), ScheduleStatus::messageHidden)) {
          return status.withoutMessage();
        }
        f.json((json, one) -> json.name("message").newMessage(one.schedule().message()));
        return status;
      });

  /** The status of a job, without its id. */
  public static final Shape<JobStatus> JOB_STATUS =
      Shape.of(f -> {
        var result = f.field(MESSAGE.optional(), JobStatus::result);
        var state = choice("status", JobStatus.State.UNKNOWN, JobStatus.State::text);
        JobStatus status =
            JobStatus.of(f.field(state, JobStatus::state))
                .withAttempts(f.field(integer("attempts").hiding(0), JobStatus::attempts));
        status =
            f.field(time("due_ms", "due").optional(), JobStatus::due)
                .map(status::withDue)
                .orElse(status)
                .withDetail(f.field(text("detail").or("").hiding(""), JobStatus::detail));
        var error = f.field(text("last_error").optional(), JobStatus::lastError);
        var time = f.field(time("last_failed_ms", "last_failed").optional(), JobStatus::lastFailed);
        status = time.isPresent() ? status.withLastError(error.orElse(""), time.get()) : status;
        if (result.isEmpty()) {
          return status;
        }
        f.json((json, _) -> {
          result
              .get()
              .readPayload(json.name("result").beginObject().message(result.get())::payload);
          json.endObject();
        });
        return status.withResult(result.get());
      });

  private static final Shape<ListedJob> LISTED_JOB =
      Shape.of(f -> {
        f.json((json, job) -> JOB.members(json, job.id()));
        JobStatus status = f.field(JOB_STATUS, ListedJob::status);
        String id = f.field(JOB.tagsOnly(), ListedJob::id);
        return ListedJob.of(
            f.field(TOPIC, ListedJob::topic),
            id,
            status,
            f.field(duration("age_ms"), ListedJob::age),
            f.field(text("key").optional(), ListedJob::key),
            f.field(text("worker").optional(), ListedJob::worker));
      });

  /** A page of a group's jobs. */
  public static final Shape<JobPage> JOB_PAGE =
      Shape.of(f ->
          JobPage.of(
              f.field(LISTED_JOB.list("jobs", "id"), JobPage::jobs),
              f.field(text("next").optional(), JobPage::next),
              f.field(counts("errors", "error", integer("jobs")), JobPage::errors),
              f.field(bit("errors_sampled"), JobPage::errorsSampled),
              f.field(counts("workers", "name", integer("jobs")), JobPage::workers)));

  private static final Shape<Finding> FINDING =
      Shape.of(f ->
          Finding.of(
                  f.field(text("code"), Finding::code),
                  f.field(text("severity"), Finding::severity),
                  f.field(text("title"), Finding::title),
                  f.field(text("why"), Finding::why),
                  f.field(text("remedy"), Finding::remedy))
              .about(f.field(TOPIC, Finding::topic), f.field(GROUP, Finding::group)));

  static final Shape<Explanation> EXPLANATION =
      Shape.of(f ->
          Explanation.of(
              f.field(FINDING.list("findings", "code"), Explanation::findings),
              f.field(integer("omitted"), Explanation::omitted),
              f.field(text("checked"), one -> String.join("\n", one.checked())).lines().toList()));

  /** A backup that has begun, and its files. */
  public static final Shape<Snapshot> SNAPSHOT =
      Shape.of(f ->
          new Snapshot(
              f.field(Arguments.BACKUP, Snapshot::id),
              f.field(counts("files", "file", number("bytes")), Snapshot::files)));

  private Results() {}

  /** Returns the shape of a summary of dead letters, whose JSON says how many topics it covers. */
  public static Shape<DeadLetterSummary> deadLetters(int topics) {
    return Shape.of(f -> {
      var reasons = f.field(prefixed("reason:"), DeadLetterSummary::reasons);
      var causes = f.field(prefixed("cause:"), DeadLetterSummary::causes);
      String topic = f.field(TOPIC, DeadLetterSummary::topic);
      String group = f.field(GROUP, DeadLetterSummary::group);
      f.json((json, _) -> json.name("topics").value(topics));
      var oldest = text("oldest", Instant::toString, Instant::parse).optional();
      var summary =
          DeadLetterSummary.of(
              topic,
              group,
              f.field(text("letters"), DeadLetterSummary::lettersTopic),
              f.field(COUNT, DeadLetterSummary::count),
              f.field(oldest, DeadLetterSummary::oldest));
      f.json((json, _) -> counts("reasons", "reason", integer("count")).members(json, reasons));
      f.json((json, _) -> counts("causes", "cause", integer("count")).members(json, causes));
      return summary.withCounts(reasons, causes);
    });
  }

  /** Writes a job's id and status as an object. */
  public static JsonWriter job(JsonWriter json, String id, JobStatus status) {
    return JOB_STATUS.members(JOB.members(json.beginObject(), id), status).endObject();
  }

  /** Returns an enum that has a fallback for the values of a later version. */
  private static <E extends Enum<E>> Shape<E> choice(
      String name, E unknown, Function<E, String> format) {
    return text(
        name,
        format,
        text ->
            Stream.of(unknown.getDeclaringClass().getEnumConstants())
                .filter(known -> format.apply(known).equals(text))
                .findFirst()
                .orElse(unknown));
  }

  /** Returns a list of times, with -1 in the tag and null in JSON for a missing one. */
  private static Shape<List<Optional<Instant>>> times(String tag, String member) {
    return Shape.ofTags(
        times ->
            Tags.NONE.with(
                tag, times.stream().map(at -> at.map(Instant::toEpochMilli).orElse(-1L)).toList()),
        row ->
            row.numbers(tag).stream()
                .map(millis -> Optional.of(millis).filter(at -> at >= 0).map(Instant::ofEpochMilli))
                .toList(),
        (json, times) -> {
          json.name(member).beginArray();
          times.forEach(
              time -> time.ifPresentOrElse(at -> json.value(at.toString()), json::nothing));
          json.endArray();
        });
  }

  /** Returns a map whose entries are further rows, and an array of objects in JSON. */
  private static <V> Shape<Map<String, V>> counts(String member, String key, Shape<V> count) {
    Shape<Map.Entry<String, V>> entry =
        Shape.of(f ->
            Map.entry(f.field(text(key), Map.Entry::getKey), f.field(count, Map.Entry::getValue)));
    return Shape.of(f -> {
      Map<String, V> counts = new LinkedHashMap<>();
      f.field(entry.list(member, key), all -> List.copyOf(all.entrySet()))
          .forEach(one -> counts.put(one.getKey(), one.getValue()));
      return counts;
    });
  }

  /** Returns a map whose keys are the names of tags, after a prefix. It has no JSON. */
  private static Shape<Map<String, Integer>> prefixed(String prefix) {
    return Shape.of(
        (rows, counts) -> counts.forEach((key, count) -> integer(prefix + key).encode(rows, count)),
        rows ->
            rows.getFirst().texts().keySet().stream()
                .filter(name -> name.startsWith(prefix))
                .collect(
                    Collectors.toMap(
                        name -> name.substring(prefix.length()),
                        name -> integer(name).decode(rows))),
        (_, _) -> {});
  }
}

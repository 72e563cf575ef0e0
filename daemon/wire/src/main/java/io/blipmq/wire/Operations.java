package io.blipmq.wire;

import static io.blipmq.wire.Arguments.AFTER;
import static io.blipmq.wire.Arguments.BACKUP;
import static io.blipmq.wire.Arguments.BROWSE_OPTIONS;
import static io.blipmq.wire.Arguments.DELAYED_ID;
import static io.blipmq.wire.Arguments.DELAYED_QUERY;
import static io.blipmq.wire.Arguments.FILE;
import static io.blipmq.wire.Arguments.GROUP;
import static io.blipmq.wire.Arguments.JOB;
import static io.blipmq.wire.Arguments.JOB_QUERY;
import static io.blipmq.wire.Arguments.MAX;
import static io.blipmq.wire.Arguments.NAME;
import static io.blipmq.wire.Arguments.PATTERN;
import static io.blipmq.wire.Arguments.RETAINED_QUERY;
import static io.blipmq.wire.Arguments.SCHEDULE;
import static io.blipmq.wire.Arguments.SELECTION;
import static io.blipmq.wire.Arguments.TO;
import static io.blipmq.wire.Arguments.TOPIC;
import static io.blipmq.wire.Arguments.TOPIC_CHANGES;
import static io.blipmq.wire.Arguments.TOPIC_PATCH;
import static io.blipmq.wire.HttpRoute.Check.MANAGE;
import static io.blipmq.wire.HttpRoute.Check.RUNNING;
import static io.blipmq.wire.HttpRoute.Check.SUBSCRIBE;
import static io.blipmq.wire.HttpRoute.Check.WATCH;
import static io.blipmq.wire.Property.bit;
import static io.blipmq.wire.Property.integer;
import static io.blipmq.wire.Property.number;
import static io.blipmq.wire.Property.numbers;
import static io.blipmq.wire.Property.text;
import static io.blipmq.wire.Results.BLOCK;
import static io.blipmq.wire.Results.CHANGED;
import static io.blipmq.wire.Results.COUNT;
import static io.blipmq.wire.Results.DELAYED;
import static io.blipmq.wire.Results.EXPLANATION;
import static io.blipmq.wire.Results.JOB_PAGE;
import static io.blipmq.wire.Results.MESSAGE_PAGE;
import static io.blipmq.wire.Results.OUTCOME;
import static io.blipmq.wire.Results.RETAINED;
import static io.blipmq.wire.Results.SCHEDULE_STATUS;
import static io.blipmq.wire.Results.SEEK_PLAN;
import static io.blipmq.wire.Results.SNAPSHOT;

import io.blipmq.api.AddedBan;
import io.blipmq.api.Admin;
import io.blipmq.api.Ban;
import io.blipmq.api.Bans;
import io.blipmq.api.BlipException;
import io.blipmq.api.Cancellation;
import io.blipmq.api.ConnectionInfo;
import io.blipmq.api.DeadLetterSummary;
import io.blipmq.api.DelayedMessage;
import io.blipmq.api.Explanation;
import io.blipmq.api.GroupSettings;
import io.blipmq.api.JobPage;
import io.blipmq.api.JobStatus;
import io.blipmq.api.Message;
import io.blipmq.api.MessagePage;
import io.blipmq.api.Purge;
import io.blipmq.api.ScheduleStatus;
import io.blipmq.api.Schedules;
import io.blipmq.api.SeekPlan;
import io.blipmq.api.SessionInfo;
import io.blipmq.api.SubscriptionStats;
import io.blipmq.api.TopicSettings;
import io.blipmq.api.internal.BackupSource;
import io.blipmq.api.internal.RetainedSource;
import io.blipmq.api.spi.TopicPatch;
import io.blipmq.wire.Arguments.RetainedQuery;
import io.blipmq.wire.HttpRoute.Check;
import io.blipmq.wire.Operation.Table;
import io.blipmq.wire.Operation.Target;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The table of administrative operations. The broker serves each entry as a CALL, and over HTTP if
 * it has a route. The Java client and the command line build their requests from the same entries.
 *
 * <p>Some routes do more than one operation, such as paging or a dry run. They have endpoints of
 * their own in the gateway, which write the same {@link Results}.
 */
public final class Operations {
  /** Filled while this class is initialized, and never changed afterwards. */
  private static final Map<String, Operation<?>> ALL = new LinkedHashMap<>();

  private static final Table<Admin> ADMIN = new Table<>(ALL, Target::admin);
  private static final Table<Schedules> SCHEDULES = new Table<>(ALL, on -> on.admin().schedules());
  private static final Table<BackupSource> BACKUPS = new Table<>(ALL, on -> on.backups().get());

  // ---- topics

  public static final Operation<TopicSettings> TOPIC_SETTINGS =
      ADMIN.add("topic.settings", TOPIC, Admin::topicSettings, Arguments.TOPIC_SETTINGS);
  public static final Operation<?> ALTER_TOPIC =
      ADMIN.change("topic.alter", TOPIC, TOPIC_CHANGES, Admin::alterTopic);
  public static final Operation<?> PATCH_TOPIC =
      new Table<>(ALL, Target::patches)
          .change("topic.patch", TOPIC, TOPIC_PATCH, TopicPatch.Target::patch);
  public static final Operation<Purge> PURGE =
      ADMIN.add("topic.purge", TOPIC, numbers("up_to"), Admin::purge, Results.PURGE);
  public static final Operation<Purge> PREVIEW_PURGE =
      ADMIN.add("topic.preview_purge", TOPIC, numbers("up_to"), Admin::previewPurge, Results.PURGE);
  public static final Operation<MessagePage> BROWSE =
      ADMIN.add("topic.browse", TOPIC, BROWSE_OPTIONS, Admin::browse, MESSAGE_PAGE);
  public static final Operation<List<Map.Entry<String, Message>>> LIST_RETAINED =
      new Table<>(ALL, Target::retained)
          .add("retained.list", RETAINED_QUERY, AFTER, MAX, Operations::retained, RETAINED.page());

  // ---- groups

  public static final Operation<GroupSettings> GROUP_SETTINGS =
      ADMIN.add("group.settings", PATTERN, GROUP, Admin::groupSettings, Arguments.GROUP_SETTINGS);
  public static final Operation<?> ALTER_GROUP =
      ADMIN.change("group.alter", PATTERN, GROUP, Arguments.GROUP_SETTINGS, Admin::alterGroup);
  public static final Operation<SubscriptionStats> GROUP_STATS =
      ADMIN.add("group.stats", PATTERN, GROUP, Admin::groupStats, Results.GROUP_STATS);
  public static final Operation<List<SubscriptionStats>> LIST_GROUPS =
      ADMIN.add(
          "group.list",
          text("after_pattern").or(""),
          text("after_group").or(""),
          MAX,
          Admin::groups,
          Results.GROUP_STATS.page());
  public static final Operation<JobPage> LIST_JOBS =
      ADMIN.add("group.jobs", PATTERN, GROUP, JOB_QUERY, Admin::jobs, JOB_PAGE);
  public static final Operation<Boolean> PAUSE_GROUP =
      ADMIN
          .at(HttpRoute.of("POST", "topics/{topic}/groups/{group}/pause", 204, MANAGE))
          .add("group.pause", PATTERN, GROUP, Admin::pause, CHANGED);
  public static final Operation<Boolean> RESUME_GROUP =
      ADMIN
          .at(HttpRoute.of("POST", "topics/{topic}/groups/{group}/resume", 204, MANAGE))
          .add("group.resume", PATTERN, GROUP, Admin::resume, CHANGED);
  public static final Operation<?> SEEK =
      ADMIN.change("group.seek", PATTERN, GROUP, TO, Admin::seek);
  public static final Operation<?> SEEK_POSITIONS =
      ADMIN.change("group.seek_positions", PATTERN, GROUP, numbers("positions"), Admin::seek);
  public static final Operation<SeekPlan> PREVIEW_SEEK =
      ADMIN.add("group.preview_seek", PATTERN, GROUP, TO, Admin::previewSeek, SEEK_PLAN);

  // ---- dead letters and delayed messages

  public static final Operation<List<DeadLetterSummary>> LIST_DEAD_LETTERS =
      ADMIN.add("dead_letters.list", AFTER, MAX, Admin::deadLetters, Results.deadLetters(1).page());
  public static final Operation<Long> COUNT_DEAD_LETTERS =
      ADMIN.add("dead_letters.count", TOPIC, GROUP, SELECTION, Admin::countDeadLetters, COUNT);
  public static final Operation<Long> RESEND_DEAD_LETTERS =
      ADMIN.add("dead_letters.resend", TOPIC, GROUP, SELECTION, Admin::resendDeadLetters, COUNT);
  public static final Operation<Long> DISCARD_DEAD_LETTERS =
      ADMIN.add("dead_letters.discard", TOPIC, GROUP, SELECTION, Admin::discardDeadLetters, COUNT);

  private static final String NO_DELAYED =
      "there is no delayed message %s; it may already have become visible";

  public static final Operation<List<DelayedMessage>> LIST_DELAYED =
      ADMIN.add("delayed.list", DELAYED_QUERY, Admin::delayed, DELAYED.page());
  public static final Operation<Boolean> DELIVER_DELAYED =
      ADMIN
          .at(HttpRoute.of("POST", "delayed/{id}/deliver", 204, MANAGE).orMissing(NO_DELAYED))
          .add("delayed.deliver", DELAYED_ID, Admin::deliverDelayed, CHANGED);
  public static final Operation<Boolean> CANCEL_DELAYED =
      ADMIN
          .at(HttpRoute.of("DELETE", "delayed/{id}", 204, MANAGE).orMissing(NO_DELAYED))
          .add("delayed.cancel", DELAYED_ID, Admin::cancelDelayed, CHANGED);

  // ---- connections and sessions

  private static final Shape<String> SEARCH = text("search").or("");
  private static final Shape<String> CLIENT = text("client");
  private static final Shape<String> PRINCIPAL = text("principal").or("");

  public static final Operation<List<ConnectionInfo>> LIST_CONNECTIONS =
      ADMIN.add(
          "connections.list",
          SEARCH,
          number("after").or(0L),
          MAX,
          Admin::connections,
          Results.CONNECTION.page());
  public static final Operation<Integer> CLOSE_CONNECTIONS =
      ADMIN.add("connections.close", CLIENT, PRINCIPAL, Admin::closeConnections, integer("closed"));
  public static final Operation<List<SessionInfo>> LIST_SESSIONS =
      ADMIN.add("sessions.list", SEARCH, AFTER, MAX, Admin::sessions, Results.SESSION.page());
  public static final Operation<Boolean> DELETE_SESSION =
      ADMIN.add("sessions.delete", CLIENT, PRINCIPAL, Admin::deleteSession, CHANGED);

  // ---- schedules

  public static final Operation<Boolean> DECLARE_SCHEDULE =
      SCHEDULES.add("schedules.declare", SCHEDULE, Schedules::declare, CHANGED);
  public static final Operation<Boolean> DELETE_SCHEDULE =
      schedule("DELETE", "", 204, MANAGE).add("schedules.delete", NAME, Schedules::delete, CHANGED);
  public static final Operation<Boolean> RUN_SCHEDULE =
      schedule("POST", "/run", 204, MANAGE).add("schedules.run", NAME, Schedules::runNow, CHANGED);
  public static final Operation<Boolean> PAUSE_SCHEDULE =
      schedule("POST", "/pause", 204, MANAGE)
          .add("schedules.pause", NAME, Schedules::pause, CHANGED);
  public static final Operation<Boolean> RESUME_SCHEDULE =
      schedule("POST", "/resume", 204, MANAGE)
          .add("schedules.resume", NAME, Schedules::resume, CHANGED);
  public static final Operation<Optional<ScheduleStatus>> FIND_SCHEDULE =
      schedule("GET", "", 200, WATCH)
          .add("schedules.find", NAME, Schedules::find, SCHEDULE_STATUS.orNoRow());
  public static final Operation<List<ScheduleStatus>> LIST_SCHEDULES =
      SCHEDULES.add("schedules.list", AFTER, MAX, Schedules::list, SCHEDULE_STATUS.page());

  // ---- jobs

  public static final Operation<JobStatus> JOB_STATUS =
      ADMIN.add("job.status", TOPIC, JOB, GROUP.or(""), Admin::jobStatus, Results.JOB_STATUS);
  public static final Operation<Cancellation> CANCEL_JOB =
      ADMIN
          .at(HttpRoute.of("POST", "topics/{topic}/messages/{id}/cancel", 200, SUBSCRIBE, RUNNING))
          .add("job.cancel", TOPIC, JOB, GROUP.or(""), Admin::cancelJob, OUTCOME);
  public static final Operation<Boolean> RETRY_JOB =
      ADMIN
          .at(HttpRoute.of("POST", "topics/{topic}/messages/{id}/retry", 200, SUBSCRIBE, RUNNING))
          .add("job.retry", TOPIC, JOB, GROUP.or(""), Admin::retryJob, bit("retried"));
  public static final Operation<Optional<String>> NEWEST_JOB =
      ADMIN.add("job.newest", TOPIC, text("key"), Admin::newestJob, JOB.orNoRow());

  // ---- bans

  private static final Table<Bans> BANS = new Table<>(ALL, on -> on.admin().bans());

  public static final Operation<AddedBan> ADD_BAN =
      BANS.at(HttpRoute.of("PUT", "bans/{login}", 200, MANAGE))
          .add(
              "bans.add",
              BanShapes.LOGIN,
              BanShapes.DURATION,
              BanShapes.REASON,
              BanShapes::add,
              BanShapes.ADDED);
  public static final Operation<Boolean> REMOVE_BAN =
      BANS.at(HttpRoute.of("DELETE", "bans/{login}", 204, MANAGE).orMissing("%s is not banned"))
          .add("bans.remove", BanShapes.LOGIN, Bans::remove, CHANGED);
  public static final Operation<List<Ban>> LIST_BANS =
      BANS.add("bans.list", AFTER, MAX, Bans::list, BanShapes.BAN.page());

  // ---- explanations

  public static final Operation<Explanation> EXPLAIN_BROKER =
      ADMIN.add("explain.broker", Admin::explain, EXPLANATION);
  public static final Operation<Explanation> EXPLAIN_TOPIC =
      ADMIN.add("explain.topic", TOPIC, Admin::explain, EXPLANATION);
  public static final Operation<Explanation> EXPLAIN_GROUP =
      ADMIN.add("explain.group", PATTERN, GROUP, Admin::explain, EXPLANATION);
  public static final Operation<Explanation> EXPLAIN_MESSAGE =
      ADMIN.add(
          "explain.message",
          TOPIC,
          integer("partition"),
          number("offset"),
          Admin::explainMessage,
          EXPLANATION);
  public static final Operation<Explanation> EXPLAIN_MEMORY =
      ADMIN.add("explain.memory", Admin::explainMemory, EXPLANATION);

  // ---- backups

  public static final Operation<BackupSource.Snapshot> BEGIN_BACKUP =
      BACKUPS.add("backup.begin", BackupSource::begin, SNAPSHOT);
  public static final Operation<String> CHECKSUM_BACKUP =
      BACKUPS.add("backup.sha256", BACKUP, FILE, BackupSource::sha256, text("sha256"));
  public static final Operation<byte[]> READ_BACKUP =
      BACKUPS.add("backup.read", BACKUP, FILE, number("position"), BackupSource::read, BLOCK);
  public static final Operation<?> END_BACKUP =
      BACKUPS.change("backup.end", BACKUP, BackupSource::end);

  private Operations() {}

  /** Returns all entries. */
  public static List<Operation<?>> all() {
    return List.copyOf(ALL.values());
  }

  /** Returns an entry; throws {@link BlipException.InvalidRequest} if the name is unknown. */
  public static Operation<?> named(String name) {
    Operation<?> found = ALL.get(name);
    if (found == null) {
      throw new BlipException.InvalidRequest(
          "this broker does not support %.100s; upgrade it".formatted(name));
    }
    return found;
  }

  private static Table<Schedules> schedule(String method, String verb, int status, Check check) {
    return SCHEDULES.at(
        HttpRoute.of(method, "schedules/{schedule}" + verb, status, check)
            .orMissing("there is no schedule %s"));
  }

  private static List<Map.Entry<String, Message>> retained(
      RetainedSource<Message> source, RetainedQuery query, String after, int max) {
    return query
        .group()
        .map(group -> source.retainedBefore(group, query.pattern(), after, max))
        .orElseGet(() -> source.retained(query.pattern(), after, max));
  }
}

package io.blipmq.wire;

import static io.blipmq.wire.AdminTags.browseOptions;
import static io.blipmq.wire.AdminTags.changed;
import static io.blipmq.wire.AdminTags.count;
import static io.blipmq.wire.AdminTags.delayedQuery;
import static io.blipmq.wire.AdminTags.explanation;
import static io.blipmq.wire.AdminTags.integer;
import static io.blipmq.wire.AdminTags.knownSettings;
import static io.blipmq.wire.AdminTags.max;
import static io.blipmq.wire.AdminTags.messagePage;
import static io.blipmq.wire.AdminTags.page;
import static io.blipmq.wire.AdminTags.position;
import static io.blipmq.wire.AdminTags.purged;
import static io.blipmq.wire.AdminTags.rows;
import static io.blipmq.wire.AdminTags.seekPlan;
import static io.blipmq.wire.AdminTags.selection;
import static io.blipmq.wire.AdminTags.snapshot;
import static io.blipmq.wire.AdminTags.tags;
import static io.blipmq.wire.AdminTags.text;

import io.blipmq.api.Admin;
import io.blipmq.api.Backup;
import io.blipmq.api.BlipException;
import io.blipmq.api.BrowseOptions;
import io.blipmq.api.Cancellation;
import io.blipmq.api.DeadLetterSelection;
import io.blipmq.api.DeadLetterSummary;
import io.blipmq.api.DelayedMessage;
import io.blipmq.api.DelayedQuery;
import io.blipmq.api.Explanation;
import io.blipmq.api.GroupSettings;
import io.blipmq.api.JobPage;
import io.blipmq.api.JobQuery;
import io.blipmq.api.JobStatus;
import io.blipmq.api.Message;
import io.blipmq.api.MessagePage;
import io.blipmq.api.Purge;
import io.blipmq.api.Schedule;
import io.blipmq.api.ScheduleStatus;
import io.blipmq.api.Schedules;
import io.blipmq.api.SeekPlan;
import io.blipmq.api.StartPosition;
import io.blipmq.api.SubscriptionStats;
import io.blipmq.api.TopicSettings;
import io.blipmq.api.Topics;
import io.blipmq.api.internal.BackupDownload;
import io.blipmq.api.internal.BackupSource;
import io.blipmq.api.internal.RetainedSource;
import io.blipmq.api.spi.TopicPatch;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * Both ends of administration by CALL: each method sends an operation, and {@link #serve} executes
 * it on the broker. The subclass implements the operations of {@link Topics} that have their own
 * frames. Thread-safe.
 */
public abstract class AdminCalls implements Admin, RetainedSource<Message>, TopicPatch.Target {
  /** The operation that reads a group's settings, and so tells whether the group exists. */
  public static final String GROUP_SETTINGS = "group.settings";

  private static final String TOPIC = "topic";
  private static final String PATTERN = "pattern";
  private static final String GROUP = "group";
  private static final String BACKUP = "backup";
  private static final String FILE = "file";
  private static final String FILTER = "filter";

  protected AdminCalls() {}

  /** Sends an operation and waits for the rows of its result. */
  protected abstract List<Tags> call(String operation, Tags arguments);

  /**
   * Executes an operation and returns the rows of its result.
   *
   * @throws BlipException.InvalidRequest if the operation or an argument is unknown
   */
  // style: the table of all operations
  public static <A extends Admin & RetainedSource<Message> & TopicPatch.Target> List<Tags> serve(
      A admin, Supplier<BackupSource> backups, String operation, Tags in) {
    in.knowing();
    return switch (operation) {
      case "topic.settings" -> List.of(Tags.of(admin.topicSettings(topic(in)).toMap()));
      case "topic.alter" -> none(() -> admin.alterTopic(topic(in), knownSettings(in)));
      case "topic.patch" -> none(() -> admin.patch(topic(in), new TopicPatch(in.texts())));
      case "topic.purge" -> rows(admin.purge(topic(in), in.numbers("up_to")));
      case "topic.preview_purge" -> rows(admin.previewPurge(topic(in), in.numbers("up_to")));
      case "topic.browse" -> rows(admin.browse(topic(in), browseOptions(in)));
      case "retained.list" -> page(retainedPage(admin, in), AdminTags::row);
      case GROUP_SETTINGS -> List.of(settingsTags(admin.groupSettings(pattern(in), group(in))));
      case "group.alter" -> none(() -> admin.alterGroup(pattern(in), group(in), settings(in)));
      case "group.stats" -> List.of(AdminTags.row(admin.groupStats(pattern(in), group(in))));
      case "group.jobs" ->
          JobPageCodec.rows(admin.jobs(pattern(in), group(in), JobPageCodec.query(in)));
      case "group.pause" -> rows(admin.pause(pattern(in), group(in)));
      case "group.resume" -> rows(admin.resume(pattern(in), group(in)));
      case "group.seek" ->
          none(() -> admin.seek(pattern(in), group(in), position(in.require("to"))));
      case "group.seek_positions" ->
          none(() -> admin.seek(pattern(in), group(in), in.numbers("positions")));
      case "group.preview_seek" ->
          rows(admin.previewSeek(pattern(in), group(in), position(in.require("to"))));
      case "dead_letters.list" ->
          page(admin.deadLetters(in.text("after").orElse(""), max(in)), AdminTags::row);
      case "dead_letters.count" ->
          rows(admin.countDeadLetters(topic(in), group(in), selection(in)));
      case "dead_letters.resend" ->
          rows(admin.resendDeadLetters(topic(in), group(in), selection(in)));
      case "dead_letters.discard" ->
          rows(admin.discardDeadLetters(topic(in), group(in), selection(in)));
      case "delayed.list" -> page(admin.delayed(delayedQuery(in)), AdminTags::row);
      case "delayed.deliver" -> rows(admin.deliverDelayed(in.requireNumber("id")));
      case "delayed.cancel" -> rows(admin.cancelDelayed(in.requireNumber("id")));
      case "schedules.declare" -> rows(admin.schedules().declare(ScheduleTags.schedule(in)));
      case "schedules.delete" -> rows(admin.schedules().delete(in.require("name")));
      case "schedules.run" -> rows(admin.schedules().runNow(in.require("name")));
      case "schedules.pause" -> rows(admin.schedules().pause(in.require("name")));
      case "schedules.resume" -> rows(admin.schedules().resume(in.require("name")));
      case "schedules.find" ->
          admin.schedules().find(in.require("name")).stream().map(ScheduleTags::of).toList();
      case "schedules.list" ->
          page(admin.schedules().list(in.text("after").orElse(""), max(in)), ScheduleTags::of);
      case "job.status" ->
          List.of(
              JobTags.of(admin.jobStatus(topic(in), in.require("id"), in.text(GROUP).orElse(""))));
      case "job.cancel" ->
          List.of(
              JobTags.of(admin.cancelJob(topic(in), in.require("id"), in.text(GROUP).orElse(""))));
      case "job.retry" ->
          List.of(
              JobTags.retried(
                  admin.retryJob(topic(in), in.require("id"), in.text(GROUP).orElse(""))));
      case "job.newest" ->
          admin.newestJob(topic(in), in.require("key")).stream()
              .map(id -> Tags.NONE.with("id", id))
              .toList();
      case "explain.broker" -> rows(admin.explain());
      case "explain.topic" -> rows(admin.explain(topic(in)));
      case "explain.group" -> rows(admin.explain(pattern(in), group(in)));
      case "explain.message" ->
          rows(
              admin.explainMessage(
                  topic(in), integer(in.requireNumber("partition")), in.requireNumber("offset")));
      case "explain.memory" -> rows(admin.explainMemory());
      case "backup.begin" -> rows(backups.get().begin());
      case "backup.sha256" ->
          List.of(
              Tags.NONE.with("sha256", backups.get().sha256(in.require(BACKUP), in.require(FILE))));
      case "backup.read" ->
          List.of(
              Tags.NONE.with(
                  "bytes",
                  backups
                      .get()
                      .read(in.require(BACKUP), in.require(FILE), in.requireNumber("position"))));
      case "backup.end" -> none(() -> backups.get().end(in.require(BACKUP)));
      default ->
          throw new BlipException.InvalidRequest(
              "this broker does not support "
                  + operation.substring(0, Math.min(operation.length(), 100))
                  + "; upgrade it");
    };
  }

  private static String topic(Tags in) {
    return in.require(TOPIC);
  }

  private static String pattern(Tags in) {
    return in.require(PATTERN);
  }

  private static String group(Tags in) {
    return in.require(GROUP);
  }

  private static Tags ofTopic(String topic) {
    return Tags.NONE.with(TOPIC, topic);
  }

  private static Tags ofGroup(String pattern, String group) {
    return Tags.NONE.with(PATTERN, pattern).with(GROUP, group);
  }

  private static List<Tags> none(Runnable operation) {
    operation.run();
    return List.of();
  }

  @Override
  public TopicSettings topicSettings(String topic) {
    return TopicSettings.of(call("topic.settings", ofTopic(topic)).getFirst().texts());
  }

  @Override
  public void alterTopic(String topic, TopicSettings changes) {
    call("topic.alter", Tags.of(changes.toMap()).with(TOPIC, topic));
  }

  @Override
  public void patch(String topic, TopicPatch patch) {
    call("topic.patch", Tags.of(patch.values()).with(TOPIC, topic));
  }

  @Override
  public Purge purge(String topic, List<Long> upTo) {
    return purged(call("topic.purge", ofTopic(topic).with("up_to", upTo)));
  }

  @Override
  public Purge previewPurge(String topic, List<Long> upTo) {
    return purged(call("topic.preview_purge", ofTopic(topic).with("up_to", upTo)));
  }

  @Override
  public MessagePage browse(String topic, BrowseOptions options) {
    return messagePage(call("topic.browse", tags(options).with(TOPIC, topic)));
  }

  @Override
  public List<Map.Entry<String, Message>> retained(String pattern, String after, int max) {
    Tags page = Tags.NONE.with(PATTERN, pattern).with("after", after).with("max", max);
    return call("retained.list", page).stream().map(AdminTags::retained).toList();
  }

  @Override
  public List<Map.Entry<String, Message>> retainedBefore(
      String group, String pattern, String after, int max) {
    Tags page = ofGroup(pattern, group).with("after", after).with("max", max);
    return call("retained.list", page).stream().map(AdminTags::retained).toList();
  }

  private static List<Map.Entry<String, Message>> retainedPage(
      RetainedSource<Message> source, Tags in) {
    String after = in.text("after").orElse("");
    return in.text(GROUP).isPresent()
        ? source.retainedBefore(group(in), pattern(in), after, max(in))
        : source.retained(pattern(in), after, max(in));
  }

  @Override
  public GroupSettings groupSettings(String pattern, String group) {
    return settings(call(GROUP_SETTINGS, ofGroup(pattern, group)).getFirst());
  }

  private static GroupSettings settings(Tags tags) {
    GroupSettings numbers = GroupSettings.of(tags.texts());
    return tags.text(FILTER).map(numbers::withFilter).orElse(numbers);
  }

  private static Tags settingsTags(GroupSettings settings) {
    Tags numbers = Tags.of(settings.toMap());
    return settings.filter().map(text -> numbers.with(FILTER, text)).orElse(numbers);
  }

  @Override
  public void alterGroup(String pattern, String group, GroupSettings changes) {
    call("group.alter", settingsTags(changes).with(PATTERN, pattern).with(GROUP, group));
  }

  @Override
  public SubscriptionStats groupStats(String pattern, String group) {
    return AdminTags.groupStats(call("group.stats", ofGroup(pattern, group)).getFirst());
  }

  @Override
  public JobPage jobs(String pattern, String group, JobQuery query) {
    return JobPageCodec.page(
        call("group.jobs", JobPageCodec.tags(query).with(PATTERN, pattern).with(GROUP, group)));
  }

  @Override
  public boolean pause(String pattern, String group) {
    return changed(call("group.pause", ofGroup(pattern, group)));
  }

  @Override
  public boolean resume(String pattern, String group) {
    return changed(call("group.resume", ofGroup(pattern, group)));
  }

  @Override
  public void seek(String pattern, String group, StartPosition to) {
    call("group.seek", ofGroup(pattern, group).with("to", text(to)));
  }

  @Override
  public void seek(String pattern, String group, List<Long> positions) {
    call("group.seek_positions", ofGroup(pattern, group).with("positions", positions));
  }

  @Override
  public SeekPlan previewSeek(String pattern, String group, StartPosition to) {
    return seekPlan(call("group.preview_seek", ofGroup(pattern, group).with("to", text(to))));
  }

  @Override
  public List<DeadLetterSummary> deadLetters(String after, int max) {
    Tags page = Tags.NONE.with("after", after).with("max", max);
    return call("dead_letters.list", page).stream().map(AdminTags::deadLetters).toList();
  }

  @Override
  public long countDeadLetters(String topic, String group, DeadLetterSelection selection) {
    return count(call("dead_letters.count", tags(selection).with(TOPIC, topic).with(GROUP, group)));
  }

  @Override
  public long resendDeadLetters(String topic, String group, DeadLetterSelection selection) {
    return count(
        call("dead_letters.resend", tags(selection).with(TOPIC, topic).with(GROUP, group)));
  }

  @Override
  public long discardDeadLetters(String topic, String group, DeadLetterSelection selection) {
    return count(
        call("dead_letters.discard", tags(selection).with(TOPIC, topic).with(GROUP, group)));
  }

  @Override
  public List<DelayedMessage> delayed(DelayedQuery query) {
    return call("delayed.list", tags(query)).stream().map(AdminTags::delayed).toList();
  }

  @Override
  public boolean deliverDelayed(long id) {
    return changed(call("delayed.deliver", Tags.NONE.with("id", id)));
  }

  @Override
  public boolean cancelDelayed(long id) {
    return changed(call("delayed.cancel", Tags.NONE.with("id", id)));
  }

  @Override
  public Schedules schedules() {
    return new ScheduleCalls();
  }

  @Override
  public Explanation explain() {
    return explanation(call("explain.broker", Tags.NONE));
  }

  @Override
  public Explanation explain(String topic) {
    return explanation(call("explain.topic", ofTopic(topic)));
  }

  @Override
  public Explanation explain(String pattern, String group) {
    return explanation(call("explain.group", ofGroup(pattern, group)));
  }

  @Override
  public Explanation explainMessage(String topic, int partition, long offset) {
    return explanation(
        call(
            "explain.message", ofTopic(topic).with("partition", partition).with("offset", offset)));
  }

  @Override
  public JobStatus jobStatus(String topic, String id, String group) {
    return JobTags.status(
        call("job.status", ofTopic(topic).with("id", id).with(GROUP, group)).getFirst());
  }

  @Override
  public Cancellation cancelJob(String topic, String id, String group) {
    return JobTags.cancellation(
        call("job.cancel", ofTopic(topic).with("id", id).with(GROUP, group)).getFirst());
  }

  @Override
  public boolean retryJob(String topic, String id, String group) {
    Tags row = call("job.retry", ofTopic(topic).with("id", id).with(GROUP, group)).getFirst();
    return row.requireNumber("retried") != 0;
  }

  @Override
  public Optional<String> newestJob(String topic, String key) {
    return call("job.newest", ofTopic(topic).with("key", key)).stream()
        .map(row -> row.require("id"))
        .findFirst();
  }

  @Override
  public Explanation explainMemory() {
    return explanation(call("explain.memory", Tags.NONE));
  }

  @Override
  public Backup backup(Path folder) {
    BackupDownload done = BackupDownload.copy(new BackupCalls(), folder);
    return done.result(Backup::of);
  }

  private final class ScheduleCalls implements Schedules {
    @Override
    public boolean declare(Schedule schedule) {
      return changed(call("schedules.declare", ScheduleTags.of(schedule)));
    }

    @Override
    public boolean delete(String name) {
      return changed(call("schedules.delete", Tags.NONE.with("name", name)));
    }

    @Override
    public boolean runNow(String name) {
      return changed(call("schedules.run", Tags.NONE.with("name", name)));
    }

    @Override
    public boolean pause(String name) {
      return changed(call("schedules.pause", Tags.NONE.with("name", name)));
    }

    @Override
    public boolean resume(String name) {
      return changed(call("schedules.resume", Tags.NONE.with("name", name)));
    }

    @Override
    public Optional<ScheduleStatus> find(String name) {
      return call("schedules.find", Tags.NONE.with("name", name)).stream()
          .map(ScheduleTags::status)
          .findFirst();
    }

    @Override
    public List<ScheduleStatus> list(String after, int max) {
      Tags page = Tags.NONE.with("after", after).with("max", max);
      return call("schedules.list", page).stream().map(ScheduleTags::status).toList();
    }
  }

  private final class BackupCalls implements BackupSource {
    @Override
    public Snapshot begin() {
      return snapshot(call("backup.begin", Tags.NONE));
    }

    @Override
    public String sha256(String backup, String file) {
      return call("backup.sha256", Tags.NONE.with(BACKUP, backup).with(FILE, file))
          .getFirst()
          .require("sha256");
    }

    @Override
    public byte[] read(String backup, String file, long position) {
      Tags place = Tags.NONE.with(BACKUP, backup).with(FILE, file).with("position", position);
      return call("backup.read", place).getFirst().bytes("bytes").orElseThrow();
    }

    @Override
    public void end(String backup) {
      call("backup.end", Tags.NONE.with(BACKUP, backup));
    }
  }
}

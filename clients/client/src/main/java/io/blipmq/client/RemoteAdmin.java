package io.blipmq.client;

import io.blipmq.api.Admin;
import io.blipmq.api.Backup;
import io.blipmq.api.Bans;
import io.blipmq.api.BlipException;
import io.blipmq.api.BrowseOptions;
import io.blipmq.api.Cancellation;
import io.blipmq.api.ConnectionInfo;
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
import io.blipmq.api.SessionInfo;
import io.blipmq.api.StartPosition;
import io.blipmq.api.SubscriptionStats;
import io.blipmq.api.TopicName;
import io.blipmq.api.TopicOptions;
import io.blipmq.api.TopicSettings;
import io.blipmq.api.TopicStats;
import io.blipmq.api.internal.BackupDownload;
import io.blipmq.api.internal.BackupSource;
import io.blipmq.api.internal.RetainedSource;
import io.blipmq.api.spi.TopicPatch;
import io.blipmq.wire.Arguments.RetainedQuery;
import io.blipmq.wire.AwaitCall;
import io.blipmq.wire.ClientFrame;
import io.blipmq.wire.Operation;
import io.blipmq.wire.Operations;
import io.blipmq.wire.Results;
import io.blipmq.wire.ServerFrame;
import io.blipmq.wire.StatsReply;
import io.blipmq.wire.Tags;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/** Sends administration requests and waits for their responses. Any thread but the event loop. */
final class RemoteAdmin implements Admin, RetainedSource<Message>, TopicPatch.Target {
  /** How long to poll before asking again whether the broker can wait for a job. */
  private static final Duration POLLING = Duration.ofSeconds(30);

  private static final long RETRY_MILLIS = 100;

  private final ClientSession clientSession;

  RemoteAdmin(ClientSession clientSession) {
    this.clientSession = clientSession;
  }

  @Override
  public void create(String name, TopicOptions options) {
    clientSession.ask(new ClientFrame.TopicCreate(TopicName.checkPattern(name), options));
  }

  @Override
  public void alter(String name, TopicOptions options) {
    clientSession.ask(new ClientFrame.TopicAlter(TopicName.checkPattern(name), options));
  }

  @Override
  public void delete(String name) {
    clientSession.ask(new ClientFrame.TopicDelete(listed(name)));
  }

  @Override
  public List<TopicStats> list() {
    return stats(new ClientFrame.Stats(ClientFrame.Stats.What.TOPICS, ""));
  }

  @Override
  public TopicStats describe(String name) {
    List<TopicStats> one = stats(new ClientFrame.Stats(ClientFrame.Stats.What.TOPIC, listed(name)));
    if (one.isEmpty()) {
      throw new BlipException.TopicNotFound("there is no topic " + name);
    }
    return one.getFirst();
  }

  private List<TopicStats> stats(ClientFrame.Stats question) {
    List<TopicStats> topics = new ArrayList<>();
    for (ServerFrame frame : clientSession.ask(question)) {
      if (frame instanceof StatsReply reply) {
        topics.addAll(reply.topics());
      }
    }
    return topics;
  }

  @Override
  public void deleteGroup(String topicOrPattern, String group) {
    clientSession.ask(
        new ClientFrame.SubscriptionDelete(TopicName.checkPattern(topicOrPattern), group));
  }

  @Override
  public long resendDeadLetters(String topic, String group) {
    return count(new ClientFrame.Resend(topic, group));
  }

  @Override
  public long cancelDelayed(String topic, String key) {
    return count(new ClientFrame.DelayedCancel(topic, key));
  }

  @Override
  public JobStatus awaitJob(String topic, String id, String group, Duration timeout)
      throws InterruptedException {
    long began = System.nanoTime();
    // Each wait must end well before its request times out.
    long maxMillis =
        Math.min(AwaitCall.MAX_WAIT_MILLIS, clientSession.requestTimeout().toMillis() / 2);
    for (Duration left = timeout;
        left.isPositive();
        left = timeout.minusNanos(System.nanoTime() - began)) {
      long millis = Math.min(TimeUnit.MILLISECONDS.convert(left), maxMillis - 1) + 1;
      JobStatus status = awaitOnce(new AwaitCall(topic, id, group, millis)).orElse(null);
      if (status == null) {
        Duration rest = timeout.minusNanos(System.nanoTime() - began);
        status =
            Admin.super.awaitJob(topic, id, group, rest.compareTo(POLLING) < 0 ? rest : POLLING);
      }
      if (status.state().hasEnded()) {
        return status;
      }
    }
    return jobStatus(topic, id, group);
  }

  /** Returns nothing if the broker is too full to wait. */
  private Optional<JobStatus> awaitOnce(AwaitCall call) throws InterruptedException {
    try {
      Tags arguments = AwaitCall.SHAPE.rows(call).getFirst();
      return Optional.of(
          Results.JOB_STATUS.decode(clientSession.call(AwaitCall.OPERATION, arguments)));
    } catch (BlipException.QueueFull e) {
      return Optional.empty();
    } catch (BlipException.Disconnected | BlipException.ShuttingDown e) {
      if (clientSession.ended != null) {
        throw e;
      }
      // The next request waits for a new connection.
      TimeUnit.MILLISECONDS.sleep(RETRY_MILLIS);
      return Optional.of(JobStatus.of(JobStatus.State.WAITING));
    } catch (BlipException.TimedOut e) {
      if (Thread.interrupted()) {
        throw new InterruptedException("interrupted while waiting for a job");
      }
      throw e;
    }
  }

  @Override
  public Backup backup(Path folder) {
    // The download makes its first request on another thread, where this check would pass.
    clientSession.checkMayWait();
    return BackupDownload.copy(backups(), folder).result(Backup::of);
  }

  BackupSource backups() {
    return new RemoteBackups(this, clientSession);
  }

  @Override
  public TopicSettings topicSettings(String topic) {
    return call(Operations.TOPIC_SETTINGS, topic);
  }

  @Override
  public void alterTopic(String topic, TopicSettings changes) {
    call(Operations.ALTER_TOPIC, topic, changes);
  }

  @Override
  public void patch(String topic, TopicPatch patch) {
    call(Operations.PATCH_TOPIC, topic, patch);
  }

  @Override
  public Purge purge(String topic, List<Long> upTo) {
    return call(Operations.PURGE, topic, upTo);
  }

  @Override
  public Purge previewPurge(String topic, List<Long> upTo) {
    return call(Operations.PREVIEW_PURGE, topic, upTo);
  }

  @Override
  public MessagePage browse(String topic, BrowseOptions options) {
    return call(Operations.BROWSE, topic, options);
  }

  @Override
  public List<Map.Entry<String, Message>> retained(String pattern, String after, int max) {
    return call(Operations.LIST_RETAINED, new RetainedQuery(pattern, Optional.empty()), after, max);
  }

  @Override
  public List<Map.Entry<String, Message>> retainedBefore(
      String group, String pattern, String after, int max) {
    return call(
        Operations.LIST_RETAINED, new RetainedQuery(pattern, Optional.of(group)), after, max);
  }

  @Override
  public GroupSettings groupSettings(String pattern, String group) {
    return call(Operations.GROUP_SETTINGS, pattern, group);
  }

  @Override
  public void alterGroup(String pattern, String group, GroupSettings changes) {
    call(Operations.ALTER_GROUP, pattern, group, changes);
  }

  @Override
  public SubscriptionStats groupStats(String pattern, String group) {
    return call(Operations.GROUP_STATS, pattern, group);
  }

  @Override
  public JobPage jobs(String pattern, String group, JobQuery query) {
    return call(Operations.LIST_JOBS, pattern, group, query);
  }

  @Override
  public List<SubscriptionStats> groups(String afterPattern, String afterGroup, int max) {
    return call(Operations.LIST_GROUPS, afterPattern, afterGroup, max);
  }

  @Override
  public List<ConnectionInfo> connections(String search, long after, int max) {
    return call(Operations.LIST_CONNECTIONS, search, after, max);
  }

  @Override
  public int closeConnections(String client, String principal) {
    return call(Operations.CLOSE_CONNECTIONS, client, principal);
  }

  @Override
  public List<SessionInfo> sessions(String search, String after, int max) {
    return call(Operations.LIST_SESSIONS, search, after, max);
  }

  @Override
  public boolean deleteSession(String client, String principal) {
    return call(Operations.DELETE_SESSION, client, principal);
  }

  @Override
  public boolean pause(String pattern, String group) {
    return call(Operations.PAUSE_GROUP, pattern, group);
  }

  @Override
  public boolean resume(String pattern, String group) {
    return call(Operations.RESUME_GROUP, pattern, group);
  }

  @Override
  public void seek(String pattern, String group, StartPosition to) {
    call(Operations.SEEK, pattern, group, to);
  }

  @Override
  public void seek(String pattern, String group, List<Long> positions) {
    call(Operations.SEEK_POSITIONS, pattern, group, positions);
  }

  @Override
  public SeekPlan previewSeek(String pattern, String group, StartPosition to) {
    return call(Operations.PREVIEW_SEEK, pattern, group, to);
  }

  @Override
  public List<DeadLetterSummary> deadLetters(String after, int max) {
    return call(Operations.LIST_DEAD_LETTERS, after, max);
  }

  @Override
  public long countDeadLetters(String topic, String group, DeadLetterSelection selection) {
    return call(Operations.COUNT_DEAD_LETTERS, topic, group, selection);
  }

  @Override
  public long resendDeadLetters(String topic, String group, DeadLetterSelection selection) {
    return call(Operations.RESEND_DEAD_LETTERS, topic, group, selection);
  }

  @Override
  public long discardDeadLetters(String topic, String group, DeadLetterSelection selection) {
    return call(Operations.DISCARD_DEAD_LETTERS, topic, group, selection);
  }

  @Override
  public List<DelayedMessage> delayed(DelayedQuery query) {
    return call(Operations.LIST_DELAYED, query);
  }

  @Override
  public boolean deliverDelayed(long id) {
    return call(Operations.DELIVER_DELAYED, id);
  }

  @Override
  public boolean cancelDelayed(long id) {
    return call(Operations.CANCEL_DELAYED, id);
  }

  @Override
  public JobStatus jobStatus(String topic, String id, String group) {
    return call(Operations.JOB_STATUS, topic, id, group);
  }

  @Override
  public Cancellation cancelJob(String topic, String id, String group) {
    return call(Operations.CANCEL_JOB, topic, id, group);
  }

  @Override
  public boolean retryJob(String topic, String id, String group) {
    return call(Operations.RETRY_JOB, topic, id, group);
  }

  @Override
  public Optional<String> newestJob(String topic, String key) {
    return call(Operations.NEWEST_JOB, topic, key);
  }

  @Override
  public Explanation explain() {
    return call(Operations.EXPLAIN_BROKER);
  }

  @Override
  public Explanation explain(String topic) {
    return call(Operations.EXPLAIN_TOPIC, topic);
  }

  @Override
  public Explanation explain(String pattern, String group) {
    return call(Operations.EXPLAIN_GROUP, pattern, group);
  }

  @Override
  public Explanation explainMessage(String topic, int partition, long offset) {
    return call(Operations.EXPLAIN_MESSAGE, topic, partition, offset);
  }

  @Override
  public Explanation explainMemory() {
    return call(Operations.EXPLAIN_MEMORY);
  }

  @Override
  public Schedules schedules() {
    return new ScheduleCalls();
  }

  @Override
  public Bans bans() {
    return new RemoteBans(this);
  }

  <R> R call(Operation<R> operation, Object... arguments) {
    return operation
        .result()
        .decode(clientSession.call(operation.name(), operation.request(arguments)));
  }

  private long count(ClientFrame request) {
    for (ServerFrame frame : clientSession.ask(request)) {
      if (frame instanceof ServerFrame.Ok ok) {
        return ok.value();
      }
    }
    return 0;
  }

  private final class ScheduleCalls implements Schedules {
    @Override
    public boolean declare(Schedule schedule) {
      return call(Operations.DECLARE_SCHEDULE, schedule);
    }

    @Override
    public boolean delete(String name) {
      return call(Operations.DELETE_SCHEDULE, name);
    }

    @Override
    public boolean runNow(String name) {
      return call(Operations.RUN_SCHEDULE, name);
    }

    @Override
    public boolean pause(String name) {
      return call(Operations.PAUSE_SCHEDULE, name);
    }

    @Override
    public boolean resume(String name) {
      return call(Operations.RESUME_SCHEDULE, name);
    }

    @Override
    public Optional<ScheduleStatus> find(String name) {
      return call(Operations.FIND_SCHEDULE, name);
    }

    @Override
    public List<ScheduleStatus> list(String after, int max) {
      return call(Operations.LIST_SCHEDULES, after, max);
    }
  }

  /** The topic for the dead letters of a pattern topic has its group after a {@code #}. */
  private static String listed(String name) {
    return name.startsWith("$dlq/") ? name : TopicName.checkPattern(name);
  }
}

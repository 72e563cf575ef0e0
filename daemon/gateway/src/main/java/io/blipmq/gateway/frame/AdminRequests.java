package io.blipmq.gateway.frame;

import io.blipmq.api.Admin;
import io.blipmq.api.BlipException;
import io.blipmq.api.ErrorCode;
import io.blipmq.api.JobStatus;
import io.blipmq.api.Position;
import io.blipmq.api.StartPosition;
import io.blipmq.api.SubscriptionStats;
import io.blipmq.api.TopicName;
import io.blipmq.api.TopicStats;
import io.blipmq.api.internal.BackgroundWork;
import io.blipmq.api.internal.BridgeClient;
import io.blipmq.api.internal.ConnectionClaims;
import io.blipmq.core.admin.Administration;
import io.blipmq.core.admin.Lookups;
import io.blipmq.core.delivery.ConsumerState;
import io.blipmq.core.search.Lookup;
import io.blipmq.core.search.Watch;
import io.blipmq.gateway.connection.BridgeNames;
import io.blipmq.gateway.connection.Mailbox;
import io.blipmq.gateway.connection.OutboundBuffer;
import io.blipmq.gateway.connection.RemoteCaller;
import io.blipmq.gateway.connection.StreamConnection;
import io.blipmq.gateway.connection.auth.BrokerSecret;
import io.blipmq.gateway.connection.token.Tokens;
import io.blipmq.wire.AwaitCall;
import io.blipmq.wire.ClientFrame;
import io.blipmq.wire.Operations;
import io.blipmq.wire.PatternCall;
import io.blipmq.wire.Results;
import io.blipmq.wire.ServerFrame;
import io.blipmq.wire.ServerFrameEncoder;
import io.blipmq.wire.StatsReply;
import io.blipmq.wire.Tags;
import io.blipmq.wire.TokenCall;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.ToLongFunction;

/**
 * Handles the frames for administration and statistics, on the connection's event loop. Slow
 * requests run on a background thread, one at a time for each connection.
 */
final class AdminRequests {
  /** The most requests that may be queued behind the running one. */
  private static final int MAX_WAITING = 64;

  /** The most topics and subscriptions in one frame, which keeps it well below the size limit. */
  private static final int MAX_ENTRIES = 4_000;

  private static final int PAGE_TOPICS = 1_000;

  /** A RESULT frame has one row, or rows up to this size. */
  private static final int RESULT_BYTES = 256 << 10;

  private final StreamConnection connection;
  private final OutboundBuffer outbound;
  private final ArrayDeque<Slow> waiting = new ArrayDeque<>(1);
  private final Set<JobWait> jobWaits = new HashSet<>();

  /** How many of the queued requests are polls of {@link #jobWaits}, which memory limits. */
  private int queuedPolls;

  private boolean running;

  AdminRequests(StreamConnection connection) {
    this.connection = connection;
    this.outbound = connection.outbound();
  }

  private Administration admin() {
    return RemoteCaller.admin(connection.services(), connection.access(), connection.client());
  }

  /** Makes a change before the next frame is read, and answers once the journal has it. */
  void change(long correlationId, Consumer<Admin> change) {
    change.accept(
        admin()
            .deferring(pending -> {
              var answer =
                  new RecordedAnswer(
                      connection.mailbox(), outbound, correlationId, new ServerFrame.Ok(0)) {
                    @Override
                    protected void read() {
                      try {
                        pending.finish();
                        super.read();
                      } catch (BlipException e) {
                        Nacks.write(outbound, correlationId, e);
                      }
                    }
                  };
              pending.whenAnswered(answer::recorded);
            }));
  }

  /** Runs an operation that may wait, and answers with its count. */
  void count(long correlationId, ToLongFunction<Admin> operation) {
    slowly(correlationId, admin -> List.of(new ServerFrame.Ok(operation.applyAsLong(admin))));
  }

  void call(long correlationId, ClientFrame.Call call) {
    if (call.operation().equals(AwaitCall.OPERATION)) {
      JobWait wait = new JobWait(correlationId, call.arguments());
      jobWaits.add(wait);
      wait.read();
      return;
    }
    if (call.operation().equals(TokenCall.OPERATION)) {
      TokenCall asked = TokenCall.of(call.arguments());
      String token =
          new Tokens(connection.services()).issue(connection.access(), asked.topics(), asked.ttl());
      var result = new ServerFrame.Result(true, List.of(Tags.NONE.with(TokenCall.TOKEN, token)));
      ServerFrameEncoder.encode(outbound.buffer(), correlationId, result);
      return;
    }
    if (call.operation().equals(PatternCall.OPERATION)) {
      ServerFrameEncoder.encode(outbound.buffer(), correlationId, patternOf(call.arguments()));
      return;
    }
    if (call.operation().equals(BridgeClient.ANNOUNCE)) {
      ServerFrameEncoder.encode(
          outbound.buffer(), correlationId, announce(call.arguments().knowing()));
      return;
    }
    if (call.operation().equals(BridgeClient.BROKER_ID)) {
      call.arguments().knowing();
      Tags row = Tags.NONE.with("id", BrokerSecret.brokerId(connection.services().broker()));
      ServerFrameEncoder.encode(
          outbound.buffer(), correlationId, new ServerFrame.Result(true, List.of(row)));
      return;
    }
    if (call.operation().equals(ConnectionClaims.OPERATION)) {
      String token = call.arguments().knowing().require(ConnectionClaims.TOKEN);
      boolean unlessBlocked = call.arguments().text(ConnectionClaims.UNLESS_BLOCKED).isPresent();
      var replaced =
          connection.services().connections().claims().claim(connection, token, unlessBlocked);
      slowly(correlationId, admin -> replaced.thenApply(done -> results(List.of())).join());
      return;
    }
    Work work =
        admin ->
            results(
                Operations.named(call.operation())
                    .serve(
                        RemoteCaller.target(admin, connection.client()::isClosed),
                        call.arguments()));
    boolean isProbe = call.operation().equals(Operations.GROUP_SETTINGS.name());
    slowly(correlationId, isProbe ? new Probe(work) : work);
  }

  private ServerFrame patternOf(Tags in) {
    String name = TopicName.check(in.knowing().require(PatternCall.TOPIC));

    return new ServerFrame.Result(
        true,
        connection.checkedBroker().patternToPublish(name).stream()
            .map(pattern -> Tags.NONE.with(PatternCall.PATTERN, pattern))
            .toList());
  }

  private ServerFrame announce(Tags in) {
    BridgeNames names = connection.services().connections().bridgeNames();
    boolean again = in.text("again").isPresent();
    boolean shared =
        names.announce(
            in.require("name"), in.require("instance"), again, connection.client().address());
    return new ServerFrame.Result(
        true, List.of(Tags.NONE.with("shared", Boolean.toString(shared))));
  }

  private static List<ServerFrame> results(List<Tags> rows) {
    List<ServerFrame> frames = new ArrayList<>();
    int from = 0;
    long bytes = 0;
    for (int i = 0; i < rows.size(); i++) {
      int size = rows.get(i).encodedBytes();
      if (i > from && bytes + size > RESULT_BYTES) {
        frames.add(new ServerFrame.Result(false, rows.subList(from, i)));
        from = i;
        bytes = 0;
      }
      bytes += size;
    }
    frames.add(new ServerFrame.Result(true, rows.subList(from, rows.size())));
    return frames;
  }

  void stats(long correlationId, ClientFrame.Stats frame) {
    connection.access().watch();
    slowly(
        correlationId,
        switch (frame.what()) {
          case BROKER -> admin -> List.of(StatsReply.of(connection.services().broker().stats()));
          case TOPICS -> new TopicPages();
          case TOPIC -> new Probe(admin -> replies(List.of(admin.describe(frame.topic())), true));
        });
  }

  /** Lists all topics, one page per run. */
  private final class TopicPages implements Work {
    private String after = "";
    private boolean more;

    @Override
    public List<ServerFrame> run(Administration admin) {
      more = false;
      List<TopicStats> page = connection.services().broker().topics("", after, PAGE_TOPICS);
      more = page.size() == PAGE_TOPICS;
      after = more ? page.getLast().name() : after;
      return replies(page, !more);
    }

    @Override
    public boolean hasMore() {
      return more;
    }
  }

  /** Starts the next request or page, once the peer has read enough of the answers so far. */
  void writable() {
    if (!running && !waiting.isEmpty() && outbound.writable()) {
      running = true;
      BackgroundWork.start(waiting.getFirst());
    }
  }

  /** Moves the subscription of one of the connection's consumers. */
  void seek(ConsumerState consumer, StartPosition to) {
    RemoteCaller.broker(connection.services(), connection.access(), connection.client())
        .seek(consumer, to);
  }

  private static List<ServerFrame> replies(List<TopicStats> topics, boolean last) {
    List<ServerFrame> replies = new ArrayList<>();
    int from = 0;
    int entries = 0;
    for (int i = 0; i < topics.size(); i++) {
      entries +=
          1
              + topics.get(i).partitions().size()
              + topics.get(i).subscriptions().stream().mapToInt(AdminRequests::entries).sum();
      if (entries >= MAX_ENTRIES && i + 1 < topics.size()) {
        replies.add(StatsReply.of(false, topics.subList(from, i + 1)));
        from = i + 1;
        entries = 0;
      }
    }
    replies.add(StatsReply.of(last, topics.subList(from, topics.size())));
    return replies;
  }

  private static int entries(SubscriptionStats subscription) {
    return 1 + subscription.positions().size();
  }

  /** Answers immediately, so that the positions reflect exactly the client's earlier frames. */
  void positions(long correlationId, List<Position> positions) {
    int from = 0;
    do {
      int to = Math.min(from + MAX_ENTRIES, positions.size());
      boolean last = to == positions.size();
      StatsReply reply = StatsReply.positions(last, positions.subList(from, to));
      ServerFrameEncoder.encode(outbound.buffer(), correlationId, reply);
      from = to;
    } while (from < positions.size());
  }

  private void slowly(long correlationId, Work work) {
    if (waiting.size() - queuedPolls > MAX_WAITING) {
      throw new BlipException.QueueFull(
          "more than "
              + MAX_WAITING
              + " requests of this kind are pending on this connection; wait for their responses");
    }
    waiting.addLast(new Slow(correlationId, work));
    writable();
  }

  private interface Work {
    List<? extends ServerFrame> run(Administration admin);

    /** Returns whether it must run again for another part of its answer. */
    default boolean hasMore() {
      return false;
    }

    /** Called on the event loop after each run. */
    default void ran(boolean answered) {}

    /** Returns whether this error is an ordinary answer, which is neither logged nor counted. */
    default boolean expects(ErrorCode error) {
      return false;
    }
  }

  /**
   * A request with which healthy clients, such as bridges, learn whether a topic or group exists.
   */
  private record Probe(Work work) implements Work {
    @Override
    public List<? extends ServerFrame> run(Administration admin) {
      return work.run(admin);
    }

    @Override
    public boolean expects(ErrorCode error) {
      return error == ErrorCode.TOPIC_NOT_FOUND || error == ErrorCode.SUBSCRIPTION_NOT_FOUND;
    }
  }

  /** Ends the waits for jobs and frees the claim when the connection has closed. */
  void closed() {
    connection.services().connections().claims().release(connection);
    List.copyOf(jobWaits).forEach(JobWait::end);
  }

  /** Waits for a job's end. It joins the queue only for a poll, so other requests pass it. */
  private final class JobWait extends Mailbox.Letter implements Work {
    private final Runnable listener = this::signaled;
    private final long correlationId;
    private final Lookup.OfJob job;
    private final Watch watch;
    private final Future<?> timer;
    private boolean queued;
    private volatile boolean expired;

    JobWait(long correlationId, Tags in) {
      AwaitCall asked = AwaitCall.SHAPE.decode(List.of(in.knowing()));
      long millis = asked.waitMillis();
      this.correlationId = correlationId;
      this.job = new Lookup.OfJob(asked.topic(), asked.id(), asked.group());
      this.watch = admin().lookups().watch(job, listener);
      this.timer = connection.executor().schedule(this::expire, millis, TimeUnit.MILLISECONDS);
    }

    private void signaled() {
      connection.mailbox().postOnce(this);
    }

    private void expire() {
      expired = true;
      read();
    }

    @Override
    protected void read() {
      if (!queued && jobWaits.contains(this) && (expired || watch.isSignaled())) {
        queued = true;
        queuedPolls++;
        waiting.addLast(new Slow(correlationId, this));
        writable();
      }
    }

    @Override
    public List<ServerFrame> run(Administration admin) {
      Lookups lookups = admin.lookups();
      Optional<JobStatus> status =
          expired ? Optional.of(lookups.status(job)) : lookups.pollJob(watch);
      return status.map(one -> results(Results.JOB_STATUS.rows(one))).orElse(List.of());
    }

    @Override
    public void ran(boolean answered) {
      queued = false;
      queuedPolls--;
      if (answered) {
        end();
      } else {
        read();
      }
    }

    void end() {
      if (jobWaits.remove(this)) {
        timer.cancel(false);
        watch.release(listener);
      }
    }
  }

  /** A request that runs on another thread, and is answered on the event loop. */
  private final class Slow extends Mailbox.Letter implements Runnable {
    private final long correlationId;
    private final Work work;
    private final Administration admin = admin();
    private List<? extends ServerFrame> answers = List.of();

    Slow(long correlationId, Work work) {
      this.correlationId = correlationId;
      this.work = work;
    }

    @Override
    public void run() {
      try {
        answers = work.run(admin);
      } catch (BlipException e) {
        answers = List.of(new ServerFrame.Nack(e.code().number(), String.valueOf(e.getMessage())));
      } catch (RuntimeException e) {
        answers = List.of(new ServerFrame.Nack(ErrorCode.STORAGE_FAILED.number(), "failed: " + e));
      }
      connection.mailbox().post(this);
    }

    @Override
    protected void read() {
      if (!work.hasMore()) {
        waiting.removeFirst();
      }
      for (ServerFrame answer : answers) {
        if (answer instanceof ServerFrame.Nack(int code, String text)
            && !work.expects(ErrorCode.of(code))) {
          Nacks.write(outbound, correlationId, code, text);
        } else if (correlationId != 0 || !(answer instanceof ServerFrame.Ok)) {
          ServerFrameEncoder.encode(outbound.buffer(), correlationId, answer);
        }
      }
      outbound.flush();
      work.ran(!answers.isEmpty());
      running = false;
      writable();
    }
  }
}

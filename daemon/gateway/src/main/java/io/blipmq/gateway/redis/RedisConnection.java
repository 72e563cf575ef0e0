package io.blipmq.gateway.redis;

import io.blipmq.api.BlipException;
import io.blipmq.api.Durability;
import io.blipmq.api.ErrorCode;
import io.blipmq.api.Message;
import io.blipmq.core.admin.Caller;
import io.blipmq.core.topic.BrokerTopic;
import io.blipmq.core.topic.Publication;
import io.blipmq.core.topic.SizeLimit;
import io.blipmq.gateway.connection.Cause;
import io.blipmq.gateway.connection.GatewayServices;
import io.blipmq.gateway.connection.LoopThread;
import io.blipmq.gateway.connection.Mailbox;
import io.blipmq.gateway.connection.PendingInput;
import io.blipmq.gateway.connection.ProtocolViolation;
import io.blipmq.gateway.connection.RemoteCaller;
import io.blipmq.gateway.connection.StreamConnection;
import io.blipmq.gateway.redis.channel.Channels;
import io.blipmq.gateway.redis.channel.Subscriber;
import io.blipmq.gateway.redis.command.Client;
import io.blipmq.gateway.redis.command.Command;
import io.blipmq.gateway.redis.command.Key;
import io.blipmq.gateway.redis.command.PendingReply;
import io.blipmq.gateway.redis.command.Wait;
import io.blipmq.gateway.redis.resp.Arguments;
import io.blipmq.gateway.redis.resp.RedisError;
import io.blipmq.gateway.redis.resp.Reply;
import io.blipmq.gateway.redis.resp.RequestDecoder;
import io.blipmq.gateway.redis.resp.RespWriter;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelOutboundBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

// style: the single view that commands have of their connection
/** A connection that speaks RESP. On its event loop. */
final class RedisConnection extends StreamConnection implements Client {
  /** The size limit of an argument before the login, as in Redis. It is never lower afterwards. */
  private static final int SMALL_BYTES = 16 << 10;

  /** The largest command that fits into one entry of a cluster's log. */
  private static final long LARGE_REQUEST_BYTES = 16 << 20;

  private final CommandTable table;
  private final @Nullable PendingPushes pendingPushes;
  private final RespWriter out = new RespWriter(() -> outbound().buffer());
  private final RequestDecoder decoder = new RequestDecoder(SMALL_BYTES, 4L * SMALL_BYTES);
  private final Repeats repeats = new Repeats();
  private final Pipeline pipeline;
  private final Blocking blocking = new Blocking(this);

  private final Mailbox.Letter progress =
      new Mailbox.Letter() {
        @Override
        protected void read() {
          goOn();
        }
      };

  /** Listeners for unwritten replies. The first {@code buffered} have their reply in the buffer. */
  private final List<Written> unwritten = new ArrayList<>();

  private int buffered;
  private @Nullable Subscriber subscriber;
  private @Nullable ProtocolViolation violation;
  private boolean begun;
  private boolean stalled;
  private boolean stopped;
  private boolean advancing;
  private int database;

  /** Whether it has asked for jobs that it must settle. */
  private boolean worker;

  // Most requests name the same command and key as the one before.
  private byte[] lastName = {};
  private @Nullable Command lastCommand;
  private @Nullable Key lastKey;

  /** A node that does not lead has no pending pushes. */
  RedisConnection(
      GatewayServices services, CommandTable table, @Nullable PendingPushes pendingPushes) {
    super(services, "redis", 1);
    this.table = table;
    this.pendingPushes = pendingPushes;
    this.pipeline = new Pipeline(this);
  }

  // ---- requests

  @Override
  protected void take(ByteBuf in) {
    while (in.isReadable() && mayTake()) {
      if (violation != null || stopped) {
        in.skipBytes(in.readableBytes());
      } else if (pipeline.hasRoom(blocking.isBlocked())) {
        try {
          decode(in);
          advance();
        } finally {
          repeats.forget();
        }
      } else {
        stalled = true;
        pause();
      }
    }
  }

  private void decode(ByteBuf in) {
    if (!begun) {
      begun = true;
      identify("");
      if (!mayTake()) {
        return;
      }
    }
    try {
      int start = in.readerIndex();
      boolean whole = decoder.isBetweenRequests();
      Arguments args = decoder.next(in);
      if (args != null) {
        Command command = command(args);
        if (whole && !command.pipelined()) {
          repeats.decoded(args, in, start);
        }
        pipeline.add(new Request.Valid(command, args));
      }
    } catch (RedisError e) {
      pipeline.add(new Request.Refused(e));
    } catch (ProtocolViolation e) {
      violation = e;
    }
  }

  private Command command(Arguments args) {
    Command command = lastCommand;
    if (command == null || !Arrays.equals(lastName, args.bytes(0))) {
      command = table.find(args);
      lastCommand = command;
      lastName = args.bytes(0);
    }
    if (!command.takes(args.size())) {
      throw RedisError.arity(command.name());
    }
    return command;
  }

  /** Updates the client's name and limits after its first bytes, a login, or CLIENT SETNAME. */
  void identify(String name) {
    introduced(name);
    if (isAuthorized()) {
      decoder.limit(
          Math.max(SMALL_BYTES, services().limits().maxMessageBytes()), maxRequestBytes());
    }
    if (subscriber != null && subscriber.count() > 0 && !access().subscribes(Channels.TOPIC)) {
      close(Cause.NOT_PERMITTED, "it has logged in with a key that may not read its channels");
    }
  }

  /** Returns the memory limit for one request, and for one transaction. */
  long maxRequestBytes() {
    var limits = services().limits();
    return Math.max(
        Math.min(LARGE_REQUEST_BYTES, limits.bufferBytes() / 4 * 3), maxUnansweredBytes());
  }

  /** Returns the memory limit for all unanswered requests together. */
  long maxUnansweredBytes() {
    var limits = services().limits();
    return Math.max(limits.maxUnconfirmedBytes(), limits.maxMessageBytes() + 4L * SMALL_BYTES);
  }

  @Override
  protected int begunBytes() {
    long pushes = subscriber == null ? 0 : subscriber.waitingBytes();
    return Math.clamp(decoder.heldBytes() + pipeline.heldBytes() + pushes, 0, Integer.MAX_VALUE);
  }

  // ---- replies

  /** Schedules the pipeline to resume. Any thread. */
  private void wake() {
    mailbox().postOnce(progress);
  }

  /** Resumes the pipeline after a reply has become ready. */
  void goOn() {
    stalled = false;
    advance();
    if (isClosing()) {
      answers().flush();
    }
    resume();
  }

  /** Advances the pipeline, unless a flush has called back from within a command. */
  private void advance() {
    if (!advancing) {
      advancing = true;
      try {
        pipeline.advance();
      } finally {
        advancing = false;
      }
    }
  }

  /** Returns whether another command may start: the client reads, or a transaction must end. */
  boolean mayRun() {
    return isClosing() ? pipeline.isWithinExec() : !outbound().overfull();
  }

  /**
   * Returns whether pushes stay unanswered, so that the client resends them after the restart. A
   * broker that stops without a journal would lose them. A worker may push, to finish its job.
   */
  boolean holdsPushes() {
    return services().goingDown().get()
        && !worker
        && pendingPushes != null
        && !services().broker().journaled();
  }

  @Override
  protected boolean hasLoginCommand() {
    return true;
  }

  @Override
  protected void stopPublishing() {
    stopped = true;
  }

  @Override
  protected boolean isFlushed() {
    return subscriber == null || subscriber.isFlushed();
  }

  @Override
  protected boolean owesAnswers() {
    return advancing || (!blocking.isBlocked() && pipeline.isRunning());
  }

  @Override
  protected void closeForShutdown() {
    flushReplies();
    close(Cause.SHUTDOWN, "");
  }

  @Override
  protected void closeForExpiry() {
    flushReplies();
    super.closeForExpiry();
  }

  /** Returns whether it is closing, and has no transaction to finish. */
  boolean isAbandoned() {
    return isClosing() && !pipeline.isWithinExec();
  }

  void write(Reply reply) {
    if (isClosing()) {
      return;
    }
    if (reply instanceof RedisError error && error.code() == ErrorCode.SHUTTING_DOWN) {
      // Clients resend an unanswered command, but an error is final.
      closeForShutdown();
      return;
    }
    reply.write(out);
    buffered = unwritten.size();
    if (reply instanceof RedisError error) {
      String text = String.valueOf(error.getMessage());
      if (error.code() == ErrorCode.NOT_LEADER) {
        close(Cause.NOT_LEADER, table.leader().map(at -> "the leader is " + at).orElse(text));
      } else {
        client().refused(Cause.of(error.code()), text);
      }
    }
  }

  @Override
  protected void writeDue() {
    if (advancing) {
      return;
    }
    advance();
    answers().flush();
    deliver();
    flushReplies();
    boolean blocked = blocking.isBlocked();
    if (stalled && pipeline.hasRoom(blocked)) {
      wake();
    }
    if (violation != null && (blocked || pipeline.isIdle())) {
      services().stats().countProtocolError();
      new RedisError("ERR Protocol error: " + violation.getMessage()).write(out);
      close(Cause.PROTOCOL_ERROR, String.valueOf(violation.getMessage()));
    } else if (!blocked && !pipeline.isIdle()) {
      // A client that has sent everything and shut down its output still has its commands run.
      PendingInput.of(context().channel()).pending(true);
    }
  }

  private void deliver() {
    Subscriber current = subscriber;
    if (current != null && current.hasOverflowed()) {
      client().closing(Cause.NOT_READING, "a Redis subscriber has fallen too far behind");
      closeNow();
    } else if (current != null && !pipeline.isWithinExec()) {
      advancing = true;
      current.deliver(out, this::hasRoom);
      advancing = false;
    }
  }

  private boolean hasRoom() {
    if (outbound().isFull()) {
      outbound().flush();
    }
    return outbound().writable() && !isClosing();
  }

  /** Flushes, and notifies the replies' listeners once the socket has accepted all bytes. */
  private void flushReplies() {
    if (buffered == 0) {
      return;
    }
    List<Written> flushed = unwritten.subList(0, buffered);
    List<Written> due = new ArrayList<>(1);
    for (Written next : flushed) {
      if (due.isEmpty() || !due.getLast().absorb(next)) {
        due.add(next);
      }
    }
    flushed.clear();
    buffered = 0;
    outbound().flush();
    ChannelOutboundBuffer rest = context().channel().unsafe().outboundBuffer();
    if (rest != null && rest.isEmpty() && context().channel().isActive()) {
      LoopThread.settle(() -> due.forEach(listener -> listener.done(true)));
    } else {
      context()
          .writeAndFlush(Unpooled.EMPTY_BUFFER)
          .addListener(write -> due.forEach(listener -> listener.done(write.isSuccess())));
    }
  }

  /** Answers QUIT. */
  Reply quit() {
    return writer -> {
      writer.status("OK");
      flushReplies();
      closeWhenWritten();
    };
  }

  @Override
  protected void closed() {
    answers().flush();
    if (pipeline.isWithinExec()) {
      wake();
    } else {
      blocking.end();
    }
    unwritten.forEach(listener -> listener.done(false));
    unwritten.clear();
    buffered = 0;
    if (subscriber != null) {
      subscriber.close();
    }
  }

  // ---- for commands

  @Override
  public Key key(byte[] name) {
    Key key = lastKey;
    if (key == null || !key.isNamed(name)) {
      key = Key.of(database, name);
      lastKey = name.length <= Key.SHORT_BYTES ? key : null;
    }
    return key;
  }

  @Override
  public Caller caller() {
    return new RemoteCaller(access(), services().audit(), client());
  }

  @Override
  public BrokerTopic topicToPublish(String topic) {
    return published().topicEvenInShutdown(topic, access());
  }

  @Override
  public Reply append(BrokerTopic topic, List<Message> messages, Appended appended) {
    SizeLimit limit = services().broker().sizeLimit();
    for (Message message : messages) {
      if (!limit.allows(message)) {
        throw new BlipException.TooLarge(limit.refusal(message));
      }
    }
    List<Message> sent = access().sent(messages);
    PendingReply reply = pending();
    var listener = new AppendReply(appended, reply, mailbox()::post);
    answers().batchOptions(Durability.MEMORY, Publication.DEADLINE_NANOS, AppendReply.ROUTING);
    answers().batch(topic, sent, listener, pipeline.isWithinExec());
    return reply;
  }

  @Override
  public PendingReply pending() {
    return new PendingReply(this::wake);
  }

  @Override
  public Reply block(Wait wait, long timeoutMillis) {
    worker = worker || wait.takesJobs();
    return blocking.begin(wait, pipeline.isWithinExec() ? Wait.NO_BLOCKING : timeoutMillis);
  }

  @Override
  public void afterWritten(Written listener) {
    if (pipeline.popsAreFinal()) {
      listener.done(true);
    } else if (hasEnded()) {
      listener.done(false);
    } else {
      unwritten.add(listener);
    }
  }

  @Override
  public @Nullable Arguments nextInTransaction(Key key) {
    Execution execution = pipeline.execution();
    return execution == null ? null : execution.nextFor(key);
  }

  @Override
  public void answerEarly(Arguments command, Reply reply) {
    Objects.requireNonNull(pipeline.execution()).answerEarly(command, reply);
  }

  @Override
  public int repeats(Arguments command) {
    // Once replies back up, each command waits for room by itself.
    return !isClosing() && outbound().writable() ? repeats.count(command) : 0;
  }

  @Override
  public void skipRepeats(int count) {
    repeats.skip(count);
  }

  @Override
  public Executor loop() {
    return executor();
  }

  CommandTable table() {
    return table;
  }

  PendingPushes pendingPushes() {
    return Objects.requireNonNull(pendingPushes);
  }

  Pipeline pipeline() {
    return pipeline;
  }

  RespWriter writer() {
    return out;
  }

  int database() {
    return database;
  }

  void select(int number) {
    database = number;
    lastKey = null;
  }

  Subscriber subscriber() {
    if (subscriber == null) {
      subscriber = new Subscriber(services(), this::wake);
      client().countSubscriptions(subscriber::count);
    }
    return subscriber;
  }

  /** Returns whether only pub/sub commands are allowed, as for a subscriber in RESP2. */
  boolean onlyListens() {
    return subscriber != null && subscriber.count() > 0 && !out.isResp3();
  }
}

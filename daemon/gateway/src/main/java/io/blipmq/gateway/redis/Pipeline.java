package io.blipmq.gateway.redis;

import io.blipmq.api.BlipException;
import io.blipmq.api.ErrorCode;
import io.blipmq.core.keyspace.Postponed;
import io.blipmq.core.keyspace.WrongType;
import io.blipmq.gateway.redis.command.PendingReply;
import io.blipmq.gateway.redis.resp.RedisError;
import io.blipmq.gateway.redis.resp.Reply;
import java.util.ArrayDeque;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Starts a connection's commands in order and writes their replies in order. On its event loop.
 *
 * <p>Pipelined commands overlap. Any other command starts when all replies before it are written,
 * and nothing starts until its own is. EXEC writes the head of its array, and the transaction's
 * commands go first, so that their replies become the elements.
 */
final class Pipeline {
  private static final int MAX_UNANSWERED = 16_384;

  /** The bytes read ahead behind a blocked command, so that a disconnect is noticed. */
  private static final int READ_AHEAD_BYTES = 256 << 10;

  private static final Set<String> BEFORE_LOGIN = Set.of("auth", "hello", "quit");
  private static final Set<String> NOT_QUEUED = Set.of("multi", "exec", "discard", "quit");
  private static final Reply QUEUED = out -> out.status("QUEUED");

  private record Unanswered(Reply reply, long bytes) {}

  private final RedisConnection connection;
  private final long maxBytes;
  private final ArrayDeque<Request> waiting = new ArrayDeque<>(2);
  private final ArrayDeque<Unanswered> unanswered = new ArrayDeque<>(2);
  private long waitingBytes;
  private long unansweredBytes;

  /** Whether the last unanswered command holds back all later ones. */
  private boolean exclusive;

  private boolean forStreams;
  private boolean pushes;

  /** Whether the command that started last has to run again. */
  private boolean postponed;

  /** The commands since MULTI; null outside a transaction. */
  private @Nullable Transaction queued;

  private @Nullable Execution execution;

  Pipeline(RedisConnection connection) {
    this.connection = connection;
    this.maxBytes = connection.maxUnansweredBytes();
  }

  void add(Request request) {
    waiting.add(request);
    waitingBytes += request.memoryBytes();
  }

  /** Returns whether another request should be decoded. */
  boolean hasRoom(boolean blocked) {
    return blocked
        ? waitingBytes < READ_AHEAD_BYTES
        : waiting.isEmpty()
            && !exclusive
            && execution == null
            && unanswered.size() < MAX_UNANSWERED
            && unansweredBytes < maxBytes;
  }

  boolean isIdle() {
    return waiting.isEmpty() && !isRunning();
  }

  /** Returns whether a command has started and has no reply yet. */
  boolean isRunning() {
    return !unanswered.isEmpty() || execution != null;
  }

  /** Returns whether a transaction is between its EXEC and its last reply. */
  boolean isWithinExec() {
    return execution != null;
  }

  @Nullable Execution execution() {
    return execution;
  }

  boolean popsAreFinal() {
    return execution != null && execution.popsAreFinal();
  }

  long heldBytes() {
    return waitingBytes
        + (queued == null ? 0 : queued.bytes())
        + (execution == null ? 0 : execution.heldBytes());
  }

  /** Writes the replies that are ready, and starts as many commands as possible. */
  void advance() {
    writeReplies();
    for (Request request = next();
        request != null && mayStart(request) && connection.mayRun();
        request = next()) {
      if (execution != null) {
        execution.started();
      } else {
        waitingBytes -= waiting.removeFirst().memoryBytes();
      }
      postponed = false;
      Reply reply = start(request);
      Reply outcome = unanswered.isEmpty() ? PendingReply.outcome(reply) : null;
      if (outcome != null) {
        write(outcome);
      } else {
        unanswered.add(new Unanswered(reply, request.memoryBytes()));
        unansweredBytes += request.memoryBytes();
        exclusive = postponed || !isPipelined(request);
        forStreams = isForStreams(request);
        pushes = Transaction.isPush(request);
      }
    }
  }

  private @Nullable Request next() {
    return execution == null ? waiting.peekFirst() : execution.next();
  }

  private void write(Reply outcome) {
    Execution current = execution;
    connection.write(current == null ? outcome : current.answered(outcome));
    if (current != null && current.isOver()) {
      execution = null;
    }
  }

  private boolean mayStart(Request request) {
    if (connection.holdsPushes() && execution == null && Transaction.isPush(request)) {
      return false;
    }
    return unanswered.isEmpty()
        || (!exclusive
            && isPipelined(request)
            && forStreams == isForStreams(request)
            // In a transaction, a removal must wait until the pushes before it are stored.
            && (execution == null || !pushes || Transaction.isPush(request)));
  }

  /** Whether it is a stream command. These wait for pushes: an unconfirmed list looks empty. */
  private static boolean isForStreams(Request request) {
    return request instanceof Request.Valid valid && valid.command().name().startsWith("x");
  }

  private static boolean isPipelined(Request request) {
    return request instanceof Request.Valid valid && valid.command().pipelined();
  }

  private void writeReplies() {
    while (!unanswered.isEmpty() && !connection.isAbandoned()) {
      Reply outcome = PendingReply.outcome(unanswered.getFirst().reply());
      if (outcome == null) {
        return;
      }
      unansweredBytes -= unanswered.removeFirst().bytes();
      exclusive &= !unanswered.isEmpty();
      write(outcome);
    }
  }

  private Reply start(Request request) {
    return switch (request) {
      case Request.Refused refused -> refuse(refused.error());
      case Request.Answered answered -> answered.reply();
      case Request.Valid valid -> start(valid);
    };
  }

  private Reply start(Request.Valid request) {
    String name = request.command().name();
    if (!connection.isAuthorized() && !BEFORE_LOGIN.contains(name)) {
      return refuse(
          connection
              .shutOut()
              .map(RedisError::of)
              .orElseGet(
                  () -> RedisError.of(ErrorCode.UNAUTHENTICATED, "Authentication required.")));
    }
    if (connection.onlyListens() && !isSubscription(name) && !name.matches("ping|quit")) {
      return new RedisError(
          "ERR Can't execute '"
              + name
              + "': only (P|S)SUBSCRIBE / (P|S)UNSUBSCRIBE / PING / QUIT / RESET are allowed in"
              + " this context");
    }
    if (queued != null && !NOT_QUEUED.contains(name)) {
      return enqueue(queued, request);
    }
    return run(request);
  }

  private Reply run(Request.Valid request) {
    if (!unanswered.isEmpty() && !Transaction.isPush(request)) {
      // An XACK must not reach the journal before the entries that were added ahead of it.
      connection.answers().flush();
    }
    try {
      return request.command().handler().run(connection, request.args());
    } catch (Postponed e) {
      return postpone(request, e);
    } catch (RedisError | BlipException | WrongType e) {
      return RedisError.of(e);
    }
  }

  private Reply postpone(Request.Valid request, Postponed reason) {
    postponed = true;
    PendingReply reply = connection.pending();
    var ignored =
        reason
            .until()
            .thenAcceptAsync(
                failure -> {
                  if (!connection.isAbandoned()) {
                    reply.complete(
                        failure.isPresent() ? RedisError.of(failure.get()) : run(request));
                  }
                },
                connection.loop());
    return reply;
  }

  private static boolean isSubscription(String command) {
    return command.endsWith("subscribe");
  }

  // ---- transactions

  private Reply enqueue(Transaction transaction, Request.Valid request) {
    if (isSubscription(request.command().name())) {
      return refuse(new RedisError("ERR Command not allowed inside a transaction"));
    }
    try {
      transaction.add(request);
      return QUEUED;
    } catch (RedisError e) {
      return refuse(e);
    }
  }

  /** Returns an error for a command that has not run, and aborts the open transaction. */
  private Reply refuse(RedisError error) {
    if (queued != null) {
      queued.abort();
    }
    return error;
  }

  Reply multi() {
    if (queued != null) {
      return refuse(new RedisError("ERR Command 'multi' not allowed inside a transaction"));
    }
    queued = new Transaction(connection.maxRequestBytes());
    return Reply.OK;
  }

  Reply discard() {
    endTransaction("DISCARD");
    return Reply.OK;
  }

  Reply exec() {
    Transaction transaction = endTransaction("EXEC");
    if (transaction.isAborted()) {
      throw new RedisError("EXECABORT Transaction discarded because of previous errors.");
    }
    Execution begun = new Execution(connection, transaction);
    execution = begun;
    return begun.begin();
  }

  private Transaction endTransaction(String command) {
    Transaction transaction = queued;
    if (transaction == null) {
      throw new RedisError("ERR " + command + " without MULTI");
    }
    queued = null;
    return transaction;
  }
}

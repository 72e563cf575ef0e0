package io.blipmq.gateway.redis;

import io.blipmq.api.BlipException;
import io.blipmq.api.ErrorCode;
import io.blipmq.gateway.redis.command.PendingReply;
import io.blipmq.gateway.redis.resp.RedisError;
import io.blipmq.gateway.redis.resp.Reply;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Starts a connection's commands in order and writes their replies in order. On its event loop.
 *
 * <p>Pipelined commands overlap. Any other command starts when all replies before it are written,
 * and nothing starts until its own is. EXEC writes the head of its array and puts the transaction's
 * commands in front, so that their replies become the elements.
 */
final class Pipeline {
  private static final int MAX_UNANSWERED = 16_384;

  /** How much is read behind a blocked command, so that the client's departure is noticed. */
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

  /** Whether the unanswered command is not a pipelined one. */
  private boolean exclusive;

  private boolean forStreams;

  /** The commands since MULTI; null outside a transaction. */
  private @Nullable List<Request> queued;

  private long queuedBytes;
  private boolean aborted;

  /** How many commands of EXEC have not started. */
  private int executing;

  private boolean withinExec;

  Pipeline(RedisConnection connection) {
    this.connection = connection;
    this.maxBytes = connection.maxRequestBytes();
  }

  void add(Request request) {
    waiting.add(request);
    waitingBytes += request.memoryBytes();
  }

  /** Whether another request should be decoded. */
  boolean hasRoom(boolean blocked) {
    return blocked
        ? waitingBytes < READ_AHEAD_BYTES
        : waiting.isEmpty()
            && !exclusive
            && unanswered.size() < MAX_UNANSWERED
            && unansweredBytes < maxBytes;
  }

  boolean isIdle() {
    return waiting.isEmpty() && unanswered.isEmpty();
  }

  /** Whether the command that runs, or ran last, is one of a transaction. */
  boolean isWithinExec() {
    return withinExec;
  }

  /** Whether EXEC's array may be incomplete, so that no push may be written. */
  boolean isReplyOpen() {
    return executing > 0 || (withinExec && !unanswered.isEmpty());
  }

  long heldBytes() {
    return waitingBytes + queuedBytes;
  }

  /** Writes the replies that are due and starts the commands that may, as far as it can. */
  void advance() {
    writeReplies();
    while (!waiting.isEmpty() && mayStart(waiting.getFirst()) && connection.mayRun()) {
      Request request = waiting.removeFirst();
      waitingBytes -= request.memoryBytes();
      withinExec = executing > 0;
      executing -= withinExec ? 1 : 0;
      Reply reply = start(request);
      Reply outcome = unanswered.isEmpty() ? PendingReply.outcome(reply) : null;
      if (outcome != null) {
        connection.write(outcome);
      } else {
        unanswered.add(new Unanswered(reply, request.memoryBytes()));
        unansweredBytes += request.memoryBytes();
        exclusive = !isPipelined(request);
        forStreams = isForStreams(request);
      }
    }
  }

  private boolean mayStart(Request request) {
    return unanswered.isEmpty()
        || (!exclusive
            && isPipelined(request)
            && forStreams == isForStreams(request)
            && withinExec == (executing > 0));
  }

  /** Pushes and stream writes do not overlap: a list looks empty until its push is confirmed. */
  private static boolean isForStreams(Request request) {
    return request instanceof Request.Valid valid && valid.command().name().startsWith("x");
  }

  private static boolean isPipelined(Request request) {
    return request instanceof Request.Valid valid && valid.command().pipelined();
  }

  private void writeReplies() {
    while (!unanswered.isEmpty() && !connection.isClosing()) {
      Reply outcome = PendingReply.outcome(unanswered.getFirst().reply());
      if (outcome == null) {
        return;
      }
      unansweredBytes -= unanswered.removeFirst().bytes();
      exclusive = false;
      connection.write(outcome);
    }
  }

  private Reply start(Request request) {
    return switch (request) {
      case Request.Refused refused -> refuse(refused.error());
      case Request.Valid valid -> start(valid);
    };
  }

  private Reply start(Request.Valid request) {
    String name = request.command().name();
    if (!connection.isAuthorized() && !BEFORE_LOGIN.contains(name)) {
      return refuse(RedisError.of(ErrorCode.UNAUTHENTICATED, "Authentication required."));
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
    try {
      return request.command().handler().run(connection, request.args());
    } catch (RedisError e) {
      return e;
    } catch (BlipException e) {
      return RedisError.of(e);
    }
  }

  private static boolean isSubscription(String command) {
    return command.endsWith("subscribe");
  }

  // ---- transactions

  private Reply enqueue(List<Request> transaction, Request.Valid request) {
    if (isSubscription(request.command().name())) {
      return refuse(new RedisError("ERR Command not allowed inside a transaction"));
    }
    if (queuedBytes + request.memoryBytes() > maxBytes) {
      return refuse(
          RedisError.of(
              ErrorCode.TOO_LARGE,
              "a transaction of more than " + maxBytes + " bytes; send fewer commands at once"));
    }
    if (!aborted) {
      transaction.add(request);
      queuedBytes += request.memoryBytes();
    }
    return QUEUED;
  }

  /** An error before a command runs also aborts the transaction. */
  private Reply refuse(RedisError error) {
    aborted = queued != null;
    return error;
  }

  Reply multi() {
    if (queued != null) {
      return refuse(new RedisError("ERR Command 'multi' not allowed inside a transaction"));
    }
    queued = new ArrayList<>();
    return Reply.OK;
  }

  Reply discard() {
    endTransaction("DISCARD");
    return Reply.OK;
  }

  Reply exec() {
    boolean failed = aborted;
    List<Request> transaction = endTransaction("EXEC");
    if (failed) {
      throw new RedisError("EXECABORT Transaction discarded because of previous errors.");
    }
    for (Request request : transaction.reversed()) {
      waiting.addFirst(request);
      waitingBytes += request.memoryBytes();
    }
    executing = transaction.size();
    return out -> out.array(transaction.size());
  }

  private List<Request> endTransaction(String command) {
    List<Request> transaction = queued;
    if (transaction == null) {
      throw new RedisError("ERR " + command + " without MULTI");
    }
    queued = null;
    queuedBytes = 0;
    aborted = false;
    return transaction;
  }
}

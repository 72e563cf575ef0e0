package io.blipmq.gateway.redis;

import io.blipmq.api.BlipException;
import io.blipmq.gateway.redis.command.Key;
import io.blipmq.gateway.redis.command.PendingReply;
import io.blipmq.gateway.redis.resp.Arguments;
import io.blipmq.gateway.redis.resp.RedisError;
import io.blipmq.gateway.redis.resp.Reply;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * A transaction from EXEC to its last reply. It finishes even if its client has gone, and keeps its
 * removals from being stored without its pushes. On the connection's event loop.
 */
final class Execution {
  private static final int MAX_LOOKAHEAD = 256;

  private final RedisConnection connection;
  private final Map<Arguments, Reply> answeredEarly = new HashMap<>();
  private final List<Request.Valid> requests;
  private final List<PendingPushes.Push> pushes;
  private final List<PendingPushes.Push> unfinished = new ArrayList<>();
  private final long bytes;
  private @Nullable String entry;
  private int started;
  private int nextPush;
  private boolean over;

  /** The number of commands answered so far; -1 until EXEC's own reply is written. */
  private int answered = -1;

  /** Why a push found no room; later removals are refused for the same reason. */
  private @Nullable RedisError noRoom;

  Execution(RedisConnection connection, Transaction transaction) {
    this.connection = connection;
    this.requests = transaction.requests();
    this.bytes = transaction.bytes();
    this.pushes = transaction.pushesAfterRemoval(connection.database());
  }

  /** Returns the head of EXEC's array once the commands may run, or the reason why they may not. */
  Reply begin() {
    Reply head = out -> out.array(requests.size());
    if (pushes.isEmpty()) {
      return head;
    }
    PendingReply reply = connection.pending();
    try {
      pushes.forEach(push -> connection.access().publish(push.topic()));
      entry = connection.pendingPushes().store(pushes, reply.whenRecorded(head));
      return reply;
    } catch (BlipException e) {
      return RedisError.of(e);
    }
  }

  /** Returns the command to start next; null if there is none, or EXEC has no reply yet. */
  @Nullable Request next() {
    if (answered < 0 || started == requests.size()) {
      return null;
    }
    Request.Valid request = requests.get(started);
    Reply reply = answeredEarly.get(request.args());
    if (reply != null) {
      return new Request.Answered(reply);
    }
    return noRoom != null && Transaction.isRemoval(request) ? new Request.Refused(noRoom) : request;
  }

  /** See {@link RedisConnection#nextInTransaction}. */
  @Nullable Arguments nextFor(Key key) {
    int end = Math.min(requests.size(), started + MAX_LOOKAHEAD);
    for (Request.Valid request : requests.subList(started, noRoom == null ? end : started)) {
      Arguments args = request.args();
      if (Transaction.isPush(request) || args.is(0, "select")) {
        return null;
      }
      if (IntStream.range(1, args.size()).anyMatch(i -> key.isNamed(args.bytes(i)))) {
        return key.isNamed(args.bytes(1)) ? args : null;
      }
    }
    return null;
  }

  void answerEarly(Arguments command, Reply reply) {
    answeredEarly.put(command, reply);
  }

  void started() {
    started++;
  }

  /** Returns whether pops count even if their replies are never written. */
  boolean popsAreFinal() {
    return entry != null;
  }

  /** Takes the next reply, of which the first is EXEC's; returns the reply to write. */
  Reply answered(Reply reply) {
    RedisError error = reply instanceof RedisError failed ? failed : null;
    Reply result = reply;
    if (answered >= 0) {
      result = note(requests.get(answered), reply);
    } else if (error != null) {
      String text = "EXECABORT Transaction discarded because of: " + error.getMessage();
      result = new RedisError(error.code(), text);
    }
    answered++;
    over = answered == requests.size() || (answered == 0 && error != null);
    if (over && entry != null) {
      connection.pendingPushes().finish(entry, unfinished);
    }
    return result;
  }

  boolean isOver() {
    return over;
  }

  private Reply note(Request.Valid request, Reply reply) {
    boolean stored = nextPush < pushes.size() && pushes.get(nextPush).args().equals(request.args());
    nextPush += stored ? 1 : 0;
    if (!(reply instanceof RedisError error)
        || !Transaction.isPush(request)
        || !PendingPushes.isTemporary(error.code())) {
      return reply;
    }
    noRoom = error;
    if (!stored) {
      return error;
    }
    unfinished.add(pushes.get(nextPush - 1));
    connection.pendingPushes().refused(unfinished.getLast(), error);
    return new RedisError(
        error.code(), error.getMessage() + ". The broker keeps this push, and retries it");
  }

  long heldBytes() {
    return bytes;
  }
}

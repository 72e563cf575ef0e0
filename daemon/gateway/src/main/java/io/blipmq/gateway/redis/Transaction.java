package io.blipmq.gateway.redis;

import io.blipmq.api.ErrorCode;
import io.blipmq.gateway.redis.resp.Arguments;
import io.blipmq.gateway.redis.resp.RedisError;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/** The commands between MULTI and EXEC. On the connection's event loop. */
final class Transaction {
  private static final Set<String> PUSHES = Set.of("lpush", "rpush", "lpushx", "rpushx", "xadd");
  private static final Set<String> REMOVALS =
      Set.of(
          "lpop",
          "rpop",
          "blpop",
          "brpop",
          "lmpop",
          "blmpop",
          "lrem",
          "ltrim",
          "del",
          "unlink",
          "xack",
          "xdel",
          "xtrim",
          "xgroup",
          "xreadgroup");

  private final long maxBytes;
  private final List<Request.Valid> requests = new ArrayList<>();
  private long bytes;
  private boolean aborted;

  Transaction(long maxBytes) {
    this.maxBytes = maxBytes;
  }

  /** Queues a command, or throws if the transaction would become too large. */
  void add(Request.Valid request) {
    if (bytes + request.memoryBytes() > maxBytes) {
      throw RedisError.of(
          ErrorCode.TOO_LARGE,
          "a transaction of more than " + maxBytes + " bytes; send fewer commands at once");
    }
    if (!aborted) {
      requests.add(request);
      bytes += request.memoryBytes();
    }
  }

  void abort() {
    aborted = true;
  }

  boolean isAborted() {
    return aborted;
  }

  long bytes() {
    return bytes;
  }

  List<Request.Valid> requests() {
    return requests;
  }

  static boolean isPush(Request request) {
    return request instanceof Request.Valid valid && PUSHES.contains(valid.command().name());
  }

  static boolean isRemoval(Request request) {
    return request instanceof Request.Valid valid && REMOVALS.contains(valid.command().name());
  }

  /** Returns the pushes that follow a removal, which a crash could separate from it. */
  List<PendingPushes.Push> pushesAfterRemoval(int firstDatabase) {
    List<PendingPushes.Push> pushes = new ArrayList<>();
    int database = firstDatabase;
    boolean removed = false;
    for (Request.Valid request : requests) {
      Arguments args = request.args();
      removed |= isRemoval(request);
      if (request.command().name().equals("select") && args.shown(1).matches("[0-9]|1[0-5]")) {
        database = (int) args.integer(1);
      } else if (removed && isPush(request)) {
        pushes.add(new PendingPushes.Push(database, args));
      }
    }
    return pushes;
  }
}

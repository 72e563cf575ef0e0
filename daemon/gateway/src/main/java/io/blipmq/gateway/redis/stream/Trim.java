package io.blipmq.gateway.redis.stream;

import io.blipmq.core.keyspace.StreamId;
import io.blipmq.core.keyspace.TrimRule;
import io.blipmq.gateway.redis.resp.Arguments;
import io.blipmq.gateway.redis.resp.RedisError;
import org.jspecify.annotations.Nullable;

/** The options of XADD and XTRIM. One thread at a time. */
final class Trim {

  private long maxLength = -1;
  private @Nullable StreamId minId;
  private boolean approximate;
  private long limit = -1;
  private boolean creates = true;
  private int end = 2;

  private Trim() {}

  /** Parses the options after the key; for XADD, up to the ID. */
  static Trim parse(Arguments args, boolean add) {
    Trim trim = new Trim();
    while (trim.end < args.size() && !(add && isStar(args.bytes(trim.end)))) {
      if (!trim.option(args, add)) {
        break;
      }
    }
    if (trim.limit > 0 && !trim.isSet()) {
      throw new RedisError(
          "ERR syntax error, LIMIT cannot be used without specifying a trimming strategy");
    }
    if (!add && !trim.isSet()) {
      throw new RedisError("ERR syntax error, XTRIM must be called with a trimming strategy");
    }
    if (trim.limit >= 0 && !trim.approximate) {
      throw new RedisError("ERR syntax error, LIMIT cannot be used without the special ~ option");
    }
    return trim;
  }

  static boolean isStar(byte[] argument) {
    return argument.length == 1 && argument[0] == '*';
  }

  /** Parses one option; returns false on reaching XADD's ID. */
  private boolean option(Arguments args, boolean add) {
    boolean more = end + 1 < args.size();
    if (more && (args.is(end, "maxlen") || args.is(end, "minid"))) {
      threshold(args);
    } else if (more && args.is(end, "limit")) {
      limit = args.integer(++end);
      if (limit < 0) {
        throw new RedisError("ERR The LIMIT argument must be >= 0.");
      }
    } else if (add && args.is(end, "nomkstream")) {
      creates = false;
    } else if (add) {
      if (!args.shown(end).matches("[0-9]+-\\*")) {
        var ignored = StreamIds.parse(args, end);
      }
      return false;
    } else {
      throw RedisError.syntax();
    }
    end++;
    return true;
  }

  private void threshold(Arguments args) {
    if (isSet()) {
      throw new RedisError(
          "ERR syntax error, MAXLEN and MINID options at the same time are not compatible");
    }
    boolean byLength = args.is(end++, "maxlen");
    if (end + 1 < args.size() && (args.is(end, "~") || args.is(end, "="))) {
      approximate = args.is(end++, "~");
    }
    if (byLength) {
      maxLength = args.integer(end);
      if (maxLength < 0) {
        throw new RedisError("ERR The MAXLEN argument must be >= 0.");
      }
    } else {
      minId = StreamIds.parse(args, end);
    }
  }

  /** Returns the index of the first argument after the options. */
  int end() {
    return end;
  }

  boolean isSet() {
    return maxLength >= 0 || minId != null;
  }

  /** Returns whether XADD may create the stream: false with NOMKSTREAM. */
  boolean creates() {
    return creates;
  }

  TrimRule rule() {
    return new TrimRule(maxLength, minId, approximate, limit);
  }
}

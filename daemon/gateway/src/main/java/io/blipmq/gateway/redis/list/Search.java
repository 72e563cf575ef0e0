package io.blipmq.gateway.redis.list;

import io.blipmq.api.ErrorCode;
import io.blipmq.core.keyspace.Values;
import io.blipmq.gateway.redis.resp.Arguments;
import io.blipmq.gateway.redis.resp.RedisError;
import io.blipmq.gateway.redis.resp.Reply;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * The arguments of LPOS.
 *
 * @param rank the first match that counts; negative to search from the right
 * @param count how many matches are wanted; 0 for all, -1 for one without an array
 * @param maxLength how many values to compare; 0 for all
 */
record Search(ByteBuffer wanted, long rank, long count, long maxLength) {
  static Search parse(Arguments args) {
    long rank = 1;
    long count = -1;
    long maxLength = 0;
    for (int i = 3; i < args.size(); i += 2) {
      if (i + 1 == args.size()) {
        throw RedisError.syntax();
      }
      switch (args.word(i)) {
        case "rank" -> rank = rank(args.integer(i + 1));
        case "count" -> count = args.atLeast(i + 1, 0, "ERR COUNT can't be negative");
        case "maxlen" -> maxLength = args.atLeast(i + 1, 0, "ERR MAXLEN can't be negative");
        default -> throw RedisError.syntax();
      }
    }
    return new Search(ByteBuffer.wrap(args.bytes(2)), rank, count, maxLength);
  }

  private static long rank(long rank) {
    if (rank == Long.MIN_VALUE) {
      throw outOfRange();
    }
    if (rank == 0) {
      throw new RedisError(
          "ERR RANK can't be zero: use 1 to start from the first match, 2 from the second ... or"
              + " use negative to start from the end of the list");
    }
    return rank;
  }

  static RedisError outOfRange() {
    return new RedisError(
        "ERR value is out of range, value must between -9223372036854775807 and"
            + " 9223372036854775807");
  }

  /** Returns the values to compare. */
  Values within(Values all) {
    if (maxLength == 0) {
      return all;
    }
    return rank > 0 ? all.range(0, maxLength - 1) : all.range(-maxLength, -1);
  }

  /** Searches the values that {@link #within} has chosen from a list of that size. */
  Reply run(Values values, long size, long maxFound) {
    List<Long> found = new ArrayList<>();
    long[] seen = {0};
    long[] matches = {0};
    values.scan(
        rank > 0,
        message -> {
          if (message.buffer().equals(wanted) && ++matches[0] >= Math.abs(rank)) {
            found.add(rank > 0 ? seen[0] : size - 1 - seen[0]);
          }
          seen[0]++;
          if (found.size() > maxFound) {
            throw RedisError.of(
                ErrorCode.TOO_LARGE, "more than " + maxFound + " values match; use a lower COUNT");
          }
          return count == 0 || found.size() < Math.abs(count);
        });
    if (count < 0) {
      return found.isEmpty() ? Reply.NULL : Reply.integer(found.getFirst());
    }
    return out -> {
      out.array(found.size());
      found.forEach(out::integer);
    };
  }
}

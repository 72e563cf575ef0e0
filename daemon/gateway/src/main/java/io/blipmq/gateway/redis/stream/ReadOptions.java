package io.blipmq.gateway.redis.stream;

import io.blipmq.gateway.redis.command.Wait;
import io.blipmq.gateway.redis.resp.Arguments;
import io.blipmq.gateway.redis.resp.RedisError;

/**
 * The options of XREAD and XREADGROUP.
 *
 * @param count the maximum number of entries for each key
 * @param group the index of the group's name, followed by the consumer's; 0 if there is none
 * @param firstKey the index of the first key; one ID for each key follows the keys
 */
record ReadOptions(long blockMillis, long count, boolean noAck, int group, int firstKey, int keys) {
  static ReadOptions parse(Arguments args, boolean forGroup) {
    long blockMillis = Wait.NO_BLOCKING;
    long count = 0;
    boolean noAck = false;
    int group = 0;
    int at = 1;
    for (; !args.is(at, "streams") || at + 1 == args.size(); at++) {
      if (args.is(at, "block") && at + 1 < args.size()) {
        blockMillis = timeout(args, ++at);
      } else if (args.is(at, "count")) {
        count = args.integer(++at);
      } else if (args.is(at, "group") && at + 2 < args.size()) {
        requireGroup("GROUP", forGroup);
        group = at + 1;
        at += 2;
      } else if (args.is(at, "noack")) {
        requireGroup("NOACK", forGroup);
        noAck = true;
      } else {
        throw RedisError.syntax();
      }
    }
    int rest = args.size() - at - 1;
    if (rest % 2 != 0) {
      throw new RedisError(
          "ERR Unbalanced '%s' list of streams: for each stream key an ID or '%s' must be specified."
              .formatted(args.word(0), forGroup ? ">" : "$"));
    }
    if (forGroup && group == 0) {
      throw new RedisError("ERR Missing GROUP option for XREADGROUP");
    }
    return new ReadOptions(
        blockMillis, count > 0 ? count : Long.MAX_VALUE, noAck, group, at + 1, rest / 2);
  }

  private static long timeout(Arguments args, int index) {
    long millis = args.integer(index, "ERR timeout is not an integer or out of range");
    if (millis < 0) {
      throw new RedisError("ERR timeout is negative");
    }
    return millis;
  }

  private static void requireGroup(String option, boolean forGroup) {
    if (!forGroup) {
      throw new RedisError(
          "ERR The "
              + option
              + " option is only supported by XREADGROUP. You called XREAD instead.");
    }
  }

  /** The index of the ID for a key, counted from 0. */
  int idIndex(int key) {
    return firstKey + keys + key;
  }
}

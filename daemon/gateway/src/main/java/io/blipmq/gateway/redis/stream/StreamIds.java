package io.blipmq.gateway.redis.stream;

import io.blipmq.core.keyspace.StreamId;
import io.blipmq.gateway.redis.resp.Arguments;
import io.blipmq.gateway.redis.resp.RedisError;
import org.jspecify.annotations.Nullable;

/** Parses the IDs in arguments. Stateless. */
final class StreamIds {
  private StreamIds() {}

  /** Parses an argument that must be an ID; a missing sequence is 0. */
  static StreamId parse(Arguments args, int index) {
    return orInvalid(StreamId.parseOrNull(args.shown(index), 0));
  }

  /** The first ID of a range, from an argument that may also be {@code -}, {@code +} or (ID. */
  static StreamId parseStart(Arguments args, int index) {
    String text = args.shown(index);
    StreamId id = bound(text, 0);
    if (isExclusive(text) && id.equals(StreamId.MAX)) {
      throw new RedisError("ERR invalid start ID for the interval");
    }
    return isExclusive(text) ? id.next() : id;
  }

  /** The last ID of a range. */
  static StreamId parseEnd(Arguments args, int index) {
    String text = args.shown(index);
    StreamId id = bound(text, -1);
    if (isExclusive(text) && id.equals(StreamId.MIN)) {
      throw new RedisError("ERR invalid end ID for the interval");
    }
    return isExclusive(text)
        ? new StreamId(id.sequence() == 0 ? id.millis() - 1 : id.millis(), id.sequence() - 1)
        : id;
  }

  private static boolean isExclusive(String text) {
    return text.startsWith("(");
  }

  private static StreamId bound(String text, long missingSequence) {
    return switch (text) {
      case "-" -> StreamId.MIN;
      case "+" -> StreamId.MAX;
      default ->
          orInvalid(
              StreamId.parseOrNull(text.substring(isExclusive(text) ? 1 : 0), missingSequence));
    };
  }

  private static StreamId orInvalid(@Nullable StreamId id) {
    if (id == null) {
      throw new RedisError("ERR Invalid stream ID specified as stream command argument");
    }
    return id;
  }
}

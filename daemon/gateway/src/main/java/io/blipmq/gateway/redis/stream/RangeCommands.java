package io.blipmq.gateway.redis.stream;

import io.blipmq.core.keyspace.Entry;
import io.blipmq.core.keyspace.EntryReader;
import io.blipmq.core.keyspace.ReplyBudget;
import io.blipmq.core.keyspace.Stream;
import io.blipmq.core.keyspace.StreamId;
import io.blipmq.gateway.redis.command.Client;
import io.blipmq.gateway.redis.resp.Arguments;
import io.blipmq.gateway.redis.resp.RedisError;
import io.blipmq.gateway.redis.resp.Reply;
import java.util.List;

/** XLEN, XRANGE and XREVRANGE. On event loops. */
record RangeCommands(StreamCommands streams) {
  Reply length(Client client, Arguments args) {
    Stream stream = streams.find(client, args.bytes(1));
    return Reply.integer(stream == null ? 0 : stream.length());
  }

  Reply range(Client client, Arguments args, boolean reverse) {
    StreamId start = StreamIds.parseStart(args, reverse ? 3 : 2);
    StreamId end = StreamIds.parseEnd(args, reverse ? 2 : 3);
    long count = count(args);
    Stream stream = streams.find(client, args.bytes(1));
    if (stream == null) {
      return Reply.EMPTY_ARRAY;
    }
    return count <= 0
        ? Reply.NULL_ARRAY
        : streams.answer(client, () -> read(stream.reader(), start, end, count, reverse));
  }

  private static long count(Arguments args) {
    long count = Long.MAX_VALUE;
    for (int i = 4; i < args.size(); i += 2) {
      if (!args.is(i, "count")) {
        throw RedisError.syntax();
      }
      count = args.integer(i + 1);
    }
    return count;
  }

  /** Reads a range. Refuses one that does not fit, since a short reply would look complete. */
  private Reply read(
      EntryReader reader, StreamId start, StreamId end, long count, boolean reverse) {
    long from = reader.atOrAfter(start);
    long to = reader.after(end);
    ReplyBudget budget = streams.replyBudget();
    List<Entry> entries =
        reverse
            ? reader.backwards(from, to, count, budget)
            : reader.forwards(from, to, count, budget, true);
    if (budget.isFull() && count > 1 && to - from > 1) {
      throw streams.replyTooLarge();
    }
    return Entries.array(entries);
  }
}

package io.blipmq.gateway.redis.list;

import io.blipmq.api.ErrorCode;
import io.blipmq.api.Message;
import io.blipmq.core.keyspace.ListAccess;
import io.blipmq.core.keyspace.Values;
import io.blipmq.gateway.redis.command.Client;
import io.blipmq.gateway.redis.command.Command;
import io.blipmq.gateway.redis.command.PendingReply;
import io.blipmq.gateway.redis.command.Recording;
import io.blipmq.gateway.redis.command.RedisContext;
import io.blipmq.gateway.redis.resp.Arguments;
import io.blipmq.gateway.redis.resp.RedisError;
import io.blipmq.gateway.redis.resp.Reply;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The commands that find values by index or by content: LRANGE, LINDEX, LPOS, LREM and LTRIM. */
record IndexCommands(RedisContext context) {
  List<Command> all() {
    return List.of(
        Command.of("lrange", 4, this::range),
        Command.of("lindex", 3, this::index),
        Command.of("lpos", -3, this::position),
        Command.of("lrem", 4, this::remove),
        Command.of("ltrim", 4, this::trim));
  }

  private ListAccess readable(Client client, Arguments args) {
    return ListCommands.readable(context, client, client.key(args.bytes(1)));
  }

  private Reply answer(Client client, boolean quick, Supplier<Reply> work) {
    return quick ? work.get() : context.offload(client, work);
  }

  private Reply range(Client client, Arguments args) {
    long start = args.integer(2);
    long stop = args.integer(3);
    ListAccess list = readable(client, args);
    return drain(
        client,
        list,
        client.nextInTransaction(client.key(args.bytes(1))),
        start,
        stop,
        () -> {
          if (list.isEmpty()) {
            return Reply.EMPTY_ARRAY;
          }
          Values range = list.values().range(start, stop);
          return answer(client, range.isQuick(), () -> array(read(range)));
        });
  }

  /**
   * Runs LRANGE together with the LTRIM or DEL that follows it in a transaction, or else alone.
   * Programs take batches that way, so a push between the two would lose values unseen.
   */
  private Reply drain(
      Client client,
      ListAccess list,
      @Nullable Arguments next,
      long start,
      long stop,
      Supplier<Reply> alone) {
    boolean deletes = next != null && isDelete(next) && list.mayDeleteByEmptying();
    if (next == null || !(deletes || isValidTrim(next)) || list.isStream()) {
      return alone.get();
    }
    PendingReply removal = client.pending();
    Recording recording = new Recording(client);
    Function<Values, Reply> both =
        all -> {
          Reply shown = array(read(all.range(start, stop)));
          all.trim(deletes ? 1 : next.integer(2), deletes ? 0 : next.integer(3), recording::next);
          list.afterEarlierRemovals(recording::next);
          removal.complete(
              recording.then(deletes ? Reply.integer(Math.min(1, all.size())) : Reply.OK));
          return shown;
        };
    // This default reply is replaced only if both commands succeed.
    removal.complete(new RedisError("ERR nothing was removed, because LRANGE has failed"));
    client.answerEarly(next, removal);
    return context.offload(client, () -> list.exclusively(both));
  }

  private static boolean isDelete(Arguments args) {
    return args.size() == 2 && args.word(0).matches("del|unlink");
  }

  private static boolean isValidTrim(Arguments args) {
    return args.is(0, "ltrim") && args.isInteger(2) && args.isInteger(3);
  }

  private List<Message> read(Values values) {
    List<Message> found = new ArrayList<>();
    long maxBytes = context.maxReplyBytes();
    long[] bytes = {0};
    values.scan(
        true,
        message -> {
          bytes[0] += message.memoryBytes();
          if (bytes[0] > maxBytes && !found.isEmpty()) {
            throw RedisError.of(
                ErrorCode.TOO_LARGE,
                "this range takes more than %d bytes; ask for at most %d elements at a time"
                    .formatted(maxBytes, found.size()));
          }
          return found.add(message);
        });
    return found;
  }

  private static Reply array(List<Message> found) {
    return out -> {
      out.array(found.size());
      found.forEach(out::bulk);
    };
  }

  private Reply index(Client client, Arguments args) {
    ListAccess list = readable(client, args);
    if (list.isEmpty()) {
      return Reply.NULL;
    }
    long index = args.integer(2);
    Values one = list.values().range(index, index);
    return answer(
        client,
        one.isQuick(),
        () -> {
          List<Message> found = read(one);
          return found.isEmpty() ? Reply.NULL : out -> out.bulk(found.getFirst());
        });
  }

  private Reply position(Client client, Arguments args) {
    Search search = Search.parse(args);
    Values all = readable(client, args).values();
    Values searched = search.within(all);
    long maxFound = context.maxReplyBytes() / 32;
    return answer(client, searched.isQuick(), () -> search.run(searched, all.size(), maxFound));
  }

  private Reply remove(Client client, Arguments args) {
    long count = args.integer(2);
    if (count == Long.MIN_VALUE) {
      throw Search.outOfRange();
    }
    ListAccess list = readable(client, args);
    long most = count == 0 ? Long.MAX_VALUE : Math.abs(count);
    ByteBuffer wanted = ByteBuffer.wrap(args.bytes(3));
    Recording recording = new Recording(client);
    ListAccess.Removal removal = list.removal(wanted, count >= 0, most, recording::next);
    return answer(
        client, removal.isQuick(), () -> recording.then(Reply.integer(removal.work().getAsLong())));
  }

  private Reply trim(Client client, Arguments args) {
    long start = args.integer(2);
    long stop = args.integer(3);
    ListAccess list = readable(client, args);
    Recording recording = new Recording(client);
    list.trim(start, stop, recording::next);
    return recording.then(Reply.OK);
  }
}

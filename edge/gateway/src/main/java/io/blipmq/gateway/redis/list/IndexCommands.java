package io.blipmq.gateway.redis.list;

import io.blipmq.api.ErrorCode;
import io.blipmq.api.Message;
import io.blipmq.gateway.redis.command.Client;
import io.blipmq.gateway.redis.command.Command;
import io.blipmq.gateway.redis.command.Key;
import io.blipmq.gateway.redis.command.PendingReply;
import io.blipmq.gateway.redis.command.Recording;
import io.blipmq.gateway.redis.resp.Arguments;
import io.blipmq.gateway.redis.resp.RedisError;
import io.blipmq.gateway.redis.resp.Reply;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;

/** The commands that find values by index or by content: LRANGE, LINDEX, LPOS, LREM and LTRIM. */
record IndexCommands(Lists lists) {
  List<Command> all() {
    return List.of(
        Command.of("lrange", 4, this::range),
        Command.of("lindex", 3, this::index),
        Command.of("lpos", -3, this::position),
        Command.of("lrem", 4, this::remove),
        Command.of("ltrim", 4, this::trim));
  }

  private Key readable(Client client, Arguments args) {
    return ListCommands.readable(lists, client, args.bytes(1));
  }

  private Reply answer(Client client, Values scanned, Supplier<Reply> work) {
    return scanned.isQuick() ? work.get() : lists.keys.offload(client, work);
  }

  private Reply range(Client client, Arguments args) {
    long start = args.integer(2);
    long stop = args.integer(3);
    Key key = readable(client, args);
    return drain(
        client,
        key,
        start,
        stop,
        () -> {
          if (lists.length(key) == 0) {
            return Reply.EMPTY_ARRAY;
          }
          Values range = lists.values(key, false).range(start, stop);
          return answer(client, range, () -> array(read(range)));
        });
  }

  /**
   * Runs LRANGE together with the LTRIM or DEL that follows it in a transaction, or else alone.
   * Programs take batches that way, so a push between the two would lose values unseen.
   */
  private Reply drain(Client client, Key key, long start, long stop, Supplier<Reply> alone) {
    Arguments next = client.nextInTransaction(key);
    boolean deletes = next != null && isValidDelete(client, key, next);
    if (next == null || !(deletes || isValidTrim(next)) || lists.isOtherType(key)) {
      return alone.get();
    }
    ListQueue queue = lists.views.has(key.topic()) ? null : lists.queueToPop(key, false);
    PendingReply removal = client.pending();
    Recording recording = new Recording(client);
    // This reply stands unless both commands succeed.
    removal.complete(new RedisError("ERR nothing was removed, because LRANGE has failed"));
    client.answerEarly(next, removal);
    Supplier<Reply> both =
        () -> {
          Values all = lists.values(key, true);
          Reply shown = array(read(all.range(start, stop)));
          all.trim(deletes ? 1 : next.integer(2), deletes ? 0 : next.integer(3), recording);
          removal.complete(
              recording.then(deletes ? Reply.integer(Math.min(1, all.size())) : Reply.OK));
          return shown;
        };
    return lists.keys.offload(
        client,
        () -> {
          synchronized (queue == null ? lists.views.draining : queue.draining) {
            return both.get();
          }
        });
  }

  /** A topic of another protocol is deleted the usual way. */
  private boolean isValidDelete(Client client, Key key, Arguments args) {
    return args.size() == 2
        && args.word(0).matches("del|unlink")
        && (lists.isList(key) || !lists.keys.broker().hasTopic(key.topic()))
        && client.broker().mayDestroy(key.topic(), lists.keys.ownGroups(key));
  }

  private static boolean isValidTrim(Arguments args) {
    return args.is(0, "ltrim") && args.isInteger(2) && args.isInteger(3);
  }

  private List<Message> read(Values values) {
    List<Message> found = new ArrayList<>();
    long maxBytes = lists.keys.maxReplyBytes();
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
    Key key = readable(client, args);
    if (lists.length(key) == 0) {
      return Reply.NULL;
    }
    long index = args.integer(2);
    Values one = lists.values(key, false).range(index, index);
    return answer(
        client,
        one,
        () -> {
          List<Message> found = read(one);
          return found.isEmpty() ? Reply.NULL : out -> out.bulk(found.getFirst());
        });
  }

  private Reply position(Client client, Arguments args) {
    Search search = Search.parse(args);
    Values all = lists.values(readable(client, args), false);
    Values searched = search.within(all);
    long maxFound = lists.keys.maxReplyBytes() / 32;
    return answer(client, searched, () -> search.run(searched, all.size(), maxFound));
  }

  private Reply remove(Client client, Arguments args) {
    long count = args.integer(2);
    if (count == Long.MIN_VALUE) {
      throw Search.outOfRange();
    }
    Key key = readable(client, args);
    long most = count == 0 ? Long.MAX_VALUE : Math.abs(count);
    ByteBuffer wanted = ByteBuffer.wrap(args.bytes(3));
    Recording recording = new Recording(client);
    if (lists.views.has(key.topic())) {
      List<Element> found =
          lists.views.take(
              key.topic(), count >= 0, most, one -> one.message().buffer().equals(wanted));
      return recording.then(Reply.integer(Lists.acknowledge(found, recording)));
    }
    if (!(lists.values(key, true) instanceof Values.OfList all) || all.queue() == null) {
      return Reply.integer(0);
    }
    var group = all.queue().group;
    return answer(
        client,
        all,
        () -> {
          long[] removed = {0};
          all.values()
              .scan(
                  count >= 0,
                  (offset, message) -> {
                    if (message.buffer().equals(wanted)) {
                      removed[0] += group.discardWaiting(offset, offset + 1);
                    }
                    return removed[0] < most;
                  });
          group.afterRecorded(recording.next());
          return recording.then(Reply.integer(removed[0]));
        });
  }

  private Reply trim(Client client, Arguments args) {
    long start = args.integer(2);
    long stop = args.integer(3);
    Key key = readable(client, args);
    Recording recording = new Recording(client);
    ListQueue queue = lists.views.has(key.topic()) ? null : lists.queueToPop(key, false);
    // Two clients that each trim one value must remove two.
    synchronized (queue == null ? this : queue) {
      lists.values(key, true).trim(start, stop, recording);
    }
    return recording.then(Reply.OK);
  }
}

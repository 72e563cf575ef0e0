package io.blipmq.gateway.redis.list;

import io.blipmq.api.Message;
import io.blipmq.gateway.redis.command.Client;
import io.blipmq.gateway.redis.command.Command;
import io.blipmq.gateway.redis.command.Key;
import io.blipmq.gateway.redis.command.Keyspace;
import io.blipmq.gateway.redis.command.Recording;
import io.blipmq.gateway.redis.command.Wait;
import io.blipmq.gateway.redis.resp.Arguments;
import io.blipmq.gateway.redis.resp.RedisError;
import io.blipmq.gateway.redis.resp.Reply;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;

/** The arguments, permissions and replies of the list commands. */
final class ListCommands {
  private static final Pattern SECONDS =
      Pattern.compile("[+-]?([0-9]+\\.?[0-9]*|\\.[0-9]+)([eE][+-]?[0-9]+)?");

  private final Lists lists;

  ListCommands(Lists lists) {
    this.lists = lists;
  }

  List<Command> all() {
    return List.of(
        Command.pipelined("lpush", -3, (client, args) -> push(client, args, true)),
        Command.pipelined("rpush", -3, (client, args) -> push(client, args, false)),
        Command.of("lpop", -2, (client, args) -> pop(client, args, true)),
        Command.of("rpop", -2, (client, args) -> pop(client, args, false)),
        Command.of("blpop", -3, (client, args) -> blockingPop(client, args, true)),
        Command.of("brpop", -3, (client, args) -> blockingPop(client, args, false)),
        Command.of("rpoplpush", 3, (client, args) -> move(client, args, false, true, 0)),
        Command.of("brpoplpush", 4, (client, args) -> move(client, args, false, true, 3)),
        Command.of(
            "lmove", 5, (client, args) -> move(client, args, isLeft(args, 3), isLeft(args, 4), 0)),
        Command.of(
            "blmove", 6, (client, args) -> move(client, args, isLeft(args, 3), isLeft(args, 4), 5)),
        Command.of("llen", 2, this::length),
        Command.of("lrange", 4, this::range),
        Command.of("lindex", 3, this::index),
        Command.of("lrem", 4, this::remove));
  }

  private Reply push(Client client, Arguments args, boolean left) {
    Key key = client.key(args.bytes(1));
    ListQueue queue = lists.queueToPush(client, key, left);
    int count = args.size() - 2;
    List<Message> messages = new ArrayList<>(count);
    for (int i = 2; i < args.size(); i++) {
      messages.add(Message.of(args.bytes(i)));
    }
    return client.append(
        queue.topic,
        messages,
        (first, stamp) -> Reply.integer(Math.max(count, queue.group.waitingBefore(first + count))));
  }

  private Reply pop(Client client, Arguments args, boolean left) {
    if (args.size() > 3) {
      throw RedisError.arity(args.word(0));
    }
    String notPositive = "ERR value is out of range, must be positive";
    long count = args.size() == 3 ? args.integer(2, notPositive) : 1;
    if (count < 0) {
      throw new RedisError(notPositive);
    }
    Key key = readable(client, args, 1);
    if (count == 0) {
      return lists.length(key) == 0 ? Reply.NULL_ARRAY : Reply.EMPTY_ARRAY;
    }
    Pop.Shape shape = args.size() == 3 ? Pop.Shape.VALUES : Pop.Shape.VALUE;
    int most = Math.clamp(count, 1, Integer.MAX_VALUE);
    return client.block(new Pop(lists, client, List.of(key), left, most, shape), Wait.NO_BLOCKING);
  }

  private Reply blockingPop(Client client, Arguments args, boolean left) {
    long timeoutMillis = timeoutMillis(args, args.size() - 1);
    lists.keys.services().refuseIfFull(args.size() - 3);
    List<Key> keys = new ArrayList<>();
    for (int i = 1; i < args.size() - 1; i++) {
      keys.add(readable(client, args, i));
    }
    return client.block(
        new Pop(lists, client, keys, left, 1, Pop.Shape.KEY_AND_VALUE), timeoutMillis);
  }

  /** The timeout is at that index, or 0 if the command does not block. */
  private Reply move(Client client, Arguments args, boolean fromLeft, boolean toLeft, int timeout) {
    long timeoutMillis = timeout == 0 ? Wait.NO_BLOCKING : timeoutMillis(args, timeout);
    var from = new Move.End(readable(client, args, 1), fromLeft);
    var to = new Move.End(client.key(args.bytes(2)), toLeft);
    client.access().publish(to.key().topic());
    return client.block(new Move(lists, client, from, to), timeoutMillis);
  }

  private Reply length(Client client, Arguments args) {
    Key key = client.key(args.bytes(1));
    Keyspace.checkVisible(client.access(), key);
    return Reply.integer(lists.length(key));
  }

  private Reply range(Client client, Arguments args) {
    long start = args.integer(2);
    long stop = args.integer(3);
    Key key = readable(client, args, 1);
    if (lists.length(key) == 0) {
      return Reply.EMPTY_ARRAY;
    }
    return lists.keys.offload(
        client,
        () -> {
          List<Message> found = lists.range(key, start, stop);
          return out -> {
            out.array(found.size());
            found.forEach(out::bulk);
          };
        });
  }

  private Reply index(Client client, Arguments args) {
    Key key = readable(client, args, 1);
    if (lists.length(key) == 0) {
      return Reply.NULL;
    }
    long index = args.integer(2);
    return lists.keys.offload(
        client,
        () -> {
          List<Message> found = lists.range(key, index, index);
          return found.isEmpty() ? Reply.NULL : out -> out.bulk(found.getFirst());
        });
  }

  private Reply remove(Client client, Arguments args) {
    long count = args.integer(2);
    Key key = readable(client, args, 1);
    if (lists.length(key) > 0
        && lists.keys.broker().hasTopic(key.topic())
        && !lists.queues.views.has(key.topic())) {
      throw new RedisError(
          "ERR this list is a queue, and LREM cannot search it. LREM works on a key that only"
              + " LMOVE, BLMOVE, RPOPLPUSH or BRPOPLPUSH have filled");
    }
    long most = count == 0 || count == Long.MIN_VALUE ? Long.MAX_VALUE : Math.abs(count);
    List<Element> removed = lists.queues.views.take(key.topic(), count >= 0, most, args.bytes(3));
    Recording recording = new Recording(client);
    Lists.acknowledge(removed, recording);
    return recording.then(Reply.integer(removed.size()));
  }

  private static Key readable(Client client, Arguments args, int index) {
    Key key = client.key(args.bytes(index));
    client.access().subscribe(key.topic());
    return key;
  }

  private static boolean isLeft(Arguments args, int index) {
    if (!args.is(index, "left") && !args.is(index, "right")) {
      throw RedisError.syntax();
    }
    return args.is(index, "left");
  }

  private static long timeoutMillis(Arguments args, int index) {
    String text = args.shown(index);
    if (!SECONDS.matcher(text).matches()) {
      throw new RedisError("ERR timeout is not a float or out of range");
    }
    double millis = Math.ceil(Double.parseDouble(text) * 1_000);
    if (millis < 0) {
      throw new RedisError("ERR timeout is negative");
    }
    if (millis >= (double) Long.MAX_VALUE) {
      throw new RedisError("ERR timeout is out of range");
    }
    return (long) millis;
  }
}

package io.blipmq.gateway.redis.list;

import io.blipmq.api.Message;
import io.blipmq.gateway.redis.command.Client;
import io.blipmq.gateway.redis.command.Command;
import io.blipmq.gateway.redis.command.Key;
import io.blipmq.gateway.redis.command.Keyspace;
import io.blipmq.gateway.redis.command.Wait;
import io.blipmq.gateway.redis.resp.Arguments;
import io.blipmq.gateway.redis.resp.RedisError;
import io.blipmq.gateway.redis.resp.Reply;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;

/** The arguments, permissions and replies of pushes, pops and moves. */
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
        Command.of("lpushx", -3, (client, args) -> pushIfExists(client, args, true)),
        Command.of("rpushx", -3, (client, args) -> pushIfExists(client, args, false)),
        Command.of("lmpop", -4, (client, args) -> multiPop(client, args, 1)),
        Command.of("blmpop", -5, (client, args) -> multiPop(client, args, 2)),
        Command.of("llen", 2, this::length));
  }

  private Reply push(Client client, Arguments args, boolean left) {
    Key key = client.key(args.bytes(1));
    lists.storeIfView(client, key);
    ListQueue queue = lists.queueToPush(client, key, left);
    List<Message> messages = new ArrayList<>(args.size() - 2);
    for (int i = 2; i < args.size(); i++) {
      messages.add(Message.of(args.bytes(i)));
    }
    return client.append(queue.topic, messages, new Push(queue, messages.size(), left));
  }

  private record Push(ListQueue queue, int count, boolean left) implements Client.Appended {
    @Override
    public void placed(long firstOffset) {
      queue.list.placed(firstOffset, count, left);
    }

    @Override
    public Reply reply(long firstOffset, long stampMillis) {
      return Reply.integer(Math.max(count, queue.group.waitingBefore(firstOffset + count)));
    }
  }

  private Reply pushIfExists(Client client, Arguments args, boolean left) {
    Key key = client.key(args.bytes(1));
    client.access().publish(key.topic());
    lists.awaitStored(key);
    return lists.length(key) == 0 ? Reply.integer(0) : push(client, args, left);
  }

  private Reply pop(Client client, Arguments args, boolean left) {
    if (args.size() > 3) {
      throw RedisError.arity(args.word(0));
    }
    long count =
        args.size() == 3 ? args.atLeast(2, 0, "ERR value is out of range, must be positive") : 1;
    Key key = readable(lists, client, args.bytes(1));
    if (count == 0) {
      return lists.length(key) == 0 ? Reply.NULL_ARRAY : Reply.EMPTY_ARRAY;
    }
    Pop.Shape shape = args.size() == 3 ? Pop.Shape.VALUES : Pop.Shape.VALUE;
    int most = Math.clamp(count, 1, Integer.MAX_VALUE);
    return client.block(new Pop(lists, client, List.of(key), left, most, shape), Wait.NO_BLOCKING);
  }

  private Reply blockingPop(Client client, Arguments args, boolean left) {
    long timeoutMillis = timeoutMillis(args, args.size() - 1);
    List<Key> keys = readable(client, args, 1, args.size() - 1);
    return client.block(
        new Pop(lists, client, keys, left, 1, Pop.Shape.KEY_AND_VALUE), timeoutMillis);
  }

  /** Runs LMPOP or BLMPOP. {@code index} is the position of the number of keys. */
  private Reply multiPop(Client client, Arguments args, int index) {
    long keyCount = args.atLeast(index, 1, "ERR numkeys should be greater than 0");
    if (keyCount >= args.size() - index - 1) {
      throw RedisError.syntax();
    }
    int side = index + 1 + (int) keyCount;
    boolean left = isLeft(args, side);
    long count = 1;
    if (args.is(side + 1, "count") && side + 2 < args.size()) {
      count = args.atLeast(side + 2, 1, "ERR count should be greater than 0");
    }
    if (args.size() != side + (args.is(side + 1, "count") ? 3 : 1)) {
      throw RedisError.syntax();
    }
    long timeoutMillis = index == 1 ? Wait.NO_BLOCKING : timeoutMillis(args, 1);
    List<Key> keys = readable(client, args, index + 1, side);
    int most = Math.clamp(count, 1, Integer.MAX_VALUE);
    return client.block(
        new Pop(lists, client, keys, left, most, Pop.Shape.KEY_AND_VALUES), timeoutMillis);
  }

  /** Runs a move. {@code timeout} is the position of the timeout, or 0 if it does not block. */
  private Reply move(Client client, Arguments args, boolean fromLeft, boolean toLeft, int timeout) {
    long timeoutMillis = timeout == 0 ? Wait.NO_BLOCKING : timeoutMillis(args, timeout);
    var from = new Move.End(readable(lists, client, args.bytes(1)), fromLeft);
    var to = new Move.End(client.key(args.bytes(2)), toLeft);
    client.access().publish(to.key().topic());
    lists.awaitStored(to.key());
    return client.block(new Move(lists, client, from, to), timeoutMillis);
  }

  private Reply length(Client client, Arguments args) {
    Key key = client.key(args.bytes(1));
    Keyspace.checkVisible(client.access(), key);
    lists.awaitStored(key);
    return Reply.integer(lists.length(key));
  }

  private List<Key> readable(Client client, Arguments args, int from, int to) {
    lists.keys.services().refuseIfFull(to - from - 1);
    List<Key> keys = new ArrayList<>();
    for (int i = from; i < to; i++) {
      keys.add(readable(lists, client, args.bytes(i)));
    }
    return keys;
  }

  /** Returns a key that the client may read. */
  static Key readable(Lists lists, Client client, byte[] name) {
    Key key = client.key(name);
    client.access().subscribe(key.topic());
    lists.awaitStored(key);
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
    if (text.matches("0[xX][0-9a-fA-F]+")) {
      text += "p0";
    } else if (!SECONDS.matcher(text).matches()) {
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

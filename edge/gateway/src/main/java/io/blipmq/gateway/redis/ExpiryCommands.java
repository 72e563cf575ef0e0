package io.blipmq.gateway.redis;

import static io.blipmq.gateway.redis.command.Expirations.NEVER;

import io.blipmq.core.topic.BrokerTopic;
import io.blipmq.gateway.redis.command.Client;
import io.blipmq.gateway.redis.command.Command;
import io.blipmq.gateway.redis.command.Key;
import io.blipmq.gateway.redis.command.Keyspace;
import io.blipmq.gateway.redis.command.PendingReply;
import io.blipmq.gateway.redis.list.Lists;
import io.blipmq.gateway.redis.resp.Arguments;
import io.blipmq.gateway.redis.resp.RedisError;
import io.blipmq.gateway.redis.resp.Reply;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** EXPIRE, PEXPIRE, TTL, PTTL and PERSIST. Changing a key's time takes the permission of DEL. */
record ExpiryCommands(Keyspace keys, Lists lists, KeyCommands general) {
  List<Command> all() {
    return List.of(
        Command.of("expire", -3, (client, args) -> expire(client, args, 1_000)),
        Command.of("pexpire", -3, (client, args) -> expire(client, args, 1)),
        Command.of("ttl", 2, (client, args) -> timeLeft(client, args, 1_000)),
        Command.of("pttl", 2, (client, args) -> timeLeft(client, args, 1)),
        Command.of("persist", 2, this::persist));
  }

  private long now() {
    return keys.broker().environment().wall().millis();
  }

  private Key visible(Client client, Arguments args) {
    Key key = client.key(args.bytes(1));
    Keyspace.checkVisible(client.access(), key);
    return key;
  }

  private Reply expire(Client client, Arguments args, long unitMillis) {
    Set<String> options = options(args);
    long due;
    try {
      due = Math.addExact(Math.multiplyExact(args.integer(2), unitMillis), now());
    } catch (ArithmeticException e) {
      throw new RedisError("ERR invalid expire time in '" + args.word(0) + "' command");
    }
    Key key = visible(client, args);
    if (!general.exists(key)) {
      return Reply.integer(0);
    }
    general.checkDelete(client, key);
    long before = keys.expirations().dueMillis(key);
    if (options.contains(before == NEVER ? "xx" : "nx")
        || (options.contains("gt") && (before == NEVER || due <= before))
        || (options.contains("lt") && before != NEVER && due >= before)) {
      return Reply.integer(0);
    }
    if (due <= now()) {
      return general.delete(client, List.of(key));
    }
    lists.storeIfView(client, key);
    BrokerTopic topic = keys.find(key);
    if (topic == null) {
      return Reply.integer(0);
    }
    if (keys.typeOf(key) == null) {
      throw new RedisError(
          "ERR this topic belongs to another protocol; give it a TTL for its messages instead");
    }
    PendingReply reply = client.pending();
    boolean byManager = client.access().principal().permissions().mayManage();
    keys.expirations().set(topic, due, byManager, reply.whenRecorded(Reply.integer(1)));
    return reply;
  }

  private static Set<String> options(Arguments args) {
    Set<String> options = new HashSet<>();
    for (int i = 3; i < args.size(); i++) {
      if (!args.word(i).matches("nx|xx|gt|lt")) {
        throw new RedisError("ERR Unsupported option " + args.shown(i));
      }
      options.add(args.word(i));
    }
    if (options.contains("nx") && options.size() > 1) {
      throw new RedisError("ERR NX and XX, GT or LT options at the same time are not compatible");
    }
    if (options.containsAll(List.of("gt", "lt"))) {
      throw new RedisError("ERR GT and LT options at the same time are not compatible");
    }
    return options;
  }

  private Reply timeLeft(Client client, Arguments args, long unitMillis) {
    Key key = visible(client, args);
    if (!general.exists(key)) {
      return Reply.integer(-2);
    }
    long due = keys.expirations().dueMillis(key);
    return Reply.integer(
        due == NEVER ? -1 : (Math.max(0, due - now()) + unitMillis / 2) / unitMillis);
  }

  private Reply persist(Client client, Arguments args) {
    Key key = visible(client, args);
    if (!general.exists(key) || keys.expirations().dueMillis(key) == NEVER) {
      return Reply.integer(0);
    }
    general.checkDelete(client, key);
    PendingReply reply = client.pending();
    keys.expirations().clear(key, reply.whenRecorded(Reply.integer(1)));
    return reply;
  }
}

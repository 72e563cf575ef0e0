package io.blipmq.gateway.redis;

import static io.blipmq.core.keyspace.KeyAccess.NEVER;

import io.blipmq.core.keyspace.KeyAccess;
import io.blipmq.gateway.redis.command.Client;
import io.blipmq.gateway.redis.command.Command;
import io.blipmq.gateway.redis.command.PendingReply;
import io.blipmq.gateway.redis.command.Recording;
import io.blipmq.gateway.redis.command.RedisContext;
import io.blipmq.gateway.redis.resp.Arguments;
import io.blipmq.gateway.redis.resp.RedisError;
import io.blipmq.gateway.redis.resp.Reply;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** The commands that set and read when a key expires. Changing that takes the permission of DEL. */
record ExpiryCommands(RedisContext context) {
  List<Command> all() {
    return List.of(
        Command.of(
            "expire", -3, (client, args) -> expire(client, args, 1_000, context.nowMillis())),
        Command.of("pexpire", -3, (client, args) -> expire(client, args, 1, context.nowMillis())),
        Command.of("expireat", -3, (client, args) -> expire(client, args, 1_000, 0)),
        Command.of("pexpireat", -3, (client, args) -> expire(client, args, 1, 0)),
        Command.of("ttl", 2, (client, args) -> due(client, args, 1_000, context.nowMillis())),
        Command.of("pttl", 2, (client, args) -> due(client, args, 1, context.nowMillis())),
        Command.of("expiretime", 2, (client, args) -> due(client, args, 1_000, 0)),
        Command.of("pexpiretime", 2, (client, args) -> due(client, args, 1, 0)),
        Command.of("persist", 2, this::persist));
  }

  private KeyAccess key(Client client, Arguments args) {
    return context.keys().key(client.caller(), client.key(args.bytes(1)).topic());
  }

  private Reply expire(Client client, Arguments args, long unitMillis, long sinceMillis) {
    Set<String> options = options(args);
    long due;
    try {
      due = Math.addExact(Math.multiplyExact(args.integer(2), unitMillis), sinceMillis);
    } catch (ArithmeticException e) {
      throw new RedisError("ERR invalid expire time in '" + args.word(0) + "' command");
    }
    KeyAccess key = key(client, args);
    if (!key.exists()) {
      return Reply.integer(0);
    }
    key.checkDelete();
    long before = key.dueMillis();
    if (options.contains(before == NEVER ? "xx" : "nx")
        || (options.contains("gt") && (before == NEVER || due <= before))
        || (options.contains("lt") && before != NEVER && due >= before)) {
      return Reply.integer(0);
    }
    if (due <= context.nowMillis()) {
      Recording recording = new Recording(client);
      return recording.then(Reply.integer(context.keys().delete(List.of(key), recording::next)));
    }
    PendingReply reply = client.pending();
    return key.expireAt(due, reply.whenRecorded(Reply.integer(1))) ? reply : Reply.integer(0);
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

  private Reply due(Client client, Arguments args, long unitMillis, long sinceMillis) {
    KeyAccess key = key(client, args);
    if (!key.exists()) {
      return Reply.integer(-2);
    }
    long due = key.dueMillis();
    long millis = Math.max(0, due - sinceMillis);
    long rounded = millis / unitMillis + (millis % unitMillis * 2 >= unitMillis ? 1 : 0);
    return Reply.integer(due == NEVER ? -1 : rounded);
  }

  private Reply persist(Client client, Arguments args) {
    KeyAccess key = key(client, args);
    if (!key.exists() || key.dueMillis() == NEVER) {
      return new Recording(client).nothingRemoved(context.keys(), key.topic());
    }
    PendingReply reply = client.pending();
    key.persist(reply.whenRecorded(Reply.integer(1)));
    return reply;
  }
}

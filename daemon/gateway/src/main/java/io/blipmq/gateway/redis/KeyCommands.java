package io.blipmq.gateway.redis;

import io.blipmq.api.ErrorCode;
import io.blipmq.core.admin.Caller;
import io.blipmq.core.keyspace.KeyAccess;
import io.blipmq.gateway.redis.channel.Channels;
import io.blipmq.gateway.redis.command.Client;
import io.blipmq.gateway.redis.command.Command;
import io.blipmq.gateway.redis.command.Glob;
import io.blipmq.gateway.redis.command.Key;
import io.blipmq.gateway.redis.command.Recording;
import io.blipmq.gateway.redis.command.RedisContext;
import io.blipmq.gateway.redis.resp.Arguments;
import io.blipmq.gateway.redis.resp.RedisError;
import io.blipmq.gateway.redis.resp.Reply;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.BiPredicate;
import java.util.stream.IntStream;

/** The commands for keys of any type. */
record KeyCommands(RedisContext context) {
  List<Command> all() {
    return List.of(
        Command.of("del", -2, this::delete),
        Command.of("unlink", -2, this::delete),
        Command.of("exists", -2, this::exists),
        Command.of("type", 2, this::type),
        ConnectionCommands.command("scan", -2, this::scan));
  }

  private Reply type(Client client, Arguments args) {
    String type = keys(client, args).getFirst().type().name().toLowerCase(Locale.ROOT);
    return out -> out.status(type);
  }

  private Reply exists(Client client, Arguments args) {
    return Reply.integer(keys(client, args).stream().filter(KeyAccess::exists).count());
  }

  private List<KeyAccess> keys(Client client, Arguments args) {
    return IntStream.range(1, args.size())
        .mapToObj(i -> context.keys().key(client.caller(), client.key(args.bytes(i)).topic()))
        .toList();
  }

  private Reply delete(Client client, Arguments args) {
    Recording recording = new Recording(client);
    List<KeyAccess> keys = keys(client, args);
    int deleted = context.keys().delete(keys, recording::next);
    if (deleted < keys.size()) {
      keys.forEach(key -> context.keys().earlierChanges().ofKey(key.topic(), recording::next));
    }
    return recording.then(Reply.integer(deleted));
  }

  /** Answers SCAN with all keys at once, which Redis permits: COUNT is only a hint. */
  private Reply scan(RedisConnection connection, Arguments args) {
    if (!args.shown(1).matches("[0-9]{1,20}")) {
      throw new RedisError("ERR invalid cursor");
    }
    BiPredicate<Key, KeyAccess> wanted = (key, found) -> true;
    for (int i = 2; i < args.size(); i += 2) {
      String value = args.latin1(i + 1);
      if (args.is(i, "match") && value.length() <= Glob.MAX_BYTES) {
        wanted =
            wanted.and((key, found) ->
                Glob.matches(value, new String(key.name(), StandardCharsets.ISO_8859_1)));
      } else if (args.is(i, "type")) {
        wanted = wanted.and((key, found) -> found.type().name().equalsIgnoreCase(value));
      } else if (!args.is(i, "count") || args.integer(i + 1) < 1) {
        throw RedisError.syntax();
      }
    }
    BiPredicate<Key, KeyAccess> filter = wanted.and((key, found) -> found.exists());
    Caller caller = connection.caller();
    int database = connection.database();
    return context.offload(connection, () -> scan(caller, database, filter));
  }

  private Reply scan(Caller caller, int database, BiPredicate<Key, KeyAccess> wanted) {
    List<Key> found = new ArrayList<>();
    for (KeyAccess one : context.keys().keys(caller)) {
      Key.ofTopic(database, one.topic())
          .filter(key -> !one.topic().equals(Channels.TOPIC) && wanted.test(key, one))
          .ifPresent(found::add);
    }
    if (found.stream().mapToLong(key -> key.name().length).sum() > context.maxReplyBytes()) {
      throw RedisError.of(
          ErrorCode.TOO_LARGE, found.size() + " keys are too many for one reply; use MATCH");
    }
    return out -> {
      out.array(2).bulk("0").array(found.size());
      found.forEach(key -> out.bulk(key.name()));
    };
  }
}

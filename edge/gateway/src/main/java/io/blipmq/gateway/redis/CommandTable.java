package io.blipmq.gateway.redis;

import io.blipmq.gateway.redis.channel.Channels;
import io.blipmq.gateway.redis.command.Command;
import io.blipmq.gateway.redis.resp.Arguments;
import io.blipmq.gateway.redis.resp.RedisError;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The commands of a gateway, and what its connections share. Filled before the first connection;
 * then any thread.
 */
final class CommandTable {
  private static final String FRAMEWORKS =
      " Celery, Sidekiq, RQ and BullMQ need such commands, and do not run on it";

  /** Why some commands are missing; the first match counts. */
  private static final List<Map.Entry<Pattern, String>> HINTS =
      List.of(
          hint("eval.*|script|function|fcall.*", "BlipMQ runs no Lua." + FRAMEWORKS),
          hint("watch|unwatch", "BlipMQ's transactions are not isolated." + FRAMEWORKS),
          hint(
              "p?expire.*|p?ttl|persist",
              "BlipMQ's keys do not expire; give the topic a TTL for its messages instead"),
          hint(
              "m?get.*|[mp]?set.*|incr.*|decr.*|append|strlen|[hz].*|bz.*|pf.*|geo.*|bit.*|json\\..*"
                  + "|s(add|rem|card|members|m?ismember|pop|randmember|scan|move|inter.*|union.*"
                  + "|diff.*)",
              "BlipMQ is a message broker, not a cache: it has no strings, hashes, sets or sorted"
                  + " sets."
                  + FRAMEWORKS),
          hint(
              "ltrim|lset|linsert|lpos|[lr]pushx|b?lmpop|sort",
              "BlipMQ's lists are queues: push, pop or move their values"),
          hint("flush.*|keys", "list keys with SCAN, and delete them with DEL"),
          hint("cluster", "BlipMQ has no hash slots; connect as to a single server or to Sentinel"),
          hint(".*", "BlipMQ has lists, streams and pub/sub only; see docs/redis.md"));

  /** Null on a node that does not lead. */
  final @Nullable Channels channels;

  final AtomicInteger blockedClients = new AtomicInteger();

  private final Supplier<Optional<String>> leader;
  private final Map<String, Command> commands = new HashMap<>();

  CommandTable(@Nullable Channels channels, Supplier<Optional<String>> leader) {
    this.channels = channels;
    this.leader = leader;
    add(ConnectionCommands.all());
    add(ServerCommands.all());
  }

  private static Map.Entry<Pattern, String> hint(String names, String text) {
    return Map.entry(Pattern.compile(names, Pattern.DOTALL), text);
  }

  void add(List<Command> more) {
    more.forEach(command -> commands.put(command.name(), command));
  }

  boolean leads() {
    return channels != null;
  }

  /** Where clients reach the leader; empty if there is none, or no cluster. */
  Optional<String> leader() {
    return leader.get();
  }

  /**
   * The command that a request names.
   *
   * @throws RedisError if there is none
   */
  Command find(Arguments args) {
    String name = args.word(0);
    Command command = commands.get(name);
    if (command != null) {
      return command;
    }
    if (!leads()) {
      throw RedisError.readOnly();
    }
    String hint =
        HINTS.stream()
            .filter(entry -> entry.getKey().matcher(name).matches())
            .findFirst()
            .orElseThrow()
            .getValue();
    throw new RedisError("ERR unknown command '" + args.shown(0) + "': " + hint);
  }
}

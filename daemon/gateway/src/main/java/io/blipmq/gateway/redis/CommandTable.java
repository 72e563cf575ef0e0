package io.blipmq.gateway.redis;

import io.blipmq.core.keyspace.Lists;
import io.blipmq.gateway.redis.channel.Channels;
import io.blipmq.gateway.redis.command.Command;
import io.blipmq.gateway.redis.resp.Arguments;
import io.blipmq.gateway.redis.resp.RedisError;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * The commands of a gateway, and what its connections share. Filled before the first connection;
 * then any thread.
 */
final class CommandTable {
  /** Null on a follower node. */
  final @Nullable Channels channels;

  final AtomicInteger blockedClients = new AtomicInteger();

  final Sentinel sentinel;

  /** Whether blocking commands get no new jobs in a clean stop. */
  final boolean drainOnStop;

  private final @Nullable MissingCommands missing;
  private final Map<String, Command> commands = new HashMap<>();

  CommandTable(@Nullable Channels channels, Sentinel sentinel, boolean drainOnStop) {
    this.drainOnStop = drainOnStop;
    this.channels = channels;
    this.sentinel = sentinel;
    if (channels == null) {
      missing = null;
    } else {
      missing = new MissingCommands(channels.broker().environment().nanos());
      channels.broker().explainer().add(missing);
    }
    add(ConnectionCommands.all());
    add(ServerCommands.all());
  }

  /** Removes its check from the broker, which may outlive the gateway. */
  void close() {
    if (channels != null && missing != null) {
      channels.broker().explainer().remove(missing);
    }
  }

  void add(List<Command> more) {
    more.forEach(command -> commands.put(command.name(), command));
  }

  /** Adds the known scripts to a leader's table. */
  void addScripts(Lists lists) {
    add(new KnownScripts(this, Objects.requireNonNull(missing), lists).commands());
  }

  boolean leads() {
    return channels != null;
  }

  /** Where clients reach the leader; empty if there is none, or no cluster. */
  Optional<String> leader() {
    return sentinel.leader().get();
  }

  /**
   * The command that a request names.
   *
   * @throws RedisError if there is none
   */
  Command find(Arguments args) {
    String name = args.word(0);
    Command command = commands.get(name);
    if (command != null && !KnownScripts.isUnknown(args)) {
      return command;
    }
    throw missing == null ? RedisError.readOnly() : missing.refuse(args);
  }
}

package io.blipmq.gateway.redis;

import static io.blipmq.gateway.redis.ConnectionCommands.command;

import io.blipmq.gateway.redis.Sentinel.Address;
import io.blipmq.gateway.redis.command.Command;
import io.blipmq.gateway.redis.resp.Arguments;
import io.blipmq.gateway.redis.resp.RedisError;
import io.blipmq.gateway.redis.resp.Reply;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** The commands that ask about the server. Every node of a cluster has these. */
final class ServerCommands {
  /** The reported Redis version, by which clients choose features. Valkey reports the same. */
  static final String VERSION = "7.2.4";

  private static final Set<String> ALL_SECTIONS = Set.of("all", "default", "everything");

  private ServerCommands() {}

  static List<Command> all() {
    return List.of(
        command("info", -1, ServerCommands::info),
        command("role", 1, ServerCommands::role),
        command(
            "sentinel",
            -2,
            (connection, args) -> connection.table().sentinel.run(connection, args)),
        command("command", -1, ServerCommands::commands),
        command("config", -2, ServerCommands::config));
  }

  private static Reply info(RedisConnection connection, Arguments args) {
    CommandTable table = connection.table();
    long used = table.leads() ? connection.services().broker().budget().usedBytes() : 0;
    List<String> sections =
        List.of(
            "Server\nredis_version:%s\nredis_mode:standalone\nserver_name:blipmq"
                .formatted(VERSION),
            "Clients\nblocked_clients:" + table.blockedClients.get(),
            "Memory\nused_memory:" + used + "\nmaxmemory:0\nmaxmemory_policy:noeviction",
            "Persistence\nloading:0",
            "Replication\nrole:" + (table.leads() ? "master" : "slave"),
            "Cluster\ncluster_enabled:0");
    Set<String> asked =
        IntStream.range(1, args.size()).mapToObj(args::word).collect(Collectors.toSet());
    boolean all = asked.isEmpty() || asked.stream().anyMatch(ALL_SECTIONS::contains);
    String text =
        sections.stream()
            .filter(one ->
                all || asked.contains(one.substring(0, one.indexOf('\n')).toLowerCase(Locale.ROOT)))
            .map(one -> "# " + one.replace("\n", "\r\n") + "\r\n")
            .collect(Collectors.joining("\r\n"));
    return out -> out.verbatim(text);
  }

  private static Reply role(RedisConnection connection, Arguments args) {
    if (connection.table().leads()) {
      return out -> out.array(3).bulk("master").integer(0).array(0);
    }
    Address leader = connection.table().sentinel.master(connection).orElse(new Address("?", "0"));
    return out -> {
      out.array(5).bulk("slave").bulk(leader.host()).integer(Long.parseLong(leader.port()));
      out.bulk("connect").integer(-1);
    };
  }

  private static Reply commands(RedisConnection connection, Arguments args) {
    if (args.size() == 1) {
      return Reply.EMPTY_ARRAY;
    }
    if (args.is(1, "docs")) {
      return out -> out.map(0);
    }
    throw RedisError.subcommand(args, "COMMAND and COMMAND DOCS, which are empty");
  }

  private static Reply config(RedisConnection connection, Arguments args) {
    if (!args.is(1, "get")) {
      throw RedisError.subcommand(args, "CONFIG GET, which is empty; settings are in blipmq.toml");
    }
    if (args.size() < 3) {
      throw RedisError.arity("config|get");
    }
    return out -> out.map(0);
  }
}

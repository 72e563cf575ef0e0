package io.blipmq.gateway.redis;

import io.blipmq.gateway.connection.Origin;
import io.blipmq.gateway.redis.resp.Arguments;
import io.blipmq.gateway.redis.resp.RedisError;
import io.blipmq.gateway.redis.resp.Reply;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * The SENTINEL command. Every node is a Sentinel, and the leader is the master. Any thread.
 *
 * @param masterName the name that SENTINEL MASTERS lists; the other subcommands accept any name
 * @param leader where clients reach the leader, as host:port; empty without a leader or a cluster
 * @param nodes where clients reach each node, by its name; empty without a cluster
 */
public record Sentinel(
    String masterName, Supplier<Optional<String>> leader, Supplier<Map<String, String>> nodes) {
  /** The name that Redis' examples, and so most programs, use. */
  public static final String DEFAULT_MASTER_NAME = "mymaster";

  /** A host, without brackets, and a port. */
  record Address(String host, String port) {
    static Address parse(String text) {
      int colon = text.lastIndexOf(':');
      return new Address(
          text.substring(0, colon).replaceAll("[\\[\\]]", ""), text.substring(colon + 1));
    }
  }

  /** Returns the Sentinel of a broker that is not in a cluster. */
  public static Sentinel alone(String masterName) {
    return new Sentinel(masterName, Optional::empty, Map::of);
  }

  Reply run(RedisConnection connection, Arguments args) {
    Optional<Address> master = master(connection);
    List<Reply> others = otherSentinels(connection, master);
    String subcommand = args.word(1);
    if (subcommand.equals("masters")) {
      return array(
          master.stream().map(at -> describeMaster(masterName, at, others.size())).toList());
    }
    Reply reply =
        switch (subcommand) {
          case "get-master-addr-by-name" ->
              master
                  .<Reply>map(at -> out -> out.array(2).bulk(at.host()).bulk(at.port()))
                  .orElse(Reply.NULL_ARRAY);
          case "master" ->
              master
                  .filter(ignored -> args.size() == 3)
                  .map(at -> describeMaster(args.text(2), at, others.size()))
                  .orElseGet(() -> new RedisError("ERR No such master with that name"));
          case "sentinels" -> array(others);
          // Followers have no data of their own to serve, so they are not offered as replicas.
          case "replicas", "slaves" -> Reply.EMPTY_ARRAY;
          default ->
              throw RedisError.subcommand(
                  args, "SENTINEL GET-MASTER-ADDR-BY-NAME, MASTER, MASTERS, REPLICAS, SENTINELS");
        };
    return args.size() == 3 ? reply : RedisError.arity("sentinel|" + subcommand);
  }

  /** Returns the leader's address; a single broker names the address that the client has used. */
  Optional<Address> master(RedisConnection connection) {
    Optional<String> known = leader.get();
    if (known.isEmpty()
        && connection.table().leads()
        && Origin.of(connection.context().channel()).listener()
            instanceof InetSocketAddress local) {
      return Optional.of(
          new Address(local.getAddress().getHostAddress(), Integer.toString(local.getPort())));
    }
    return known.map(Address::parse);
  }

  /** Describes the nodes other than the one that the client has connected to. */
  private List<Reply> otherSentinels(RedisConnection connection, Optional<Address> master) {
    String relay = Origin.of(connection.context().channel()).node();
    boolean asksLeader = relay.isEmpty() && connection.table().leads();
    List<Reply> others = new ArrayList<>();
    nodes
        .get()
        .forEach((node, text) -> {
          Address address = Address.parse(text);
          if (!node.equals(relay) && !(asksLeader && master.equals(Optional.of(address)))) {
            others.add(describe(node, "sentinel", address, List.of()));
          }
        });
    return others;
  }

  private static Reply describeMaster(String name, Address address, int others) {
    String quorum = Integer.toString((others + 1) / 2 + 1);
    List<String> more = new ArrayList<>(List.of("role-reported", "master", "quorum", quorum));
    more.addAll(List.of("num-slaves", "0", "num-other-sentinels", Integer.toString(others)));
    return describe(name, "master", address, more);
  }

  private static Reply describe(String name, String flags, Address address, List<String> more) {
    List<String> fields = new ArrayList<>(List.of("name", name, "flags", flags));
    fields.addAll(List.of("ip", address.host(), "port", address.port(), "runid", ""));
    fields.addAll(more);
    return out -> {
      out.map(fields.size() / 2);
      fields.forEach(out::bulk);
    };
  }

  private static Reply array(List<Reply> elements) {
    return out -> {
      out.array(elements.size());
      elements.forEach(element -> element.write(out));
    };
  }
}

package io.blipmq.cli.cluster;

import io.blipmq.api.BlipException;
import io.blipmq.cli.command.Blipmq;
import io.blipmq.cli.command.HttpApi;
import io.blipmq.cli.command.Listing;
import io.blipmq.cli.shell.CommandException;
import io.blipmq.cli.shell.ExitCode;
import io.blipmq.wire.JsonWriter;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.ObjectNode;

/** {@code blipmq cluster}: shows and changes the leader and the members. */
@Command(
    sortOptions = false,
    name = "cluster",
    synopsisSubcommandLabel = "[status|move-leader|add|remove|demo]",
    description = "Shows and changes a cluster's nodes and leader.",
    footer = {
      "",
      "List all nodes in --addr or BLIPMQ_ADDR, so that it works when one is down.",
      "",
      "Examples:",
      "  blipmq cluster demo",
      "  blipmq cluster --addr a:7878,b:7878,c:7878",
      "  blipmq cluster --check",
      "  blipmq cluster move-leader n2"
    })
public final class ClusterCommand implements Callable<Integer> {
  private static final String CLUSTER = "cluster";
  private static final String LEADER = "leader";
  private static final String NO_ANSWER = "no answer";
  private static final Duration MOVE_TIMEOUT = Duration.ofSeconds(10);
  private static final long POLL_NANOS = 100_000_000;

  private final Blipmq blipmq;

  @Spec
  @SuppressWarnings("NullAway.Init") // picocli sets it before it calls a command
  private CommandSpec spec;

  @Option(
      names = "--check",
      description =
          "Exit with 1 unless there is a leader and all nodes are reachable and caught up.")
  private boolean check;

  public ClusterCommand(Blipmq blipmq) {
    this.blipmq = blipmq;
  }

  @Override
  public Integer call() throws IOException {
    return status(check);
  }

  @Command(
      name = "status",
      description = "Shows the nodes and the leader, as seen by the node that responds.",
      footer = {"", "Example:", "  blipmq cluster status"})
  Integer status(
      @Option(names = "--check", description = "Exit with 1 unless the cluster is healthy.")
          boolean checked)
      throws IOException {
    JsonNode cluster = askLeader(describe());
    List<JsonNode> nodes = cluster.path("nodes").valueStream().toList();
    int exit = (check || checked) && !isHealthy(cluster) ? ExitCode.FAILED : ExitCode.OK;
    if (blipmq.json() || nodes.isEmpty()) {
      blipmq.found(cluster, true, "this broker is a single node, not part of a cluster");
      return exit;
    }
    var listing = new Listing(blipmq, "node", "role", "address", "behind");
    for (JsonNode node : nodes) {
      JsonNode lag = node.path("lag");
      listing.add(
          node,
          node.path("name").asString(),
          role(cluster, node),
          node.path("address").asString(),
          lag.isMissingNode() ? "-" : lag.asString());
    }
    listing.finish("");
    if (!cluster.has(LEADER)) {
      blipmq.tell("no leader: publishing and reading wait until a majority of nodes are connected");
    } else if (cluster.has("problems")) {
      cluster.path("problems").forEach(problem -> blipmq.tell(problem.asString()));
    } else if (cluster.has("problem")) {
      blipmq.tell(cluster.path("problem").asString());
    }
    return exit;
  }

  /** Returns whether the cluster is healthy; a single broker never is. */
  private static boolean isHealthy(JsonNode cluster) {
    return cluster.path("healthy").asBoolean(false);
  }

  /** Returns the leader's view if it is reachable: only the leader knows every node's lag. */
  private JsonNode askLeader(JsonNode cluster) {
    String address = cluster.path("leader_address").asString("");
    if (address.isEmpty() || cluster.path("role").asString("").equals(LEADER)) {
      return cluster;
    }
    try {
      return blipmq.api(address).get(HttpApi.path(CLUSTER));
    } catch (IOException | BlipException e) {
      return cluster;
    }
  }

  private static String role(JsonNode cluster, JsonNode node) {
    String name = node.path("name").asString();
    if (name.equals(cluster.path(LEADER).asString(""))) {
      return LEADER;
    }
    if (name.equals(cluster.path("node").asString(""))) {
      return cluster.path("role").asString();
    }
    return node.has("lag") ? "follower" : NO_ANSWER;
  }

  private JsonNode describe() throws IOException {
    return blipmq.api().get(HttpApi.path(CLUSTER));
  }

  @Command(
      name = "move-leader",
      description = "Transfers leadership to another node, and waits until it takes over.",
      footer = {
        "",
        "Do this before you stop the leader. Clients then resume in a fraction of a",
        "second instead of waiting for an election.",
        "",
        "Examples:",
        "  blipmq cluster move-leader",
        "  blipmq cluster move-leader n2"
      })
  Integer moveLeader(
      @Parameters(
              arity = "0..1",
              paramLabel = "<node>",
              description = "The new leader. Default: any node that is ready.")
          @Nullable String node)
      throws IOException {
    String before = describe().path(LEADER).asString("");
    ObjectNode wanted = JsonMapper.shared().createObjectNode();
    if (node != null) {
      wanted.put("node", node);
    }
    blipmq.api().post(HttpApi.path(CLUSTER, LEADER), wanted);
    long began = System.nanoTime();
    while (System.nanoTime() - began < MOVE_TIMEOUT.toNanos()) {
      String now = leader();
      if (node == null ? !now.isEmpty() && !now.equals(before) : now.equals(node)) {
        blipmq.done(
            new JsonWriter().beginObject().name(LEADER).value(now), now + " is now the leader");
        return ExitCode.OK;
      }
      LockSupport.parkNanos(POLL_NANOS);
    }
    throw new CommandException(
        ExitCode.FAILED,
        "leadership did not move within 10 s; see the log of " + before + " for the reason");
  }

  /** Returns the leader's name, or an empty string if there is none or the request fails. */
  private String leader() {
    try {
      return describe().path(LEADER).asString("");
    } catch (IOException | BlipException e) {
      return "";
    }
  }

  @Command(
      name = "add",
      description = "Adds a node to the cluster. The node must already be running.",
      footer = {
        "",
        "The node copies the journal before it counts toward the majority. Add one at a",
        "time.",
        "",
        "Example:",
        "  blipmq cluster add n4=10.0.0.4:7900"
      })
  Integer add(
      @Parameters(
              paramLabel = "<node>=<address>",
              description = "The node's name, and the address at which the other nodes reach it.")
          String node)
      throws IOException {
    int equals = node.indexOf('=');
    if (equals < 1 || equals == node.length() - 1) {
      throw new ParameterException(
          spec.subcommands().get("add"),
          "\"" + node + "\": write name=host:port, for example n4=10.0.0.4:7900");
    }
    String name = node.substring(0, equals);
    ObjectNode added =
        JsonMapper.shared()
            .createObjectNode()
            .put("name", name)
            .put("address", node.substring(equals + 1));
    blipmq.api().post(HttpApi.path(CLUSTER, "nodes"), added);
    blipmq.done(
        new JsonWriter().beginObject().name("name").value(name).name("added").value(true),
        name + " is now a member of the cluster");
    return ExitCode.OK;
  }

  @Command(
      name = "remove",
      description = "Removes a node permanently.",
      footer = {
        "",
        "Use this for a machine that will not come back. Until you remove it, it counts",
        "toward the majority. To remove the leader, run move-leader first.",
        "",
        "Example:",
        "  blipmq cluster remove n1"
      })
  Integer remove(@Parameters(paramLabel = "<node>", description = "The node's name.") String node)
      throws IOException {
    blipmq.api().send("DELETE", HttpApi.path(CLUSTER, "nodes", node));
    blipmq.done(
        new JsonWriter().beginObject().name("name").value(node).name("removed").value(true),
        node + " is no longer a member of the cluster");
    return ExitCode.OK;
  }
}

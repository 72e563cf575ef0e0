package io.blipmq.server.operations;

import static io.blipmq.gateway.http.Endpoint.managing;
import static io.blipmq.gateway.http.Endpoint.watching;
import static io.blipmq.gateway.http.Routes.Route.get;
import static io.blipmq.gateway.http.Routes.Route.with;
import static io.blipmq.gateway.http.Routes.Route.without;

import io.blipmq.api.BlipException;
import io.blipmq.api.spi.Logger;
import io.blipmq.cluster.Change;
import io.blipmq.cluster.Member;
import io.blipmq.cluster.NodeStats;
import io.blipmq.cluster.Standing;
import io.blipmq.core.admin.AuditEvent;
import io.blipmq.core.admin.ClientAdministration;
import io.blipmq.core.registry.RecordedFuture;
import io.blipmq.gateway.connection.RemoteCaller;
import io.blipmq.gateway.http.Exchange;
import io.blipmq.gateway.http.Json;
import io.blipmq.gateway.http.Problem;
import io.blipmq.gateway.http.Response;
import io.blipmq.gateway.http.Routes.Route;
import io.blipmq.server.metrics.ClusterView;
import io.blipmq.wire.JsonWriter;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionException;
import java.util.regex.Pattern;

/**
 * The HTTP endpoints that show and change the cluster. They run on the connection's event loop.
 *
 * @param cluster empty for a single node
 */
public record ClusterRequests(Optional<Cluster> cluster) {
  private static final Logger LOG = Logger.of(ClusterRequests.class);
  private static final String PATH = "/api/v1/cluster";
  private static final String NODES = PATH + "/nodes";
  private static final Duration RESPONSE_TIMEOUT = Duration.ofSeconds(8);
  private static final Pattern NAME = Pattern.compile("[A-Za-z0-9._-]{1,64}");
  private static final Pattern ADDRESS =
      Pattern.compile("[^\\s:/]+:\\d{1,5}|\\[[^\\s/\\]]+]:\\d{1,5}");

  /** Returns the routes of a node that has a broker. */
  List<Route> routes() {
    return List.of(
        get(PATH, watching(this::show)),
        with(HttpMethod.POST, PATH + "/leader", managing(this::moveLeader)),
        with(HttpMethod.POST, NODES, managing(this::add)),
        without(HttpMethod.DELETE, NODES + "/{node}", managing(this::remove)));
  }

  /** Returns the status route of a node that has no broker, which it answers itself. */
  public Route show(FollowedKeys keys) {
    return get(
        PATH,
        exchange -> {
          keys.refuseIfUnknown();
          watching(this::show).handle(exchange);
        });
  }

  private void show(Exchange exchange) {
    exchange.request().query().allow(List.of());
    Optional<ClusterView> view = cluster.map(Cluster::view);
    exchange.answer(
        Response.json(json -> {
          json.beginObject();
          view.ifPresentOrElse(
              one -> write(json, one),
              () -> json.name("role").value("single").name("nodes").beginArray().endArray());
          json.endObject();
        }));
  }

  private static void write(JsonWriter json, ClusterView view) {
    Standing standing = view.standing();
    json.name("node").value(view.node());
    json.name("role").value(ClusterView.text(standing.role()));
    standing.leader().ifPresent(name -> json.name("leader").value(name));
    view.leaderAddress().ifPresent(address -> json.name("leader_address").value(address));
    json.name("term").value(standing.term());
    json.name("committed").value(standing.committed().index());
    json.name("applied").value(standing.applied().index());
    json.name("caught_up").value(view.stats().caughtUp());
    view.stats().problem().ifPresent(problem -> json.name("problem").value(problem));
    List<ClusterView.Problem> problems = view.problems();
    json.name("healthy").value(problems.isEmpty()).name("problems").beginArray();
    problems.forEach(problem -> json.value(problem.text()));
    json.endArray().name("nodes").beginArray();
    for (Member member : standing.members()) {
      json.beginObject().name("name").value(member.node()).name("address").value(member.address());
      NodeStats.State own = view.stats().caughtUp() ? NodeStats.State.OK : NodeStats.State.BEHIND;
      json.name("state")
          .value(view.others().getOrDefault(member.node(), own).name().toLowerCase(Locale.ROOT));
      Optional.ofNullable(view.stats().others().get(member.node()))
          .ifPresent(other -> write(json, other));
      json.endObject();
    }
    json.endArray();
  }

  private static void write(JsonWriter json, NodeStats.OtherNode other) {
    json.name("lag").value(other.lagEntries());
    json.name("clock_skew_ms").value(other.clockSkew().toMillis());
    json.name("free_bytes").value(other.freeBytes());
  }

  // ---- changes

  /** Answers before the transfer, because losing leadership closes this connection. */
  private void moveLeader(Exchange exchange) {
    Cluster changed = changing(exchange);
    String to = members(exchange, List.of("node")).getOrDefault("node", "");
    if (!to.isEmpty()) {
      known(changed, to);
    }
    exchange.slowly(
        () -> {
          if (!changed.hearsFrom(to, RESPONSE_TIMEOUT)) {
            throw new BlipException.Conflict(
                (to.isEmpty() ? "no other node is responding" : to + " is not responding")
                    + ", so leadership was not transferred; see blipmq cluster");
          }
          return to;
        },
        node -> moveLeader(exchange, changed, node));
  }

  private static void moveLeader(Exchange exchange, Cluster changed, String to) {
    // Audit first, because this broker ends once leadership has moved.
    admin(exchange)
        .change(new AuditEvent("cluster.leader_moved", to, Map.of()), done -> done.complete(null));
    exchange.answer(Response.empty(HttpResponseStatus.ACCEPTED));
    var ignored =
        changed
            .change(new Change.MoveLeader(to))
            .exceptionally(failure -> {
              LOG.warn("event=leader_not_moved to=\"{}\" reason=\"{}\"", to, reason(failure));
              return null;
            });
  }

  private void add(Exchange exchange) {
    Cluster changed = changing(exchange);
    Map<String, String> members = members(exchange, List.of("name", "address"));
    String name = members.getOrDefault("name", "");
    String address = members.getOrDefault("address", "");
    if (!NAME.matcher(name).matches() || !ADDRESS.matcher(address).matches()) {
      throw new BlipException.InvalidRequest(
          "expected {\"name\":\"n4\",\"address\":\"host:port\"}, where the other nodes reach it;"
              + " got the name \"%s\" and the address \"%s\"".formatted(name, address));
    }
    change(
        exchange,
        changed,
        new Change.Add(new Member(name, address)),
        new AuditEvent("cluster.node_added", name, Map.of("address", address)));
  }

  private void remove(Exchange exchange) {
    Cluster changed = changing(exchange);
    exchange.request().query().allow(List.of());
    String name = exchange.request().path("node");
    if (changed.view().standing().members().stream().noneMatch(one -> one.node().equals(name))) {
      exchange.answer(
          Problem.of(HttpResponseStatus.NOT_FOUND, "the cluster has no node " + name).response());
      return;
    }
    if (name.equals(changed.view().node())) {
      throw new BlipException.Conflict(
          name + " is the leader; transfer leadership first: blipmq cluster move-leader");
    }
    change(
        exchange,
        changed,
        new Change.Remove(name),
        new AuditEvent("cluster.node_removed", name, Map.of()));
  }

  private Cluster changing(Exchange exchange) {
    exchange.services().refuseIfGoingDown();
    return cluster.orElseThrow(
        () -> new BlipException.Conflict("this broker is a single node, not part of a cluster"));
  }

  private static void known(Cluster cluster, String name) {
    List<String> names = cluster.view().standing().members().stream().map(Member::node).toList();
    if (!names.contains(name)) {
      throw new BlipException.InvalidRequest(
          "the cluster has no node \"%s\"; it has %s".formatted(name, String.join(", ", names)));
    }
  }

  /** Reads the string members of the request's body, which may be empty. */
  private static Map<String, String> members(Exchange exchange, List<String> names) {
    exchange.request().query().allow(List.of());
    Map<String, String> members = new HashMap<>();
    byte[] body = exchange.request().body();
    if (body.length > 0) {
      Json.object(
          "the body",
          body,
          0,
          body.length,
          (name, json) -> {
            members.put(name, Json.string(name, json));
            return names.contains(name);
          });
    }
    return members;
  }

  /** Waits until the nodes have agreed on a change, and audits the outcome. */
  private static void change(Exchange exchange, Cluster cluster, Change wanted, AuditEvent event) {
    ClientAdministration admin = admin(exchange);
    exchange.answerSlowly(() -> {
      admin.change(event, agreed -> request(cluster, wanted, agreed));
      return Response.empty(HttpResponseStatus.NO_CONTENT);
    });
  }

  private static boolean request(Cluster cluster, Change wanted, RecordedFuture agreed) {
    try {
      cluster.change(wanted).join();
      agreed.recorded();
    } catch (CompletionException e) {
      agreed.failed(
          e.getCause() instanceof BlipException known
              ? known
              : new BlipException.Conflict(
                  "the nodes have not agreed on the change yet; check its progress with blipmq"
                      + " cluster: "
                      + reason(e)));
    }
    return true;
  }

  private static ClientAdministration admin(Exchange exchange) {
    return RemoteCaller.admin(exchange.services(), exchange.access(), exchange.connection())
        .clients();
  }

  private static String reason(Throwable failure) {
    Throwable cause =
        failure instanceof CompletionException && failure.getCause() != null
            ? failure.getCause()
            : failure;
    return cause.getMessage() == null ? cause.toString() : cause.getMessage();
  }
}

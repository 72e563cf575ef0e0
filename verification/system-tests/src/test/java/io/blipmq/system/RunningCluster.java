package io.blipmq.system;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.blipmq.api.BlipMQ;
import io.blipmq.api.ConnectOptions;
import io.blipmq.testkit.daemon.Ports;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.awaitility.core.ConditionFactory;

/** Real brokers that are the nodes n1, n2, … of a cluster, on ports that are free. One thread. */
final class RunningCluster implements AutoCloseable {
  private static final Duration LONG = Duration.ofSeconds(60);
  private static final int MOVE_ATTEMPTS = 5;

  private final Map<String, Daemon> nodes = new TreeMap<>();
  private final List<Integer> ports = new ArrayList<>();
  private final HttpClient http = HttpClient.newHttpClient();

  /** So many, none started yet. */
  RunningCluster(Path folder, int count) throws IOException {
    List<Integer> free = Stream.generate(Ports::reserve).limit(2L * count).toList();
    ports.addAll(free.subList(0, count));
    List<String> members = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      members.add("n%d=127.0.0.1:%d".formatted(i + 1, free.get(count + i)));
    }
    for (int i = 0; i < count; i++) {
      String name = "n" + (i + 1);
      Daemon node =
          Daemon.in(Files.createDirectory(folder.resolve(name)))
              .with("PORT", String.valueOf(ports.get(i)))
              .with("BLIPMQ_CLUSTER_NODE", name)
              .with("BLIPMQ_CLUSTER_NODES", String.join(",", members))
              .with("BLIPMQ_CLUSTER_MIN_FREE_BYTES", "0")
              .asNode()
              .withJvmFlag("-Xmx256m");
      nodes.put(name, node);
    }
  }

  /** Keeps a pause of a busy machine from causing an election, which closes all connections. */
  RunningCluster withSteadyLeader() {
    nodes.values().forEach(node -> node.with("BLIPMQ_CLUSTER_ELECTION_TIMEOUT_MS", "3000"));
    return this;
  }

  /** Starts all of them and waits until each has joined and is ready. */
  RunningCluster start() {
    nodes.values().forEach(Daemon::launch);
    nodes.values().forEach(Daemon::awaitStart);
    poll("all have joined")
        .until(() -> metrics(leader()).contains("blipmq_cluster_nodes " + nodes.size() + "\n"));
    nodes.keySet().forEach(this::awaitReady);
    return this;
  }

  Daemon node(String name) {
    return java.util.Objects.requireNonNull(nodes.get(name), name);
  }

  List<String> names() {
    return List.copyOf(nodes.keySet());
  }

  /** A client that knows all of them. */
  BlipMQ client() {
    String hosts = ports.stream().map(port -> "127.0.0.1:" + port).collect(Collectors.joining(","));
    return BlipMQ.connect(ConnectOptions.to(hosts));
  }

  /** Waits until that node is up to date. */
  void awaitReady(String name) {
    poll(name + " is ready").until(() -> status(name, "/readyz") == 200);
  }

  /** Waits until one leads; its name. */
  String leader() {
    return poll("a leader")
        .until(
            () ->
                names().stream()
                    .filter(name -> node(name).process().isAlive())
                    .filter(name -> status(name, "/leaderz") == 200)
                    .findFirst()
                    .orElse(""),
            name -> !name.isEmpty());
  }

  /** One that runs and does not lead. */
  String follower() {
    String leader = leader();
    return names().stream().filter(name -> !name.equals(leader)).findFirst().orElseThrow();
  }

  /** The status of one of the pages for monitoring; 0 if nobody answers. */
  int status(String node, String page) {
    try {
      return get("http://127.0.0.1:" + node(node).httpPort() + page).statusCode();
    } catch (IOException e) {
      return 0;
    }
  }

  /** What a node shows to Prometheus. */
  String metrics(String node) throws IOException {
    return get("http://127.0.0.1:" + node(node).httpPort() + "/metrics").body();
  }

  /** Asks a node on the port for clients. */
  HttpResponse<String> send(String node, String method, String path, String body)
      throws IOException {
    return send(
        HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + node(node).port() + path))
            .method(method, HttpRequest.BodyPublishers.ofString(body)));
  }

  private HttpResponse<String> get(String url) throws IOException {
    return send(HttpRequest.newBuilder(URI.create(url)));
  }

  private HttpResponse<String> send(HttpRequest.Builder request) throws IOException {
    try {
      return http.send(
          request.timeout(Duration.ofSeconds(20)).build(), HttpResponse.BodyHandlers.ofString());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException(e);
    }
  }

  /** Has another node lead. */
  void moveLeader() throws IOException {
    String before = leader();
    for (int attempt = 0; attempt < MOVE_ATTEMPTS && leader().equals(before); attempt++) {
      tryMove(before, "", now -> !now.equals(before));
    }
    assertThat(leader()).as("the leader, after %s", node(before).output()).isNotEqualTo(before);
  }

  /** Makes that node the leader, unless it already is. */
  void moveLeaderTo(String name) throws IOException {
    for (int attempt = 0; attempt < MOVE_ATTEMPTS && !leader().equals(name); attempt++) {
      String before = leader();
      awaitReady(name);
      tryMove(before, "{\"node\":\"" + name + "\"}", name::equals);
    }
    assertThat(leader()).isEqualTo(name);
  }

  /** Waits for a wanted leader, or until the old one logs that the move took over a second. */
  private void tryMove(String from, String body, Predicate<String> wanted) throws IOException {
    long failures = failedMoves(from);
    HttpResponse<String> reply = send(from, "POST", "/api/v1/cluster/leader", body);
    assertThat(reply.statusCode()).as(reply.body()).isEqualTo(202);
    poll("the lead moves from " + from)
        .until(() -> wanted.test(leader()) || failedMoves(from) > failures);
  }

  /** Each look costs the test and the nodes several requests, so the looks are 100 ms apart. */
  private static ConditionFactory poll(String what) {
    return await(what)
        .atMost(LONG)
        .pollDelay(Duration.ofMillis(20))
        .pollInterval(Duration.ofMillis(100));
  }

  private long failedMoves(String name) {
    return node(name)
        .output()
        .lines()
        .filter(line -> line.contains("event=leader_not_moved"))
        .count();
  }

  @Override
  public void close() {
    http.close();
    nodes.values().forEach(Daemon::close);
  }
}

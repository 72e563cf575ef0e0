package io.blipmq.stress;

import static java.util.stream.Collectors.joining;

import io.blipmq.api.BlipMQ;
import io.blipmq.api.ConnectOptions;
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
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Three real brokers that are the nodes of a cluster. One thread. */
final class ClusterProcesses implements AutoCloseable {
  static final Duration PATIENCE = Duration.ofSeconds(90);
  static final long MIN_FREE_BYTES = 128 << 20;

  private final List<Machine> nodes = new ArrayList<>();
  private final HttpClient http =
      HttpClient.newBuilder()
          .version(HttpClient.Version.HTTP_1_1)
          .connectTimeout(Duration.ofSeconds(1))
          .build();

  /**
   * Creates the nodes, each with its own subfolder.
   *
   * @param namespaces whether they run on the machines of {@code cluster-faults.sh}, or on loopback
   */
  ClusterProcesses(Path folder, Path jar, boolean namespaces) throws IOException {
    for (int i = 1; i <= 3; i++) {
      Path own = Files.createDirectories(folder.resolve("n" + i));
      // Not 127.0.0.1, where an outgoing connection could take the port of a node that is down.
      String host = (namespaces ? "10.78.0." : "127.78.0.") + i;
      var broker = new BrokerProcess(own, jar);
      nodes.add(new Machine("n" + i, host, broker.sparePort(), own, broker));
    }
    String members =
        nodes.stream()
            .map(node ->
                "%s=%s:%d"
                    .formatted(
                        node.name(),
                        namespaces ? node.hostName() : node.host(),
                        node.clusterPort()))
            .collect(joining(","));
    for (Machine node : nodes) {
      node.broker()
          .with("BIND_ADDR", node.host())
          .with("METRICS_ADDR", node.host())
          .with("BLIPMQ_CLUSTER_NODE", node.name())
          .with("BLIPMQ_CLUSTER_NODES", members)
          .with("BLIPMQ_CLUSTER_MIN_FREE_BYTES", Long.toString(MIN_FREE_BYTES))
          .with("BLIPMQ_CLUSTER_CATCH_UP_BYTES", Integer.toString(32 << 20))
          .with("BLIPMQ_WAL_SEGMENT_SIZE_BYTES", Integer.toString(1 << 20))
          .with("BLIPMQ_WAL_MAX_BYTES", Integer.toString(512 << 20))
          // A dead letter that a full disk refused waits this long, and a drain waits for it.
          .with("BLIPMQ_DELIVERY_RETRY_BACKOFF_MAX_MS", "2000")
          .with("BLIPMQ_WAL_HISTORY_PERCENT", "2")
          // The Redis workers follow the recipe in which the broker retries their jobs.
          .with("BLIPMQ_REDIS_EXACT", "false")
          .withJvmFlag("-Xmx256m")
          .withJvmFlag("-XX:+UseSerialGC")
          .withJvmFlag("-XX:+ExitOnOutOfMemoryError")
          .withJvmFlag("--sun-misc-unsafe-memory-access=allow")
          .withJvmFlag("--enable-native-access=ALL-UNNAMED")
          .withJvmFlag("-XX:TieredStopAtLevel=1");
      if (namespaces) {
        node.broker()
            .inNamespace(node.name())
            // The same flags as the launcher sets.
            .withJvmFlag("-Dsun.net.inetaddr.ttl=2")
            .withJvmFlag("-Dsun.net.inetaddr.negative.ttl=1")
            .with("BLIPMQ_CLUSTER_ADVERTISE", node.host())
            .with("BLIPMQ_SERVER_ALLOW_PUBLIC_WITHOUT_KEYS", "true")
            .with("BLIPMQ_TLS_CERTIFICATES", "node.pem")
            .with("BLIPMQ_TLS_KEYS", "node.key")
            .with("BLIPMQ_CLUSTER_TLS_CA", "../ca.pem");
      }
    }
  }

  List<Machine> nodes() {
    return nodes;
  }

  List<Machine> allBut(Machine node) {
    return nodes.stream().filter(other -> !other.equals(node)).toList();
  }

  List<String> addresses() {
    return nodes.stream().map(Machine::address).toList();
  }

  void start() {
    nodes.forEach(node -> node.broker().start());
  }

  /** Returns the current leader, and waits for one if necessary. */
  Machine leader() {
    List<Machine> found = new ArrayList<>();
    await("a leader", () -> found.addAll(nodes.stream().filter(this::leads).toList()));
    return found.getFirst();
  }

  private boolean leads(Machine node) {
    return isOk(page(node, "/leaderz"));
  }

  /** Waits until all nodes are ready, and have applied what is committed now. */
  void awaitHealthy() {
    long committed = figure(leader(), "committed");
    for (Machine node : nodes) {
      await(
          node.name() + " to catch up",
          () -> figure(node, "applied") >= committed && isOk(page(node, "/readyz")));
    }
  }

  void moveLeader(Machine to) {
    await(
        to.name() + " to lead",
        () -> leads(to) || ask("POST", "/leader", "{\"node\":\"" + to.name() + "\"}"));
  }

  void remove(Machine node) {
    await("the removal of " + node.name(), () -> ask("DELETE", "/nodes/" + node.name(), ""));
  }

  private boolean ask(String method, String path, String body) {
    return isOk(send(method, leader().address() + "/api/v1/cluster" + path, body));
  }

  /** Returns a node's view of the cluster, as JSON. */
  String status(Machine node) {
    return send("GET", node.address() + "/api/v1/cluster", "")
        .map(HttpResponse::body)
        .orElse(node.name() + " does not answer");
  }

  long figure(Machine node, String name) {
    Matcher figure = Pattern.compile("\"" + name + "\":(\\d+)").matcher(status(node));
    return figure.find() ? Long.parseLong(figure.group(1)) : 0;
  }

  void await(String what, BooleanSupplier condition) {
    long before = System.nanoTime();
    while (!condition.getAsBoolean()) {
      if (System.nanoTime() - before > PATIENCE.toNanos()) {
        String states = nodes.stream().map(this::status).collect(joining("\n"));
        throw new AssertionError("waited %s for %s:%n%s".formatted(PATIENCE, what, states));
      }
      LockSupport.parkNanos(100_000_000);
    }
  }

  private static boolean isOk(Optional<HttpResponse<String>> answer) {
    return answer.isPresent() && answer.get().statusCode() < 300;
  }

  private Optional<HttpResponse<String>> page(Machine node, String page) {
    return send("GET", node.host() + ":" + node.broker().httpPort() + page, "");
  }

  private Optional<HttpResponse<String>> send(String method, String target, String body) {
    HttpRequest request =
        HttpRequest.newBuilder(URI.create("http://" + target))
            .method(method, HttpRequest.BodyPublishers.ofString(body))
            .timeout(Duration.ofSeconds(5))
            .build();
    return http.sendAsync(request, HttpResponse.BodyHandlers.ofString())
        .handle((answer, _) -> Optional.ofNullable(answer))
        .join();
  }

  /** Returns a client that knows all nodes, and looks for a new leader for the given time. */
  BlipMQ client(Duration reconnects) {
    return BlipMQ.connect(
        ConnectOptions.to(String.join(",", addresses()))
            .withConnectTimeout(PATIENCE)
            .withReconnectLimit(reconnects));
  }

  @Override
  public void close() {
    nodes.forEach(node -> node.broker().close());
    http.shutdownNow();
  }
}

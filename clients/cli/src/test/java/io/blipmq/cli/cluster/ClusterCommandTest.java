package io.blipmq.cli.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.blipmq.api.BlipMQ;
import io.blipmq.cli.Run;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * What {@code blipmq cluster} asks, and what it makes of the answers; two nodes stand for three.
 */
final class ClusterCommandTest {
  private static final String NODES =
      "\"nodes\":[{\"name\":\"n1\",\"address\":\"10.0.0.1:7900\"},"
          + "{\"name\":\"n2\",\"address\":\"10.0.0.2:7900\"},"
          + "{\"name\":\"n3\",\"address\":\"10.0.0.3:7900\"}]}";

  private final List<String> asked = new CopyOnWriteArrayList<>();
  private HttpServer follower;
  private HttpServer leader;
  private volatile String leads = "\"leader\":\"n2\",";

  @BeforeEach
  void open() throws IOException {
    leader = serve(this::lead);
    follower = serve(this::follow);
  }

  private static HttpServer serve(com.sun.net.httpserver.HttpHandler handler) throws IOException {
    HttpServer server =
        HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.createContext("/", handler);
    server.start();
    return server;
  }

  @AfterEach
  void close() {
    follower.stop(0);
    leader.stop(0);
  }

  /** Shows the cluster itself, and sends whoever wants more to the leader. */
  private void follow(HttpExchange exchange) throws IOException {
    if (exchange.getRequestMethod().equals("GET")) {
      answer(
          exchange, 200, "{\"node\":\"n1\",\"role\":\"follower\"," + leads + "\"term\":4," + NODES);
    } else {
      exchange
          .getResponseHeaders()
          .add("Location", "http://127.0.0.1:" + leader.getAddress().getPort() + "/any");
      answer(exchange, 307, "");
    }
  }

  private void lead(HttpExchange exchange) throws IOException {
    if (exchange.getRequestMethod().equals("GET")) {
      String nodes = NODES.replace("10.0.0.1:7900\"", "10.0.0.1:7900\",\"lag\":12");
      answer(exchange, 200, "{\"node\":\"n2\",\"role\":\"leader\"," + leads + nodes);
      return;
    }
    String body = new String(exchange.getRequestBody().readAllBytes(), StandardCharsets.UTF_8);
    asked.add(exchange.getRequestMethod() + " " + exchange.getRequestURI() + " " + body);
    if (exchange.getRequestURI().getPath().endsWith("/leader")) {
      leads = "\"leader\":\"n3\",";
      answer(exchange, 202, "");
    } else {
      answer(exchange, 204, "");
    }
  }

  private static void answer(HttpExchange exchange, int status, String json) throws IOException {
    byte[] body = json.getBytes(StandardCharsets.UTF_8);
    exchange.sendResponseHeaders(status, body.length == 0 ? -1 : body.length);
    exchange.getResponseBody().write(body);
    exchange.close();
  }

  private Run run(String line) {
    return run(line, 0);
  }

  private Run run(String line, int exit) {
    Run run = Run.connecting(BlipMQ::connect);
    run.interactive = true;
    run.environment.put("BLIPMQ_ADDR", "127.0.0.1:1,127.0.0.1:" + follower.getAddress().getPort());
    assertThat(run.exit(line.split(" "))).as(run.errText()).isEqualTo(exit);
    return run;
  }

  @Test
  void showsWhoLeads() {
    Run shown = run("cluster");
    assertThat(shown.outText())
        .isEqualTo(
            """
            node       role        address  behind
            n1     follower  10.0.0.1:7900       -
            n2       leader  10.0.0.2:7900       -
            n3    no answer  10.0.0.3:7900       -
            """);
    assertThat(run("cluster status").outText()).isEqualTo(shown.outText());
    assertThat(run("cluster status --json").outText()).startsWith("{\"node\":\"n1\"");
    leads = "";
    assertThat(run("cluster").errText()).startsWith("no leader:");
  }

  @Test
  void checkFailsUnlessTheClusterIsHealthy() {
    // An older node does not say; two of its nodes do not answer.
    leads = "\"leader\":\"n2\",\"caught_up\":true,";
    run("cluster --check", 1);
    leads = "\"leader\":\"n2\",\"healthy\":true,\"problems\":[],";
    run("cluster --check", 0);
    leads = "\"leader\":\"n2\",\"healthy\":false,\"problems\":[\"n3 is away\"],";
    assertThat(run("cluster --check", 1).errText()).isEqualTo("n3 is away\n");
    run("cluster status --check --json", 1);
    run("cluster", 0);
  }

  /** The others know only some of it. */
  @Test
  void showsWhatTheLeaderSees() {
    leads =
        "\"leader\":\"n2\",\"leader_address\":\"127.0.0.1:" + leader.getAddress().getPort() + "\",";

    assertThat(run("cluster").outText())
        .isEqualTo(
            """
            node       role        address  behind
            n1     follower  10.0.0.1:7900      12
            n2       leader  10.0.0.2:7900       -
            n3    no answer  10.0.0.3:7900       -
            """);
  }

  @Test
  void changesItThroughTheLeader() {
    assertThat(run("cluster move-leader").errText()).isEqualTo("n3 is now the leader\n");
    run("cluster move-leader n3");
    run("cluster add n4=10.0.0.4:7900");
    run("cluster remove n1");
    assertThat(asked)
        .containsExactly(
            "POST /api/v1/cluster/leader {}",
            "POST /api/v1/cluster/leader {\"node\":\"n3\"}",
            "POST /api/v1/cluster/nodes {\"name\":\"n4\",\"address\":\"10.0.0.4:7900\"}",
            "DELETE /api/v1/cluster/nodes/n1 ");
  }
}

package io.blipmq.system;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.hivemq.client.mqtt.MqttClient;
import com.hivemq.client.mqtt.mqtt5.Mqtt5ClientBuilder;
import io.blipmq.api.BlipMQ;
import io.blipmq.api.ConnectOptions;
import io.blipmq.testkit.daemon.Ports;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * A broker with keys, users, certificate logins and an anonymous listener. In a cluster, clients
 * enter through a follower. One thread.
 */
final class LoginSite implements AutoCloseable {
  static final String ROOT = "root-key";

  /** The end of a line in a password file, for the password "secret" with 101 iterations. */
  static final String SECRET =
      ":$7$101$dHdlbHZlIGJ5dGVz$"
          + "v/lj6L3NtZzRH+EyeyPkX06ZV2hBBVZqta7rtt0tD+UEtFehuQLthWWy1s9ZSdmRV5IZqoUymx/Udzry8Wtupw==";

  /** The same password with another salt. */
  private static final String SECRET_ANEW =
      ":$6$b3RoZXItc2FsdC0y$"
          + "5u5rU6aGiwNfES10NE/C2Y8ekai+rxXOBShMX11+CaeeUwkHsbDv9A3C0ZlkRX38DyKKkmnYxFQiZXnpGIJXrg==";

  private static final String KEYS =
      "name=acme;key=acme-key;publish=quotes/#;subscribe=replies,"
          + "name=globex;key=globex-key;publish=quotes/#;subscribe=replies";

  final Authorities files;
  private final Path folder;
  private final HttpClient http = HttpClient.newHttpClient();
  private final List<Daemon> nodes = new ArrayList<>();
  private final Map<Daemon, List<Integer>> listeners = new HashMap<>();
  private final Daemon entrance;
  private final Daemon leader;

  /** Starts it with the files {@code passwd}, which is empty, and {@code acl} if that is wanted. */
  LoginSite(Path folder, boolean clustered, boolean acl) throws Exception {
    this.folder = folder;
    this.files = Authorities.in(folder);
    files.revoke("root.crl", "root", "");
    Files.writeString(folder.resolve("passwd"), "");
    Files.writeString(folder.resolve("acl"), "");
    if (clustered) {
      RunningCluster cluster = new RunningCluster(folder, 3).withSteadyLeader();
      cluster
          .names()
          .forEach(name ->
              configure(cluster.node(name), acl).with("BLIPMQ_CLUSTER_WILL_GRACE_MS", "100"));
      leader = cluster.node(cluster.start().leader());
      entrance = cluster.node(cluster.follower());
    } else {
      leader = configure(Daemon.in(folder), acl).start();
      entrance = leader;
    }
  }

  private Daemon configure(Daemon node, boolean acl) {
    int certified = Ports.reserve();
    int anonymous = Ports.reserve();
    nodes.add(node);
    listeners.put(node, List.of(certified, anonymous));
    return files
        .serve(node, certified)
        .with(
            "BLIPMQ_SERVER_LISTENERS",
            files.listener(certified, "root.pem", "root.crl", "common_name")
                + ",auto://127.0.0.1:%d?anonymous".formatted(anonymous))
        .with("BLIPMQ_AUTH_ALLOWED_API_KEYS", ROOT)
        .with("BLIPMQ_AUTH_KEYS", KEYS)
        .with("BLIPMQ_AUTH_PASSWORD_FILE", files.file("passwd"))
        .with("BLIPMQ_AUTH_ACL_FILE", acl ? files.file("acl") : "");
  }

  int port() {
    return entrance.port();
  }

  int certificatePort() {
    return listeners.getOrDefault(entrance, List.of()).get(0);
  }

  int anonymousPort() {
    return listeners.getOrDefault(entrance, List.of()).get(1);
  }

  /** Replaces both files, and waits until every node has tried to read them. */
  void reload(String acl, String... users) throws Exception {
    Files.writeString(folder.resolve("acl"), acl);
    Files.write(folder.resolve("passwd"), List.of(users).stream().map(u -> u + SECRET).toList());
    for (Daemon node : nodes) {
      reload(node);
    }
  }

  private static void reload(Daemon node) throws Exception {
    long before = reloads(node);
    assertThat(Programs.runs("sh", "-c", "kill -HUP " + node.process().pid())).isTrue();
    await().until(() -> reloads(node) > before);
  }

  /** Gives the followers another hash of a user's password, and kills the leader. */
  void failOverToAnotherHash(String user) throws Exception {
    Files.writeString(folder.resolve("passwd"), user + SECRET_ANEW);
    for (Daemon node : nodes) {
      if (!node.equals(leader)) {
        reload(node);
      }
    }
    leader.process().destroyForcibly().onExit().join();
  }

  private static long reloads(Daemon node) {
    return node.output()
        .lines()
        .filter(line -> line.matches(".*event=reload(ed|_failed).*"))
        .count();
  }

  BlipMQ client(String key) {
    return BlipMQ.connect(ConnectOptions.to("127.0.0.1:" + port()).withApiKey(key));
  }

  Mqtt5ClientBuilder device(String id, String user, String password) {
    return MqttClient.builder()
        .useMqttVersion5()
        .identifier(id)
        .serverHost("127.0.0.1")
        .serverPort(port())
        .simpleAuth()
        .username(user)
        .password(password.getBytes(StandardCharsets.UTF_8))
        .applySimpleAuth();
  }

  /** Sends a request to the API; without a key, to the anonymous listener. */
  HttpResponse<String> api(String key, String method, String path, String body, String... headers)
      throws IOException, InterruptedException {
    int port = key.isEmpty() ? anonymousPort() : port();
    var request =
        HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + "/api/v1/" + path))
            .method(method, HttpRequest.BodyPublishers.ofString(body));
    if (!key.isEmpty()) {
      request.header("Authorization", "Bearer " + key);
    }
    if (headers.length > 0) {
      request.headers(headers);
    }
    return http.send(request.build(), HttpResponse.BodyHandlers.ofString());
  }

  /** Returns {@code /healthz} of the node that clients enter through. */
  String health() throws IOException, InterruptedException {
    URI page = URI.create("http://127.0.0.1:" + entrance.httpPort() + "/healthz");
    return http.send(HttpRequest.newBuilder(page).build(), HttpResponse.BodyHandlers.ofString())
        .body();
  }

  /** Waits until the broker has logged the end of a client's connection. */
  void awaitGone(String clientId) {
    await()
        .until(() ->
            leader
                .output()
                .lines()
                .anyMatch(line ->
                    line.contains("disconnected") && line.contains("client=" + clientId + " ")));
  }

  @Override
  public void close() {
    http.shutdownNow();
    nodes.forEach(Daemon::close);
  }
}

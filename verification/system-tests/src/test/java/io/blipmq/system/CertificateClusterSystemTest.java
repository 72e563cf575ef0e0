package io.blipmq.system;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;
import static org.awaitility.Awaitility.await;

import io.blipmq.api.BlipMQ;
import io.blipmq.api.ConnectOptions;
import io.blipmq.api.TlsOptions;
import io.blipmq.testkit.daemon.Ports;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A cluster whose only logins are certificates, with mosquitto's programs as the devices. */
@Tag("slow")
final class CertificateClusterSystemTest {
  @TempDir Path folder;
  private Authorities files;
  private final Map<String, Integer> ports = new HashMap<>();

  private String run(String program, String node, String device, String words) throws Exception {
    String command =
        "%s -h 127.0.0.1 -p %d -V 5 -q 1 --cafile %s --cert %s --key %s %s"
            .formatted(
                program,
                ports.get(node),
                files.file("server.pem"),
                files.file(device + ".pem"),
                files.file(device + ".key"),
                words);
    return Running.of(folder, command.split(" ", -1)).output();
  }

  @Test
  void devicesWorkThroughAFollowerAndKeepTheirSessionsThroughALeadersKill() throws Exception {
    assumeThat(Programs.exists("mosquitto_pub", "--help"))
        .as("mosquitto_pub is installed")
        .isTrue();
    files = Authorities.in(folder);
    files.device("d1");
    files.device("d2");
    files.revoke("root.crl", "root", "");
    try (RunningCluster cluster = new RunningCluster(folder, 3)) {
      for (String name : cluster.names()) {
        ports.put(name, Ports.reserve());
        files
            .serve(cluster.node(name), ports.get(name))
            .with("BLIPMQ_AUTH_CERTIFICATE_PUBLISH", "fleet/%u/#,commands/#")
            .with("BLIPMQ_AUTH_CERTIFICATE_SUBSCRIBE", "commands/%u");
      }
      String leader = cluster.start().leader();
      String follower = cluster.follower();
      String session = "-i d1 -c -t commands/d1";
      run("mosquitto_sub", follower, "d1", session + " -E");
      assertThat(run("mosquitto_pub", follower, "d2", "-t commands/d1 -m before")).isEmpty();
      assertThat(run("mosquitto_pub", follower, "d2", "-t fleet/d1/t -m x"))
          .contains("Not authorized");
      await().until(() -> cluster.node(leader).output().contains("principal=cert:d2"));
      assertThat(cluster.send(follower, "POST", "/api/v1/topics/t/messages", "x").statusCode())
          .isEqualTo(401);
      assertThat(cluster.metrics(follower))
          .contains("blipmq_certificate_expiry_seconds{kind=\"revocation_list\"");
      TlsOptions tls =
          TlsOptions.defaults()
              .withTrust(folder.resolve("server.pem"))
              .withCertificate(folder.resolve("d2.pem"), folder.resolve("d2.key"));
      try (BlipMQ java =
          BlipMQ.connect(ConnectOptions.to("127.0.0.1:" + ports.get(follower)).withTls(tls))) {
        java.topic("commands/d1").publish("from Java");
        cluster.node(leader).kill();
        cluster.leader();
        java.topic("commands/d1").publish("after");
      }

      String next = cluster.leader();
      String relay =
          cluster.names().stream()
              .filter(name -> !name.equals(leader) && !name.equals(next))
              .findFirst()
              .orElseThrow();
      try (TlsPeer other = TlsPeer.to(ports.get(relay), files.client("d2"))) {
        assertThat(other.connect("d1")).as("another name takes over the session").isFalse();
      }
      assertThat(run("mosquitto_sub", relay, "d1", session + " -C 3").lines())
          .containsExactly("before", "from Java", "after");
      revoke(relay, next);
    }
  }

  private void revoke(String follower, String leader) throws Exception {
    try (TlsPeer relayed = TlsPeer.to(ports.get(follower), files.client("d2"));
        TlsPeer direct = TlsPeer.to(ports.get(leader), files.client("d2"))) {
      assertThat(relayed.connect("relayed") && direct.connect("direct")).isTrue();
      files.revoke("root.crl", "root", "", "d2");
      relayed.awaitEnd();
      direct.awaitEnd();
    }
    try (TlsPeer again = TlsPeer.to(ports.get(follower), files.client("d2"))) {
      assertThat(again.connect("again")).isFalse();
    }
  }
}

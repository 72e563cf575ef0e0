package io.blipmq.server.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.blipmq.cluster.ClusterConfig;
import io.blipmq.cluster.Member;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What the table [cluster] makes of a broker. */
final class ClusterConfigTest {
  private static final String THREE = "n1=127.0.0.1:7901,n2=10.0.0.2:7900,n3=[fd00::3]:7900";

  private static ServerConfig load(Map<String, String> options) throws ConfigException {
    Map<String, String> all =
        new HashMap<>(Map.of("cluster.node", "n1", "cluster.nodes", THREE, "wal.path", "w"));
    all.putAll(options);
    return ServerConfig.load(Optional.empty(), Map.of(), all);
  }

  @Test
  void aBrokerIsASingleNodeUnlessItHasAName() throws Exception {
    ServerConfig config = ServerConfig.load(Optional.empty(), Map.of(), Map.of());
    assertThat(config.cluster()).isEmpty();
    assertThat(config.gateway().mqtt().willGrace()).isZero();
  }

  @Test
  void aNodeKnowsTheOthersAndTellsClientsWhereItIs() throws Exception {
    ServerConfig config = load(Map.of("server.port", "7001"));
    ClusterConfig cluster = config.cluster().orElseThrow();
    assertThat(cluster.members())
        .containsExactly(
            new Member("n1", "127.0.0.1:7901"),
            new Member("n2", "10.0.0.2:7900"),
            new Member("n3", "[fd00::3]:7900"));
    assertThat(cluster.advertise()).isEqualTo("127.0.0.1:7001");
    assertThat(cluster.folder()).isEqualTo(Path.of("w", "raft"));
    assertThat(cluster.electionTimeout()).isEqualTo(Duration.ofMillis(400));
    assertThat(config.gateway().mqtt().willGrace()).isEqualTo(Duration.ofSeconds(10));
    assertThat(load(Map.of("cluster.advertise", "a.example")).cluster().orElseThrow().advertise())
        .isEqualTo("a.example:7878");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "server.port=1; cluster.advertise=\"a:2\" | CLUSTER_RELAY | true | 1 | a:2",
        "cluster.advertise=\"a:2\"; server.bind_addr=\"127.0.0.1:1\" | CLUSTER_RELAY | true | 1 |"
            + " a:2",
        "server.port=1; cluster.advertise=\"a:2\" | CLUSTER_ADVERTISE_PORT | 3 | 1 | a:3",
        "server.port=1 | CLUSTER_ADVERTISE_PORT | 2 | 1 | 127.0.0.1:2",
        "server.port=1 | CLUSTER_ADVERTISE | a:2 | 2 | a:2",
        "cluster.advertise=\"a:2\" | CLUSTER_RELAY | true | 2 | a:2",
        "cluster.advertise=\"a:2\" | PORT | 3 | 3 | a:3",
        "server.port=2; cluster.advertise=\"a:2\" | PORT | 3 | 3 | a:3",
      })
  void listensOnOnePortAndAdvertisesAnother(
      String lines,
      String variable,
      String value,
      int listens,
      String advertised,
      @TempDir Path folder)
      throws Exception {
    Path file = Files.writeString(folder.resolve("blipmq.toml"), lines.replace("; ", "\n"));
    ServerConfig config =
        ServerConfig.load(
            Optional.of(file),
            Map.of("BLIPMQ_" + variable, value),
            Map.of("cluster.node", "n1", "cluster.nodes", THREE));
    assertThat(config.gateway().address().getPort()).isEqualTo(listens);
    assertThat(config.cluster().orElseThrow().advertise()).isEqualTo(advertised);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "cluster.node | n4 | n4 is not one of cluster.nodes, which has [n1=127.0.0.1:7901, ",
        "cluster.node | a b | a name of 1 to 64 letters",
        "cluster.node | '' | a name of 1 to 64 letters",
        "cluster.nodes | n1 | a list of nodes like \"n1=10.0.0.1:7900\"",
        "cluster.nodes | n1=127.0.0.1 | a list of nodes",
        "cluster.nodes | n1=127.0.0.1:1,n1=127.0.0.1:2 | the same name or the same address",
        "cluster.nodes | n1=127.0.0.1:1,n2=127.0.0.1:1 | the same name or the same address",
        "cluster.nodes | n1=127.0.0.1:1,n2=192.0.2.2:1 | n2=192.0.2.2:1 is a public address",
        "cluster.nodes | n1=10.0.0.1:7900 | clients would be sent to 10.0.0.1:7878",
        "cluster.tls_ca | ca.pem | nodes need a certificate",
        "wal.enabled | false | a cluster node requires a journal",
        "server.port | 0 | use a fixed port, not 0",
      })
  void saysWhatIsWrong(String key, String value, String expected) {
    ConfigException thrown =
        catchThrowableOfType(ConfigException.class, () -> load(Map.of(key, value)));
    assertThat(thrown.problems().getFirst()).contains(expected);
  }

  @Test
  void doesNotStartAsASingleNodeWhereItsNameIsMissing() {
    ConfigException thrown =
        catchThrowableOfType(
            ConfigException.class,
            () ->
                ServerConfig.load(
                    Optional.empty(), Map.of("BLIPMQ_CLUSTER_NODES", THREE), Map.of()));
    assertThat(thrown.problems())
        .singleElement()
        .asString()
        .contains("set cluster.node too, to identify this node");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "10.0.0.1 | | add secret = \"PASTE-THE-SECRET\" to [cluster]",
        "10.0.0.1 | accepted_secret=S | add allow_unauthenticated_nodes = true",
        "10.0.0.1 | secret=short | at least 32 bytes",
        "10.0.0.1 | secret=K | it is also an API key",
        "10.0.0.1 | secret=S tls_ca=ca.pem | keep one of the two",
        "192.0.2.1 | secret=S allow_unauthenticated_nodes=true | is a public address",
        "127.0.0.1 | |",
        "10.0.0.1 | allow_unauthenticated_nodes=true |",
        "192.0.2.1 | secret=S |",
      })
  void aBrokerWithLoginsGuardsTheNodesPort(String host, String settings, String problem) {
    String key = "k".repeat(32);
    Map<String, String> options = new HashMap<>();
    options.put("auth.allowed_api_keys", key);
    options.put("cluster.nodes", "n1=" + host + ":7900");
    options.put("cluster.advertise", "a.example");
    for (String one : settings == null ? new String[0] : settings.split(" ", -1)) {
      String[] pair =
          one.replace("=S", "=" + "s".repeat(32)).replace("=K", "=" + key).split("=", 2);
      options.put("cluster." + pair[0], pair[1]);
    }
    ConfigException thrown = catchThrowableOfType(ConfigException.class, () -> load(options));
    if (problem == null) {
      assertThat(thrown).isNull();
    } else {
      assertThat(thrown).hasMessageContaining(problem).hasMessageNotContaining("ssssssss");
    }
  }

  @Test
  void aClientAuthorityCannotBeCombinedWithPlainConnections() {
    Map<String, String> options = Map.of("tls.client_ca", "ca.pem", "tls.required", "false");
    assertThat(catchThrowableOfType(ConfigException.class, () -> load(options)))
        .hasMessageContaining("clients without TLS would skip tls.client_ca");
  }

  @Test
  void withCertificatesNodesMayHavePublicAddresses() throws Exception {
    ClusterConfig cluster =
        load(Map.of(
                "cluster.nodes", "n1=127.0.0.1:1,n2=192.0.2.2:1",
                "cluster.tls_ca", "ca.pem",
                "tls.certificates", "one.pem,two.pem",
                "tls.keys", "one.key,two.key"))
            .cluster()
            .orElseThrow();
    assertThat(cluster.tls())
        .contains(new ClusterConfig.Tls(Path.of("one.pem"), Path.of("one.key"), Path.of("ca.pem")));
    assertThat(List.copyOf(cluster.members())).hasSize(2);
  }
}

package io.blipmq.server;

import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assumptions.assumeThat;

import io.blipmq.api.internal.NodeTrust;
import io.blipmq.api.internal.PemFiles;
import io.blipmq.server.config.ServerConfig;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The name constraints of the root in {@code cluster.tls_ca} apply to the nodes. */
final class NodeNamesIT {
  @TempDir static Path folder;

  @BeforeAll
  static void issue() throws Exception {
    var openssl = new OpenSsl(folder);
    assumeThat(openssl.isInstalled()).as("openssl is installed").isTrue();
    openssl.issue(
        "root", OpenSsl.EC, "-addext nameConstraints=critical,permitted;DNS:nodes.example");
    openssl.issue("branch", OpenSsl.EC, "-CA root.pem -CAkey root.key");
    for (String issuer : new String[] {"root", "branch"}) {
      for (String zone : new String[] {"nodes", "other"}) {
        openssl.issue(
            issuer + "-" + zone,
            OpenSsl.EC,
            "-CA %s.pem -CAkey %s.key -addext subjectAltName=DNS:n1.%s.example"
                .formatted(issuer, issuer, zone));
      }
    }
    openssl.concatenate("both.pem", "root.pem", "branch.pem");
  }

  private static X509Certificate[] chain(String name) throws Exception {
    return PemFiles.certificates(folder.resolve(name + ".pem")).toArray(X509Certificate[]::new);
  }

  @ParameterizedTest
  @CsvSource({"root.pem, root", "both.pem, branch"})
  void aPeerOutsideThemIsRefused(String trusted, String issuer) throws Exception {
    var trust = new NodeTrust(PemFiles.certificates(folder.resolve(trusted)));
    trust.checkClientTrusted(chain(issuer + "-nodes"), "EC");
    trust.checkServerTrusted(chain(issuer + "-nodes"), "UNKNOWN");
    assertThatThrownBy(() -> trust.checkClientTrusted(chain(issuer + "-other"), "EC"))
        .isInstanceOf(CertificateException.class)
        .hasMessageContaining("outside the name constraints of CN=root");
    assertThatThrownBy(() -> trust.checkServerTrusted(chain(issuer + "-other"), "UNKNOWN"))
        .hasMessageContaining("outside the name constraints of CN=root");
  }

  private static String freePort() throws Exception {
    try (var socket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      return Integer.toString(socket.getLocalPort());
    }
  }

  @Test
  void theCheckStopsANodeThatIsOutsideThem() throws Exception {
    Map<String, String> options =
        Map.of(
            "server.port",
            freePort(),
            "metrics.enabled",
            "false",
            "wal.directory",
            folder.resolve("wal").toString(),
            "cluster.node",
            "n1",
            "cluster.nodes",
            "n1=127.0.0.1:" + freePort(),
            "cluster.tls_ca",
            folder.resolve("root.pem").toString(),
            "tls.certificates",
            folder.resolve("root-other.pem").toString(),
            "tls.keys",
            folder.resolve("root-other.key").toString());
    ServerConfig config = ServerConfig.load(Optional.empty(), Map.of(), options);
    assertThatThrownBy(() -> StartCheck.run(config))
        .hasMessageContaining("cluster.tls_ca: the certificate of CN=root-other is outside");
  }
}

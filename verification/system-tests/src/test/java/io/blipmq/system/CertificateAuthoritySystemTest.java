package io.blipmq.system;

import static io.blipmq.system.Authorities.EC;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.blipmq.server.config.ServerConfig;
import io.blipmq.testkit.daemon.Ports;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Authorities that have expired, or that another one has issued. */
final class CertificateAuthoritySystemTest {
  @TempDir Path folder;

  private static String listener(Authorities files, int port, String authority) {
    return "mqtt+tls://127.0.0.1:%d?certificate_login=common_name&client_ca=%s"
        .formatted(port, files.file(authority));
  }

  @Test
  void theNodesAuthorityMayNotHaveIssuedThatOfTheDevices() throws Exception {
    Authorities files = Authorities.in(folder);
    files.authority("middle", "root");
    Map<String, String> options =
        Map.of(
            "server.listeners", listener(files, 0, "middle.pem"),
            "cluster.tls_ca", files.file("root.pem"));
    assertThatThrownBy(() -> ServerConfig.load(Optional.empty(), Map.of(), options))
        .hasMessageContaining("client_ca and cluster.tls_ca share an authority");
  }

  @Test
  void theNodesAuthorityMayNotVouchForClientsThatLogInOtherwise() throws Exception {
    String root = Authorities.in(folder).file("root.pem");
    Map.of("tls.client_ca", root, "server.listeners", "mqtt+tls://127.0.0.1:0?client_ca=" + root)
        .forEach((key, value) -> {
          Map<String, String> options = Map.of(key, value, "cluster.tls_ca", root);
          assertThatThrownBy(() -> ServerConfig.load(Optional.empty(), Map.of(), options))
              .hasMessageContaining("client_ca and cluster.tls_ca share an authority");
        });
  }

  @Test
  void anExpiredAuthorityIsReportedAndAdmitsNobody() throws Exception {
    Authorities files = Authorities.in(folder);
    files.expiredAuthority("old", "root");
    files.device("d1", "old", EC, "CN=d1");
    files.authority("new", "root");
    files.join("chain.pem", "root.pem", "old.pem");
    files.join("replaced.pem", "root.pem", "old.pem", "new.pem");
    files.run("req -x509 -key old.key -subj /CN=old -out again.pem");
    files.join("renewed.pem", "old.pem", "again.pem");
    int renewed = Ports.reserve();
    int alone = Ports.reserve();
    String listeners =
        String.join(
            ",",
            listener(files, alone, "old.pem"),
            listener(files, renewed, "renewed.pem"),
            listener(files, Ports.reserve(), "chain.pem"),
            listener(files, Ports.reserve(), "replaced.pem"));
    try (Daemon daemon =
            files.serve(Daemon.in(folder), 0).with("BLIPMQ_SERVER_LISTENERS", listeners).start();
        TlsPeer device = TlsPeer.to(alone, files.client("d1"))) {
      assertThat(daemon.output())
          .contains(files.file("old.pem") + " expired", files.file("chain.pem") + " expired")
          .doesNotContain(files.file("replaced.pem") + " expire");
      assertThat(device.connect("d1")).isFalse();
      try (TlsPeer kept = TlsPeer.to(renewed, files.client("d1"))) {
        assertThat(kept.connect("d1")).isTrue();
      }
    }
  }
}

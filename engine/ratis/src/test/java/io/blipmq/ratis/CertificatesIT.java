package io.blipmq.ratis;

import static io.blipmq.ratis.Nodes.await;
import static java.nio.file.StandardCopyOption.REPLACE_EXISTING;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.blipmq.cluster.ClusterConfig;
import io.blipmq.cluster.ClusterConfig.Tls;
import io.blipmq.cluster.Member;
import io.blipmq.testkit.tls.CertificateFiles;
import java.io.IOException;
import java.net.ConnectException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
class CertificatesIT {
  @Test
  void nodesTalkOnlyToThoseOfTheSameAuthority(@TempDir Path folder) throws IOException {
    Optional<Tls> ours = tls(folder, "ours");
    List<Member> members = RatisReplicatorIT.members("a", "b");
    try (var a = new TestNode("a", members, folder, ours);
        var b = new TestNode("b", members, folder, ours)) {
      a.start();
      b.start();
      await().until(() -> b.replicator.standing().members().size() == 2);
      await().until(() -> a.leads > 0 || b.leads > 0);

      for (Optional<Tls> other : List.of(tls(folder, "others"), Optional.<Tls>empty())) {
        assertThatThrownBy(() -> groups(members, folder, other))
            .isInstanceOf(ConnectException.class);
      }
      assertThat(groups(members, folder, ours)).isEqualTo(1);

      // Both the certificate and the authority are renewed while the nodes run.
      Optional<Tls> renewed = tls(folder, "renewed");
      Files.copy(renewed.orElseThrow().key(), ours.orElseThrow().key(), REPLACE_EXISTING);
      Files.copy(
          renewed.orElseThrow().certificate(), ours.orElseThrow().certificate(), REPLACE_EXISTING);
      await()
          .ignoreException(ConnectException.class)
          .until(() -> groups(members, folder, renewed) == 1);
    }
  }

  private static Optional<Tls> tls(Path folder, String authority) {
    var files = CertificateFiles.make(folder, authority, "EC");
    return Optional.of(new Tls(files.certificate(), files.key(), files.certificate()));
  }

  /** What the first node tells somebody with these certificates. */
  private static int groups(List<Member> members, Path folder, Optional<Tls> tls)
      throws IOException {
    var config = new ClusterConfig("b", members, "", folder, Duration.ofSeconds(1), 0, 0, tls);
    try (var peers =
        new Peers(
            RatisSettings.of(config, members.getLast()), NodeSecurity.of(config).parameters())) {
      return peers.groups(Peers.peer(members.getFirst())).size();
    }
  }
}

package io.blipmq.ratis;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.blipmq.cluster.ClusterConfig;
import io.blipmq.cluster.ClusterSecret;
import io.blipmq.cluster.Member;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Who may use the port of a node that has a secret. */
final class SecretIT {
  private static final String OURS = "the-secret-of-this-cluster";
  private static final String OTHER = "the-secret-of-another-cluster";

  @TempDir Path folder;
  private final List<Member> members = RatisReplicatorIT.members("a");

  private ClusterConfig config(String own, String accepted, boolean admitsUnproven) {
    var secret =
        new ClusterSecret(
            Optional.of(own).filter(text -> !text.isEmpty()),
            Optional.of(accepted).filter(text -> !text.isEmpty()),
            admitsUnproven);
    return new ClusterConfig(
        "a", members, "", folder, Duration.ofMillis(300), 0, 0, Optional.empty(), secret);
  }

  private static TestNode start(ClusterConfig config) {
    var node = new TestNode(config);
    node.start();
    await().until(() -> node.leads > 0);
    return node;
  }

  /** Asks the first question of a node that wants to join. */
  private static int groups(ClusterConfig asker, Member at) throws IOException {
    try (var peers = new Peers(RatisSettings.of(asker, at), NodeSecurity.of(asker).parameters())) {
      return peers.groups(Peers.peer(at)).size();
    }
  }

  private void assertAdmitted(ClusterConfig asker) {
    await()
        .ignoreException(ConnectException.class)
        .until(() -> groups(asker, members.getFirst()) == 1);
  }

  private void assertRefused(ClusterConfig asker) {
    assertThatThrownBy(() -> groups(asker, members.getFirst()))
        .isInstanceOf(ConnectException.class);
  }

  @Test
  void onlyThoseWhoProveTheSecretGetAnAnswer() {
    try (var _ = start(config(OURS, "", false))) {
      assertAdmitted(config(OURS, "", false));
      assertRefused(config("", "", false));
      assertRefused(config(OTHER, "", false));
      // This one believes the node, so the node itself must refuse it.
      assertRefused(config(OTHER, OURS, false));
    }
  }

  @Test
  void aNodeBelievesNoAnswerWithoutTheSecret() {
    try (var _ = start(config(OTHER, OURS, false))) {
      assertAdmitted(config(OURS, OTHER, false));
      assertAdmitted(config(OTHER, "", false));
      assertRefused(config(OURS, "", false));
      assertRefused(config("", "", false));
    }
  }

  @Test
  void aNodeThatIsToldToAdmitsBothKinds() {
    try (var _ = start(config(OURS, "", true))) {
      assertAdmitted(config(OURS, "", false));
      assertAdmitted(config("", OURS, true));
    }
  }

  @Test
  void theSecretDoesNotCrossTheWire() throws IOException {
    ClusterConfig config = config(OURS, "", false);
    var seen = new ByteArrayOutputStream();
    try (var _ = start(config);
        var tap = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      assertAdmitted(config);
      Thread.ofVirtual().start(() -> forward(tap, seen));
      assertThat(groups(config, new Member("a", "127.0.0.1:" + tap.getLocalPort()))).isOne();
    }
    assertThat(seen.toString(ISO_8859_1))
        .isNotEmpty()
        .doesNotContain(OURS, "HTTP/2", "BlipMQ node");
  }

  private void forward(ServerSocket tap, ByteArrayOutputStream seen) {
    try (Socket asker = tap.accept();
        Socket node = new Socket(InetAddress.getLoopbackAddress(), members.getFirst().port())) {
      Thread.ofVirtual().start(() -> copy(node, asker, seen));
      copy(asker, node, seen);
    } catch (IOException ended) {
      // The asker fails, if it has no answer yet.
    }
  }

  private static void copy(Socket from, Socket to, ByteArrayOutputStream seen) {
    byte[] bytes = new byte[1 << 16];
    try {
      for (int count; (count = from.getInputStream().read(bytes)) >= 0; ) {
        seen.write(bytes, 0, count);
        to.getOutputStream().write(bytes, 0, count);
      }
    } catch (IOException ended) {
      // One side has closed.
    }
  }
}

package io.blipmq.gateway;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.internal.PemFiles;
import io.blipmq.gateway.connection.auth.Authenticator;
import io.blipmq.gateway.connection.auth.Permissions;
import io.blipmq.gateway.connection.auth.Principal;
import io.blipmq.gateway.connection.auth.Users;
import io.blipmq.testkit.tls.CertificateFiles;
import io.netty.handler.ssl.JdkSslContext;
import io.netty.handler.ssl.SslContextBuilder;
import java.net.Socket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A leader takes a certificate's name only from a node, and only if it has rules for it. */
final class CertifiedRelayIT {
  private static final Authenticator WITH_RULES =
      Authenticator.OPEN.withUsers(new AnyCertificate());

  private CertificateFiles server;
  private CertificateFiles device;

  private record AnyCertificate() implements Users {
    @Override
    public boolean has(String userName) {
      return false;
    }

    @Override
    public CompletableFuture<Optional<Principal>> check(String user, String password, String id) {
      return Users.NONE.check(user, password, id);
    }

    @Override
    public Optional<Principal> named(String name, String clientId) {
      return Optional.of(new Principal(name, Permissions.NONE)).filter(Principal::isCertified);
    }
  }

  @BeforeEach
  void issue(@TempDir Path folder) {
    server = CertificateFiles.make(folder, "server", "EC");
    device = CertificateFiles.make(folder, "device", "EC");
  }

  private RunningNode node(String name, Authenticator logins) {
    var clients =
        new ClientCertificates(
            device.certificate(),
            Optional.empty(),
            Optional.of(ClientCertificates.Login.COMMON_NAME));
    var tls = new TlsConfig(List.of(server.certificate()), List.of(server.key()), Optional.empty());
    return new RunningNode(
        name,
        config -> config.withTls(tls).with(Listener.auto(RunningNode.ANY).withClients(clients)),
        logins,
        Optional.empty(),
        Duration.ofMinutes(1));
  }

  private String publishThroughAFollowerOf(RunningNode leader) throws Exception {
    PemFiles.Identity own = PemFiles.identity(device.certificate(), device.key());
    var context =
        (JdkSslContext)
            SslContextBuilder.forClient()
                .keyManager(own.key(), own.chain())
                .trustManager(PemFiles.certificates(server.certificate()))
                .build();
    try (RunningNode follower = node("n2", WITH_RULES).follow(leader);
        Socket client =
            context.context().getSocketFactory().createSocket("127.0.0.1", follower.port(1))) {
      String request =
          "POST /api/v1/topics/t/messages HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n";
      client.getOutputStream().write(request.getBytes(US_ASCII));
      return new String(client.getInputStream().readAllBytes(), US_ASCII);
    }
  }

  @Test
  void theNameReachesTheLeader() throws Exception {
    try (RunningNode leader = node("n1", WITH_RULES).lead()) {
      assertThat(publishThroughAFollowerOf(leader)).contains("cert:device may not publish to t");
    }
  }

  @Test
  void aLeaderWithoutCertificateLoginsRefusesTheClientEvenIfItIsOpen() throws Exception {
    try (RunningNode leader = node("n1", Authenticator.OPEN).lead()) {
      assertThat(publishThroughAFollowerOf(leader)).isEmpty();
    }
  }

  @Test
  void aPeerThatIsNoNodeCannotSupplyAName() throws Exception {
    try (RunningNode leader = node("n1", WITH_RULES).lead()) {
      leader.withoutKnownNodes();
      assertThat(publishThroughAFollowerOf(leader)).isEmpty();
    }
  }
}

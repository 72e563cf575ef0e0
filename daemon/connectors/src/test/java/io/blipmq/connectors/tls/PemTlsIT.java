package io.blipmq.connectors.tls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.blipmq.api.TlsOptions;
import io.blipmq.testkit.tls.CertificateFiles;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.FutureTask;
import javax.net.ssl.SSLSocket;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class PemTlsIT {
  private static final InetAddress LOOPBACK = InetAddress.ofLiteral("127.0.0.1");

  @TempDir private Path folder;

  @Test
  void trustsEveryCertificateOfAFileAndOffersItsOwnAndItsProtocol() throws Exception {
    CertificateFiles server = CertificateFiles.make(folder, "server.example", "EC");
    CertificateFiles client = CertificateFiles.make(folder, "client.example", "EC");
    String both = Files.readString(server.certificate()) + Files.readString(client.certificate());
    var trust = TlsOptions.defaults().withTrust(Files.writeString(folder.resolve("ca.pem"), both));
    var serving = PemTls.sockets(trust.withCertificate(server.certificate(), server.key()));
    var calling = PemTls.sockets(trust.withCertificate(client.certificate(), client.key()));

    try (var listener = new ServerSocket(0, 0, LOOPBACK);
        var plain = new Socket(LOOPBACK, listener.getLocalPort());
        Socket accepted = listener.accept()) {
      var other = (SSLSocket) serving.createSocket(accepted, InputStream.nullInputStream(), true);
      other.setNeedClientAuth(true);
      other.setHandshakeApplicationProtocolSelector((_, offered) -> offered.getFirst());
      var caller = new FutureTask<>(() -> other.getSession().getPeerPrincipal().getName());
      Thread.startVirtualThread(caller);

      var encrypted = (SSLSocket) PemTls.handshake(calling, plain, "127.0.0.1", "mqtt");
      assertThat(encrypted.getApplicationProtocol()).isEqualTo("mqtt");
      assertThat(caller.get()).contains("client.example");
    }
  }

  @Test
  void needsNoFilesButNamesOneThatIsMissing() throws IOException {
    assertThat(PemTls.renewing(TlsOptions.defaults()).get()).isNotNull();
    TlsOptions missing = TlsOptions.defaults().withTrust(folder.resolve("missing.pem"));
    assertThatThrownBy(() -> PemTls.renewing(missing))
        .isInstanceOf(IOException.class)
        .hasMessageContainingAll("cannot use the TLS files", "missing.pem");
  }
}

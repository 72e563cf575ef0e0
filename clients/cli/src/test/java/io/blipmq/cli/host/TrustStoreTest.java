package io.blipmq.cli.host;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.X509Certificate;
import java.util.Base64;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509TrustManager;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Which certificate authorities a release trusts. */
final class TrustStoreTest {
  @TempDir Path root;

  private Path file(String name, String text) throws IOException {
    Path file = root.resolve(name);
    Files.createDirectories(file.getParent());
    return Files.writeString(file, text);
  }

  @Test
  void prefersJavasStoreThenTheSystemsThenThePackedOne() throws IOException {
    Path java = root.resolve("runtime");
    Path packed = file("runtime/lib/security/cacerts.pem", "packed");
    file("etc/ssl/certs/ca-certificates.crt", "");
    assertThat(Host.trustStore(root, java)).contains(packed);

    Path system = file("etc/ssl/certs/ca-certificates.crt", "system");
    assertThat(Host.trustStore(root, java)).contains(system);

    file("runtime/lib/security/cacerts", "own");
    assertThat(Host.trustStore(root, java)).isEmpty();
  }

  @Test
  void trustsEveryCertificateThatItCanRead() throws Exception {
    X509Certificate[] known = authorities(TrustManagerFactory.getInstance("PKIX"), null);
    String text =
        "# Főtanúsítvány\n"
            + pem(known[0].getEncoded())
            + pem(new byte[] {1, 2, 3})
            + pem(known[1].getEncoded());
    var factory =
        TrustManagerFactory.getInstance(PemTrust.ALGORITHM, new PemTrust(file("bundle", text)));

    assertThat(authorities(factory, null)).containsExactlyInAnyOrder(known[0], known[1]);

    KeyStore chosen = KeyStore.getInstance(KeyStore.getDefaultType());
    chosen.load(null, null);
    chosen.setCertificateEntry("own", known[2]);
    assertThat(authorities(factory, chosen)).containsExactly(known[2]);
  }

  private static X509Certificate[] authorities(
      TrustManagerFactory factory, @Nullable KeyStore store) throws GeneralSecurityException {
    factory.init(store);
    return ((X509TrustManager) factory.getTrustManagers()[0]).getAcceptedIssuers();
  }

  private static String pem(byte[] certificate) {
    return "-----BEGIN CERTIFICATE-----\n%s\n-----END CERTIFICATE-----\n"
        .formatted(Base64.getMimeEncoder().encodeToString(certificate));
  }
}

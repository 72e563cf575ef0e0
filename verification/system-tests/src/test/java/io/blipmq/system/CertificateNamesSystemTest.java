package io.blipmq.system;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.internal.CertificateNames;
import io.blipmq.api.internal.PemFiles;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The names from which the start chooses the address in its suggested commands. */
final class CertificateNamesSystemTest {
  @Test
  void anAddressComesBeforeTheCommonName(@TempDir Path folder) throws Exception {
    var own = PemFiles.certificates(Path.of(Authorities.in(folder).file("server.pem"))).getFirst();
    assertThat(CertificateNames.hostsAndAddresses(own)).containsExactly("127.0.0.1", "server");
  }
}

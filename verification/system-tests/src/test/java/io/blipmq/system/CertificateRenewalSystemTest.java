package io.blipmq.system;

import static io.blipmq.system.Authorities.EC;
import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.testkit.daemon.Ports;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocket;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Files that change while the broker runs: its certificate, an authority and the ACL file. */
final class CertificateRenewalSystemTest {
  @TempDir Path folder;

  private static String get(int port, String path) throws IOException {
    try (var in = URI.create("http://127.0.0.1:" + port + path).toURL().openStream()) {
      return new String(in.readAllBytes(), StandardCharsets.UTF_8);
    }
  }

  @Test
  void anExpiredCertificateIsReportedUntilItsRenewalIsInUse() throws Exception {
    Authorities files = Authorities.in(folder);
    files.expired("own", "root");
    String gauge =
        "blipmq_certificate_expiry_seconds{kind=\"certificate\",file=\"%s\"} "
            .formatted(files.file("own.pem"));
    try (Daemon daemon =
        Daemon.in(folder)
            .with("BLIPMQ_TLS_CERTIFICATES", files.file("own.pem"))
            .with("BLIPMQ_TLS_KEYS", files.file("own.key"))
            .start()) {
      assertThat(daemon.output()).contains("event=certificate_expiry kind=certificate");
      assertThat(get(daemon.httpPort(), "/metrics")).contains(gauge + "-");

      files.join("own.pem", "server.pem");
      assertThat(get(daemon.port(), "/api/v1/explain")).contains("certificate-expired");
      files.join("own.key", "server.key");
      assertThat(get(daemon.port(), "/api/v1/explain")).doesNotContain("certificate-expir");
      assertThat(get(daemon.httpPort(), "/metrics")).contains(gauge).doesNotContain(gauge + "-");
    }
  }

  @Test
  void aDeviceIsClosedWhenItsRulesChangeOrItsAuthorityGoes() throws Exception {
    Authorities files = Authorities.in(folder);
    files.authority("other", "");
    files.device("d1");
    files.device("d2", "other", EC, "CN=d2");
    files.join("both.pem", "root.pem", "other.pem");
    Path acl = Files.writeString(folder.resolve("acl"), "pattern write a/%u\n");
    int port = Ports.reserve();
    int others = Ports.reserve();
    String listener = "mqtt+tls://127.0.0.1:%d?certificate_login=common_name&client_ca=%s";
    String listeners =
        listener.formatted(port, files.file("both.pem"))
            + ","
            + listener.formatted(others, files.file("other.pem"));
    SSLContext d1 = files.client("d1");
    try (Daemon daemon =
        files
            .serve(Daemon.in(folder), port)
            .with("BLIPMQ_SERVER_LISTENERS", listeners)
            .with("BLIPMQ_AUTH_ACL_FILE", acl.toString())
            .start()) {
      try (TlsPeer device = TlsPeer.to(port, d1)) {
        assertThat(device.connect("d1") && device.publish("a/d1")).isTrue();
        Files.writeString(acl, "pattern write b/%u\n");
        assertThat(Programs.runs("sh", "-c", "kill -HUP " + daemon.process().pid())).isTrue();
        device.awaitEnd();
      }
      // The JDK offers the session that it has for the first port.
      Socket plain = new Socket(InetAddress.getLoopbackAddress(), others);
      try (TlsPeer stray =
          new TlsPeer(
              (SSLSocket) d1.getSocketFactory().createSocket(plain, "127.0.0.1", port, true))) {
        assertThat(stray.connect("stray")).isFalse();
      }
      try (TlsPeer device = TlsPeer.to(port, d1);
          TlsPeer bystander = TlsPeer.to(port, files.client("d2"))) {
        assertThat(device.connect("d1") && bystander.connect("d2")).isTrue();
        assertThat(device.publish("a/d1")).isFalse();
        files.join("both.pem", "other.pem");
        device.awaitEnd();
        assertThat(bystander.publish("b/d2")).isTrue();
      }
    }
  }
}

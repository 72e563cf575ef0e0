package io.blipmq.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assumptions.assumeThat;

import io.blipmq.server.config.ServerConfig;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The check fails where the start does. */
final class StartCheckIT {
  private static final String HOOK =
      "connectors.webhooks=name=a;topic=t;url=https://127.0.0.1:1/;allow_private;secret=whsec_MDEyMzQ1Njc4OTAxMjM0NTY3ODkwMTIz";

  @TempDir Path folder;

  private ServerConfig config(String... settings) throws Exception {
    Map<String, String> options = new HashMap<>();
    options.put("server.port", "0");
    options.put("metrics.enabled", "false");
    options.put("wal.directory", folder.resolve("wal").toString());
    Path junk = Files.writeString(folder.resolve("junk"), "junk");
    for (String setting : settings) {
      String[] parts = setting.replace("JUNK", junk.toString()).split("=", 2);
      options.put(parts[0], parts[1]);
    }
    return ServerConfig.load(Optional.empty(), Map.of(), options);
  }

  private static void bothFail(ServerConfig config, String message) {
    assertThatThrownBy(() -> StartCheck.run(config))
        .isInstanceOf(StartFailedException.class)
        .hasMessageContaining(message);
    assertThatThrownBy(() -> BlipServer.start(config).close())
        .isInstanceOf(StartFailedException.class);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "tls.certificates=none.pem tls.keys=none.key | none.pem: no such file",
        "tls.certificates=JUNK tls.keys=JUNK | holds no certificate",
        "tls.certificates=JUNK | one key for each",
        "tls.required=true | needs a certificate",
        "wal.directory=JUNK | is not a folder",
        "wal.directory=JUNK/below | is not a folder",
        HOOK + ";tls_ca=JUNK | webhook a: ",
        HOOK + ";filter=(( | webhook a: ",
      })
  void failsForWhatTheConfigurationRefersTo(String settings, String message) throws Exception {
    bothFail(config(settings.split(" ", -1)), message);
  }

  @Test
  void namesTheLineThatConfirmsTheLockoutOfPlainClients() throws Exception {
    var openssl = new OpenSsl(folder);
    assumeThat(openssl.isInstalled()).as("openssl is installed").isTrue();
    openssl.issue("server", OpenSsl.EC, "");
    String certificate = "tls.certificates=" + folder.resolve("server.pem");
    String key = "tls.keys=" + folder.resolve("server.key");
    String authority = "tls.client_ca=" + folder.resolve("server.pem");
    assertThatThrownBy(() -> StartCheck.run(config(certificate, key, authority)))
        .isInstanceOf(StartFailedException.class)
        .hasMessageContaining("add this line to [tls]: required = true");
    assertThat(StartCheck.run(config(certificate, key, authority, "tls.required=true"))).isEmpty();
    assertThat(StartCheck.run(config(certificate, key))).isEmpty();
  }

  @Test
  @Tag("slow")
  void failsForAPortOfAnotherProgram() throws Exception {
    try (ServerSocket other = new ServerSocket(0, 5, InetAddress.getLoopbackAddress())) {
      bothFail(config("server.port=" + other.getLocalPort()), "the port is in use");
    }
  }

  @Test
  void failsForDamageThatAStrictStartRefuses() throws Exception {
    try (BlipServer server = BlipServer.start(config("wal.fsync_policy=always"))) {
      for (String text : List.of("first message", "second message")) {
        new ApiClient(server.port(), "").call(200, "POST", "topics/t/messages", text);
      }
    }
    Files.delete(folder.resolve("wal/journal.lock"));
    assertThat(StartCheck.run(config("wal.recovery=strict"))).isEmpty();
    Files.delete(folder.resolve("wal/journal.lock"));
    try (Stream<Path> files = Files.list(folder.resolve("wal"))) {
      for (Path file : files.filter(Files::isRegularFile).toList()) {
        String bytes = Files.readString(file, StandardCharsets.ISO_8859_1);
        Files.writeString(
            file, bytes.replace("first message", "first massage"), StandardCharsets.ISO_8859_1);
      }
    }
    bothFail(config("wal.recovery=strict"), "wal.recovery is strict");
  }

  @Test
  void createsNothingAndOnlyWarnsOfARunningBroker() throws Exception {
    assertThat(StartCheck.run(config(HOOK))).isEmpty();
    assertThat(folder.resolve("wal")).doesNotExist();
    try (BlipServer running = BlipServer.start(config())) {
      assertThat(StartCheck.run(config("server.port=" + running.port())))
          .singleElement()
          .asString()
          .contains("a broker is already running");
    }
  }

  @ParameterizedTest
  @CsvSource({
    "127.0.0.1, true",
    "LocalHost, true",
    "10.1.2.3, true",
    "[::1], true",
    "[fd00::1], true",
    "203.0.114.1, false",
    "[2600::1], false",
    "10.example, false"
  })
  void warnsOfAWebhookToAPrivateAddressThatIsNotAllowed(String host, boolean warns)
      throws Exception {
    String allowed = HOOK.replace("127.0.0.1", host);
    assertThat(config(allowed).warnings()).isEmpty();

    String warning =
        "webhook a: https://%s:1 is not a public address, so every request will fail; set allow_private = true"
            .formatted(host);
    assertThat(config(allowed.replace("allow_private;", "")).warnings())
        .isEqualTo(warns ? List.of(warning) : List.of());
  }

  @Test
  void warnsOfAConfigurationFileThatNobodyHasNamed() throws Exception {
    assertThat(ServerMain.unreadFile(folder)).isEmpty();
    Files.writeString(folder.resolve("blipmq.toml"), "");
    assertThat(ServerMain.unreadFile(folder).orElseThrow()).endsWith("add --config blipmq.toml");
  }
}

package io.blipmq.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.blipmq.server.config.ApiKeys;
import io.blipmq.server.config.PasswordHash;
import io.blipmq.server.config.ServerConfig;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * A stored will is published only while its key or user lasts. Each sample has the retained wills
 * of the same four clients; release 1.7.0 wrote the one without credentials. {@code
 * -Dblipmq.fixture=write} writes the other if it is missing; never replace them.
 */
final class StoredWillsIT {
  private static final Path WITHOUT_CREDENTIALS = Path.of("src/test/resources/stored-wills-0");
  private static final Path SAMPLE = Path.of("src/test/resources/stored-wills-1");
  private static final String ADMIN = "the-key-of-the-operator-who-reads-the-wills";
  private static final String UNNAMED = "a-long-key-that-has-only-a-place-in-a-list";
  private static final String NAMED = "a-long-key-that-has-a-name-of-its-own";
  private static final String SHORT = "short-key";

  /** The password "secret", with two salts. */
  private static final String HASH =
      "$6$Zmlyc3Qtc2FsdC0x$NA4QId52gU10642IDrds5LwtAZJlkVnr82E0OG6ToMQEqAV7wto97RJ/fuF20BRm2GMZPkDQ5IFS//1YJewR9g==";

  private static final String OTHER_HASH =
      "$6$b3RoZXItc2FsdC0y$5u5rU6aGiwNfES10NE/C2Y8ekai+rxXOBShMX11+CaeeUwkHsbDv9A3C0ZlkRX38DyKKkmnYxFQiZXnpGIJXrg==";

  @TempDir Path folder;

  private BlipServer start(List<String> unnamed, String named, String shortKey, String hash)
      throws Exception {
    return startWithUser(unnamed, named, shortKey, "user:" + hash);
  }

  private BlipServer startWithUser(List<String> unnamed, String named, String shortKey, String user)
      throws Exception {
    Path passwords = Files.writeString(folder.resolve("passwords"), user + "\n");
    String toml =
        """
        [auth]
        allowed_api_keys = ["%s"]
        password_file = "%s"
        [[auth.key]]
        name = "named"
        key = "%s"
        publish = ["#"]
        [[auth.key]]
        name = "short"
        key = "%s"
        publish = ["#"]
        """
            .formatted(String.join("\", \"", unnamed), passwords, named, shortKey);
    Path file = Files.writeString(folder.resolve("blipmq.toml"), toml);
    String journal = folder.resolve("wal").toString();
    var options = Map.of("server.port", "0", "metrics.enabled", "false", "wal.path", journal);
    return BlipServer.start(ServerConfig.load(Optional.of(file), Map.of(), options));
  }

  private BlipServer startUnchanged() throws Exception {
    return start(List.of(ADMIN, UNNAMED), NAMED, SHORT, HASH);
  }

  private static String text(String text) {
    return "\0" + (char) text.length() + text;
  }

  /** Connects with MQTT 3.1.1, and a retained will on {@code gone/NAME}. */
  private static RawClient connect(BlipServer server, String name, String password)
      throws IOException {
    return connect(server, name, password, text("gone/" + name) + text("offline"));
  }

  private static RawClient connect(BlipServer server, String name, String password, String will)
      throws IOException {
    var client = new RawClient(server.port());
    String flags = will.isEmpty() ? "\302" : "\346";
    String body =
        text("MQTT") + "\4" + flags + "\0\0" + text(name) + will + text(name) + text(password);
    client.write("\20" + (char) body.length() + body);
    assertThat(client.readText(4)).as("CONNACK of " + name).isEqualTo(" \2\0\0");
    return client;
  }

  /** Connects with MQTT 5, and goes away; its session and the delay of its will last an hour. */
  private static void leaveDelayedWill(BlipServer server, String name, String password)
      throws Exception {
    String hour = "\0\0\16\20";
    String session = "\5\21" + hour + text(name);
    String will = "\5\30" + hour + text("gone/" + name) + text("offline");
    String body = text("MQTT") + "\5\346\0\0" + session + will + text(name) + text(password);
    try (var client = new RawClient(server.port())) {
      client.write("\20" + (char) body.length() + body);
      assertThat(client.readText(4)).as("CONNACK of " + name).startsWith(" ").endsWith("\0\0");
    }
    var api = new ApiClient(server.port(), ADMIN);
    await().until(() -> !api.get("sessions").toString().contains("\"connected\":true"));
  }

  /** Stops a broker while the four clients are connected. */
  private void storeWills() throws Exception {
    List<RawClient> clients = new ArrayList<>();
    try (BlipServer server = startUnchanged()) {
      clients.add(connect(server, "unnamed", UNNAMED));
      clients.add(connect(server, "named", NAMED));
      clients.add(connect(server, "short", SHORT));
      clients.add(connect(server, "user", "secret"));
    } finally {
      for (RawClient client : clients) {
        client.close();
      }
    }
  }

  /** Waits for at least so many wills, returns their clients, and stops the broker. */
  private static List<String> published(BlipServer server, int count) throws Exception {
    try (server) {
      return await()
          .atMost(Duration.ofSeconds(60))
          .until(() -> retained(server), all -> all.size() >= count);
    }
  }

  private static List<String> retained(BlipServer server) throws Exception {
    String values = new ApiClient(server.port(), ADMIN).get("retained").toString();
    assertThat(values).doesNotContain("will-");
    return Stream.of("unnamed", "named", "short", "user")
        .filter(name -> values.contains("\"gone/" + name + "\""))
        .toList();
  }

  @Test
  void aPasswordThatIsHashedAnewKeepsItsWill() throws Exception {
    storeWills();
    assertThat(published(start(List.of(ADMIN, UNNAMED), NAMED, SHORT, OTHER_HASH), 4))
        .contains("user");
  }

  @Test
  void theSampleKeepsTheWillOfAPasswordThatIsHashedAnew() throws Exception {
    SampleBroker.copySegments(SAMPLE, folder.resolve("wal"));
    assertThat(published(start(List.of(ADMIN), NAMED + "2", SHORT + "2", OTHER_HASH), 1))
        .containsExactly("user");
  }

  @Test
  void aReloadEndsTheDelayedWillOfAChangedPasswordForGood() throws Exception {
    try (BlipServer server = startUnchanged()) {
      leaveDelayedWill(server, "user", "secret");
      leaveDelayedWill(server, "named", NAMED);
      Files.writeString(folder.resolve("passwords"), PasswordHash.line("user", "changed"));
      server.reload();
    }
    try (BlipServer server = startUnchanged()) {
      // A new session ends the old one, and with it the delay of its will.
      connect(server, "user", "secret", "").close();
      connect(server, "named", NAMED, "").close();
      assertThat(await().until(() -> retained(server), all -> all.contains("named")))
          .containsExactly("named");
    }
  }

  @Test
  void aChangedKeyOrARemovedUserEndsItsWill() throws Exception {
    storeWills();
    List<String> unnamed = List.of(ADMIN, UNNAMED + "2");
    assertThat(published(startWithUser(unnamed, NAMED + "2", SHORT + "2", "other:" + HASH), 0))
        .isEmpty();
    assertThat(published(startUnchanged(), 0)).doesNotContain("unnamed", "named", "user");
  }

  @Test
  void theSampleKeepsTheWillsOfUnchangedSecretsWhereverTheyAreListed() throws Exception {
    if ("write".equals(System.getProperty("blipmq.fixture")) && !Files.exists(SAMPLE)) {
      storeWills();
      SampleBroker.copySegments(folder.resolve("wal"), SAMPLE);
      return;
    }
    SampleBroker.copySegments(SAMPLE, folder.resolve("wal"));
    assertThat(published(start(List.of(UNNAMED, ADMIN), NAMED, SHORT, HASH), 4))
        .containsExactly("unnamed", "named", "short", "user");
  }

  @Test
  void theSampleLosesOnlyTheWillsOfEndedSecrets() throws Exception {
    SampleBroker.copySegments(SAMPLE, folder.resolve("wal"));
    assertThat(published(start(List.of(ADMIN), NAMED, SHORT + "2", HASH), 2))
        .containsExactly("named", "user");
  }

  @Test
  void theJournalHasNeitherASecretNorItsDigest() throws Exception {
    String journal = "";
    try (Stream<Path> files = Files.list(SAMPLE)) {
      for (Path file : files.toList()) {
        journal += Files.readString(file, StandardCharsets.ISO_8859_1);
      }
    }
    assertThat(journal).contains("will-credential");
    for (String secret : List.of(UNNAMED, NAMED, SHORT, HASH)) {
      assertThat(journal)
          .doesNotContain(secret, ApiKeys.Digest.of(secret).toString().substring(0, 16));
    }
  }

  @Test
  void willsWithoutCredentialsArePublished() throws Exception {
    SampleBroker.copySegments(WITHOUT_CREDENTIALS, folder.resolve("wal"));
    assertThat(published(startUnchanged(), 4)).containsExactly("unnamed", "named", "short", "user");
  }
}

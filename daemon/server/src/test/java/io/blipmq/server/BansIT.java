package io.blipmq.server;

import static io.blipmq.server.JwtClients.mqtt;
import static io.blipmq.server.JwtClients.readPacket;
import static io.blipmq.server.JwtClients.redis;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.blipmq.server.config.Passwords;
import io.blipmq.server.config.ServerConfig;
import io.blipmq.server.jwt.TokenProvider;
import java.io.IOException;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;
import tools.jackson.databind.JsonNode;

/** Bans and the fields of each kind of login, in a daemon. */
final class BansIT {
  private static final String ACCEPTED = "\40\0\0";
  private static final String BANNED = "\40\0\212";
  private static final String HASH = Passwords.OLD_USER.substring("old user:".length());
  private static final String PASSWORD = "s3cret";
  private static final String RULES = ";publish=#;subscribe=#;add_sender";
  private static final String SENSOR =
      "name=sensor;key=sensor-key;max_bytes_per_second=1024" + RULES;

  /** A sample journal; see {@link StoredStateIT}. The text file beside it holds its added key. */
  private static final Path SAMPLE = Path.of("src/test/resources/stored-bans-1");

  @TempDir Path folder;
  private final List<RawClient> clients = new ArrayList<>();
  private TokenProvider provider;
  private BlipServer server;
  private ApiClient root;

  @BeforeEach
  void begin() throws Exception {
    provider = TokenProvider.start();
    start("wal");
  }

  private void start(String journal) throws Exception {
    start(journal, Map.of("auth.allowed_api_keys", "root", "auth.keys", SENSOR));
  }

  private void start(String journal, Map<String, String> apiKeys) throws Exception {
    Path keys = Files.writeString(folder.resolve("keys.json"), provider.keySet());
    String issuer = "issuer=%s;audience=blipmq;jwks_file=%s".formatted(provider.issuer(), keys);
    Map<String, String> options =
        Map.of(
            "server.port",
            "0",
            "server.shutdown_timeout_ms",
            "0",
            "metrics.enabled",
            "false",
            "wal.directory",
            folder.resolve(journal).toString(),
            "auth.users",
            "name=anna;max_connections=2;password_hash=" + HASH + RULES,
            "auth.jwt",
            String.join(
                ",",
                issuer + RULES + ";max_connections=1",
                issuer + ";require=roles=admin;manage",
                issuer + ";require=roles=large;max_connections=2"));
    Map<String, String> all = new HashMap<>(options);
    all.putAll(apiKeys);
    server = BlipServer.start(ServerConfig.load(Optional.empty(), Map.of(), all));
    root = new ApiClient(server.port(), "root");
  }

  @AfterEach
  void stop() throws IOException {
    for (RawClient client : clients) {
      client.close();
    }
    server.close();
    provider.close();
  }

  private String token(String subject, String claims) {
    return provider.token(subject, Duration.ofHours(1), claims);
  }

  private String subject(String name) {
    return "jwt:" + provider.issuer() + "#" + name;
  }

  private static String ban(String login) {
    return "bans/" + URLEncoder.encode(login, StandardCharsets.UTF_8);
  }

  private RawClient keep(RawClient client) {
    clients.add(client);
    return client;
  }

  private RawClient device(String id, String token, String will, String connack)
      throws IOException {
    RawClient client = keep(mqtt(server.port(), id, token, will));
    assertThat(readPacket(client)).startsWith(connack);
    return client;
  }

  private JsonNode messages(String topic) throws IOException, InterruptedException {
    return root.get("topics/" + topic + "/messages?from=earliest&wait=1ms").path("messages");
  }

  @Test
  void aBannedSubjectStaysOutAfterARestartAndItsSessionKeepsItsMessages() throws Exception {
    String token = token("pump", "");
    RawClient pump = device("pump", token, "wills", ACCEPTED);
    pump.write(JwtClients.subscribe("commands"));
    assertThat(readPacket(pump)).startsWith("\220");

    root.call(200, "PUT", ban(subject("pump")) + "?reason=floods", "");
    pump.readToEnd();
    root.call(200, "POST", "topics/commands/messages", "kept");
    assertThat(messages("%24SYS%2Faudit").toString()).contains("ban.added", "floods");
    server.close();
    start("wal");

    device("pump", token, "", BANNED);
    new ApiClient(server.port(), token).call(403, "POST", "topics/t/messages", "x");
    assertThat(redis(keep(new RawClient(server.port())), "AUTH", token)).contains("is banned");
    assertThat(keep(RawClient.greeted(server.port())).auth(token).code()).isEqualTo(403);
    device("other", token("other", ""), "", ACCEPTED);
    assertThat(messages("wills")).isEmpty();

    root.call(204, "DELETE", ban(subject("pump")), "");
    assertThat(readPacket(device("pump", token, "", "\40\1\0"))).endsWith("kept");
    root.call(404, "DELETE", ban(subject("pump")), "");
  }

  @Test
  void aBanOfAClaimCoversEveryTokenWithThatValue() throws Exception {
    String listed = token("a", "'org':{'sites':['s1','s2']}");
    RawClient first = device("a", listed, "", ACCEPTED);
    RawClient other = device("b", token("b", "'org':{'sites':['s1']},'x':'s2'"), "", ACCEPTED);

    assertThat(root.call(200, "PUT", ban("claim:org.site=s2"), "").toString())
        .endsWith("\"closed\":0,\"replaced\":false}");
    assertThat(root.call(200, "PUT", ban("claim:org.sites=s2"), "").toString())
        .endsWith("\"closed\":1,\"replaced\":false}");
    first.readToEnd();
    device("a", listed, "", BANNED);
    device("c", token("c", "'org':{'sites':'s2'}"), "", BANNED);
    other.write("\300\0");
    assertThat(readPacket(other)).isEqualTo("\320");
  }

  @Test
  void aUserAndAKeyWithItsBrowserTokensCanBeBannedForATime() throws Exception {
    RawClient anna = keep(new RawClient(server.port()));
    assertThat(redis(anna, "AUTH", "anna", PASSWORD)).isEqualTo("+OK");
    var sensor = new ApiClient(server.port(), "sensor-key");
    String page =
        sensor.call(200, "POST", "tokens", "{\"topics\":[\"t\"]}").path("token").asString();

    assertThat(root.call(200, "PUT", ban("user:anna") + "?duration_ms=3600000", "").has("until"))
        .isTrue();
    root.call(200, "PUT", ban("sensor"), "");
    anna.readToEnd();
    assertThat(redis(keep(new RawClient(server.port())), "AUTH", "anna", PASSWORD))
        .contains("user:anna is banned until");
    assertThat(keep(RawClient.greeted(server.port())).auth("sensor-key").code()).isEqualTo(403);
    new ApiClient(server.port(), page).call(403, "GET", "topics/t/messages?wait=1ms", "");
    device("page", page, "", BANNED);

    root.call(200, "PUT", ban("sensor") + "?duration_ms=1", "");
    await().untilAsserted(() -> sensor.call(200, "POST", "topics/t/messages", "x"));
    assertThat(root.get("bans").findValuesAsString("login")).containsExactly("user:anna");
  }

  @Test
  void theAuditOfAClosedConnectionNamesTheOperator() throws Exception {
    device("pump", token("pump", ""), "", ACCEPTED);
    Logger log = (Logger) LoggerFactory.getLogger("io.blipmq.gateway.connection.Audit");
    var appender = new ListAppender<ILoggingEvent>();
    log.setLevel(Level.INFO);
    log.addAppender(appender);
    appender.start();
    try {
      root.call(200, "DELETE", "connections?client=pump", "");
    } finally {
      log.detachAppender(appender);
      log.setLevel(null);
    }

    assertThat(appender.list)
        .flatExtracting(ILoggingEvent::getKeyValuePairs)
        .extracting(pair -> pair.key + "=" + pair.value)
        .contains("principal=key-1", "target_principal=" + subject("pump"))
        .anyMatch(pair -> pair.startsWith("target_peer="));
  }

  @Test
  void aKeyWithoutANameCannotBeBanned() throws Exception {
    String body = "{\"name\":\"key-b\",\"manage\":true}";
    var other =
        new ApiClient(server.port(), root.call(200, "POST", "keys", body).path("key").asString());

    assertThat(other.call(409, "PUT", ban("key-1"), "").toString()).contains("[[auth.key]]");
    root.call(200, "PUT", ban("key-b"), "");
  }

  @Test
  void anAdministratorAlwaysRemains() throws Exception {
    server.close();
    start("wal", Map.of("auth.keys", "name=first;key=root;manage"));
    var admin = new ApiClient(server.port(), token("boss", "'roles':['admin','large']"));

    root.call(409, "PUT", ban("first"), "");
    admin.call(409, "PUT", ban(subject("boss")), "");
    admin.call(409, "PUT", ban("claim:roles=admin"), "");
    assertThat(admin.call(409, "PUT", ban("first"), "").toString()).contains("the last API key");
    root.call(200, "POST", "keys", "{\"name\":\"second\",\"manage\":true}");
    admin.call(200, "PUT", ban("first"), "");
    admin.call(409, "PUT", ban("second"), "");
    root.call(403, "DELETE", ban("first"), "");
    assertThat(admin.call(409, "DELETE", "keys/second", "").toString()).contains("lift a ban");
    admin.call(204, "DELETE", ban("first"), "");
    admin.call(204, "DELETE", "keys/second", "");
  }

  @Test
  void refusesWhatWouldShutOutNobodyAndCallersWhoMayNotManage() throws Exception {
    for (String login : List.of("anna", "user:bob", "cert:d1", "jwt:https://other.example#a")) {
      root.call(400, "PUT", ban(login), "");
    }
    assertThat(root.call(400, "PUT", ban("sensor") + "?duration_ms=0", "").toString())
        .contains("a ban for 0s;");
    var sensor = new ApiClient(server.port(), "sensor-key");
    sensor.call(403, "PUT", ban("user:anna"), "");
    sensor.call(403, "GET", "bans", "");
  }

  @Test
  void everyKindOfTableSetsLimitsAndTheSender() throws Exception {
    var sensor = new ApiClient(server.port(), "sensor-key");
    sensor.call(200, "POST", "topics/t/messages", "x".repeat(200_000));
    sensor.call(429, "POST", "topics/t/messages", "x");
    RawClient anna = keep(new RawClient(server.port()));
    assertThat(redis(anna, "AUTH", "anna", PASSWORD)).isEqualTo("+OK");
    assertThat(redis(anna, "XADD", "t", "*", "a", "b")).startsWith("$");
    device("pump", token("pump", ""), "t", ACCEPTED).close();

    await()
        .untilAsserted(() ->
            assertThat(messages("t").findValuesAsString("blip-sender"))
                .containsExactly("sensor", "user:anna", subject("pump")));
    String large = token("large", "'roles':'large'");
    device("1", large, "", ACCEPTED);
    device("2", large, "", ACCEPTED);
    device("3", large, "", "\40\0\211");
    root.call(400, "POST", "keys", "{\"name\":\"a\",\"max_connections\":-1}");
  }

  @Test
  void storedBansAndTheLimitsOfAStoredKeyHold() throws Exception {
    Path key = Path.of(SAMPLE + ".txt");
    if ("write".equals(System.getProperty("blipmq.fixture")) && !Files.exists(SAMPLE)) {
      writeSample(key);
    }
    server.close();
    SampleBroker.copySegments(SAMPLE, folder.resolve("copy"));
    start("copy");

    JsonNode bans = root.get("bans").path("bans");
    assertThat(bans.findValuesAsString("login")).containsExactly("claim:tenant=acme", "sensor");
    assertThat(bans.findValuesAsString("reason")).containsExactly("", "floods");
    assertThat(bans.findValuesAsString("until")).singleElement().asString().startsWith("2126-");
    device("a", token("a", "'tenant':'acme'"), "", BANNED);
    device("b", "sensor-key", "", BANNED);
    var limited = new ApiClient(server.port(), Files.readString(key).strip());
    limited.call(200, "POST", "topics/t/messages", "x".repeat(1_000));
    limited.call(429, "POST", "topics/t/messages", "x");
    assertThat(messages("t").findValuesAsString("blip-sender")).containsExactly("limited");
    assertThat(root.get("keys").toString())
        .contains("\"max_messages_per_second\":5,\"max_bytes_per_second\":1,\"max_connections\":3");
  }

  private void writeSample(Path key) throws Exception {
    root.call(200, "PUT", ban("sensor") + "?reason=floods", "");
    root.call(200, "PUT", ban("user:anna") + "?duration_ms=1", "");
    root.call(200, "PUT", ban("claim:tenant=acme") + "?duration_ms=3150000000000", "");
    String body =
        """
        {"name":"limited","publish":["t"],"groups":["g"],"max_messages_per_second":5,
         "max_bytes_per_second":1,"max_connections":3,"add_sender":true}
        """;
    Files.writeString(key, root.call(200, "POST", "keys", body).path("key").asString() + "\n");
    server.close();
    SampleBroker.copySegments(folder.resolve("wal"), SAMPLE);
    start("wal");
  }
}

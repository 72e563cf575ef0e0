package io.blipmq.server;

import static io.blipmq.server.JwtClients.get;
import static io.blipmq.server.JwtClients.publish;
import static io.blipmq.server.JwtClients.readPacket;
import static io.blipmq.server.JwtClients.readUntil;
import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.server.config.ServerConfig;
import io.blipmq.server.jwt.TokenProvider;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A token gets neither the replies of another subject nor the messages of an earlier token. */
final class JwtPrivacyIT {
  private static final String SERVICE = "the-key-of-the-service";
  private static final String CORRELATION = "same";

  private final List<RawClient> clients = new ArrayList<>();
  private TokenProvider provider;
  private BlipServer server;

  @BeforeEach
  void start(@TempDir Path folder) throws Exception {
    provider = TokenProvider.start();
    Path keys = Files.writeString(folder.resolve("keys.json"), provider.keySet());
    String rules =
        ";audience=blipmq;publish=quotes;subscribe=replies;subscribe=tenants/{tenant}/#;jwks_file="
            + keys;
    Map<String, String> options =
        Map.of(
            "server.port",
            "0",
            "server.shutdown_timeout_ms",
            "0",
            "mqtt.queue_qos0_messages",
            "true",
            "metrics.enabled",
            "false",
            "wal.path",
            folder.resolve("wal").toString(),
            "auth.allowed_api_keys",
            SERVICE,
            "auth.jwt",
            "issuer=shop" + rules + ",issuer=other" + rules);
    server = BlipServer.start(ServerConfig.load(Optional.empty(), Map.of(), options));
  }

  @AfterEach
  void stop() throws IOException {
    for (RawClient client : clients) {
      client.close();
    }
    server.close();
    provider.close();
  }

  private String token(String issuer, String subject, String tenant) {
    return provider.sign(
        "{'alg':'RS256','kid':'key-1'}",
        "{'iss':'%s','aud':'blipmq','sub':'%s','tenant':'%s','exp':9999999999}"
            .formatted(issuer, subject, tenant));
  }

  private RawClient connect(String credential) throws IOException {
    RawClient client = JwtClients.mqtt(server.port(), "device", credential, "");
    clients.add(client);
    assertThat(readPacket(client)).matches("(?s)\40.\0.*");
    return client;
  }

  private RawClient subscribe(String credential, String filter) throws IOException {
    RawClient client = connect(credential);
    client.write(JwtClients.subscribe(filter));
    assertThat(readPacket(client)).isEqualTo("\220\0\1\0\1");
    return client;
  }

  private RawClient replyEvents(String token) throws IOException {
    RawClient client = new RawClient(server.port());
    clients.add(client);
    assertThat(get(client, "/api/v1/events?topics=replies&access_token=" + token, ""))
        .startsWith("HTTP/1.1 200");
    return client;
  }

  /** Sends a request, which the service answers with this text. */
  private static void ask(RawClient requester, RawClient service, String answer)
      throws IOException {
    requester.write(publish("quotes", "replies", CORRELATION, "?"));
    String request = readPacket(service);
    // The correlation data is the property 9, with a length of two bytes.
    int length = request.indexOf("\11\0") + 2;
    String correlation = request.substring(length + 1, length + 1 + request.charAt(length));
    service.write(publish("replies", "", correlation, answer));
  }

  @Test
  void eachSubjectOfEachIssuerGetsOnlyItsOwnReplies() throws Exception {
    List<String> tokens =
        List.of(
            token("shop", "anna", "acme"),
            token("shop", "bert", "acme"),
            token("other", "anna", "acme"));
    RawClient service = subscribe(SERVICE, "quotes");
    List<RawClient> devices = new ArrayList<>();
    List<RawClient> pages = new ArrayList<>();
    for (String token : tokens) {
      devices.add(subscribe(token, "replies"));
      pages.add(replyEvents(token));
    }
    for (String round : List.of("first", "last")) {
      for (int i = 0; i < tokens.size(); i++) {
        ask(devices.get(i), service, round + " answer " + i);
      }
    }

    // The inbox keeps its order, so everybody's first reply precedes each last one.
    for (int i = 0; i < tokens.size(); i++) {
      assertThat(readPacket(devices.get(i))).contains(CORRELATION).endsWith("first answer " + i);
      assertThat(readPacket(devices.get(i))).endsWith("last answer " + i);
      assertThat(readUntil(pages.get(i), "last answer " + i))
          .contains("first answer " + i, "last answer " + i)
          .containsOnlyOnce("first answer");
    }
  }

  @Test
  void aReplyReachesAnotherTokenOfItsSubject() throws Exception {
    RawClient service = subscribe(SERVICE, "quotes");
    RawClient page = replyEvents(token("shop", "anna", "renewed"));
    ask(connect(token("shop", "anna", "acme")), service, "the answer");
    assertThat(readUntil(page, "the answer")).endsWith("the answer");
  }

  @Test
  void aSessionDeliversNothingThatOnlyItsEarlierTokenMayRead() throws Exception {
    var service = new ApiClient(server.port(), SERVICE);
    RawClient before = subscribe(token("shop", "anna", "acme"), "tenants/acme/#");
    service.call(200, "POST", "topics/tenants%2Facme%2Fa/messages", "unacknowledged");
    assertThat(readPacket(before)).endsWith("unacknowledged");
    before.write("\340\0");
    before.readToEnd();
    service.call(200, "POST", "topics/tenants%2Facme%2Fa/messages", "queued");

    String other = token("shop", "anna", "globex");
    assertThat(refusal(other)).contains("tenants/acme/#", "clean start");
    RawClient after = JwtClients.mqtt(server.port(), "device", other, "", true);
    clients.add(after);
    assertThat(readPacket(after)).startsWith("\40\0\0");
    after.write(JwtClients.subscribe("tenants/globex/#"));
    assertThat(readPacket(after)).isEqualTo("\220\0\1\0\1");
    service.call(200, "POST", "topics/tenants%2Facme%2Fa/messages", "new");
    service.call(200, "POST", "topics/tenants%2Fglobex%2Fa/messages", "own");
    assertThat(readPacket(after)).endsWith("own");
  }

  /** Returns the CONNACK that says "not authorized", after which nothing more may arrive. */
  private String refusal(String token) throws IOException {
    try (RawClient client = JwtClients.mqtt(server.port(), "device", token, "")) {
      String answer = readPacket(client);
      assertThat(answer).startsWith("\40\0\207");
      assertThat(readPacket(client)).isEmpty();
      return answer;
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1})
  void aTokenWithoutAClaimLeavesTheBacklogForTheNextToken(int qos) throws Exception {
    var service = new ApiClient(server.port(), SERVICE);
    RawClient before = connect(token("shop", "anna", "acme"));
    before.write(JwtClients.subscribe("tenants/acme/#", qos));
    assertThat(readPacket(before)).isEqualTo("\220\0\1\0" + (char) qos);
    before.write("\340\0");
    before.readToEnd();
    service.call(200, "POST", "topics/tenants%2Facme%2Fa/messages", "queued");

    assertThat(refusal(token("shop", "anna", ""))).contains("missing or unusable: tenant");
    service.call(200, "POST", "topics/tenants%2Facme%2Fa/messages", "meanwhile");

    RawClient after = connect(token("shop", "anna", "acme"));
    assertThat(readPacket(after)).endsWith("queued");
    assertThat(readPacket(after)).endsWith("meanwhile");
  }
}

package io.blipmq.gateway;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.gateway.connection.SessionIds;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;

/** An operator finds and removes clients by the IDs that they use, here through a follower. */
final class ClientSearchIT {
  private static final String[] ALL = {"Authorization", "Bearer all"};
  private static final String ANNA = "jwt:shop#anna";
  private static final String BOB = "jwt:shop#bob";

  private final KeyRing keys =
      new KeyRing()
          .with(ANNA, List.of(), List.of())
          .with(BOB, List.of(), List.of())
          .with("till", List.of(), List.of());
  private final RunningNode leader = node("n1");
  private final RunningNode follower = node("n2");
  private final HttpPeer http = new HttpPeer(follower.port());

  private RunningNode node(String name) {
    return new RunningNode(name, config -> config, keys, Optional.empty(), Duration.ofMinutes(1));
  }

  @BeforeEach
  void elect() throws IOException {
    follower.follow(leader.lead());
  }

  @AfterEach
  void close() throws IOException {
    http.close();
    follower.close();
    leader.close();
  }

  private MqttPeer device(String key, String id) {
    return MqttPeer.keyed(follower.port(), 4, key, id, false);
  }

  private JsonNode get(String path) {
    return http.get("/api/v1/" + path, ALL).expect(200).json();
  }

  private HttpPeer.Answer delete(String path) {
    return http.send("DELETE", "/api/v1/" + path.replace("#", "%23"), "", ALL);
  }

  @Test
  void findsByAPartOfTheClientIdOrTheLogin() {
    try (MqttPeer _ = device(ANNA, "Pump-1");
        MqttPeer _ = device("till", "lamp");
        MqttPeer _ = device(BOB, "pump-2");
        RedisPeer redis = new RedisPeer(follower.port())) {
      redis.call("AUTH till");
      assertThat(get("connections?search=PUMP").findValuesAsString("client"))
          .containsExactly(SessionIds.of("Pump-1", ANNA), SessionIds.of("pump-2", BOB));
      assertThat(get("connections?search=til&sort=id").findValuesAsString("protocol"))
          .containsExactly("mqtt", "redis");
      assertThat(get("sessions?search=bob").findValuesAsString("owner")).containsExactly(BOB);
      JsonNode first = get("sessions?search=pump&limit=1");
      assertThat(first.findValuesAsString("owner")).containsExactly(ANNA);
      JsonNode rest = get("sessions?search=pump&limit=1&after=" + first.get("next").asString());
      assertThat(rest.findValuesAsString("owner")).containsExactly(BOB);
      assertThat(rest.has("next")).isFalse();
    }
  }

  @Test
  void closesByTheClientIdAndNeverGuessesTheLogin() {
    try (MqttPeer anna = device(ANNA, "d7");
        MqttPeer bob = device(BOB, "d7");
        MqttPeer _ = device(BOB, "d70")) {
      delete("connections").problem(400, 400);
      delete("connections?client=").problem(400, 400);
      assertThat(delete("connections?client=d7").problem(409, 409).toString()).contains(ANNA, BOB);
      assertThat(delete("connections?client=d7&principal=" + BOB).expect(200).body())
          .contains("\"closed\":1");
      bob.closed();
      delete("connections?client=d7").expect(200);
      anna.closed();
      delete("connections?client=d7").expect(404);
      assertThat(get("connections?search=d7").findValuesAsString("client"))
          .containsExactly(SessionIds.of("d70", BOB));
    }
  }

  @Test
  void aListedClientNeverNamesTheSessionOfAnotherLogin() {
    device("till", "d7").disconnect();
    device(BOB, "d8").disconnect();
    try (MqttPeer _ = device(ANNA, "d7");
        MqttPeer _ = MqttPeer.keyed(follower.port(), 4, "till", "d8", true)) {
      String listed = get("connections?search=anna").findValuesAsString("client").getFirst();
      assertThat(get("connections?search=" + listed).findValuesAsString("principal"))
          .containsExactly(ANNA);
      delete("sessions/" + listed).expect(204);
      delete("sessions/d8").problem(409, 409);

      assertThat(get("sessions").findValuesAsString("owner")).containsExactly("till", BOB);
    }
  }

  @Test
  void deletesASessionByTheClientId() {
    device(ANNA, "d7").disconnect();
    device(BOB, "d7").disconnect();
    device("till", "d7").disconnect();
    device("till", "d7@home").disconnect();

    delete("sessions/d7").expect(204);
    assertThat(get("sessions").findValuesAsString("owner"))
        .containsExactlyInAnyOrder(ANNA, BOB, "till");
    assertThat(delete("sessions/d7").problem(409, 409).toString()).contains(ANNA, BOB);
    delete("sessions/d7?principal=till").expect(404);
    delete("sessions/d7?dry_run=true&principal=" + BOB).expect(200);
    delete("sessions/d7?principal=" + BOB).expect(204);
    delete("sessions/d7").expect(204);
    delete("sessions/d7").expect(404);
    assertThat(get("sessions").findValuesAsString("client")).containsExactly("d7@home");
  }
}

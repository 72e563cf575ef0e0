package io.blipmq.gateway;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.blipmq.gateway.connection.auth.Authenticator;
import io.blipmq.gateway.connection.auth.Principal;
import io.blipmq.gateway.connection.auth.Users;
import io.blipmq.wire.FrameDescriptor;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What happens to a client that has not logged in yet. */
final class AdmissionIT {
  private static final Authenticator NO_VALID_KEY =
      new Authenticator() {
        @Override
        public boolean required() {
          return true;
        }

        @Override
        public Optional<Principal> authenticate(String apiKey) {
          return Optional.empty();
        }
      };

  private static final Users NEVER_CHECKED =
      new Users() {
        @Override
        public boolean has(String userName) {
          return true;
        }

        @Override
        public CompletableFuture<Optional<Principal>> check(
            String userName, String password, String clientId) {
          return new CompletableFuture<>();
        }

        @Override
        public Optional<Principal> named(String principalName, String clientId) {
          return Optional.empty();
        }
      };

  @Test
  @Tag("slow")
  void aLoginThatWaitsTooLongForItsPasswordCheckIsToldSo() throws IOException {
    try (RunningGateway server =
            RunningGateway.with(
                NO_VALID_KEY.withUsers(NEVER_CHECKED),
                config -> config.withHelloDeadline(Duration.ofSeconds(2)));
        RedisPeer redis = new RedisPeer(server.port())) {
      redis.send("AUTH anna secret");
      String login = MqttPeer.text("c") + MqttPeer.text("anna") + MqttPeer.text("secret");
      MqttPeer mqtt =
          MqttPeer.silent(server.port()).send("10", MqttPeer.text("MQTT") + "05c2000000" + login);
      assertThat(mqtt.next().body()).as("server busy").startsWith("0089");
      assertThat(redis.next()).contains("too many password checks");
      redis.closed();
    }
  }

  @Test
  void clientsThatGiveUpBeforeTheirPasswordIsCheckedAreAStorm() {
    try (RunningGateway server =
        RunningGateway.with(NO_VALID_KEY.withUsers(NEVER_CHECKED), config -> config)) {
      String login = MqttPeer.text("c") + MqttPeer.text("anna") + MqttPeer.text("secret");
      for (int i = 0; i < 20; i++) {
        MqttPeer.silent(server.port())
            .send("10", MqttPeer.text("MQTT") + "05c2000000" + login)
            .close();
      }
      await()
          .untilAsserted(() ->
              assertThat(server.broker().admin().explain().findings())
                  .anySatisfy(finding -> {
                    assertThat(finding.code()).isEqualTo("login-storm");
                    assertThat(finding.why()).contains("20 waited for a password check");
                  }));
    }
  }

  @Test
  void everyNativeRequestBeforeAuthIsAnswered() {
    try (RunningGateway server = RunningGateway.withKeys("key");
        Peer peer = Peer.pushed(server.port())) {
      for (int type = FrameDescriptor.PUBLISH; type <= FrameDescriptor.LAST_TYPE; type++) {
        peer.sendHex("00000009%02x%016x".formatted(type, type))
            .expectNack(type, 401, "unauthenticated");
      }
    }
  }

  @ParameterizedTest
  @CsvSource({"'', 401", "mqtt, 401", "http, 200"})
  void aStrangerCanClaimOnlyAnAnonymousListenerThatTheLeaderHas(String protocol, int status)
      throws IOException {
    try (RunningNode leader =
            node(config ->
                protocol.isEmpty()
                    ? config
                    : config.with(Listener.fixed(RunningNode.ANY, protocol).withAnonymous(true)));
        RunningNode stranger =
            node(config -> config.with(Listener.auto(RunningNode.ANY).withAnonymous(true)));
        HttpPeer client =
            new HttpPeer(stranger.follow(leader.withoutKnownNodes().lead()).port(1))) {
      client.post("/api/v1/topics/t/messages", "x").expect(status);
    }
  }

  private static RunningNode node(UnaryOperator<GatewayConfig> configure) {
    return new RunningNode("n", configure, NO_VALID_KEY, Optional.empty(), Duration.ofMinutes(1));
  }
}

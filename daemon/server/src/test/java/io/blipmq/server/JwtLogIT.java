package io.blipmq.server;

import static io.blipmq.server.JwtClients.mqtt;
import static io.blipmq.server.JwtClients.readPacket;
import static io.blipmq.server.JwtClients.redis;
import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.server.jwt.TokenProvider;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What the daemon's log says about the tokens of an identity provider. */
final class JwtLogIT {
  @TempDir Path folder;

  private static String token(TokenProvider provider, String audience) {
    return provider.sign(
        "{'alg':'RS256','kid':'key-1'}",
        "{'iss':'shop','aud':'" + audience + "','sub':'anna','exp':9999999999}");
  }

  private static void logsRefusal(ServerProcess server, String audience) throws Exception {
    assertThat(server.line("audience (aud) is " + audience))
        .contains("reason=bad-login")
        .doesNotContain("eyJ");
  }

  @Test
  void namesCausesAndSubjectsButNoToken() throws Exception {
    Path keys = folder.resolve("keys.json");
    Map<String, String> environment =
        Map.of(
            "PORT", "0",
            "METRICS_PORT", "0",
            "BLIPMQ_WAL_ENABLED", "false",
            "BLIPMQ_AUTH_JWT", "issuer=shop;audience=blipmq;jwks_file=" + keys);
    try (TokenProvider provider = TokenProvider.start()) {
      Files.writeString(keys, provider.keySet());
      try (ServerProcess server = ServerProcess.start(folder, environment)) {
        String listen = ServerProcess.value(server.event("started"), "listen");
        int port = Integer.parseInt(listen.substring(listen.lastIndexOf(':') + 1));

        new ApiClient(port, "").call(401, "GET", "topics?access_token=" + token(provider, "h"), "");
        logsRefusal(server, "h");
        try (RawClient poll = RawClient.greeted(port);
            RawClient redis = new RawClient(port)) {
          poll.auth(token(provider, "n"));
          logsRefusal(server, "n");
          redis(redis, "AUTH", token(provider, "r"));
          logsRefusal(server, "r");
        }
        String misplaced = token(provider, "m");
        try (RawClient device = mqtt(port, misplaced, misplaced, "")) {
          device.readToEnd();
        }
        logsRefusal(server, "m");

        try (RawClient device = mqtt(port, "device", token(provider, "blipmq"), "")) {
          readPacket(device);
          // Journals hold this identifier, so its digest must never change.
          assertThat(server.event("connected"))
              .contains("principal=jwt:shop#anna", "client=device@XZRHVTpy7p15");
        }

        Files.delete(keys);
        server.signal("HUP");
        assertThat(server.event("jwt_keys_failed")).contains("known_keys=1", "cannot read");
      }
    }
  }
}

package io.blipmq.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.gateway.NodeGateway;
import io.blipmq.gateway.http.Response;
import io.blipmq.gateway.http.Routes.Route;
import io.blipmq.server.config.ServerConfig;
import io.blipmq.server.jwt.TokenProvider;
import io.blipmq.server.operations.FollowedKeys;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A node verifies tokens itself for the page that describes it, which needs no leader. */
final class JwtFollowerIT {
  private static String ownPage(NodeGateway node, String token) throws Exception {
    try (RawClient client = new RawClient(node.addresses().getFirst().getPort())) {
      return JwtClients.get(client, "/own", "Authorization: Bearer " + token + "\r\n");
    }
  }

  @Test
  void aNodeWithoutALeaderShowsItsOwnPageToAValidToken(@TempDir Path folder) throws Exception {
    try (TokenProvider provider = TokenProvider.start()) {
      Path file = Files.writeString(folder.resolve("keys.json"), provider.keySet());
      String table = "issuer=%s;audience=blipmq;jwks_file=%s".formatted(provider.issuer(), file);
      var options = Map.of("server.port", "0", "auth.jwt", table);
      var config = ServerConfig.load(Optional.empty(), Map.of(), options);
      Logins logins = Logins.open(config);
      try (NodeGateway node =
          NodeGateway.open(
              config.gateway(),
              new FollowedKeys(config.keys(), logins.users(), logins.jwts()).authenticator(),
              List.of(Route.get("/own", e -> e.answer(Response.text(200, "text/plain", "here")))),
              new NodeGateway.Cluster(
                  "n1", Optional::empty, Optional::empty, Duration.ofHours(1), Optional.empty()))) {
        assertThat(ownPage(node, provider.token("anna", Duration.ofHours(1), "")))
            .startsWith("HTTP/1.1 200");
        assertThat(ownPage(node, provider.token("anna", Duration.ofHours(-1), "")))
            .startsWith("HTTP/1.1 401");
      }
    }
  }
}

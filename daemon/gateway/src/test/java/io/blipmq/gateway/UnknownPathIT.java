package io.blipmq.gateway;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The advice for a path that the main port does not serve. */
final class UnknownPathIT {
  @ParameterizedTest
  @CsvSource({
    "/metrics, it is on the metrics port (metrics.port",
    "/healthz, it is on the metrics port (metrics.port",
    "/readyz?verbose, it is on the metrics port (metrics.port",
    "/leaderz, it is on the metrics port (metrics.port",
    "/api/v1/metrics, see /api/v1/openapi.json",
    "/nothing, see /api/v1/openapi.json",
  })
  void saysWhereToLook(String path, String advice) {
    try (RunningGateway server = RunningGateway.withKeys("key");
        HttpPeer http = new HttpPeer(server.port())) {
      assertThat(http.get(path).problem(404, 400).get("detail").asString())
          .startsWith("there is nothing at this path; " + advice);
    }
  }
}

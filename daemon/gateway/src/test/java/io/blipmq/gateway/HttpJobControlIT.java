package io.blipmq.gateway;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.SubscribeOptions;
import io.blipmq.gateway.connection.auth.Permissions;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Who may cancel and retry a job over HTTP, and how it is postponed. */
final class HttpJobControlIT {
  private static final String T = "/api/v1/topics/t";
  private static final String JOB = T + "/messages/0-0";
  private static final String[] ALL = bearer("all");

  private final KeyRing keys =
      new KeyRing()
          .with("worker", List.of(), List.of("t"))
          .with("wide", List.of(), List.of("#"))
          .with("writer", List.of("t"), List.of("other"))
          .with("watcher", Permissions.NONE.withWatch(true));
  @AutoClose private final RunningGateway server = RunningGateway.with(keys, config -> config);
  @AutoClose private final HttpPeer http = new HttpPeer(server.port());

  private static String[] bearer(String key) {
    return new String[] {"Authorization", "Bearer " + key};
  }

  @BeforeEach
  void createGroup() {
    http.post(T + "/receive?group=g&wait=0s", "", ALL).expect(200);
  }

  private String status(String group) {
    return http.get(JOB + "?group=" + group, ALL).json().get("status").asString();
  }

  @ParameterizedTest
  @ValueSource(strings = {"/cancel", "/retry"})
  void onlyAKeyThatMaySettleChangesAJob(String action) {
    http.post(T + "/messages", "x", ALL).expect(200);
    http.post(JOB + action, "", bearer("writer")).problem(403, 403);
    http.post(JOB + action, "", bearer("watcher")).problem(403, 403);
    assertThat(status("g")).isEqualTo("waiting");
    http.post(JOB + action, "", bearer("worker")).expect(200);
  }

  @ParameterizedTest
  @ValueSource(strings = {"wide", "worker"})
  void onlyAManagerCancelsAMessageInTheSessionOfAnotherClient(String key) {
    var session =
        server
            .broker()
            .subscribeToFilters(Optional.of("device"), SubscribeOptions.unnamed(), () -> {});
    server.broker().addFilter(session, "t");
    http.post(T + "/messages", "x", ALL).expect(200);

    http.post(JOB + "/cancel?group=device", "", bearer(key)).problem(403, 403);
    assertThat(
            http.post(JOB + "/cancel", "", bearer(key)).problem(403, 403).get("detail").asString())
        .contains("MQTT session", "name a group");
    assertThat(List.of(status("device"), status("g"))).containsOnly("waiting");

    http.post(JOB + "/cancel?group=g", "", bearer(key)).expect(200);
    http.post(JOB + "/cancel", "", ALL).expect(200);
    assertThat(List.of(status("device"), status("g"))).containsOnly("dropped");
  }

  @Test
  void aJobCannotBeBothPostponedAndRejected() {
    http.post(T + "/messages", "x", ALL).expect(200);
    String receipt = http.post(T + "/receive?group=g&wait=20s", "", ALL).receipts().getFirst();
    String nack =
        "{\"receipts\":[\"%s\"],\"postpone\":true,\"delay_ms\":1000,\"dead_letter\":true}"
            .formatted(receipt);
    http.post(T + "/nack", nack, ALL).problem(400, 400);
    assertThat(status("g")).isEqualTo("running");
  }
}

package io.blipmq.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.server.config.ServerConfig;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What a mirror's restart does to an MQTT session that also reads a topic of the edge itself. */
final class MirrorSessionsIT {
  @TempDir Path folder;

  private BlipServer startEdge(int sourcePort) throws Exception {
    Path file = folder.resolve("edge.toml");
    Files.writeString(
        file,
        """
        [[connectors.bridge]]
        name = "edge"
        url = "blip://127.0.0.1:%d"
        mirror = true
        in = ["flags/#"]
        """
            .formatted(sourcePort));
    return start(Optional.of(file), "edge");
  }

  private BlipServer start(Optional<Path> file, String name) throws Exception {
    String journal = folder.resolve(name).toString();
    var options = Map.of("server.port", "0", "metrics.enabled", "false", "wal.path", journal);
    return BlipServer.start(ServerConfig.load(file, Map.of(), options));
  }

  @FunctionalInterface
  private interface Check {
    void run(BlipServer edge) throws Exception;
  }

  /** Runs a check after a restart, before which some commands were waiting. */
  private void afterRestart(String filter, int commands, Check check) throws Exception {
    try (BlipServer source = start(Optional.empty(), "source")) {
      try (BlipServer edge = startEdge(source.port())) {
        try (var device = new HouseholdDevice(edge.port(), "till", HouseholdDevice.FOREVER)) {
          device.subscribe("flags/#", 1);
          device.subscribe(filter, 1);
        }
        for (int i = 0; i < commands; i++) {
          new ApiClient(edge.port(), "").call(200, "POST", "topics/commands/messages", "open");
        }
      }
      try (BlipServer edge = startEdge(source.port())) {
        check.run(edge);
      }
    }
  }

  private static String sessions(BlipServer edge) throws Exception {
    return new ApiClient(edge.port(), "").get("sessions").toString();
  }

  @ParameterizedTest
  @ValueSource(strings = {"commands", "$share/tills/commands"})
  void keepsItsLocalMessagesButIsReportedAsGoneOnce(String filter) throws Exception {
    afterRestart(
        filter,
        2,
        edge -> {
          assertThat(sessions(edge)).contains("\"till\"");
          try (var device = new HouseholdDevice(edge.port(), "till", HouseholdDevice.FOREVER)) {
            assertThat(device.sessionPresent).isFalse();
            device.receive(2);
          }
          try (var device = new HouseholdDevice(edge.port(), "till", HouseholdDevice.FOREVER)) {
            assertThat(device.sessionPresent).isTrue();
          }
        });
  }

  @Test
  void endsOtherwise() throws Exception {
    afterRestart("commands", 0, edge -> assertThat(sessions(edge)).doesNotContain("\"till\""));
  }
}

package io.blipmq.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.gateway.connection.config.MqttConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Opens a journal whose records mark the values that have moved between Redis lists. {@code
 * -Dblipmq.fixture=write} writes the sample if it is missing; never replace it.
 */
final class StoredMovesIT {
  private static final Path FOLDER = Path.of("src/test/resources/stored-moves-1");
  private static final Instant WRITTEN = Instant.parse("2030-01-01T00:00:00Z");

  @Test
  void movedValuesAreOnlyInTheirNewList(@TempDir Path temp) throws IOException {
    if ("write".equals(System.getProperty("blipmq.fixture")) && !Files.exists(FOLDER)) {
      write(temp.resolve("written"));
    }
    SampleBroker.copySegments(FOLDER, temp.resolve("copy"));
    Instant start = WRITTEN.plus(Duration.ofMinutes(1));
    try (var sample = new SampleBroker(temp.resolve("copy"), start, MqttConfig.defaults())) {
      assertThat(sample.redis("LRANGE jobs 0 -1")).isEqualTo("c");
      assertThat(sample.redis("LRANGE taken 0 -1")).isEqualTo("a b");
    }
  }

  private static void write(Path folder) throws IOException {
    try (var sample = new SampleBroker(folder, WRITTEN, MqttConfig.defaults())) {
      String move = "LMOVE jobs taken LEFT RIGHT";
      assertThat(sample.redis("RPUSH jobs a b c", move, move)).isEqualTo("b");
    }
    SampleBroker.copySegments(folder, FOLDER);
  }
}

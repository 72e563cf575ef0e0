package io.blipmq.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.Retention;
import io.blipmq.api.TopicOptions;
import io.blipmq.api.TopicSettings;
import io.blipmq.core.access.BrokerAccess;
import io.blipmq.gateway.connection.config.MqttConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Opens a journal whose streams have version 2, in which a timestamped topic without a retention is
 * not a stream. {@code -Dblipmq.fixture=write} writes the sample if it is missing; never replace
 * it.
 */
final class StoredStreamsIT {
  private static final Path FOLDER = Path.of("src/test/resources/stored-streams-1");
  private static final Instant WRITTEN = Instant.parse("2030-01-01T00:00:00Z");

  @Test
  void onlyTheStreamKeepsEverything(@TempDir Path temp) throws IOException {
    if ("write".equals(System.getProperty("blipmq.fixture")) && !Files.exists(FOLDER)) {
      write(temp.resolve("written"));
    }
    SampleBroker.copySegments(FOLDER, temp.resolve("copy"));
    Instant start = WRITTEN.plus(Duration.ofDays(30));
    try (var sample = new SampleBroker(temp.resolve("copy"), start, MqttConfig.defaults())) {
      assertThat(sample.broker.table(BrokerAccess.DECLARED_STREAMS).entries().get("#").text())
          .isEqualTo("2");
      assertThat(sample.redis("XLEN ledger")).isEqualTo("1");
      assertThat(sample.broker.topic("ledger").options().retention())
          .contains(Retention.unlimited());
      assertThat(sample.broker.topic("readings").settings().brokerTimestamps()).isTrue();
      assertThat(sample.broker.topic("readings").options().retention()).isEmpty();
    }
  }

  private static void write(Path folder) throws IOException {
    try (var sample = new SampleBroker(folder, WRITTEN, MqttConfig.defaults())) {
      var admin = sample.broker.admin();
      admin.create("readings", TopicOptions.defaults());
      admin.alterTopic("readings", TopicSettings.unchanged().withBrokerTimestamps());
      assertThat(sample.redis("XADD ledger * n 1", "XLEN ledger")).isEqualTo("1");
    }
    SampleBroker.copySegments(folder, FOLDER);
  }
}

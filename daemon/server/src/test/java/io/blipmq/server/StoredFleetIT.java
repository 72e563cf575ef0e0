package io.blipmq.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.blipmq.api.BlipMQ;
import io.blipmq.api.EmbeddedOptions;
import io.blipmq.api.Message;
import io.blipmq.server.config.ServerConfig;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/**
 * Opens a sample journal of release 1.4.0 with more than 1,000 API keys, and with retained values
 * whose TTL counts from their receipt; see {@link StoredStateIT}. The text file beside it holds the
 * first and the last key.
 */
final class StoredFleetIT {
  private static final Path FOLDER = Path.of("src/test/resources/stored-fleet-1");
  private static final Path KEYS = Path.of(FOLDER + ".txt");
  private static final List<String> DEVICES =
      IntStream.rangeClosed(1_000, 2_010).mapToObj(number -> "d" + number).toList();

  private static BlipServer server;
  private static ApiClient root;

  @BeforeAll
  static void open(@TempDir Path temp) throws Exception {
    if ("write".equals(System.getProperty("blipmq.fixture")) && !Files.exists(FOLDER)) {
      write(temp.resolve("written"));
    }
    SampleBroker.copySegments(FOLDER, temp.resolve("copy"));
    server = start(temp.resolve("copy"));
    root = new ApiClient(server.port(), "root");
  }

  @AfterAll
  static void close() {
    server.close();
  }

  @Test
  void everyKeyRemainsWithItsPermissions() throws Exception {
    List<String> names = new ArrayList<>(root.get("keys?limit=1000").findValuesAsString("name"));
    names.addAll(root.get("keys?after=" + names.getLast()).findValuesAsString("name"));
    assertThat(names).containsSequence(DEVICES);

    List<String> keys = Files.readAllLines(KEYS);
    new ApiClient(server.port(), keys.getFirst()).call(200, "POST", "topics/d1000/messages", "x");
    var last = new ApiClient(server.port(), keys.getLast());
    last.call(200, "POST", "topics/d2010/messages", "x");
    last.call(403, "POST", "topics/d1000/messages", "x");
  }

  @Test
  void aValueKeepsItsHeaderAndAgesFromItsCreationAfterTheRestart() throws Exception {
    JsonNode retained =
        await().until(() -> root.get("retained"), it -> it.get("retained").size() < 2);
    assertThat(retained.findValuesAsString("topic")).containsExactly("beats/lasting");
    assertThat(retained.findValuesAsString("blip-ttl-from-receipt")).containsExactly("true");
  }

  private static void write(Path scratch) throws Exception {
    try (BlipServer writer = start(scratch)) {
      var http = new ApiClient(writer.port(), "root");
      List<String> keys = new ArrayList<>();
      for (String device : DEVICES) {
        String body = "{\"name\":\"%s\",\"publish\":[\"%s\"]}".formatted(device, device);
        keys.add(http.call(200, "POST", "keys", body).get("key").asString());
      }
      Files.write(KEYS, List.of(keys.getFirst(), keys.getLast()));
    }
    try (BlipMQ client = BlipMQ.open(EmbeddedOptions.journaled(scratch))) {
      Message.Builder beat = Message.builder("up").retained().ttlFromReceipt().createdMillis(1);
      client.publish("beats/ended", beat.ttl(Duration.ofDays(50 * 365)).build());
      client.publish("beats/lasting", beat.ttl(Duration.ofDays(200 * 365)).build());
      SampleBroker.copySegments(scratch, FOLDER);
    }
  }

  private static BlipServer start(Path journal) throws Exception {
    Map<String, String> options =
        Map.of(
            "server.port", "0",
            "metrics.enabled", "false",
            "auth.allowed_api_keys", "root",
            "wal.fsync_policy", "none",
            "wal.path", journal.toString());
    return BlipServer.start(ServerConfig.load(Optional.empty(), Map.of(), options));
  }
}

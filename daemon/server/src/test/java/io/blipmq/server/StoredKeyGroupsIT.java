package io.blipmq.server;

import io.blipmq.server.config.ServerConfig;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Opens a sample journal with an API key that has groups; see {@link StoredStateIT}. The text file
 * beside it holds the key.
 */
final class StoredKeyGroupsIT {
  private static final Path FOLDER = Path.of("src/test/resources/stored-key-groups-2");
  private static final Path KEY = Path.of(FOLDER + ".txt");

  @Test
  void theKeyKeepsItsGroups(@TempDir Path temp) throws Exception {
    if ("write".equals(System.getProperty("blipmq.fixture")) && !Files.exists(FOLDER)) {
      write(temp.resolve("written"));
    }
    SampleBroker.copySegments(FOLDER, temp.resolve("copy"));
    try (BlipServer server = start(temp.resolve("copy"))) {
      var acme = new ApiClient(server.port(), Files.readString(KEY).strip());
      acme.call(204, "PUT", "topics/news/groups/acme-1", "");
      acme.call(403, "PUT", "topics/news/groups/globex-1", "");
    }
  }

  private static void write(Path scratch) throws Exception {
    try (BlipServer writer = start(scratch)) {
      String body = "{\"name\":\"acme\",\"subscribe\":[\"news\"],\"groups\":[\"acme-*\"]}";
      var added = new ApiClient(writer.port(), "root").call(200, "POST", "keys", body);
      Files.writeString(KEY, added.get("key").asString() + "\n");
    }
    SampleBroker.copySegments(scratch, FOLDER);
  }

  private static BlipServer start(Path journal) throws Exception {
    Map<String, String> options =
        Map.of(
            "server.port", "0",
            "metrics.enabled", "false",
            "auth.allowed_api_keys", "root",
            "wal.path", journal.toString());
    return BlipServer.start(ServerConfig.load(Optional.empty(), Map.of(), options));
  }
}

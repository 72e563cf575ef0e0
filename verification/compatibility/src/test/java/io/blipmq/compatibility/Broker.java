package io.blipmq.compatibility;

import io.blipmq.server.BlipServer;
import io.blipmq.server.StartFailedException;
import io.blipmq.server.config.ConfigException;
import io.blipmq.server.config.ServerConfig;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/** Starts the daemon in this process, on free ports of the loopback address. */
final class Broker {
  static final String API_KEY = "compatibility-key";

  private Broker() {}

  /** Starts a daemon that demands {@link #API_KEY}, unless the environment says otherwise. */
  static BlipServer start(Path journal, Map<String, String> environment)
      throws ConfigException, StartFailedException {
    Map<String, String> all = new HashMap<>();
    all.put("BLIPMQ_SERVER_PORT", "0");
    all.put("BLIPMQ_METRICS_PORT", "0");
    all.put("BLIPMQ_SERVER_SHUTDOWN_TIMEOUT_MS", "0");
    all.put("BLIPMQ_WAL_DIRECTORY", journal.toString());
    all.put("BLIPMQ_WAL_SEGMENT_SIZE_BYTES", "1048576");
    all.put("BLIPMQ_AUTH_ALLOWED_API_KEYS", API_KEY);
    // A group stores no number of retries unless one is set, but the recordings show the one in
    // force.
    all.put("BLIPMQ_DELIVERY_MAX_RETRIES", "3");
    all.putAll(environment);
    return BlipServer.start(ServerConfig.load(Optional.empty(), all, Map.of()));
  }

  static String address(BlipServer server) {
    return "127.0.0.1:" + server.port();
  }
}

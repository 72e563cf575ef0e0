package io.blipmq.system.requests;

import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.testkit.daemon.DaemonProcess;
import io.blipmq.testkit.daemon.Ports;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.StringJoiner;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** A real broker with a heap of 128 MB and every {@link Key}, and an administrator's view of it. */
final class SmallBroker extends DaemonProcess {
  static final Path HOME = Path.of("../../clients/cli/target/blipmq").toAbsolutePath();

  /** The log line before an exception, the exception's message, and its first stack frames. */
  private static final Pattern EXCEPTION_HEAD =
      Pattern.compile("(?m)^.*\\R\\S.*\\R(?:\\tat .*\\R){1,12}");

  private final int anonymousPort = Ports.reserve();
  private @Nullable Peer http;
  private @Nullable Peer redis;
  private int fixtures;

  private SmallBroker(Path folder) {
    super(folder, HOME.resolve("blipmq.jar"), Duration.ofMinutes(1));
    jvmFlags().addAll(List.of("-Xmx128m", "-XX:+ExitOnOutOfMemoryError"));
    jvmFlags().addAll(List.of("-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1"));
    settings().put("PORT", "0");
    settings().put("METRICS_PORT", "0");
    settings().put("FSYNC_POLICY", "none");
    settings().put("BLIPMQ_WAL_SEGMENT_SIZE_BYTES", "2MB");
    settings().put("BLIPMQ_SERVER_LISTENERS", "auto://127.0.0.1:" + anonymousPort + "?anonymous");
    settings().put("BLIPMQ_AUTH_ALLOWED_API_KEYS", Key.ADMIN.secret());
    // A protocol without logins has the permissions of the key that its topic is named after.
    var anonymous = new StringBuilder("anonymous");
    var keys = new StringJoiner(",");
    for (Key key : Key.values()) {
      anonymous.append(key.publish ? ";publish=" + key.label() + "/#" : "");
      anonymous.append(key.subscribe ? ";subscribe=" + key.label() + "/#" : "");
      if (key != Key.ADMIN && key != Key.NOBODY && key != Key.TOKEN) {
        keys.add(key.entry());
      }
    }
    settings().put("BLIPMQ_AUTH_KEYS", keys.add(anonymous).toString());
  }

  static SmallBroker start(Path folder) throws IOException {
    var broker = new SmallBroker(folder);
    broker.beginAndWait();
    JsonNode issued = broker.require("POST", "/tokens", "{\"topics\":[\"#\"],\"ttl_ms\":\"24h\"}");
    Key.ISSUED_TOKEN.set(issued.get("token").asString());
    return broker;
  }

  int port(Dialect dialect) {
    return dialect.carriesKeys() ? port() : anonymousPort;
  }

  int nextFixture() {
    return ++fixtures;
  }

  /** Returns the answer, which is a problem document if there is no such thing. */
  JsonNode get(String path) throws IOException {
    return JsonMapper.shared().readTree(HttpDialect.body(send("GET", path)));
  }

  /** Sends a request in the notation of {@link HttpDialect}, and fails if it is refused. */
  JsonNode require(String... words) throws IOException {
    String response = send(words);
    assertThat(response).as("%s %s", words[0], words[1]).startsWith("HTTP/1.1 20");
    return JsonMapper.shared().readTree(HttpDialect.body(response));
  }

  String send(String... words) throws IOException {
    if (http == null) {
      http = Peer.connectFromOwnPort(port());
    }
    http.clear();
    String request = HttpDialect.request(List.of(words), Key.ADMIN);
    String response = http.exchange(request, HttpDialect::isComplete);
    assertThat(response)
        .as(() -> "the answer to %s %s; the log:%n%s".formatted(words[0], words[1], logExcerpt()))
        .isNotEmpty();
    return response;
  }

  /** Returns the first lines of the first exceptions in the log, and then its last lines. */
  private String logExcerpt() {
    String log = output() + errors();
    return EXCEPTION_HEAD
            .matcher(log)
            .results()
            .limit(3)
            .map(MatchResult::group)
            .collect(joining("...\n", "", "...\n"))
        + log.substring(Math.max(0, log.length() - 2_000));
  }

  /** Sends a Redis command, and returns the reply with spaces between its lines. */
  String redis(String... words) throws IOException {
    var dialect = new RedisDialect();
    if (redis == null) {
      redis = Peer.connect(port(), false);
      dialect.logIn(redis, Key.ADMIN, "");
    }
    redis.clear();
    dialect.exchange(redis, List.of(RedisDialect.command(words)));
    return redis.received().replace("$5\r\nfence\r\n", "").replace("\r\n", " ").strip();
  }

  /** Closes the administrator's connections, which the broker would close once they are idle. */
  void disconnect() throws IOException {
    for (Peer peer : Stream.of(http, redis).filter(Objects::nonNull).toList()) {
      peer.close();
    }
    http = null;
    redis = null;
  }

  /** Fails if the broker has ended, has run out of memory, or has logged an error. */
  void assertHealthy() {
    assertThat((output() + errors()).lines())
        .filteredOn(line -> line.contains(" ERROR ") || line.contains("OutOfMemory"))
        .as("the broker's log")
        .isEmpty();
    assertThat(process().isAlive()).as("the broker is running").isTrue();
  }
}

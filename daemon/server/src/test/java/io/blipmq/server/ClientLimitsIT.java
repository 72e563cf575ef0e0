package io.blipmq.server;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.blipmq.server.config.ServerConfig;
import io.netty.util.NetUtil;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.Socket;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/** The limits on sessions and subscriptions name the setting that helps. */
final class ClientLimitsIT {
  @TempDir Path folder;

  @Test
  void aConnectionMayHaveAsManyChannelsAsTheSettingAllows() throws Exception {
    int most = 10_001;
    try (BlipServer server = start("server.max_subscriptions_per_connection", most);
        Socket redis = new Socket(NetUtil.LOCALHOST4, server.port())) {
      var replies = new BufferedReader(new InputStreamReader(redis.getInputStream(), ISO_8859_1));

      send(redis, subscribe(0, most));
      assertThat(
              replies
                  .lines()
                  .filter(one -> one.equals(":" + most) || one.startsWith("-"))
                  .findFirst())
          .contains(":" + most);

      send(redis, subscribe(most, most + 1));
      assertThat(replies.readLine())
          .contains("at most 10001 subscriptions", "server.max_subscriptions_per_connection");
    }
  }

  @Test
  void warnsOnceWhenNineTenthsOfTheSessionsAreTaken() throws Exception {
    Logger log = (Logger) LoggerFactory.getLogger("io.blipmq.gateway.mqtt.Sessions");
    var appender = new ListAppender<ILoggingEvent>();
    log.setLevel(Level.WARN);
    log.addAppender(appender);
    appender.start();
    try (BlipServer server = start("mqtt.max_sessions", 10)) {
      for (int i = 0; i < 8; i++) {
        assertThat(isAdmitted(server, i)).isTrue();
      }
      assertThat(appender.list).isEmpty();
      assertThat(explain(server)).doesNotContain("mqtt-sessions-short");

      assertThat(isAdmitted(server, 8)).isTrue();
      assertThat(explain(server))
          .contains("mqtt-sessions-short", "9 sessions of the 10", "mqtt.max_session_expiry_ms");

      assertThat(isAdmitted(server, 9)).isTrue();
      assertThat(isAdmitted(server, 10)).isFalse();
      assertThat(explain(server)).contains("New persistent MQTT sessions are refused");
      assertThat(appender.list)
          .extracting(ILoggingEvent::getFormattedMessage)
          .singleElement()
          .asString()
          .startsWith("event=mqtt_sessions_short sessions=9 limit=10 ")
          .contains("mqtt.max_session_expiry_ms");
    } finally {
      log.detachAppender(appender);
      log.setLevel(null);
    }
  }

  private static String subscribe(int from, int to) {
    return IntStream.range(from, to)
        .mapToObj(i -> "$5\r\n%05d\r\n".formatted(i))
        .collect(Collectors.joining("", "*" + (to - from + 1) + "\r\n$9\r\nSUBSCRIBE\r\n", ""));
  }

  /** Connects with a persistent session of MQTT 3.1.1. */
  private static boolean isAdmitted(BlipServer server, int client) throws IOException {
    try (Socket device = new Socket(NetUtil.LOCALHOST4, server.port())) {
      send(device, "\20\16\0\4MQTT\4\0\0\0\0\2" + "%02d".formatted(client));
      return device.getInputStream().readNBytes(4)[3] == 0;
    }
  }

  private static String explain(BlipServer server) throws IOException {
    try (Socket http = new Socket(NetUtil.LOCALHOST4, server.port())) {
      send(http, "GET /api/v1/explain HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n");
      return new String(http.getInputStream().readAllBytes(), ISO_8859_1);
    }
  }

  private static void send(Socket socket, String bytes) throws IOException {
    socket.getOutputStream().write(bytes.getBytes(ISO_8859_1));
  }

  private BlipServer start(String key, int value) throws Exception {
    Map<String, String> options =
        Map.of(
            "server.port",
            "0",
            "metrics.port",
            "0",
            "wal.path",
            folder.resolve("wal").toString(),
            key,
            Integer.toString(value));
    return BlipServer.start(ServerConfig.load(Optional.empty(), Map.of(), options));
  }
}

package io.blipmq.gateway;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

@EnabledOnOs(OS.LINUX)
final class KeepAliveProbesIT {
  @Test
  void aSilentRedisClientIsProbedAfterFiveMinutes() throws IOException {
    for (Transport transport : List.of(Transport.jdk(), Transport.best())) {
      try (RunningGateway gateway = RunningGateway.start(config -> config, transport);
          Socket client = new Socket(InetAddress.getLoopbackAddress(), gateway.port())) {
        client.getOutputStream().write("*1\r\n$4\r\nPING\r\n".getBytes(US_ASCII));
        assertThat(client.getInputStream().readNBytes(7)).asString(US_ASCII).startsWith("+PONG");

        await().untilAsserted(() -> assertThat(secondsToProbe(client)).isBetween(200L, 300L));
      }
    }
  }

  /** Reads the kernel's keep-alive timer of the broker's end; 0 while another timer runs. */
  private static long secondsToProbe(Socket client) throws IOException {
    var row =
        Pattern.compile(
            ":%04X \\w+:%04X 01 \\S+ 02:(\\w+)".formatted(client.getPort(), client.getLocalPort()));
    for (Path table : List.of(Path.of("/proc/net/tcp"), Path.of("/proc/net/tcp6"))) {
      Matcher found = row.matcher(Files.exists(table) ? Files.readString(table) : "");
      if (found.find()) {
        return Long.parseLong(found.group(1), 16) / 100;
      }
    }
    return 0;
  }
}

package io.blipmq.server;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What the daemon's log says about logins that an operator expects to work, or to end. */
final class LoginWarningsIT {
  private static final String SETTING = "ignore_unknown_logins";
  private static final int BAD_LOGIN = 4;

  @TempDir Path folder;

  private final Map<String, String> environment =
      new HashMap<>(Map.of("PORT", "0", "METRICS_PORT", "0", "BLIPMQ_WAL_ENABLED", "false"));

  private void addPasswordFile() throws IOException {
    String hash = "$7$101$" + "A".repeat(16) + "$" + "A".repeat(86) + "==";
    Path file = Files.writeString(folder.resolve("passwd"), "anna:" + hash);
    environment.put("BLIPMQ_AUTH_PASSWORD_FILE", file.toString());
  }

  @Test
  void anAnonymousListenerNamesTheSettingThatAdmitsUnknownLogins() throws Exception {
    addPasswordFile();
    environment.put(
        "BLIPMQ_SERVER_LISTENERS",
        "mqtt://127.0.0.1:0?anonymous,mqtt://127.0.0.1:0?anonymous&"
            + SETTING
            + ",mqtt://127.0.0.1:0");
    try (ServerProcess server = ServerProcess.start(folder, environment)) {
      int[] ports =
          Pattern.compile(":(\\d+)")
              .matcher(ServerProcess.value(server.event("started"), "more"))
              .results()
              .mapToInt(port -> Integer.parseInt(port.group(1)))
              .toArray();
      int anonymous = ports[0];
      int lenient = ports[1];
      int closed = ports[2];
      for (String user : List.of("", "DVES_USER")) {
        assertThat(logIn(anonymous, user)).isEqualTo(BAD_LOGIN);
        assertThat(server.line("bad-login")).contains(SETTING).doesNotContain("DVES");
        assertThat(logIn(lenient, user)).isZero();
        assertThat(logIn(closed, user)).isEqualTo(BAD_LOGIN);
        assertThat(server.line("bad-login")).doesNotContain(SETTING);
      }
      assertThat(logIn(anonymous, "anna")).isEqualTo(BAD_LOGIN);
      assertThat(server.line("bad-login")).doesNotContain(SETTING);
    }
  }

  /** Sends the name as the password too, and returns the code of MQTT 3.1.1's CONNACK. */
  private static int logIn(int port, String user) throws IOException {
    var body = new ByteArrayOutputStream();
    var fields = new DataOutputStream(body);
    fields.writeUTF("MQTT");
    fields.write(new byte[] {4, (byte) 0xC2, 0, 60});
    for (String text : List.of("device", user, user)) {
      fields.writeUTF(text);
    }
    try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
      socket.getOutputStream().write(new byte[] {0x10, (byte) body.size()});
      body.writeTo(socket.getOutputStream());
      return socket.getInputStream().readNBytes(4)[3];
    }
  }

  @Test
  void warnsOnceIfNohupKeepsTheFilesFromReloading() throws Exception {
    addPasswordFile();
    assertThat(warningsAboutSighup("nohup"))
        .singleElement()
        .asString()
        .contains("WARN event=config_warning", "restart", "setsid");
  }

  @Test
  @Tag("slow")
  void isSilentWithoutSuchFilesOrIfTheSignalWorks() throws Exception {
    assertThat(warningsAboutSighup("nohup")).isEmpty();
    addPasswordFile();
    assertThat(warningsAboutSighup("env", "--default-signal=HUP")).isEmpty();
  }

  private List<String> warningsAboutSighup(String... launcher) throws Exception {
    try (ServerProcess server = ServerProcess.startWith(List.of(launcher), folder, environment)) {
      server.event("started");
      server.signal("TERM");
      List<String> lines = new ArrayList<>();
      do {
        lines.add(server.line(""));
      } while (!lines.getLast().contains("event=stopped"));
      return lines.stream().filter(line -> line.contains("SIGHUP")).toList();
    }
  }
}

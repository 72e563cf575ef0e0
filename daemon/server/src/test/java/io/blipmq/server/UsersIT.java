package io.blipmq.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.server.config.Passwords;
import io.blipmq.server.config.ServerConfig;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** MQTT clients log in with mosquitto's password and ACL files. */
final class UsersIT {
  private static final int ACCEPTED = 0;
  private static final int BAD_LOGIN = 4;
  private static final int NOT_AUTHORIZED = 5;
  private static final String ACL =
      """
      topic write anonymous
      user anna
      topic read home/#
      topic deny home/safe
      user old user
      topic write home/#
      pattern write home/by/%c
      """;

  private final List<AutoCloseable> opened = new ArrayList<>();

  @TempDir Path folder;

  @AfterEach
  void close() throws Exception {
    for (AutoCloseable each : opened.reversed()) {
      each.close();
    }
  }

  private BlipServer start() throws Exception {
    Files.write(folder.resolve("passwd"), List.of(Passwords.ANNA, Passwords.OLD_USER));
    Files.writeString(folder.resolve("acl"), ACL);
    Map<String, String> options =
        Map.of(
            "server.port", "0",
            "server.listeners",
                "mqtt://127.0.0.1:0?anonymous,mqtt://127.0.0.1:0?anonymous&ignore_unknown_logins",
            "metrics.enabled", "false",
            "wal.enabled", "false",
            "auth.allowed_api_keys", "root",
            "auth.password_file", folder.resolve("passwd").toString(),
            "auth.acl_file", folder.resolve("acl").toString());
    BlipServer server = BlipServer.start(ServerConfig.load(Optional.empty(), Map.of(), options));
    opened.add(server);
    return server;
  }

  private static int listener(BlipServer server, int index) throws Exception {
    String address =
        new ApiClient(server.port(), "root")
            .get("broker")
            .get("listeners")
            .get(index)
            .get("address")
            .asString();
    return Integer.parseInt(address.substring(address.lastIndexOf(':') + 1));
  }

  @Test
  void letsInUsersAndKeysAndNobodyElse() throws Exception {
    BlipServer server = start();
    int strict = server.port();
    assertThat(new Device(strict, "a", "anna", "pässwort").code).isEqualTo(ACCEPTED);
    assertThat(new Device(strict, "b", "anna", "root").code)
        .as("a key, as before")
        .isEqualTo(ACCEPTED);
    assertThat(new Device(strict, "c", "anna", "s3cret").code).isEqualTo(BAD_LOGIN);
    assertThat(new Device(strict, "d", "anna").code).isEqualTo(BAD_LOGIN);
    assertThat(new Device(strict, "e").code).isEqualTo(NOT_AUTHORIZED);
    new ApiClient(strict, "s3cret").call(401, "GET", "stats", "");

    int anonymous = listener(server, 1);
    assertThat(new Device(anonymous, "f").code).isEqualTo(ACCEPTED);
    assertThat(new Device(anonymous, "g", "DVES_USER", "DVES_PASS").code).isEqualTo(BAD_LOGIN);

    int lenient = listener(server, 2);
    assertThat(new Device(lenient, "h", "DVES_USER", "DVES_PASS").code).isEqualTo(ACCEPTED);
    assertThat(new Device(lenient, "i", "anna", "wrong").code).isEqualTo(BAD_LOGIN);
  }

  @Test
  void aUserSubscribesToEverythingAndGetsWhatTheAclPermits() throws Exception {
    BlipServer server = start();
    Device root = new Device(server.port(), "root", "", "root");
    Device writer = new Device(server.port(), "writer", "old user", "s3cret");
    root.retain("office/early");
    writer.retain("home/safe").retain("home/early");
    Device anna = new Device(server.port(), "phone", "anna", "pässwort");
    anna.subscribeToAll();
    assertThat(anna.nextTopic()).isEqualTo("home/early");

    root.retain("office/late");
    writer.retain("home/safe");
    new Device(listener(server, 1), "plug").retain("home/by/plug");
    assertThat(anna.nextTopic()).isEqualTo("home/by/plug");

    Files.write(folder.resolve("passwd"), List.of(Passwords.OLD_USER));
    server.reload();
    assertThat(anna.in.read()).as("the end of her connection").isEqualTo(-1);
    writer.retain("home/after");
  }

  private static String addKey(ApiClient root, String name) throws Exception {
    String key = "{\"name\":\"%s\",\"subscribe\":[\"#\"]}".formatted(name);
    return root.call(200, "POST", "keys", key).get("key").asString();
  }

  @Test
  void aReplacedKeyResumesTheSessionOnlyUnderTheOldName() throws Exception {
    int port = start().port();
    ApiClient root = new ApiClient(port, "root");
    Device old = new Device(port, false, "lamp", addKey(root, "lamp"));
    root.call(204, "DELETE", "keys/lamp", "");
    assertThat(old.in.read()).as("the end of its connection").isEqualTo(-1);

    String renamed = addKey(root, "lamp-2");
    assertThat(new Device(port, false, "lamp", renamed).code).isEqualTo(NOT_AUTHORIZED);
    assertThat(new Device(port, false, "lamp", addKey(root, "lamp")).resumed).isTrue();

    root.call(204, "DELETE", "sessions/lamp", "");
    assertThat(new Device(port, false, "lamp", renamed).code).isEqualTo(ACCEPTED);
  }

  private List<String> warnings(int users, int iterations) throws Exception {
    String hash = ":$7$" + iterations + "$c2Fs$" + "A".repeat(86) + "==";
    Path file = folder.resolve("passwd");
    Files.write(file, IntStream.range(0, users).mapToObj(i -> "d" + i + hash).toList());
    var options = Map.of("auth.password_file", file.toString(), "wal.enabled", "false");
    return ServerConfig.load(Optional.empty(), Map.of(), options).warnings();
  }

  @Test
  void warnsIfThePasswordsTakeMinutesTogether() throws Exception {
    assertThat(warnings(299, 210_000)).isEmpty();
    assertThat(warnings(10_000, 101)).isEmpty();
    assertThat(warnings(15_000, 210_000))
        .singleElement()
        .asString()
        .contains("15000 users", "100 processor minutes", "blipmq keys add");
  }

  /** Speaks MQTT 3.1.1 in packets of less than 128 bytes. */
  private final class Device {
    private final Socket socket;
    final DataInputStream in;
    final int code;
    final boolean resumed;

    /** Connects without a login, with a user name, or with a user name and a password. */
    Device(int port, String id, String... login) throws IOException {
      this(port, true, id, login);
    }

    Device(int port, boolean clean, String id, String... login) throws IOException {
      socket = new Socket(InetAddress.getLoopbackAddress(), port);
      opened.add(socket);
      socket.setSoTimeout(30_000);
      in = new DataInputStream(socket.getInputStream());
      List<byte[]> parts = new ArrayList<>();
      int flags =
          (clean ? 0x02 : 0) | (login.length > 0 ? 0x80 : 0) | (login.length > 1 ? 0x40 : 0);
      parts.addAll(List.of(text("MQTT"), new byte[] {4, (byte) flags, 0, 0}, text(id)));
      List.of(login).forEach(each -> parts.add(text(each)));
      send(0x10, parts);
      byte[] connack = read(0x20);
      resumed = connack[0] == 1;
      code = connack[1];
    }

    /** Publishes at QoS 1, and waits for the acknowledgement. */
    Device retain(String topic) throws IOException {
      send(0x33, List.of(text(topic), new byte[] {0, 1, 'x'}));
      read(0x40);
      return this;
    }

    void subscribeToAll() throws IOException {
      send(0x82, List.of(new byte[] {0, 1}, text("#"), new byte[] {0}));
      assertThat(read(0x90)[2]).isZero();
    }

    String nextTopic() throws IOException {
      byte[] body = read(0x30);
      return new String(body, 2, body[1], StandardCharsets.UTF_8);
    }

    private byte[] read(int type) throws IOException {
      assertThat(in.readUnsignedByte() & 0xF0).isEqualTo(type);
      return in.readNBytes(in.readUnsignedByte());
    }

    private void send(int first, List<byte[]> parts) throws IOException {
      ByteArrayOutputStream packet = new ByteArrayOutputStream();
      packet.write(first);
      packet.write(parts.stream().mapToInt(part -> part.length).sum());
      parts.forEach(packet::writeBytes);
      packet.writeTo(socket.getOutputStream());
    }

    private static byte[] text(String text) {
      byte[] bytes = ("\0\0" + text).getBytes(StandardCharsets.UTF_8);
      bytes[1] = (byte) (bytes.length - 2);
      return bytes;
    }
  }
}

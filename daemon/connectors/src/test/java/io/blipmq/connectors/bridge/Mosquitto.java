package io.blipmq.connectors.bridge;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.blipmq.testkit.daemon.Ports;
import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** A real mosquitto without persistence, with a port for TCP and one for WebSocket. */
record Mosquitto(Process process, int port, int webSocketPort) implements AutoCloseable {
  /** The configuration's lines apply to the port for TCP. */
  static Mosquitto start(Path folder, int port, String configuration) throws IOException {
    int webSocketPort = Ports.reserve();
    String text =
        String.join(
            "\n",
            "user " + System.getProperty("user.name"),
            "allow_anonymous true",
            "set_tcp_nodelay true",
            "listener " + webSocketPort + " 127.0.0.1",
            "protocol websockets",
            "socket_domain ipv4",
            "listener " + port + " 127.0.0.1",
            configuration + "\n");
    Path file = Files.writeString(folder.resolve("mosquitto.conf"), text);
    Path log = folder.resolve("mosquitto.log");
    Process process =
        new ProcessBuilder(program("mosquitto"), "-c", file.toString())
            .redirectErrorStream(true)
            .redirectOutput(log.toFile())
            .start();
    await()
        .pollInterval(Duration.ofMillis(10))
        .atMost(Duration.ofSeconds(50))
        .until(() -> !process.isAlive() || Files.readString(log).contains(" running"));
    assertThat(process.isAlive()).as(Files.readString(log)).isTrue();
    return new Mosquitto(process, port, webSocketPort);
  }

  private static String program(String name) {
    Optional<String> found =
        Stream.of(
                (System.getenv("PATH") + File.pathSeparator + "/usr/sbin")
                    .split(File.pathSeparator))
            .map(folder -> Path.of(folder, name))
            .filter(Files::isExecutable)
            .map(Path::toString)
            .findFirst();
    assumeTrue(found.isPresent(), "no " + name + ": apt install mosquitto mosquitto-clients");
    return found.orElseThrow();
  }

  void retain(String topic, String text) throws IOException, InterruptedException {
    run("mosquitto_pub", "-r", "-t", topic, "-m", text);
  }

  void publish(String topic, String text) throws IOException, InterruptedException {
    run("mosquitto_pub", "-t", topic, "-m", text);
  }

  /** Returns what a new subscriber gets first, with 1 in front if it is retained. */
  String read(String topic) throws IOException, InterruptedException {
    return run("mosquitto_sub", "-t", topic, "-C", "1", "-W", "50", "-F", "%r %p").strip();
  }

  private String run(String name, String... arguments) throws IOException, InterruptedException {
    List<String> command =
        new ArrayList<>(List.of(program(name), "-h", "127.0.0.1", "-p", "" + port, "-q", "1"));
    command.addAll(List.of(arguments));
    Process client = new ProcessBuilder(command).redirectErrorStream(true).start();
    String output = new String(client.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertThat(client.waitFor()).as(output).isZero();
    return output;
  }

  @Override
  public void close() {
    process.destroyForcibly().onExit().join();
  }
}

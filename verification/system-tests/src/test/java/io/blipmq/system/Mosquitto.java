package io.blipmq.system;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.blipmq.testkit.daemon.Ports;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.function.IntSupplier;
import java.util.stream.Stream;

/** A real mosquitto on a free port of the loopback. */
record Mosquitto(int port, Running process) implements AutoCloseable {
  private static final int ATTEMPTS = 3;

  /** Starts it with these further lines of configuration, and waits until it serves. */
  static Mosquitto start(Path folder, String configuration) throws IOException {
    return start(folder, configuration, Ports::reserve);
  }

  static Mosquitto start(Path folder, String configuration, IntSupplier ports) throws IOException {
    var program =
        Stream.of("mosquitto", "/usr/sbin/mosquitto")
            .filter(name -> Programs.exists(name, "-h"))
            .findFirst();
    assumeTrue(program.isPresent(), "no mosquitto: apt install mosquitto");
    for (int attempt = 1; ; attempt++) {
      int port = ports.getAsInt();
      String head =
          """
          user %s
          listener %d 127.0.0.1
          allow_anonymous true
          set_tcp_nodelay true
          """
              .formatted(System.getProperty("user.name"), port);
      Path file = Files.writeString(folder.resolve("mosquitto.conf"), head + configuration);
      Running process = Running.of(folder, program.get(), "-c", file.toString());
      try {
        process.says(" running");
        return new Mosquitto(port, process);
      } catch (AssertionError e) {
        // Somebody else may have taken the port meanwhile.
        process.close();
        if (attempt == ATTEMPTS) {
          throw e;
        }
      }
    }
  }

  @Override
  public void close() {
    process.close();
  }
}

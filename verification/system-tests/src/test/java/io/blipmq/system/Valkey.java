package io.blipmq.system;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.blipmq.testkit.daemon.Ports;
import java.io.IOException;
import java.nio.file.Path;

/** A real Valkey on a free port of the loopback, which stores nothing. */
record Valkey(int port, Running process) implements AutoCloseable {
  /** Starts it, and waits until it serves. */
  static Valkey start(Path folder) throws IOException {
    return start(folder, Ports.reserve());
  }

  static Valkey start(Path folder, int port) throws IOException {
    assumeTrue(
        Programs.runs("valkey-server", "--version"),
        "no valkey-server: run verification/scripts/clients.sh");
    // It looks at the timeouts of blocked clients `hz` times a second.
    String[] options = {"--bind", "127.0.0.1", "--save", "", "--hz", "500"};
    String[] command = {"valkey-server", "--port", "" + port, "--dir", folder.toString()};
    Running process = Running.of(folder, Running.join(command, options));
    try {
      process.says("Ready to accept connections");
    } catch (RuntimeException | AssertionError e) {
      process.close();
      throw e;
    }
    return new Valkey(port, process);
  }

  @Override
  public void close() {
    process.close();
  }
}

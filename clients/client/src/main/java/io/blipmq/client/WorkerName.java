package io.blipmq.client;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;

/** The name under which this process appears among a group's workers. */
final class WorkerName {
  /** Empty if the host's name is unknown; the broker then shows the connection's address. */
  static final String VALUE =
      variable("BLIPMQ_WORKER_NAME")
          .or(() -> host().map(host -> host + ":" + ProcessHandle.current().pid()))
          .orElse("");

  private WorkerName() {}

  /** Avoids {@code InetAddress.getLocalHost}, which can wait for DNS. */
  private static Optional<String> host() {
    try {
      return Files.readAllLines(Path.of("/proc/sys/kernel/hostname")).stream().findFirst();
    } catch (IOException e) {
      return variable("HOSTNAME").or(() -> variable("COMPUTERNAME"));
    }
  }

  private static Optional<String> variable(String name) {
    return Optional.ofNullable(System.getenv(name)).filter(value -> !value.isBlank());
  }
}

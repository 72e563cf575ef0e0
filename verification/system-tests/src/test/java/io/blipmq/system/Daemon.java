package io.blipmq.system;

import io.blipmq.testkit.daemon.DaemonProcess;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.function.Supplier;

/** A real broker on ports that are free, with a JVM that warns of everything. */
final class Daemon extends DaemonProcess {
  static final Path JAR =
      Path.of("../../clients/cli/target/blipmq/blipmq.jar").toAbsolutePath().normalize();

  private Supplier<List<String>> startFlags = QuickStart.DAEMON::flags;

  private Daemon(Path folder) {
    super(folder, jar(), Duration.ofMinutes(1));
    settings().put("PORT", "0");
    settings().put("METRICS_PORT", "0");
    jvmFlags().add("--sun-misc-unsafe-memory-access=deny");
    jvmFlags().add("-Xlog:disable");
    jvmFlags().add("-Xlog:all=warning:stderr");
  }

  /** The distribution that these tests run. */
  static Path jar() {
    if (!Files.exists(JAR)) {
      throw new AssertionError(JAR + " is missing; run mvn verify from the root");
    }
    return JAR;
  }

  /** Not started yet; the journal and the output go to that folder. */
  static Daemon in(Path folder) {
    return new Daemon(folder);
  }

  /** Replaces the flags of {@link QuickStart#DAEMON}. */
  Daemon withStartFlags(Supplier<List<String>> flags) {
    startFlags = flags;
    return this;
  }

  /** Another release never gets a cache, from which it could load today's classes. */
  @Override
  protected List<String> startFlags(Path jar) {
    return jar.equals(JAR) ? startFlags.get() : List.of("-XX:TieredStopAtLevel=1");
  }

  /** Sets the JVM flags that a node of a cluster needs. */
  Daemon asNode() {
    return withStartFlags(QuickStart.NODE::flags)
        .withJvmFlag("--sun-misc-unsafe-memory-access=allow");
  }

  /** Makes the permissions of files apply to it, even if the tests run as root. */
  Daemon unprivileged() {
    if ("root".equals(System.getProperty("user.name"))) {
      wrapper()
          .addAll(List.of("setpriv", "--inh-caps=-dac_override", "--bounding-set=-dac_override"));
    }
    return this;
  }

  Daemon with(String variable, String value) {
    settings().put(variable, value);
    return this;
  }

  Daemon without(String variable) {
    settings().remove(variable);
    return this;
  }

  String setting(String variable) {
    return settings().get(variable);
  }

  /** Takes the ports from its file instead of choosing free ones. */
  Daemon withConfig(Path file) {
    settings().clear();
    arguments().addAll(List.of("--config", file.toString()));
    return this;
  }

  /** Runs another command than start. */
  Daemon running(String... command) {
    startFlags = QuickStart.COMMAND::flags;
    arguments().clear();
    arguments().addAll(List.of(command));
    return this;
  }

  Daemon withJvmFlag(String flag) {
    jvmFlags().add(flag);
    return this;
  }

  /** Starts it and waits until it serves. */
  Daemon start() {
    beginAndWait();
    return this;
  }

  /** Starts it and does not wait. */
  Daemon launch() {
    begin();
    return this;
  }

  /** Waits until one that was launched serves. */
  void awaitStart() {
    awaitServing();
  }

  Socket socket() throws IOException {
    Socket socket = new Socket();
    socket.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), port()), 10_000);
    socket.setSoTimeout(10_000);
    return socket;
  }
}

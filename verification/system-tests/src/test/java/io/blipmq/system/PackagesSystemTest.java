package io.blipmq.system;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.blipmq.api.BlipMQ;
import io.blipmq.api.Consumer;
import io.blipmq.api.Delivery;
import io.blipmq.api.Job;
import io.blipmq.api.Message;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Runs the tests of the Python and Node.js packages, which start brokers of their own. */
@Timeout(value = 5, unit = TimeUnit.MINUTES)
final class PackagesSystemTest {
  private static final Path CLIENTS = Path.of("..", "..", "clients").toAbsolutePath().normalize();
  private static final Duration LONG = Duration.ofSeconds(60);

  @TempDir private Path folder;

  @Test
  void python() throws Exception {
    expectSuccess(start("python/tests", "", pythonWith("sys"), "-m", "unittest", "test_jobs"));
  }

  @Test
  @Tag("slow")
  void celery() throws Exception {
    expectSuccess(start("python/tests", "", pythonWith("celery"), "-m", "unittest", "test_celery"));
  }

  @Test
  void node() throws Exception {
    assumeTrue(
        Programs.runs("npm", "--version") && Files.exists(CLIENTS.resolve("node/node_modules")),
        "run npm ci in clients/node");
    expectSuccess(start("node", "", "npm", "test"));
  }

  @Test
  void javaAndPythonTakeEachOthersJobs() throws Exception {
    String program =
        """
        from blipmq import Queue
        with Queue("doubled").work(lambda job: job.data * 2):
            assert Queue("greeted").enqueue({"name": "Zoë"}, keep_result=True).result(60) == "hello"
        """;
    try (Daemon daemon = Daemon.in(folder).start();
        BlipMQ blip = daemon.client();
        Consumer greeter = blip.topic("greeted").subscribe("workers")) {
      Path script = Files.writeString(folder.resolve("both.py"), program);
      Process python =
          start("python", "127.0.0.1:" + daemon.port(), pythonWith("sys"), script.toString());
      try {
        Job doubled = blip.enqueue("doubled", Message.builder("21").keepResult().build());
        assertThat(doubled.await(LONG).result().map(Message::text)).hasValue("42");
        Delivery job = greeter.receive(LONG).orElseThrow();
        assertThat(job.text()).isEqualTo("{\"name\":\"Zoë\"}");
        blip.reply(job, Message.of("hello")).join();
        greeter.ack(job);
        expectSuccess(python);
      } finally {
        python.destroyForcibly();
      }
    }
  }

  /** Returns a Python 3.10 or newer that has a module, or skips the test. */
  private static String pythonWith(String module) {
    String check = "import sys, " + module + "; assert sys.version_info >= (3, 10)";
    String python =
        Stream.of("celery-python", "python3")
            .filter(name -> Programs.runs(name, "-c", check))
            .findFirst()
            .orElse("");
    assumeTrue(!python.isEmpty(), "no Python 3.10 with the module " + module);
    return python;
  }

  private Process start(String in, String address, String... command) throws IOException {
    String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
    Path launcher =
        Files.writeString(
            folder.resolve("launcher"),
            "#!/bin/sh\nexec '%s' -Xmx256m -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -jar '%s' \"$@\"\n"
                .formatted(java, Daemon.jar()));
    assertThat(launcher.toFile().setExecutable(true)).isTrue();
    ProcessBuilder builder =
        new ProcessBuilder(command)
            .directory(CLIENTS.resolve(in).toFile())
            .redirectErrorStream(true)
            .redirectOutput(folder.resolve("output").toFile());
    builder.environment().keySet().removeIf(name -> name.startsWith("BLIPMQ_"));
    builder.environment().put("BLIPMQ_LAUNCHER", launcher.toString());
    builder.environment().put("PYTHONPATH", CLIENTS.resolve("python/src").toString());
    builder.environment().put("PYTHONDONTWRITEBYTECODE", "1");
    if (!address.isEmpty()) {
      builder.environment().put("BLIPMQ_ADDR", address);
    }
    return builder.start();
  }

  private void expectSuccess(Process process) throws IOException, InterruptedException {
    try {
      int exitCode = process.waitFor();
      assertThat(exitCode).as(Files.readString(folder.resolve("output"))).isZero();
    } finally {
      process.descendants().forEach(ProcessHandle::destroyForcibly);
      process.destroyForcibly();
    }
  }
}

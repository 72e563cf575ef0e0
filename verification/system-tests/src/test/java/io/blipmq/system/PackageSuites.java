package io.blipmq.system;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Runs tests of the Python and Node.js packages, which start today's broker themselves. */
@Timeout(value = 10, unit = TimeUnit.MINUTES)
abstract class PackageSuites {
  static final Path CLIENTS = Path.of("..", "..", "clients").toAbsolutePath().normalize();

  @TempDir Path folder;
  Path clients = CLIENTS;

  /** Test modules of the Python package, and the module that their interpreter needs. */
  enum Suite {
    JOBS("sys", "test_jobs"),
    CELERY("celery", "test_celery"),
    CELERY_OPTIONS("celery", "test_celery_options"),
    DJANGO("django.tasks", "test_django"),
    DATABASE("psycopg", "test_django_database"),
    /** Django's Python is new enough for eager tasks. */
    ORDER("django.tasks", "test_order"),
    SERVERS("gunicorn", "test_servers"),
    /** Every module that no other suite names. */
    APPLICATIONS("sys", "");

    private final String requirement;
    private final String module;

    Suite(String requirement, String module) {
      this.requirement = requirement;
      this.module = module;
    }

    /** Returns those of its modules that a folder of packages has. */
    List<String> modulesIn(Path clients) throws IOException {
      try (Stream<Path> files = Files.list(clients.resolve("python/tests"))) {
        return files
            .map(file -> file.getFileName().toString())
            .filter(name -> name.matches("test_.*\\.py"))
            .map(name -> name.replace(".py", ""))
            .filter(name -> of(name) == this)
            .sorted()
            .toList();
      }
    }

    private static Suite of(String module) {
      return Stream.of(values())
          .filter(suite -> suite.module.equals(module))
          .findFirst()
          .orElse(APPLICATIONS);
    }
  }

  void run(Suite suite) throws IOException, InterruptedException {
    List<String> command =
        new ArrayList<>(List.of(pythonWith(suite.requirement), "-m", "unittest"));
    List<String> modules = suite.modulesIn(clients);
    assertThat(modules).isNotEmpty();
    command.addAll(modules);
    expectSuccess(start("python/tests", "", command.toArray(String[]::new)));
  }

  void runNodeTests() throws IOException, InterruptedException {
    assumeNode();
    expectSuccess(start("node", "", "npm", "test", "--node-options=--test-reporter=tap"));
  }

  static void assumeNode() {
    assumeTrue(
        Programs.runs("npm", "--version") && Files.exists(CLIENTS.resolve("node/node_modules")),
        "run npm ci in clients/node");
  }

  /** Returns a Python 3.10 or newer that has a module, or skips the test. */
  static String pythonWith(String module) {
    String check = "import sys, " + module + "; assert sys.version_info >= (3, 10)";
    String python =
        Stream.of("celery-python", "web-python", "python3", "/usr/bin/python3")
            .filter(name -> Programs.runs(name, "-c", check))
            .findFirst()
            .orElse("");
    assumeTrue(!python.isEmpty(), "no Python 3.10 with the module " + module);
    return python;
  }

  Process start(String in, String address, String... command) throws IOException {
    String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
    Path launcher =
        Files.writeString(
            folder.resolve("launcher"),
            "#!/bin/sh\nexec '%s' -Xmx256m -XX:+UseSerialGC '%s' -jar '%s' \"$@\"\n"
                .formatted(java, String.join("' '", QuickStart.DAEMON.flags()), Daemon.jar()));
    assertThat(launcher.toFile().setExecutable(true)).isTrue();
    ProcessBuilder builder =
        new ProcessBuilder(command)
            .directory(clients.resolve(in).toFile())
            .redirectErrorStream(true)
            .redirectOutput(folder.resolve("output").toFile());
    builder.environment().keySet().removeIf(name -> name.startsWith("BLIPMQ_"));
    builder.environment().put("BLIPMQ_LAUNCHER", launcher.toString());
    builder.environment().put("JAVA_HOME", System.getProperty("java.home"));
    builder.environment().put("PYTHONPATH", clients.resolve("python/src").toString());
    builder.environment().put("PYTHONDONTWRITEBYTECODE", "1");
    if (!address.isEmpty()) {
      builder.environment().put("BLIPMQ_ADDR", address);
    }
    return builder.start();
  }

  void expectSuccess(Process process) throws IOException, InterruptedException {
    try {
      int exitCode = process.waitFor();
      assertThat(exitCode).as(Files.readString(folder.resolve("output"))).isZero();
    } finally {
      process.descendants().forEach(ProcessHandle::destroyForcibly);
      process.destroyForcibly();
    }
  }
}

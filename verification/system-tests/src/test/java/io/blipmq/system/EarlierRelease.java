package io.blipmq.system;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** The release that an upgrade starts from. One thread. */
final class EarlierRelease {
  /** Release 1.0.0. */
  private static final String COMMIT = "089bc02d";

  /** Names a built checkout to use instead, by its absolute path. */
  private static final String PROPERTY = "blipmq.earlier.checkout";

  private EarlierRelease() {}

  /** Returns the release's jar, which by default is built from git history in that folder. */
  static Path jar(Path folder) throws IOException, InterruptedException {
    String built = System.getProperty(PROPERTY, "");
    Path checkout = built.isEmpty() ? build(folder) : Path.of(built).toAbsolutePath();
    Path jar = checkout.resolve("clients/cli/target/blipmq/blipmq.jar");
    assertThat(jar).as("the earlier release; -D%s must name a built checkout", PROPERTY).exists();
    return jar;
  }

  private static Path build(Path folder) throws IOException, InterruptedException {
    String repository = Path.of("../..").toRealPath().toString();
    Path checkout = folder.resolve(COMMIT);
    run(folder, "git", "clone", "--shared", "--no-checkout", repository, COMMIT);
    run(checkout, "git", "checkout", "--detach", COMMIT);
    run(
        checkout,
        "mvn",
        "-B",
        "-P!ci",
        "-pl",
        "clients/cli",
        "-am",
        "-Dmaven.test.skip=true",
        "package");
    return checkout;
  }

  private static void run(Path folder, String... command) throws IOException, InterruptedException {
    Path log = folder.resolve(command[0] + ".log");
    ProcessBuilder builder = new ProcessBuilder(command).directory(folder.toFile());
    builder.environment().put("JAVA_HOME", System.getProperty("java.home"));
    Process process = builder.redirectErrorStream(true).redirectOutput(log.toFile()).start();
    try {
      assertThat(process.waitFor())
          .as("%s%n%s", String.join(" ", command), Files.readString(log))
          .isZero();
    } finally {
      process.destroyForcibly();
    }
  }
}

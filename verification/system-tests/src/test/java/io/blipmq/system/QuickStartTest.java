package io.blipmq.system;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * A JVM would silently ignore a cache that does not fit. As a unit test, this runs before the
 * system tests, so the training does not count against their time limits.
 */
@Tag("slow")
@Timeout(600)
final class QuickStartTest {
  @ParameterizedTest
  @EnumSource
  void theJvmAcceptsTheCache(QuickStart role, @TempDir Path folder) throws InterruptedException {
    assumeTrue(Files.exists(Daemon.JAR), "mvn test does not build the distribution");
    try (Daemon command =
        Daemon.in(folder)
            .running("--version")
            .withStartFlags(role::flags)
            .withJvmFlag("-XX:AOTMode=on")
            .launch()) {
      assertThat(command.exitCode()).as(command.errors()).isZero();
    }
  }
}

package io.blipmq.testkit;

import static io.blipmq.testkit.ErrorCheck.endTest;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.blipmq.api.spi.Logger;
import io.blipmq.testkit.daemon.DaemonProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** Tests, shell scripts and Python scripts fail on the same errors. This module has no SLF4J. */
final class UndeclaredErrorsTest {
  private static final Logger LOG = Logger.of(UndeclaredErrorsTest.class);
  private static final String TIME = "2026-11-21T09:30:00.125Z ";
  private static final String SHELL =
      "source ../scripts/logged-errors.sh; expect_errors $1; check_logs \"$0\"";
  private static final String PYTHON =
      """
      import pathlib, sys
      sys.path.append("../scripts")
      from logged_errors import undeclared_errors
      sys.exit(bool(undeclared_errors(pathlib.Path(sys.argv[1]), sys.argv[2:])))
      """;

  @TempDir private Path folder;

  @Test
  void aLoggedErrorFailsATestThatDeclaresAnother() {
    LOG.error("event=disk_broke disk={}", 7, new IOException("no disk"));

    assertThatThrownBy(() -> endTest("expects:disk", "expects:IOException", "expects:ERROR"))
        .hasMessageContainingAll("[disk_broke]", "disk=7", "java.io.IOException: no disk");
  }

  @Test
  void aDeclarationEndsWithTheNextTest() throws Exception {
    LOG.error("event=late");
    endTest("expects:late");
    LOG.error("event=late");
    endTest();
    LOG.error("event=late");

    assertThatThrownBy(ErrorCheck::endTest).hasMessageContaining("[late]");
  }

  @Test
  void anUncaughtExceptionFailsTheTest() throws InterruptedException {
    for (Thread.Builder kind : List.of(Thread.ofPlatform(), Thread.ofVirtual())) {
      kind.start(
              () -> {
                throw new StackOverflowError();
              })
          .join();

      assertThatThrownBy(ErrorCheck::endTest).hasMessageContaining("[StackOverflowError]");
    }
  }

  static Stream<Arguments> errors() {
    return Stream.of(
        Arguments.of("disk_broke", TIME + "ERROR event=disk_broke\njava.io.IOException: no disk"),
        Arguments.of("in_json", "{\"time\":\"1\",\"level\":\"ERROR\",\"event\":\"in_json\"}"),
        Arguments.of("EOFException", TIME + "ERROR a library has failed\njava.io.EOFException"),
        Arguments.of("Closed", "Exception in thread \"timer\" io.blipmq.api.BlipException$Closed"),
        Arguments.of("OutOfMemoryError", "Terminating due to java.lang.OutOfMemoryError: heap"),
        Arguments.of("Error", TIME + "WARN A task raised an exception. Task: 1\njava.lang.Error"));
  }

  @ParameterizedTest
  @MethodSource("errors")
  void anErrorOfABrokersProcessFailsUnlessItIsDeclared(String name, String error) throws Exception {
    Path log = Files.writeString(folder.resolve("log"), TIME + "INFO event=up\n" + error + "\n");

    runBrokerThatPrints(log);
    assertThatThrownBy(() -> endTest("expects:up")).hasMessageContaining("[" + name + "]");
    runBrokerThatPrints(log);
    endTest("expects:" + name);
    assertThat(scriptsExitCodes(log, "up")).containsExactly(1, 1);
    assertThat(scriptsExitCodes(log, name)).containsExactly(0, 0);
  }

  @Test
  void routineEventsAreNoErrors() throws Exception {
    String text = TIME + "INFO event=audit topic=\"an ERROR \"\n" + TIME + "WARN event=slow\n";
    Path log = Files.writeString(folder.resolve("log"), text);

    runBrokerThatPrints(log);
    System.out.print(text);

    endTest();
    assertThat(scriptsExitCodes(log, "other")).containsExactly(0, 0);
  }

  private void runBrokerThatPrints(Path log) {
    new DaemonProcess(folder, log, Duration.ZERO) {
      {
        wrapper().addAll(List.of("sh", "-c", "cat \"$0\"", log.toString()));
        begin().onExit().join();
      }
    }.close();
  }

  private static List<Integer> scriptsExitCodes(Path log, String expected) throws Exception {
    return List.of(
        new ProcessBuilder("bash", "-euc", SHELL, log.toString(), expected).start().waitFor(),
        new ProcessBuilder("python3", "-Bc", PYTHON, log.toString(), expected).start().waitFor());
  }
}

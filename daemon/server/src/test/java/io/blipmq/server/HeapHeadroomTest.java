package io.blipmq.server;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.HotSpotDiagnosticMXBean;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Each case has its own JVM, because the option belongs to the process. */
final class HeapHeadroomTest {
  /** Prints an option after each of several rates of history, and after one round of a flood. */
  static final class Probe {
    public static void main(String[] args) {
      var jvm = ManagementFactory.getPlatformMXBean(HotSpotDiagnosticMXBean.class);
      var headroom = new HeapHeadroom(() -> 16_000);
      for (int bytes : new int[] {99, 100, 13, 12, 99}) {
        for (int round = 0; round < 10; round++) {
          headroom.turnedOver(bytes);
        }
        System.out.print(jvm.getVMOption(args[0]).getValue() + " ");
      }
      headroom.turnedOver(1_000);
      System.out.print(jvm.getVMOption(args[0]).getValue() + " ");
    }
  }

  @ParameterizedTest
  @CsvSource({
    "-XX:+UseG1GC, -Xmx32m, 40 15 15 40 40 15",
    "-XX:+UseG1GC, -XX:MinHeapFreeRatio=30, 30 30 30 30 30 30",
    "-XX:+UseSerialGC, -Xmx32m, 40 40 40 40 40 40"
  })
  void theHeadroomIsSmallOnlyForG1AndFastHistory(String collector, String option, String expected)
      throws IOException, InterruptedException {
    assertValues("MinHeapFreeRatio", collector, option, expected);
  }

  @ParameterizedTest
  @CsvSource({
    "-Xmx32m, 70 35 35 70 70 35",
    "-XX:MaxHeapFreeRatio=60, 60 60 60 60 60 60",
    "-XX:MinHeapFreeRatio=50, 70 70 70 70 70 70"
  })
  void theMaximumFollowsUnlessTheUserHasSetEitherOption(String option, String expected)
      throws IOException, InterruptedException {
    assertValues("MaxHeapFreeRatio", "-XX:+UseG1GC", option, expected);
  }

  private static void assertValues(String name, String collector, String option, String expected)
      throws IOException, InterruptedException {
    String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
    String classPath = System.getProperty("java.class.path");
    Process probe =
        new ProcessBuilder(java, collector, option, "-cp", classPath, Probe.class.getName(), name)
            .redirectError(ProcessBuilder.Redirect.INHERIT)
            .start();

    assertThat(new String(probe.getInputStream().readAllBytes(), StandardCharsets.UTF_8))
        .isEqualTo(expected + " ");
    assertThat(probe.waitFor()).isZero();
  }
}

package io.blipmq.cli.host;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;

/** The launcher's limit for failed lookups, as a new JVM applies it. */
final class DnsCacheIT {
  @Test
  void theSystemPropertyReachesTheResolver() throws Exception {
    Process java =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "--add-exports=java.base/sun.net=ALL-UNNAMED",
                "-Dsun.net.inetaddr.negative.ttl=1",
                "-cp",
                System.getProperty("java.class.path"),
                PrintSeconds.class.getName())
            .start();

    assertThat(java.getInputStream()).asString(StandardCharsets.UTF_8).isEqualTo("1");
    assertThat(java.waitFor()).isZero();
  }

  /** Prints how long the JVM caches a failed lookup. */
  static final class PrintSeconds {
    private PrintSeconds() {}

    static void main() throws ReflectiveOperationException {
      Host.configure();
      System.out.print(
          Class.forName("sun.net.InetAddressCachePolicy").getMethod("getNegative").invoke(null));
    }
  }
}

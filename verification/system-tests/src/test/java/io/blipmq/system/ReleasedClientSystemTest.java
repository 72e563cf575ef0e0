package io.blipmq.system;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.BlipMQ;
import io.blipmq.api.Consumer;
import io.blipmq.api.Delivery;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.TopicOptions;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The Java client of the last release, in its command line, with a pattern topic. */
@Tag("slow")
final class ReleasedClientSystemTest {
  private static final Duration LONG = Duration.ofSeconds(30);

  @Test
  @Timeout(600)
  void readsOneNameAndIsToldThatItCannotReadSeveral(@TempDir Path folder) throws Exception {
    Path jar = EarlierRelease.last().jar();
    try (Daemon daemon = Daemon.in(folder)) {
      daemon.start();
      try (BlipMQ current = daemon.client()) {
        current.topics().create("orders/#", TopicOptions.defaults());
        current.subscribe("orders/b", "one").close();
        current.subscribe("orders/#", "all").close();
        current.publish("orders/a", "first");
        run(jar, daemon, true, "pub", "orders/b", "second");

        assertThat(run(jar, daemon, true, "sub", "orders/b", "--group", "one", "-n", "1", "--json"))
            .contains("\"orders/b\"", "second");
        assertThat(current.admin().groupStats("orders/b", "one").lag()).isZero();

        assertThat(run(jar, daemon, false, "sub", "orders/#", "--group", "all", "-n", "1"))
            .contains("stores many names", "upgrade the client");
        try (Consumer all = current.subscribe("orders/#", SubscribeOptions.group("all"))) {
          Delivery kept = all.receive(LONG).orElseThrow();
          assertThat(kept.topic()).isEqualTo("orders/a");
          assertThat(kept.attempt()).isEqualTo(1);
        }
      }
    }
  }

  /** Runs a command of the release, and returns its output. */
  private static String run(Path jar, Daemon daemon, boolean succeeds, String... arguments)
      throws IOException, InterruptedException {
    String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
    List<String> command = new ArrayList<>(List.of(java, "-jar", jar.toString()));
    command.addAll(List.of(arguments));
    command.addAll(List.of("--addr", "127.0.0.1:" + daemon.port()));
    Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
    try {
      String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
      assertThat(process.waitFor() == 0).as(output).isEqualTo(succeeds);
      return output;
    } finally {
      process.destroyForcibly();
    }
  }
}

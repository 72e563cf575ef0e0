package io.blipmq.system;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** An embedded broker and a client never fall silent when their program's heap is full. */
@Tag("campaign")
final class HeapShortageSystemTest {
  @TempDir Path folder;

  @Test
  void anEmbeddedBrokerDeliversOrFailsWithTheCause() throws Exception {
    liveThroughShortages(folder.resolve("journal").toString());
  }

  @Test
  void aClientDeliversOrFailsWithTheCause() throws Exception {
    try (Daemon broker = Daemon.in(folder).start()) {
      liveThroughShortages("127.0.0.1:" + broker.port());
    }
  }

  private void liveThroughShortages(String place) throws Exception {
    Path output = folder.resolve("program.txt");
    Process program =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Xmx48m",
                "-XX:+UseSerialGC",
                "-XX:TieredStopAtLevel=1",
                "-cp",
                System.getProperty("java.class.path"),
                HeapShortages.class.getName(),
                place,
                "20")
            .redirectErrorStream(true)
            .redirectOutput(output.toFile())
            .start();
    try {
      assertThat(program.waitFor()).as(Files.readString(output)).isZero();
    } finally {
      program.destroyForcibly();
    }
    assertThat(Files.readAllLines(output))
        .filteredOn(line -> line.startsWith("never silent"))
        .hasSize(1)
        .allSatisfy(System.out::println);
  }
}

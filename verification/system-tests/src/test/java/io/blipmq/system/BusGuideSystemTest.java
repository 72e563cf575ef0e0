package io.blipmq.system;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The programs of docs/bus.md handle every message in a small heap, and print no warning. */
@Tag("slow")
final class BusGuideSystemTest {
  @TempDir private Path folder;

  @ParameterizedTest
  @CsvSource({"0, bob finds a key", "1, handled 1000000", "2, bob finds a key"})
  void printsOnlyItsResult(int number, String result) throws Exception {
    String block = DocumentedJava.blocks(Path.of("../../docs/bus.md")).get(number);
    String source =
        block.startsWith("import ")
            ? block
            : "import io.blipmq.api.*; void main() throws Exception { %s }".formatted(block);
    Files.writeString(folder.resolve("Bus.java"), source.replace("ofSeconds(5)", "ofSeconds(50)"));
    Path java = Path.of(System.getProperty("java.home"), "bin", "java");
    Path jar = Path.of("../../clients/cli/target/blipmq/blipmq.jar").toAbsolutePath();
    Path output = folder.resolve("output");
    Process program =
        new ProcessBuilder(
                java.toString(),
                "-Xmx64m",
                "-XX:TieredStopAtLevel=1",
                "-cp",
                jar.toString(),
                "Bus.java")
            .directory(folder.toFile())
            .redirectErrorStream(true)
            .redirectOutput(output.toFile())
            .start();
    try {
      program.waitFor();
    } finally {
      program.destroyForcibly();
    }
    assertThat(output).hasContent(result);
  }
}

package io.blipmq.system;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** The Java in the documentation compiles, and runs if it needs no port: {@link DocumentedJava}. */
@Tag("slow")
final class DocumentedJavaTest {
  private static final Path ROOT = Path.of("..", "..");

  /** The pages whose Java needs nothing but a broker in memory. */
  private static final Set<String> SELF_CONTAINED =
      Set.of("caches.md", "codecs.md", "events.md", "library.md", "monitoring.md");

  @TempDir private Path classes;

  static Stream<Path> pages() throws IOException {
    try (Stream<Path> docs = Files.walk(ROOT.resolve("docs"))) {
      return Stream.concat(Stream.of(ROOT.resolve("README.md")), docs.sorted().toList().stream())
          .filter(page -> page.toString().endsWith(".md"))
          .filter(page -> !DocumentedJava.blocks(page).isEmpty());
    }
  }

  @ParameterizedTest
  @MethodSource("pages")
  void compilesAndRuns(Path page) throws Exception {
    compileAndRun(page, classes);
  }

  static void compileAndRun(Path page, Path classes) throws Exception {
    assertThat(DocumentedJava.compile(page, classes, source -> source)).isEmpty();
    if (SELF_CONTAINED.contains(String.valueOf(page.getFileName()))) {
      List<String> blocks = DocumentedJava.blocks(page);
      assertThat(blocks).noneMatch(block -> block.contains("BlipMQ.connect("));
      for (int number = 0; number < blocks.size(); number++) {
        DocumentedJava.run(classes, number);
      }
    }
  }
}

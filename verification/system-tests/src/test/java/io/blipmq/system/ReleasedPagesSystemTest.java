package io.blipmq.system;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.server.config.ConfigException;
import io.blipmq.system.DocumentedPage.Block;
import io.blipmq.system.DocumentedPage.Step;
import io.blipmq.testkit.LastRelease;
import java.io.IOException;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * The commands, programs and configurations of the last release's user pages work as they are
 * written there, or have an upgrade step. A page whose commands and programs are still today's is
 * left to {@link DocumentationSystemTest} and {@link DocumentedJavaTest}.
 */
@Tag("slow")
final class ReleasedPagesSystemTest {
  /** These commands print texts for people, or members that the compatibility module checks. */
  private static final Pattern MAY_PRINT_OTHER_TEXT =
      Pattern.compile("(?s)(?!blipmq sub )(.*\\W)?(blipmq|curl) .*");

  /** Every other page may assume that its reader has followed these. */
  private static final Set<String> FIRST_PAGES = Set.of("README.md", "docs/getting-started.md");

  @TempDir private Path folder;
  private final List<Path> pages = new ArrayList<>();
  private final List<String> breaks = new ArrayList<>();

  @BeforeEach
  void unpackPages() throws IOException {
    Path manual = folder.resolve("manual");
    try (FileSystem zip = FileSystems.newFileSystem(LastRelease.RECORDING.resolve("manual.zip"))) {
      ReleasedPackagesSystemTest.copy(zip.getPath("/"), manual);
    }
    pages.addAll(DocumentationSystemTest.pages(manual));
    assertThat(pages).hasSizeGreaterThan(40);
  }

  @Test
  @Timeout(value = 15, unit = TimeUnit.MINUTES) // each command has a limit of its own
  void theCommandsAndScriptsWork() throws Exception {
    Path home = DocumentationSystemTest.home(folder);
    try (Daemon daemon = Daemon.in(Files.createDirectory(folder.resolve("daemon"))).start()) {
      var reader = new DocumentationReader(home, daemon.port());
      for (Path file : pagesToRun()) {
        reader.follow(
            whatToRun(file),
            (step, answer) -> {
              try {
                if (answer.exitCode() != 0 || !mayPrintOtherText(step)) {
                  reader.check(step, answer);
                }
              } catch (AssertionError different) {
                breaks.add(
                    "%s: %s prints %s"
                        .formatted(file.getFileName(), step.command(), answer.text()));
              }
            });
      }
    }
    LastRelease.assertBreaksAreListed("pages/commands", breaks);
  }

  private List<Path> pagesToRun() throws IOException {
    List<Path> chosen = new ArrayList<>();
    for (Path page : pages) {
      if (needsItsCommands(page)
          || !DocumentedJava.blocks(page).equals(DocumentedJava.blocks(today(page)))) {
        chosen.add(page);
      }
    }
    return chosen;
  }

  /** If only its Java differs from today's, a page's commands need no second run. */
  private DocumentedPage whatToRun(Path file) throws IOException {
    DocumentedPage page = DocumentedPage.read(file);
    List<Block> programs = page.blocks().stream().filter(Block.Program.class::isInstance).toList();
    return needsItsCommands(file) ? page : new DocumentedPage(file, programs, page.others());
  }

  private boolean needsItsCommands(Path page) throws IOException {
    return FIRST_PAGES.contains(name(page))
        || !Files.exists(today(page))
        || !DocumentedPage.read(page).blocks().equals(DocumentedPage.read(today(page)).blocks());
  }

  private Path today(Path page) {
    return Path.of("..", "..", name(page));
  }

  private String name(Path page) {
    return folder.resolve("manual").relativize(page).toString();
  }

  private static boolean mayPrintOtherText(Step step) {
    return MAY_PRINT_OTHER_TEXT.matcher(step.command()).matches();
  }

  @Test
  void theJavaCompilesAndRuns() throws Exception {
    for (Path page : pagesToRun()) {
      if (!DocumentedJava.blocks(page).isEmpty()) {
        DocumentedJavaTest.compileAndRun(page, Files.createTempDirectory(folder, "classes"));
      }
    }
  }

  @Test
  void theConfigurationsAreAccepted() throws IOException {
    for (Path page : pages) {
      for (String toml : DocumentedPage.snippets(page, "toml")) {
        try {
          DocumentationSystemTest.load(toml, Files.createTempDirectory(folder, "configuration"));
        } catch (ConfigException refused) {
          breaks.add(
              page.getFileName()
                  + ": "
                  + refused.getMessage().replaceAll("\\S*blipmq.toml\\S* ", ""));
        }
      }
    }
    LastRelease.assertBreaksAreListed("pages/configurations", breaks);
  }
}

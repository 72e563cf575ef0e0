package io.blipmq.system;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Links within the repository lead to a file and a heading. Links to the web are not followed. */
final class DocumentedLinksTest {
  private static final Path ROOT = Path.of("..", "..").toAbsolutePath().normalize();
  private static final List<String> SEARCHED =
      List.of(
          "README.md",
          "CHANGELOG.md",
          "CONTRIBUTING.md",
          "pom.xml",
          "clients",
          "daemon",
          "distribution",
          "docs",
          "engine",
          "examples",
          "verification");

  /** Generated files, other people's files, and the records of earlier releases. */
  private static final Set<String> SKIPPED = Set.of("target", "node_modules", "releases");

  private static final Pattern FENCED = Pattern.compile("(?ms)^```.*?^```$");
  private static final Pattern CODE = Pattern.compile("`[^`\n]*`");
  private static final Pattern LINK = Pattern.compile("]\\((?![a-z]+:)([^)\\s]+)\\)");
  private static final Pattern HEADING = Pattern.compile("(?m)^#+ (.*)$");
  private static final Pattern NAMED_ANCHOR = Pattern.compile("<a id=\"([\\w-]+)\">");
  private static final Pattern MENTION = Pattern.compile("\\b(docs/[\\w/-]+\\.md(?:#[\\w-]+)?)");
  private static final Pattern SCRIPT = Pattern.compile("\\b(verification/[\\w/-]+\\.(?:sh|py))");

  @Test
  void linksOfPagesLeadSomewhere() throws IOException {
    List<String> broken = new ArrayList<>();
    for (Path page : files("md")) {
      for (String link : find(LINK, CODE.matcher(prose(page)).replaceAll(""))) {
        if (!exists(page, link)) {
          broken.add(ROOT.relativize(page) + ": " + link);
        }
      }
    }
    assertThat(broken).isEmpty();
  }

  @Test
  void pagesThatSourcesMentionExist() throws IOException {
    List<String> broken = new ArrayList<>();
    for (Path source : files("java|js|json|py|sh|toml|xml|yaml")) {
      for (String page : find(MENTION, Files.readString(source, StandardCharsets.ISO_8859_1))) {
        if (!exists(ROOT.resolve("README.md"), page)) {
          broken.add(ROOT.relativize(source) + ": " + page);
        }
      }
    }
    assertThat(broken).isEmpty();
  }

  @Test
  void scriptsThatPagesMentionAreExecutable() throws IOException {
    for (Path page : files("md")) {
      for (String script : find(SCRIPT, Files.readString(page))) {
        assertThat(ROOT.resolve(script)).as("on %s", ROOT.relativize(page)).isExecutable();
      }
    }
  }

  @Test
  void theIndexListsEveryPage() throws IOException {
    Path folder = ROOT.resolve("docs");
    String index = Files.readString(folder.resolve("README.md"));
    try (Stream<Path> docs = Files.walk(folder)) {
      assertThat(docs.map(page -> folder.relativize(page).toString()))
          .filteredOn(page -> !page.equals("README.md") && !page.startsWith("decisions/"))
          .filteredOn(page -> page.endsWith(".md") && !index.contains("(" + page + ")"))
          .isEmpty();
    }
  }

  private static boolean exists(Path page, String link) throws IOException {
    String[] parts = link.split("#", 2);
    Path target = parts[0].isEmpty() ? page : page.resolveSibling(parts[0]);
    return parts.length == 1
        ? Files.exists(target)
        : Files.isRegularFile(target) && anchors(target).contains(parts[1]);
  }

  /** Derives anchors from headings as GitHub does, and adds those that the page names itself. */
  private static Set<String> anchors(Path page) throws IOException {
    Set<String> anchors = new HashSet<>(find(NAMED_ANCHOR, prose(page)));
    for (String heading : find(HEADING, prose(page))) {
      String plain = LINK.matcher(heading.strip()).replaceAll("").toLowerCase(Locale.ROOT);
      String anchor = plain.replaceAll("(?U)[^\\w -]", "").replace(' ', '-');
      int repeats = 0;
      while (!anchors.add(repeats == 0 ? anchor : anchor + "-" + repeats)) {
        repeats++;
      }
    }
    return anchors;
  }

  private static String prose(Path page) throws IOException {
    return FENCED.matcher(Files.readString(page)).replaceAll("");
  }

  private static List<String> find(Pattern pattern, String text) {
    return pattern.matcher(text).results().map(found -> found.group(1)).toList();
  }

  private static List<Path> files(String extensions) throws IOException {
    List<Path> files = new ArrayList<>();
    for (String name : SEARCHED) {
      collect(ROOT.resolve(name), files);
    }
    Pattern wanted = Pattern.compile("\\.(" + extensions + ")$");
    return files.stream().filter(file -> wanted.matcher(file.toString()).find()).toList();
  }

  private static void collect(Path path, List<Path> files) throws IOException {
    String name = String.valueOf(path.getFileName());
    if (Files.isRegularFile(path)) {
      files.add(path);
    } else if (Files.isDirectory(path) && !SKIPPED.contains(name) && !name.startsWith(".")) {
      try (Stream<Path> children = Files.list(path)) {
        for (Path child : children.sorted().toList()) {
          collect(child, files);
        }
      }
    }
  }
}

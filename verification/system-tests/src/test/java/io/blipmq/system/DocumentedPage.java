package io.blipmq.system;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * What a page of the documentation has its readers run.
 *
 * <pre>
 *   ```console                     commands, one after the other
 *   $ blipmq topics create jobs
 *   topic jobs is created: …       what that prints, if the page shows it; … is anything
 *   ```
 *
 *   ```console roughly             figures and times are others each time
 *
 *   ```console background          a command that runs on in a terminal of its own
 *
 *   &lt;!--stop--&gt;                    ends those commands; otherwise the end of the page does
 *
 *   ```python worker.py            a file for later commands, in any language
 *
 *   ```java                        a program, if it connects to a broker
 * </pre>
 *
 * @param others commands outside of such blocks
 */
record DocumentedPage(Path file, List<Block> blocks, List<String> others) {
  private static final Pattern FENCED =
      Pattern.compile("^```(.*)\\n((?s:.*?))^```$", Pattern.MULTILINE);

  private static final String STOP = "<!--stop-->";
  private static final Pattern NAMED = Pattern.compile("\\w+ ([\\w-]+\\.\\w+)");

  /** {@code ./blipmq start} is the one that the test does itself. */
  private static final Pattern COMMAND =
      Pattern.compile(
          "^ +(\\$ )?(\\./)?(blipmq|curl|mosquitto_\\w+|redis-cli) (?!start\\b).*",
          Pattern.MULTILINE);

  /** A command, and what the page shows below it; its figures count, unless only roughly. */
  record Step(String command, String shown, boolean roughly) {
    Pattern pattern() {
      List<String> parts = new ArrayList<>();
      for (String part : comparable(shown).split("…", -1)) {
        parts.add(Pattern.quote(part));
      }
      return Pattern.compile(String.join(".*", parts), Pattern.DOTALL);
    }

    /** What is printed or shown, without what does not count. */
    String comparable(String text) {
      return roughly ? text.replaceAll("[\\d.,]*\\d", "1").replaceAll(" +", " ") : text;
    }
  }

  /** What comes one after the other. */
  sealed interface Block {
    record Commands(List<Step> steps) implements Block {}

    record Background(Step step) implements Block {}

    record Stop() implements Block {}

    record File(String name, String content) implements Block {}

    /** The number is that among the Java blocks of the page, from 0. */
    record Program(int number) implements Block {}
  }

  static DocumentedPage read(Path file) throws IOException {
    String text = Files.readString(file).replace(STOP, "```stop\n```");
    List<Block> blocks = new ArrayList<>();
    int java = 0;
    for (MatchResult fenced : FENCED.matcher(text).results().toList()) {
      String content = fenced.group(2);
      switch (fenced.group(1)) {
        case "console" -> blocks.add(new Block.Commands(steps(content, false)));
        case "console roughly" -> blocks.add(new Block.Commands(steps(content, true)));
        case "console background" ->
            blocks.add(new Block.Background(steps(content, false).getFirst()));
        case "stop" -> blocks.add(new Block.Stop());
        case "java" -> {
          if (content.contains("BlipMQ.connect(\"localhost")) {
            blocks.add(new Block.Program(java));
          }
          java++;
        }
        default -> {
          Matcher named = NAMED.matcher(fenced.group(1));
          if (named.matches()) {
            blocks.add(new Block.File(named.group(1), content));
          }
        }
      }
    }
    String rest = FENCED.matcher(text).replaceAll("");
    List<String> others = COMMAND.matcher(rest).results().map(MatchResult::group).toList();
    return new DocumentedPage(file, blocks, others);
  }

  /** Returns the contents of a page's blocks in one language, with or without a file name. */
  static List<String> snippets(Path file, String language) throws IOException {
    return FENCED
        .matcher(Files.readString(file))
        .results()
        .filter(fenced -> (fenced.group(1) + " ").startsWith(language + " "))
        .map(fenced -> fenced.group(2))
        .toList();
  }

  private static List<Step> steps(String content, boolean roughly) {
    List<Step> steps = new ArrayList<>();
    for (String part : content.split("(^|\n)(?=\\$ )", -1)) {
      if (!part.isEmpty()) {
        String[] lines = part.split("\n", 2);
        steps.add(
            new Step(lines[0].substring(2), lines.length > 1 ? lines[1].strip() : "", roughly));
      }
    }
    return steps;
  }
}

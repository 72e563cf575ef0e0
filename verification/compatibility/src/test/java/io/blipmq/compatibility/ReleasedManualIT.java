package io.blipmq.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.server.BlipServer;
import io.blipmq.testkit.LastRelease;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The examples in the last release's manual still work, in a real shell. */
final class ReleasedManualIT {
  private static final Pattern BLOCK = Pattern.compile("(?ms)^```console\\n(.*?)^```$");
  private static final Pattern EXAMPLE = Pattern.compile("(?m)^\\$ (.*)\\n((?:(?!\\$ ).*\\n)*)");
  private static final String END = "=== exit ";

  @TempDir private Path folder;

  @Test
  @Tag("slow")
  void theHttpExamplesWork() throws Exception {
    follow("http.md");
  }

  /** Each command starts a JVM. {@code ReplayIT} runs the same commands within this one. */
  @Tag("campaign")
  @Test
  void theCommandLineExamplesWork() throws Exception {
    follow("cli.md");
  }

  private void follow(String page) throws Exception {
    Path manual = Archives.unpack(Release.LAST.file("manual.zip"), folder.resolve("manual"));
    List<MatchResult> examples =
        BLOCK
            .matcher(
                LastRelease.upgrade(
                    "manual.zip/" + page, Files.readString(manual.resolve("docs/" + page))))
            .results()
            .flatMap(block -> EXAMPLE.matcher(block.group(1)).results())
            .toList();
    assertThat(examples).isNotEmpty();
    List<String> outputs = run(examples.stream().map(example -> example.group(1)).toList());
    List<String> breaks = new ArrayList<>();
    for (int number = 0; number < examples.size(); number++) {
      String command = examples.get(number).group(1);
      String output = outputs.get(number);
      // Tables and error texts may change.
      boolean forPrograms = command.contains("curl ") || command.matches("[^(]*--json.*");
      String shown =
          forPrograms ? examples.get(number).group(2).replaceAll("\"detail\":\".*", "") : "";
      if (!output.endsWith(END + 0) || !pattern(shown).matcher(output).find()) {
        breaks.add("%s prints: %.500s".formatted(command, output));
      }
    }
    LastRelease.assertBreaksAreListed("manual.zip/" + page, breaks);
  }

  /** Matches the members that the page shows, in their order, with any others between them. */
  private static Pattern pattern(String shown) {
    var regex = new StringBuilder("(?s)");
    for (MatchResult part :
        Pattern.compile("([^…,{}\\[\\]\\n]+)(…?)").matcher(shown).results().toList()) {
      String end = part.group(2).isEmpty() && !part.group(1).endsWith(":") ? "(?!\\d)" : "";
      regex.append("(?>.*?").append(Pattern.quote(part.group(1))).append(end).append(')');
    }
    return Pattern.compile("\\A" + regex);
  }

  /** Runs the commands in one shell against a new broker, and returns what each one printed. */
  private List<String> run(List<String> commands) throws Exception {
    Map<String, String> withoutKeys = Map.of("BLIPMQ_AUTH_ALLOWED_API_KEYS", "");
    try (BlipServer server = Broker.start(folder.resolve("journal"), withoutKeys)) {
      var script =
          new StringBuilder(
              "blipmq() { \"$JAVA\" -XX:TieredStopAtLevel=1 io.blipmq.cli.Main \"$@\"; }\n");
      for (String command : commands) {
        script.append(command.replace("7878", String.valueOf(server.port())));
        script.append("\nprintf '" + END + "%s\\0' $?\n");
      }
      Files.writeString(folder.resolve("examples.sh"), script);
      Path output = folder.resolve("output");
      var shell =
          new ProcessBuilder("bash", "examples.sh")
              .directory(folder.toFile())
              .redirectErrorStream(true)
              .redirectOutput(output.toFile());
      shell
          .environment()
          .put("JAVA", Path.of(System.getProperty("java.home"), "bin", "java").toString());
      shell.environment().put("CLASSPATH", System.getProperty("java.class.path"));
      shell.environment().put("BLIPMQ_ADDR", Broker.address(server));
      shell.environment().put("no_proxy", "localhost,127.0.0.1");
      Process process = shell.start();
      try {
        process.waitFor();
      } finally {
        process.destroyForcibly();
      }
      return List.of(Files.readString(output).split("\0"));
    }
  }
}

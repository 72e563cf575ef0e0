package io.blipmq.style;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.abort;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class MainTest {
  @TempDir private Path folder;

  @Test
  void saysNothingAboutAFileThatIsAsItShouldBe() throws IOException {
    assertThat(check("final class Topic {}\n")).isEmpty();
  }

  @Test
  void namesTheFirstLineThatIsNotFormattedAndMendsItWhenAsked() throws IOException {
    Path file = write("Topic", "final class Topic {\n    int partitions;\n}\n");

    assertThat(Main.findings(false, folder, cache()))
        .singleElement()
        .satisfies(finding -> assertThat(finding.line()).isEqualTo(2))
        .satisfies(finding -> assertThat(finding.what()).startsWith("not formatted"));
    assertThat(Main.findings(true, folder, cache())).isEmpty();
    assertThat(Files.readString(file)).isEqualTo("final class Topic {\n  int partitions;\n}\n");
  }

  @Test
  void theQuickRunChecksTheFormatOfWhatDiffersFromTheOrigin() throws Exception {
    write("Old", "final  class Old {}\n");
    write("Edited", "final class Edited {}\n");
    git("init");
    assertThat(UnchangedFiles.below(folder)).isEmpty();
    git("add .");
    git("commit -m first");
    assertThat(UnchangedFiles.below(folder)).hasSize(2);
    git("update-ref refs/remotes/origin/HEAD HEAD");
    Path committed = write("Committed", "final  class Committed {}\n");
    git("add .");
    git("commit -m second");
    Path edited = write("Edited", "final  class Edited {}\n");
    Path untracked = write("Untracked", "final  class Untracked {}\n");

    assertThat(Main.findings(false, folder, cache(), UnchangedFiles.below(folder)))
        .extracting(Finding::file)
        .containsExactly(committed, edited, untracked);
    assertThat(Main.findings(false, folder, cache())).hasSize(4);
  }

  private void git(String arguments) throws IOException, InterruptedException {
    String command = "git -c user.name=Test -c user.email=test@example.com " + arguments;
    var builder = new ProcessBuilder(command.split(" ")).directory(folder.toFile());
    // Keeps the user's own settings and repository out of it.
    builder.environment().keySet().retainAll(List.of("PATH"));
    Process git;
    try {
      git = builder.redirectErrorStream(true).start();
    } catch (IOException e) {
      git = abort("no git");
    }
    String output = git.inputReader().readAllAsString();
    assertThat(git.waitFor()).as(output).isZero();
  }

  private Path cache() {
    return folder.resolve("formatted");
  }

  @Test
  void remembersOnlyAFormattedSourceAndOnlyForItsFormatter() throws IOException {
    String source = "final class Topic {}\n";
    Files.write(cache(), new byte[] {-1, 0, -2});
    write("Topic", source);
    assertThat(Main.findings(false, folder, cache())).isEmpty();
    assertThat(FormatCache.open(cache(), FormatCache.currentFormatter()).wasFormatted(source))
        .isTrue();
    assertThat(FormatCache.open(cache(), "another").wasFormatted(source)).isFalse();

    write("Topic", "final  class Topic{}\n");
    assertThat(Main.findings(false, folder, cache())).hasSize(1);
    assertThat(Main.findings(false, folder, cache())).hasSize(1);
  }

  @Test
  void readsTheSyntaxOfTheLanguageInUse() throws IOException {
    assertThat(
            check(
                """
                final class Topic {
                  record Pair(Object left, Object right) {}

                  int read(Object value) {
                    return switch (value) {
                      case Pair(Integer left, _) -> left;
                      default -> 0;
                    };
                  }
                }
                """))
        .isEmpty();
  }

  @Test
  void countsTheLinesOfAMethod() throws IOException {
    String body = "    count();\n";
    String method = "final class Topic {\n  void count() {\n%s  }\n}\n";

    assertThat(check(method.formatted(body.repeat(58)))).isEmpty();
    assertThat(check(method.formatted(body.repeat(59))))
        .containsExactly("method count of 61 lines, at most 60: split it");
  }

  @Test
  void letsAnExhaustiveSwitchBeAsLongAsItMustBe() throws IOException {
    String method =
        "final class Topic {\n  void count(Part part) {\n    switch (part) {\n%s    }\n  }\n}\n";
    String cases = "      case ONE -> count();\n".repeat(60);

    assertThat(check(method.formatted(cases))).isEmpty();
    assertThat(check(method.formatted(cases + "      default -> count();\n")))
        .containsExactly("method count of 65 lines, at most 60: split it");
  }

  @Test
  void refusesDrawingsOfClassesThatDoNotExist() throws IOException {
    Files.writeString(folder.resolve("BrokerTopic.java"), "final class BrokerTopic {}\n");
    Files.writeString(
        folder.resolve("package-info.java"),
        "/**\n * <pre>\n *   BrokerTopic ──▶ LostClass\n * </pre>\n */\npackage topic;\n");

    assertThat(Main.findings(false, folder, cache()).stream().map(Finding::what))
        .containsExactly("the drawing names LostClass, which is no class");
  }

  @Test
  void countsTheLinesOfAFile() throws IOException {
    String file = "%sfinal class Topic {\n%s}\n";
    String field = "  int partitions;\n";

    assertThat(check(file.formatted("", field.repeat(498)))).isEmpty();
    assertThat(check(file.formatted("", field.repeat(499))))
        .containsExactly("file of 501 lines, at most 500: split it");
    assertThat(check(file.formatted("// style: one table, as printed\n", field.repeat(499))))
        .isEmpty();
  }

  @Test
  void countsParametersButNotTheComponentsOfARecord() throws IOException {
    String seven = "int a, int b, int c, int d, int e, int f, int g";

    assertThat(check("record Topic(" + seven + ") {}\n")).isEmpty();
    assertThat(check("final class Topic {\n  void count(" + seven + ") {}\n}\n"))
        .containsExactly("count takes 7 parameters, at most 6: pass a record");
  }

  @Test
  void countsTheMethodsThatAnImplementationOfAnInterfaceMustHave() throws IOException {
    String interfaceOf = "interface Topic {\n  void first();\n%s}\n";
    String method = "\n  void count();\n";
    String inherited = "\n  default void both() {}\n";

    assertThat(check(interfaceOf.formatted(method.repeat(7) + inherited))).isEmpty();
    assertThat(check(interfaceOf.formatted(method.repeat(8))))
        .containsExactly("interface Topic of 9 methods, at most 8: split it");
  }

  @Test
  void refusesNamesThatSayNothingAndSleepingAndMarksForLater() throws IOException {
    assertThat(check("final class TopicManager {}\n"))
        .containsExactly("the name TopicManager does not say what it is");
    assertThat(check("final class Topic {\n  {\n    Thread.sleep(1);\n  }\n}\n"))
        .containsExactly("sleeping: wait for a condition, or move the clock by hand");
    String mark = "TO" + "DO";
    assertThat(check("// " + mark + " count\nfinal class Topic {}\n"))
        .containsExactly("do it, or open an issue and take the mark out");
  }

  @Test
  void letsADeclarationGoBeyondALimitWithAReasonBesideIt() throws IOException {
    assertThat(check("// style: the field's own word\nfinal class TopicManager {}\n")).isEmpty();
    assertThat(check("// style: no\nfinal class TopicManager {}\n")).hasSize(1);
  }

  @Test
  void letsTheProductStartThreadsOnlyThroughTheSupervisor() throws IOException {
    String source = "final class Topic {\n  Object thread = %s;\n}\n";
    Path main = Files.createDirectories(folder.resolve("engine/core/src/main/java"));
    for (String way :
        List.of(
            "new Thread()",
            "Thread.ofVirtual()",
            "Thread::startVirtualThread",
            "Executors.newCachedThreadPool()",
            "new ScheduledThreadPoolExecutor(1)")) {
      Files.writeString(main.resolve("Topic.java"), source.formatted(way));
      // The same source is allowed outside the product.
      assertThat(check(source.formatted(way)))
          .containsExactly("a thread that could fail unseen: start it with Supervisor");
    }
  }

  private List<String> check(String source) throws IOException {
    write("Topic", source);
    return Main.findings(false, folder, cache()).stream().map(Finding::what).toList();
  }

  private Path write(String type, String source) throws IOException {
    return Files.writeString(folder.resolve(type + ".java"), source);
  }
}

package io.blipmq.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.cli.shell.ExitCode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** {@code @file} stands for the arguments in a file wherever it cannot be a name or a value. */
final class ArgumentFilesIT {
  @TempDir Path folder;
  private ServedBroker served;

  @BeforeEach
  void start() throws Exception {
    served = new ServedBroker();
    Files.writeString(folder.resolve("options"), "# the customer\n--key\n'customer 7'\n");
    Files.writeString(folder.resolve("operands"), "orders hats --key 'customer 7'");
    Files.writeString(folder.resolve("all"), "pub orders hats @" + folder.resolve("options"));
    Files.writeString(folder.resolve("qos"), "--qos 1");
  }

  @AfterEach
  void stop() {
    served.close();
  }

  private String inFolder(String text) {
    return text.replace("@", "@" + folder + "/");
  }

  @ParameterizedTest
  @CsvSource({
    "pub orders hats @options, hats, customer 7",
    "pub @options orders hats, hats, customer 7",
    "pub orders @options hats, hats, customer 7",
    "pub @qos orders hats @options, hats, customer 7",
    "pub @operands, hats, customer 7",
    "@all, hats, customer 7",
    "pub @options orders @operands, @operands, customer 7",
    "pub orders @qos @options, @qos, customer 7",
    "pub orders hats --key @options @qos, hats, @options",
  })
  void expandsFilesThatCannotBeValues(String line, String text, String key) {
    Run pub = served.run();
    int exit = pub.exit(inFolder(line).split(" ", -1));

    assertThat(exit).as(pub.errText()).isZero();
    Run sub = served.run();
    assertThat(sub.exit("sub", "orders", "--from", "earliest", "--count", "1", "--json")).isZero();
    assertThat(sub.outText())
        .contains("\"payload\":\"" + inFolder(text) + '"', "\"key\":\"" + inFolder(key) + '"');
  }

  @ParameterizedTest
  @CsvSource({
    "pub orders hats @missing, @missing",
    "pub orders -- hats @options, @options",
    "pub orders hats @itself, @itself",
  })
  void namesASurplusWordThatIsNoArgumentFile(String line, String word) throws IOException {
    Files.writeString(folder.resolve("itself"), "@" + inFolder("@itself"));
    Run run = served.run();

    assertThat(run.exit(inFolder(line).split(" ", -1))).isEqualTo(ExitCode.USAGE);
    assertThat(run.errText()).contains("'" + inFolder(word) + "' is an unexpected argument");
  }

  @Test
  void reportsAMistakeInTheFile() throws IOException {
    Files.writeString(folder.resolve("typo"), "--kye 7");
    Run run = served.run();

    assertThat(run.exit("pub", "orders", "hats", inFolder("@typo"))).isEqualTo(ExitCode.USAGE);
    assertThat(run.errText()).contains("unknown option '--kye'");
  }
}

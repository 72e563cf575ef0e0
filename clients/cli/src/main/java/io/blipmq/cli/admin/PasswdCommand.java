package io.blipmq.cli.admin;

import io.blipmq.cli.command.Blipmq;
import io.blipmq.cli.shell.CommandException;
import io.blipmq.cli.shell.ExitCode;
import io.blipmq.cli.shell.Lines;
import io.blipmq.cli.shell.Stty;
import io.blipmq.cli.shell.TextInput;
import io.blipmq.server.config.PasswordHash;
import io.blipmq.wire.JsonWriter;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** {@code blipmq passwd}: hashes a user's password. */
@Command(
    name = "passwd",
    description = "Prints a line for the broker's password file.",
    footer = {
      "",
      "On a terminal, it prompts twice for the password without echoing it. Otherwise,",
      "it reads the first line of standard input. No running broker is needed.",
      "",
      "Examples:",
      "  blipmq passwd sensor-7 >> passwords",
      "  blipmq passwd sensor-7 < secret.txt >> passwords"
    })
public final class PasswdCommand implements Callable<Integer> {
  /** The longest password that an MQTT client can send. */
  private static final int MAX_PASSWORD_BYTES = 65_535;

  private final Blipmq blipmq;

  @Parameters(index = "0", paramLabel = "<user>", description = "The user name.")
  private String user = "";

  public PasswdCommand(Blipmq blipmq) {
    this.blipmq = blipmq;
  }

  @Override
  public Integer call() throws IOException {
    Lines input = new Lines(new TextInput(blipmq.shell().in(), null), MAX_PASSWORD_BYTES);
    // The JDK's Console is not available when standard output goes to a file.
    Optional<String> terminal = Stty.run("-g");
    String password = terminal.isPresent() ? askTwice(input, terminal.get()) : next(input);
    if (password.isEmpty()) {
      throw new CommandException(
          ExitCode.USAGE, "the password is empty; type it, or pass it on standard input");
    }
    String line = PasswordHash.line(user, password);
    if (blipmq.json()) {
      JsonWriter json = new JsonWriter().beginObject().name("name").value(user);
      json.name("password_hash").value(line.substring(user.length() + 1));
      json.endObject().writeLineTo(blipmq.shell().out());
    } else {
      blipmq.shell().out().write((line + "\n").getBytes(StandardCharsets.UTF_8));
    }
    return ExitCode.OK;
  }

  private String askTwice(Lines input, String terminalSettings) throws IOException {
    Thread restore = new Thread(() -> Stty.run(terminalSettings));
    Runtime.getRuntime().addShutdownHook(restore); // for Ctrl+C
    try {
      Stty.run("-echo");
      String password = ask(input, "Password: ");
      if (!password.isEmpty() && !password.equals(ask(input, "Again: "))) {
        throw new CommandException(ExitCode.FAILED, "the passwords do not match; try again");
      }
      return password;
    } finally {
      Stty.run(terminalSettings);
      Runtime.getRuntime().removeShutdownHook(restore);
    }
  }

  private String ask(Lines input, String prompt) throws IOException {
    blipmq.shell().err().print(prompt);
    blipmq.shell().err().flush();
    String answer = next(input);
    blipmq.shell().err().println();
    return answer;
  }

  private static String next(Lines input) throws IOException {
    try {
      return input.next()
          ? new String(input.array(), input.start(), input.length(), StandardCharsets.UTF_8)
          : "";
    } catch (CommandException e) {
      throw new CommandException(
          ExitCode.USAGE,
          "the password must be UTF-8 text of at most " + MAX_PASSWORD_BYTES + " bytes",
          e);
    }
  }
}

package io.blipmq.cli;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;
import picocli.CommandLine.UnmatchedArgumentException;

/** {@code blipmq help}: prints the same page as {@code --help}. */
@Command(
    name = "help",
    helpCommand = true,
    description = "Shows help for a command.",
    footer = {"", "Examples:", "  blipmq help sub", "  blipmq help topics create"})
final class HelpCommand implements Runnable {
  @Parameters(paramLabel = "<command>", arity = "0..*", description = "The command name.")
  private List<String> names = new ArrayList<>();

  @Spec
  @SuppressWarnings("NullAway.Init") // picocli sets it before it calls the command
  private CommandSpec spec;

  @Override
  public void run() {
    CommandLine page = Objects.requireNonNull(spec.parent(), "a subcommand").commandLine();
    for (String name : names) {
      CommandLine next = page.getSubcommands().get(name);
      if (next == null) {
        throw new UnmatchedArgumentException(page, List.of(name));
      }
      page = next;
    }
    page.usage(page.getOut());
  }
}

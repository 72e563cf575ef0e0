package io.blipmq.cli;

import java.util.concurrent.Callable;
import picocli.CommandLine.Command;

/** The subcommand {@code list}, which runs its parent command. */
@Command(
    name = "list",
    description = "Same as `${PARENT-COMMAND-FULL-NAME}`.",
    footer = {"", "Example:", "  ${COMMAND-FULL-NAME}"})
final class ListCommand implements Callable<Integer> {
  private final Callable<Integer> parent;

  ListCommand(Callable<Integer> parent) {
    this.parent = parent;
  }

  @Override
  public Integer call() throws Exception {
    return parent.call();
  }
}

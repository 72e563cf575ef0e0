package io.blipmq.cli.storage;

import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** {@code blipmq wal}: inspects a journal that no broker is using. */
@Command(
    sortOptions = false,
    name = "wal",
    synopsisSubcommandLabel = "COMMAND",
    description = "Inspects and repairs a journal that no broker is using.",
    footer = {
      "",
      "The folder is the broker's wal.directory (by default blipmq.wal). Only repair",
      "--apply changes anything in it.",
      "",
      "Examples:",
      "  blipmq wal ls blipmq.wal",
      "  blipmq wal verify /var/lib/blipmq",
      "  blipmq wal dump blipmq.wal --topic orders --payload text --limit 20",
      "  blipmq wal repair blipmq.wal",
      "  blipmq wal export blipmq.wal --unsettled-by billing > unsettled.jsonl"
    })
public final class WalCommand implements Runnable {
  @Spec
  @SuppressWarnings("NullAway.Init") // picocli sets it before it calls run
  private CommandSpec spec;

  @Override
  public void run() {
    throw new ParameterException(
        spec.commandLine(),
        "missing command; use one of " + String.join(", ", spec.subcommands().keySet()));
  }
}

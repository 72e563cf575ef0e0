package io.blipmq.cli.storage;

import io.blipmq.api.internal.ShellCommand;
import io.blipmq.cli.command.Blipmq;
import io.blipmq.cli.shell.CommandException;
import io.blipmq.cli.shell.ExitCode;
import io.blipmq.journal.tool.Inspection;
import io.blipmq.journal.tool.OfflineJournal;
import java.io.IOException;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code blipmq wal verify}: checks a journal for damage. */
@Command(
    sortOptions = false,
    name = "verify",
    description = "Checks a journal for damage.",
    footer = {
      "",
      "Changes nothing. If the journal is damaged or has lost records, it exits with 1",
      "and reports which records, topics and offsets are lost, as far as it can tell.",
      "An incomplete write that a crash left at the end is reported, but is no loss.",
      "",
      "Examples:",
      "  blipmq wal verify blipmq.wal",
      "  blipmq wal verify blipmq.wal --json | jq 'select(.kind == \"finding\")'"
    })
public final class WalVerifyCommand implements Callable<Integer> {
  private final Blipmq blipmq;

  @Mixin private WalFolder folder = new WalFolder();

  @SuppressWarnings("unused") // accepted for existing scripts; a loss always fails
  @Option(names = "--fail-on-loss", hidden = true)
  private boolean failOnLoss;

  public WalVerifyCommand(Blipmq blipmq) {
    this.blipmq = blipmq;
  }

  @Override
  public Integer call() throws IOException {
    try (OfflineJournal journal = folder.open(blipmq)) {
      Inspection inspection = journal.inspectForSalvage(folder.progress(blipmq, "verifying"));
      new WalReport(blipmq.shell().out(), blipmq.json()).verify(inspection);
      if (inspection.isDamaged()) {
        long places =
            inspection.findings().stream().filter(f -> f.kind().isDamage()).count()
                + inspection.moreFindings();
        throw new CommandException(
            ExitCode.FAILED,
            ("the journal in %s is damaged in %d %s; restore the folder from a backup, or"
                    + " continue without the lost records: %s")
                .formatted(
                    folder.path(),
                    places,
                    places == 1 ? "place" : "places",
                    ShellCommand.of("blipmq wal repair").argument(folder.path().toString())));
      }
      if (inspection.hasLoss()) {
        throw new CommandException(
            ExitCode.FAILED,
            ("the journal in %s has lost records; restore the folder from a backup, or accept the"
                    + " loss: run %s --apply, and move the damaged-... files out of the folder")
                .formatted(
                    folder.path(),
                    ShellCommand.of("blipmq wal repair").argument(folder.path().toString())));
      }
    }
    return ExitCode.OK;
  }
}

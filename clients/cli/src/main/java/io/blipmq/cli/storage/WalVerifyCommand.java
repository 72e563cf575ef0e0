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
      "Changes nothing. If the journal is damaged, it exits with 1 and reports where,",
      "and which records, topics and offsets are lost, as far as it can tell. An",
      "incomplete write that a crash left at the end is reported, but is not damage.",
      "Nor is an end that was lost after a clean stop, unless you add --fail-on-loss.",
      "",
      "Examples:",
      "  blipmq wal verify blipmq.wal",
      "  blipmq wal verify blipmq.wal --json | jq 'select(.kind == \"finding\")'"
    })
public final class WalVerifyCommand implements Callable<Integer> {
  private final Blipmq blipmq;

  @Mixin private WalFolder folder = new WalFolder();

  @Option(
      names = "--fail-on-loss",
      description = "Also fail if the end is lost, or lost records were set aside earlier.")
  private boolean failOnLoss;

  public WalVerifyCommand(Blipmq blipmq) {
    this.blipmq = blipmq;
  }

  @Override
  public Integer call() throws IOException {
    try (OfflineJournal journal = folder.open(blipmq)) {
      var progress = folder.progress(blipmq, "verifying");
      Inspection inspection =
          failOnLoss ? journal.inspectForSalvage(progress) : journal.inspect(progress);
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
      if (failOnLoss && inspection.hasLoss()) {
        throw new CommandException(
            ExitCode.FAILED,
            "the journal in %s has lost records; restore the folder from a backup"
                .formatted(folder.path()));
      }
    }
    return ExitCode.OK;
  }
}

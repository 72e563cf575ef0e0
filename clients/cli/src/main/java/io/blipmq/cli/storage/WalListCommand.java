package io.blipmq.cli.storage;

import io.blipmq.cli.command.Blipmq;
import io.blipmq.cli.shell.ExitCode;
import io.blipmq.journal.tool.Inspection;
import io.blipmq.journal.tool.OfflineJournal;
import java.io.IOException;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** {@code blipmq wal ls}: the segments of a journal. */
@Command(
    sortOptions = false,
    name = "ls",
    description = "Lists the segments of a journal and their contents.",
    footer = {
      "",
      "Reads the whole journal. A segment is named after the id of its first record.",
      "Times show when its messages were published. synced is the id of the last record",
      "that the segment marks as synced. The list ends with any damaged parts that were",
      "set aside, and the totals.",
      "",
      "Examples:",
      "  blipmq wal ls blipmq.wal",
      "  blipmq wal ls blipmq.wal --json | jq 'select(.kind == \"total\")'"
    })
public final class WalListCommand implements Callable<Integer> {
  private final Blipmq blipmq;

  @Mixin private WalFolder folder = new WalFolder();

  public WalListCommand(Blipmq blipmq) {
    this.blipmq = blipmq;
  }

  @Override
  public Integer call() throws IOException {
    try (OfflineJournal journal = folder.open(blipmq)) {
      Inspection inspection = journal.inspect(folder.progress(blipmq, "reading"));
      new WalReport(blipmq.shell().out(), blipmq.json()).list(inspection);
    }
    return ExitCode.OK;
  }
}

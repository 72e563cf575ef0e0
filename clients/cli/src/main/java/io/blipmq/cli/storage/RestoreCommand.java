package io.blipmq.cli.storage;

import io.blipmq.api.internal.IncomingJournal;
import io.blipmq.api.internal.PrivateFiles;
import io.blipmq.cli.command.Blipmq;
import io.blipmq.cli.command.ProgressLine;
import io.blipmq.cli.shell.CommandException;
import io.blipmq.cli.shell.ExitCode;
import io.blipmq.journal.tool.OfflineJournal;
import io.blipmq.journal.tool.Progress;
import io.blipmq.wire.JsonWriter;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code blipmq restore}: restores a stopped broker's journal from a backup. */
@Command(
    sortOptions = false,
    name = "restore",
    description = "Restores a stopped broker's journal from a backup.",
    footer = {
      "",
      "Verifies every file against the backup's checksums. A broker cannot start from",
      "the folder until the restore is complete.",
      "",
      "Examples:",
      "  blipmq restore /backup/blipmq",
      "  blipmq restore /backup/blipmq --wal /var/lib/blipmq --replace"
    })
public final class RestoreCommand implements Callable<Integer> {
  private final Blipmq blipmq;

  @Parameters(
      index = "0",
      paramLabel = "<backup>",
      description = "The folder that holds the backup.")
  private Path backup = Path.of("");

  @Option(
      names = "--wal",
      paramLabel = "FOLDER",
      defaultValue = "blipmq.wal",
      description = "The broker's wal.directory. Default: ${DEFAULT-VALUE}.")
  private Path folder = Path.of("");

  @Option(
      names = "--replace",
      description = "Move the existing journal into a subfolder named replaced.")
  private boolean replace;

  public RestoreCommand(Blipmq blipmq) {
    this.blipmq = blipmq;
  }

  @Override
  public Integer call() throws IOException {
    blipmq.shell().interruption().listen();
    if (IncomingJournal.isIncomplete(backup)) {
      WalFolder.opened(() -> IncomingJournal.open(backup)).close();
    }
    Map<String, String> sums =
        IncomingJournal.sums(backup)
            .filter(_ -> !IncomingJournal.isIncomplete(backup))
            .orElseThrow(() ->
                new CommandException(
                    ExitCode.FAILED,
                    backup + " is not a complete backup: it has no SHA256SUMS file"));
    try (OfflineJournal _ = WalFolder.opened(() -> OfflineJournal.open(backup));
        IncomingJournal target = WalFolder.opened(() -> IncomingJournal.open(folder));
        ProgressLine progress = new ProgressLine(blipmq, "restoring " + backup)) {
      boolean replaces = !target.names().isEmpty();
      refuseToReplace(target, replaces);
      long bytes = copy(sums, target, progress);
      target.complete(sums);
      target.forgetSums();
      report(bytes, replaces ? "; the previous journal is in " + target.replaced() : "");
    }
    blipmq.warn(
        "API keys are now those of the backup; revoke again any key that was revoked since, and"
            + " add the newer ones (blipmq keys)");
    IncomingJournal.kept(backup).forEach(kept -> BackupCommand.noteKept(blipmq, kept));
    return ExitCode.OK;
  }

  private void refuseToReplace(IncomingJournal target, boolean replaces) {
    if (replaces && !replace) {
      throw new CommandException(
          ExitCode.FAILED,
          folder + " already holds a journal; add --replace to move it to " + target.replaced());
    }
    if (replaces && Files.exists(target.replaced())) {
      throw new CommandException(
          ExitCode.FAILED,
          target.replaced()
              + " still holds the journal that an earlier restore replaced; move or delete it"
              + " first");
    }
  }

  private long copy(Map<String, String> sums, IncomingJournal target, Progress progress)
      throws IOException {
    long total = 0;
    for (String name : sums.keySet()) {
      total += Files.size(backup.resolve(name));
    }
    long done = 0;
    for (var sum : sums.entrySet()) {
      Path source = backup.resolve(sum.getKey());
      Path arrived = target.incoming(sum.getKey());
      PrivateFiles.copy(source, arrived);
      if (!IncomingJournal.sha256(arrived).equals(sum.getValue())) {
        throw new CommandException(
            ExitCode.FAILED,
            source + " has changed since the backup: it is damaged, or a broker has written to it");
      }
      done += Files.size(arrived);
      progress.at(done, total);
    }
    return total;
  }

  private void report(long bytes, String before) throws IOException {
    blipmq.done(
        new JsonWriter()
            .beginObject()
            .name("folder")
            .value(folder.toString())
            .name("bytes")
            .value(bytes),
        String.format(Locale.ROOT, "restored %,d bytes to %s%s", bytes, folder, before));
  }
}

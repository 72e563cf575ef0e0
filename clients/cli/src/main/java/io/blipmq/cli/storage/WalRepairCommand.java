package io.blipmq.cli.storage;

import io.blipmq.cli.command.Blipmq;
import io.blipmq.cli.shell.CommandException;
import io.blipmq.cli.shell.ExitCode;
import io.blipmq.cli.shell.Interruption;
import io.blipmq.journal.tool.Inspection;
import io.blipmq.journal.tool.OfflineJournal;
import io.blipmq.journal.tool.Repair;
import io.blipmq.journal.tool.RepairStep;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code blipmq wal repair}: plans or applies the repair of a journal. */
@Command(
    sortOptions = false,
    name = "repair",
    description = "Shows how to repair a journal; with --apply, repairs it.",
    footer = {
      "",
      "Makes the same repairs as starting with recovery = \"salvage\", across the whole",
      "journal: it sets damaged parts aside, marks their contents as lost, truncates",
      "incomplete writes at the end, and rebuilds bad or missing indexes. Everything",
      "that it removes or overwrites is kept in files beside the segments. Only a",
      "backup can bring lost records back.",
      "",
      "Examples:",
      "  blipmq wal repair blipmq.wal",
      "  blipmq wal repair blipmq.wal --apply"
    })
public final class WalRepairCommand implements Callable<Integer> {
  private final Blipmq blipmq;

  @Mixin private WalFolder folder = new WalFolder();

  @Option(names = "--apply", description = "Repair the journal. Without this, nothing is changed.")
  private boolean apply;

  public WalRepairCommand(Blipmq blipmq) {
    this.blipmq = blipmq;
  }

  @Override
  public Integer call() throws IOException {
    return apply ? repair() : plan();
  }

  private int plan() throws IOException {
    try (OfflineJournal journal = folder.open(blipmq)) {
      Inspection inspection = journal.inspectForSalvage(folder.progress(blipmq, "reading"));
      List<RepairStep> steps = Repair.steps(inspection);
      var report = new RepairReport(blipmq.shell().out(), blipmq.json());
      for (RepairStep step : steps) {
        report.step(step, false);
      }
      report.end(steps.size(), false);
    }
    return ExitCode.OK;
  }

  private int repair() throws IOException {
    blipmq.shell().interruption().listen();
    // Repair on a separate thread. Ctrl+C interrupts this one, which would close a file in the
    // middle of a write.
    var work = new FutureTask<>(this::openAndMend);
    var _ = Thread.ofPlatform().name("blipmq-repair").start(work);
    return result(work);
  }

  private int openAndMend() throws IOException {
    try (Repair repair = WalFolder.opened(() -> Repair.open(folder.path()))) {
      return mend(repair);
    }
  }

  private int mend(Repair repair) throws IOException {
    Interruption interruption = blipmq.shell().interruption();
    Inspection inspection = repair.inspect(folder.progress(blipmq, "reading"));
    List<RepairStep> steps = Repair.steps(inspection);
    var report = new RepairReport(blipmq.shell().out(), blipmq.json());
    for (int done = 0; done < steps.size(); done++) {
      if (interruption.requested()) {
        throw new CommandException(
            interruption.exitCode(),
            "interrupted after completing %d of %d steps; run the command again to finish"
                .formatted(done, steps.size()));
      }
      repair.apply(steps.get(done));
      report.step(steps.get(done), true);
    }
    report.end(steps.size(), true);
    return ExitCode.OK;
  }

  private static int result(FutureTask<Integer> work) throws IOException {
    while (true) {
      try {
        return work.get();
      } catch (InterruptedException e) {
        // The repair thread checks the interruption too, and stops after its current step.
      } catch (ExecutionException e) {
        switch (e.getCause()) {
          case IOException cause -> throw cause;
          case RuntimeException cause -> throw cause;
          case null, default -> throw new IllegalStateException(e);
        }
      }
    }
  }
}

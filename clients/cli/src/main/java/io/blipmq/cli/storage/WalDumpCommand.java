package io.blipmq.cli.storage;

import io.blipmq.cli.command.Blipmq;
import io.blipmq.cli.shell.CommandException;
import io.blipmq.cli.shell.ExitCode;
import io.blipmq.journal.segment.Finding;
import io.blipmq.journal.tool.FoundRecord;
import io.blipmq.journal.tool.Names;
import io.blipmq.journal.tool.OfflineJournal;
import io.blipmq.journal.tool.Progress;
import io.blipmq.journal.tool.RecordDescription;
import io.blipmq.journal.tool.RecordVisitor;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Optional;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code blipmq wal dump}: the records of a journal. */
@Command(
    sortOptions = false,
    name = "dump",
    description = "Prints the records of a journal.",
    footer = {
      "",
      "Types: publish, delay, release, delay_cancelled, settle, topic_created,",
      "topic_altered, topic_purged, topic_deleted, subscription_opened,",
      "subscription_paused, subscription_closed, filter_added, filter_removed,",
      "subscription_altered, message_filter_changed, stamped, attempt_rows,",
      "delayed_positions,",
      "table_put, table_removed, history, checkpoint_begin, checkpoint_end,",
      "partition_state, producer_state, dedup_ids, segments, applied, gap and synced.",
      "If a topic's name is no longer in the journal, it is shown as # and its number.",
      "",
      "Examples:",
      "  blipmq wal dump blipmq.wal --limit 100",
      "  blipmq wal dump blipmq.wal --from 1200 --to 1300 --payload text",
      "  blipmq wal dump blipmq.wal --topic orders --type settle"
    })
public final class WalDumpCommand implements Callable<Integer> {
  private final Blipmq blipmq;

  @Mixin private WalFolder folder = new WalFolder();

  @Option(
      names = "--from",
      paramLabel = "ID",
      description = "Id of the first record to print. Default: the first in the journal.")
  private long from = 1;

  @Option(
      names = "--to",
      paramLabel = "ID",
      description = "Id of the last record to print. Default: the last in the journal.")
  private long to = Long.MAX_VALUE;

  @Option(names = "--topic", paramLabel = "NAME", description = "Only records of this topic.")
  private @Nullable String topic;

  @Option(names = "--type", paramLabel = "TYPE", description = "Only records of this type.")
  private RecordDescription.@Nullable Type type;

  @Option(
      names = "--payload",
      paramLabel = "none|text|base64",
      defaultValue = "none",
      description = "How to show payloads. Default: ${DEFAULT-VALUE}.")
  private PayloadFormat payload = PayloadFormat.NONE;

  @Option(names = "--limit", paramLabel = "N", description = "Stop after N records.")
  private long limit = Long.MAX_VALUE;

  public WalDumpCommand(Blipmq blipmq) {
    this.blipmq = blipmq;
  }

  @Override
  public Integer call() throws IOException {
    if (limit < 1) {
      throw new CommandException(ExitCode.USAGE, "--limit is " + limit + "; use 1 or more");
    }
    try (OfflineJournal journal = folder.open(blipmq);
        var out = new LineOutput(blipmq.shell().out())) {
      var damages = new WalDamages(blipmq, folder.path());
      journal.dump(from, to, new Records(out, damages), Progress.NONE);
      return damages.exitCode();
    } catch (UncheckedIOException e) {
      throw e.getCause();
    }
  }

  /** Prints the records that match the options. */
  private final class Records implements RecordVisitor {
    private final LineOutput out;
    private final WalDamages damages;
    private final RecordJson json = new RecordJson(payload);
    private final RecordPrinter printer = new RecordPrinter(payload);
    private long printed;

    Records(LineOutput out, WalDamages damages) {
      this.out = out;
      this.damages = damages;
    }

    @Override
    public boolean record(FoundRecord found, Names names) {
      var record = new RecordDescription(found.content(), names);
      if ((type == null || record.type() == type)
          && (topic == null
              || record.topic().equals(Optional.of(topic))
              || record.messageNames().contains(topic))) {
        if (blipmq.json()) {
          out.print(json.of(found, record));
        } else {
          out.print(printer.of(found, record));
        }
        printed++;
      }
      return printed < limit;
    }

    @Override
    public void damage(Finding finding) {
      damages.add(finding);
    }
  }
}

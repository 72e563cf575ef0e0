package io.blipmq.cli.storage;

import io.blipmq.api.internal.Plural;
import io.blipmq.api.internal.ShellCommand;
import io.blipmq.cli.command.Blipmq;
import io.blipmq.cli.shell.ExitCode;
import io.blipmq.journal.segment.Finding;
import io.blipmq.journal.tool.OfflineFolder;
import java.nio.file.Path;
import java.util.Locale;

/** Reports unreadable ranges, so that partial output is not mistaken for the whole journal. */
final class WalDamages {
  private static final int MAX_LINES = 10;

  private final Blipmq blipmq;
  private final Path folder;
  private long count;

  WalDamages(Blipmq blipmq, Path folder) {
    this.blipmq = blipmq;
    this.folder = folder;
  }

  void add(Finding finding) {
    if (finding.kind() == Finding.Kind.HEADER) {
      return; // The segment's records are still readable.
    }
    count++;
    if (count <= MAX_LINES) {
      blipmq
          .shell()
          .err()
          .printf(
              Locale.ROOT,
              "blipmq: segment %s cannot be read at %d, %s, from record %d on; see: %s%n",
              OfflineFolder.fileName(finding.segment()),
              finding.from(),
              Plural.plain(finding.to() - finding.from(), "byte"),
              finding.firstLostId(),
              ShellCommand.of("blipmq wal verify").argument(folder.toString()));
    }
  }

  /** Returns 0 if everything could be read. */
  int exitCode() {
    return count == 0 ? ExitCode.OK : ExitCode.FAILED;
  }
}

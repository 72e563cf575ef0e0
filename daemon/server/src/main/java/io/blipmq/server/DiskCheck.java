package io.blipmq.server;

import io.blipmq.api.internal.JournalFiles;
import io.blipmq.core.explain.Amounts;
import io.blipmq.core.explain.Check;
import io.blipmq.core.explain.Finding;
import io.blipmq.core.explain.Severity;
import java.io.IOException;
import java.nio.file.Path;
import java.util.function.Consumer;
import java.util.function.LongUnaryOperator;

/**
 * Reports when the journal's disk is almost full.
 *
 * @param enough the required free bytes, given the disk's size
 */
record DiskCheck(Path journal, LongUnaryOperator enough) implements Check {
  private static final long ENOUGH = 1L << 30;

  /** Requires 1 GiB of free space, or a tenth of a small disk. */
  DiskCheck(Path journal) {
    this(journal, total -> Math.min(ENOUGH, total / 10));
  }

  @Override
  public String name() {
    return "disk";
  }

  @Override
  public void run(Consumer<Finding> found) {
    try {
      JournalFiles.Space disk = JournalFiles.space(journal);
      long free = disk.freeBytes();
      if (free < enough.applyAsLong(disk.totalBytes())) {
        found.accept(
            new Finding(
                "disk-almost-full",
                Severity.WARNING,
                "The journal's disk is almost full",
                "%s is free on the disk that holds %s. When it is full, QoS 1 messages are refused."
                    .formatted(Amounts.bytes(free), journal),
                "Free up disk space, or limit the journal's size with wal.max_bytes."));
      }
    } catch (IOException e) {
      // Another check reports a journal that cannot be used.
    }
  }
}
